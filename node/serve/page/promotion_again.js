/* Requests a blocked promotion again, with newer images in place of those that fail: #/again/ID?also=STAGE */

import {address, link} from './addresses.js';
import {loadTargets, requestColumn, tryWithChanges} from './ask.js';
import {call, get, optional, part, Refusal} from './calls.js';
import {drawChanges, namesOf} from './changes.js';
import {unavailable} from './controls.js';
import {sayWhyNot} from './decisions.js';
import {h, heading, stagePath} from './elements.js';
import {count} from './formats.js';
import {releaseSection} from './withdrawals.js';

/* "api 2.1.1 instead of api 2.1.0" */
function replacements({fixes}) {
    return fixes.map(({image, replaces}) => `${image} instead of ${replaces}`).join(', ');
}

function openLinked({linked = []}) {
    return linked.filter(({state}) => state === 'open');
}

/**
 * The offer to request a promotion again; false if the server makes none.
 * @param {any} found the promotion
 */
export function againOffer(found) {
    const {id, items, again} = found;
    const text = `Request ${items.length > 1 ? 'the set' : 'it'} again with the fix`;
    const also = openLinked(found).map(({to}) => to).join(',');

    return Boolean(again) && [
        h('p', {}, again.fixes.length > 1 ? 'There are newer images' : 'There is a newer image',
            `: ${replacements(again)}.`),
        h('p', {class: 'actions'}, again.why_not ? unavailable(text, again.why_not)
            : h('a', {class: 'button', href: address('again', id, {also})}, text))];
}

/**
 * The open promotions of several services of which a request has only some, with what it would do to each.
 * @param {{open_sets?: {id: string, is_superseded: boolean}[]}} plan from tryOut()
 */
export async function loadOpenSets({open_sets: sets = []}) {
    const all = await Promise.all(sets.map(({id}) => optional(get(`promotions/${part(id)}`))));

    return all.flatMap((found, i) => (found ? {found, isSuperseded: sets[i].is_superseded} : []));
}

/**
 * Says before a request what it does to an open set, and offers the set instead.
 * @param {{found: any, isSuperseded: boolean}} set from loadOpenSets()
 */
export function openSetNote({found, isSuperseded}) {
    const named = link(address('promotion', found.id), `the open promotion of ${namesOf(found.items)}`);

    return h('div', {class: 'note'},
        h('p', {}, isSuperseded
            ? [h('b', {}, 'This request supersedes a whole set: '), named,
                ' would end, and its other services would not be promoted.']
            : ['This request has only a part of ', named, '. Its other services would keep waiting.']),
        againOffer(found));
}

/** @type {import('./views.js').View} */
export const promotionAgain = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses'],
    async load({rest, query}) {
        const earlier = await get(`promotions/${part(rest)}`), {pipeline, to, again} = earlier;

        if (!again) {
            throw new Refusal(409, {message: 'there is nothing to request again',
                detail: {hint: 'the promotion is no longer blocked, or none of its failed images has a newer one'}});
        }
        const tryStage = (stage) => tryWithChanges({pipeline, to: stage, items: again.items});
        const first = await tryStage(to);

        return {pipeline, to, earlier, chosen: [], channels: [], ...first,
            ...await loadTargets(first.plan, to, query, tryStage)};
    },
    draw(request, place) {
        const {pipeline, to, earlier, plan, stages, further} = request;

        return [
            stagePath(pipeline, to),
            heading(`Promote ${namesOf(plan.items)} to ${stages.join(', ')}`),
            h('p', {class: 'lead'}, 'This repeats ', link(address('promotion', earlier.id), 'an earlier request'),
                ` with ${replacements(earlier.again)}.`),
            earlier.approvals.length > 0 && h('p', {class: 'soft'},
                `Its ${count(earlier.approvals.length, 'approval does', 'approvals do')} not count for the new one.`),
            h('div', {class: 'columns'},
                h('div', {}, [request, ...further].map((one) => one.plan && [releaseSection(one.plan, one.to),
                    drawChanges(`What would change in ${one.to}`, one.changes, one.plan.items)])),
                requestColumn(request, place, () => earlier.again.items, {
                    reason: earlier.reason,
                    fields: earlier.you.may.includes('cancel')
                        ? h('label', {class: 'tick'},
                            h('input', {type: 'checkbox', name: 'cancel', checked: true}), 'Cancel the earlier request')
                        : h('p', {class: 'soft'}, `Ask ${earlier.requester} to cancel the earlier request.`),
                    afterwards: (fields, id) => fields.cancel && cancelEarlier(earlier, stages, id)
                }))
        ];
    }
};

/* The new request may have superseded some of them already. Linked promotions to other stages stay. */
async function cancelEarlier(earlier, stages, successor) {
    const ids = [earlier, ...openLinked(earlier)].filter(({to}) => stages.includes(to)).map(({id}) => id);

    await Promise.all(ids.map((id) =>
        call('POST', `promotions/${id}/cancel`, {reason: `requested again as promotion ${successor}`})
            .catch((error) => error.status === 409 || sayWhyNot(error))));
}
