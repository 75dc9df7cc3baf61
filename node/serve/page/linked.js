/* Linked promotions: one request for several stages, and one decision for all of its promotions. */

import {address, link} from './addresses.js';
import {get, optional, part} from './calls.js';
import {drawChanges, loadChanges, withoutClocks} from './changes.js';
import {formNamed} from './controls.js';
import {act, say} from './decisions.js';
import {h, section} from './elements.js';
import {code, count, short} from './formats.js';
import {promotionMark} from './promotion.js';
import {standing} from './promotion_outcome.js';

/* --- requesting ------------------------------------------------------------------------------------------------ */

export function furtherStages(siblings, {also = ''}) {
    return siblings.filter((name) => also.split(',').includes(name));
}

/* The choice becomes part of the address, so that the view tries the request out for these stages. */
export function stageTicks(place, siblings, chosen) {
    const ticked = () => new FormData(formNamed('ask')).getAll('stage').join(',');
    const onchange = () => location.replace(address(place.view, place.rest, {...place.query, also: ticked()}));

    return siblings.length > 0 && h('fieldset', {onchange}, h('legend', {}, 'Also promote to these stages'),
        siblings.map((name) => h('label', {class: 'tick'},
            h('input', {type: 'checkbox', name: 'stage', value: name, checked: chosen.includes(name)}), name)));
}

/* --- deciding -------------------------------------------------------------------------------------------------- */

/* The promotions that are linked to this one. Those that are open have their changes. */
export async function loadLinked(found) {
    const all = await Promise.all((found.linked ?? []).map(({id}) => optional(get(`promotions/${part(id)}`))));

    return Promise.all(all.filter(Boolean).map(async (one) =>
        ({...one, gates: withoutClocks(one.gates ?? []), changes: one.you ? await loadChanges(one) : []})));
}

export function drawLinked(found, linked) {
    const omitted = (found.linked?.length ?? 0) - linked.length + (found.linked_omitted ?? 0);

    return found.linked && section('Linked promotions',
        h('ul', {class: 'list linked'}, linked.map(linkedLine)),
        omitted > 0 && h('p', {class: 'after soft'}, count(omitted, 'linked promotion is', 'linked promotions are'),
            ' hidden from you, or no longer in the history.'));
}

function linkedLine({id, to, state, short: waits, you, plan_hash: plan, end_reason: ended}) {
    const why = waits ?? ended;

    return h('li', {}, promotionMark(state),
        h('div', {}, link(address('promotion', id), to), why && `: ${why}`,
            you && h('p', {class: 'soft'}, 'Plan ', code(short(plan), plan))));
}

export function drawLinkedChanges(linked) {
    return linked.filter(({you}) => you).map(({to, changes, items}) =>
        drawChanges(`What changes in ${to}`, changes, items));
}

/* verb: approve, reject or cancel. */
export function linkedThatAllow(linked, verb) {
    return linked.filter(({you}) => you?.may.includes(verb));
}

/* For a dialog: the linked promotions to include. All are selected at first. */
export function linkedTicks(legend, linked) {
    return linked.length > 0 && h('fieldset', {}, h('legend', {}, legend), linked.map(({id, to}) =>
        h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'linked', value: id, checked: true}), to)));
}

export function tickedLinked(linked) {
    const ids = new FormData(formNamed('question')).getAll('linked');

    return linked.filter(({id}) => ids.includes(id));
}

/**
 * Like act(), for a decision about a promotion. It says that the decision counts, even if a gate still holds the
 * promotion, and reports each linked promotion for which it was not recorded.
 * @param {string} done the beginning of the notice, such as "Approved"
 * @param {string} route
 * @param {any} body
 * @param {any[]} [linked] the linked promotions to which the decision also applies
 */
export async function actOnPromotion(done, route, body, linked = []) {
    const entries = linked.map(({id, plan_hash: plan}) => (body.plan_hash ? {id, plan_hash: plan} : {id}));
    const answer = await act('POST', route, entries.length > 0 ? {...body, linked: entries} : body);

    if (answer) {
        const all = [{is_recorded: true, promotion: answer}, ...answer.linked_decisions ?? []];
        const recorded = all.filter((one) => one.is_recorded).map(({promotion: one}) => one);
        const refused = all.filter((one) => !one.is_recorded);

        say([`${done} for ${recorded.map(({to}) => to).join(', ')}.`,
            ...recorded.filter(({state}) => state !== 'rejected' && state !== 'cancelled').map(standing),
            ...refused.map(({promotion: one, message}) => `It was not recorded for ${one.to}: ${message}.`)].join(' '),
        refused.length > 0 || recorded.some((one) => one.commit_error) ? 'wait' : 'good');
    }
    return answer;
}
