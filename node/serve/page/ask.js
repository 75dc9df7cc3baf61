/* Requests a promotion, after it has shown the changes and the results of the gates.
 * #/ask/PIPELINE/STAGE/REPOSITORY:TAG?channels=stable,canary&also=STAGE */

import {address, link} from './addresses.js';
import {call} from './calls.js';
import {drawChanges, gateList, loadChanges, namesOf, withoutClocks} from './changes.js';
import {field, form, formNamed} from './controls.js';
import {act, orRefusal, say} from './decisions.js';
import {h, heading, section, stagePath} from './elements.js';
import {furtherStages, stageTicks} from './linked.js';
import {loadOpenSets, openSetNote} from './promotion_again.js';
import {splitReference} from './references.js';
import {releaseSection} from './withdrawals.js';

export const TAGS_MOST = 16;   /* Of one request item. */
export const ITEMS_MOST = 200; /* Of one request. */

/** @type {import('./views.js').View} */
export const ask = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses'],
    async load({rest, query}) {
        const [pipeline, to, ...names] = rest.split('/');
        const [repo, tag] = splitReference(names.join('/'));
        const chosen = (query.channels ?? '').split(',').filter((name) => name && name !== tag);
        const items = [{repo, tag, tags: [tag, ...chosen]}];
        const tryStage = (stage) => tryWithChanges({pipeline, to: stage, items});
        const first = await tryStage(to);
        const channels = [...new Set([...first.plan.choices.channels, ...chosen])].filter((name) => name !== tag);

        return {pipeline, to, repo, tag, chosen, channels, ...first,
            ...await loadTargets(first.plan, to, query, tryStage)};
    },
    draw(request, place) {
        const {pipeline, to, repo, tag, plan, stages, further} = request;

        return [
            stagePath(pipeline, to),
            heading(`Promote ${namesOf(plan.items)} to ${stages.join(', ')}`),
            h('div', {class: 'columns'},
                h('div', {}, [request, ...further].map((one) => one.plan && [releaseSection(one.plan, one.to),
                    drawChanges(`What would change in ${one.to}`, one.changes, one.plan.items)])),
                requestColumn(request, place, (channels) => [{repo, tag, tags: [tag, ...channels]}]))
        ];
    }
};

/**
 * The stages of a request, which are `to` and those in ?also=, with their questions and their open sets.
 * @param {any} plan from tryOut() for the stage `to`
 * @param {string} to
 * @param {Object<string, string>} query
 * @param {(stage: string) => Promise<any>} tryStage resolves to {plan} for one of the further stages
 */
export async function loadTargets(plan, to, query, tryStage) {
    const siblings = plan.choices.stages, also = furtherStages(siblings, query);
    const further = await Promise.all(also.map(async (stage) => ({to: stage, ...await orRefusal(tryStage(stage))})));
    const plans = [plan, ...further.flatMap((one) => one.plan ?? [])];
    const questions = new Map(plans.flatMap(({choices}) => choices.questions).map((one) => [one.id, one]));

    return {stages: [to, ...also], siblings, further, questions: [...questions.values()],
        sets: (await Promise.all(plans.map(loadOpenSets))).flat()};
}

/**
 * The gates of each stage, and the form.
 * @param {any} request with the members from loadTargets()
 * @param {import('./addresses.js').Place} place
 * @param {(channels: any[]) => any[]} itemsWith returns the request's items for the selected channels
 * @param {{reason?: string, fields?: any, afterwards?: (fields: any, id: string) => any}} [more] the proposed reason,
 *     further fields, and what follows an accepted request
 */
export function requestColumn({pipeline, to, plan, stages, siblings, further, questions, sets, channels, chosen}, place,
    itemsWith, {reason, fields: moreFields, afterwards} = {}) {
    const refused = further.find(({problem}) => problem);
    const send = (fields) => (refused ? say(refused.problem, 'bad') : sendRequest({pipeline,
        to: stages.length > 1 ? stages : to, items: itemsWith(tickedChannels()), reason: fields.reason,
        answers: Object.fromEntries(questions.map(({id}) => [id, fields[`answer-${id}`]]))},
    (id) => afterwards?.(fields, id)));
    const isShown = (gate) => gate.type !== 'checklist' || questions.length === 0; /* There are no answers yet. */

    return h('div', {},
        [{to, plan}, ...further].map((one) => section(stages.length > 1 ? `Gates of ${one.to}` : 'Gates',
            one.problem ? h('p', {class: 'bad'}, one.problem) : gateList(one.plan.gates.filter(isShown)))),
        requestSection([plan.identical && identicalNote(plan.identical), sets.map(openSetNote),
            form('ask', `Promote to ${stages.join(', ')}`, send,
                stageTicks(place, siblings, stages),
                channels.length > 0 && channelTicks(place, channels, chosen),
                questions.map(({id, text}) => field(text ?? id, {name: `answer-${id}`, required: true})),
                reasonField(reason), moreFields)]));
}

function identicalNote({id, requester}) {
    return h('p', {class: 'note'}, h('b', {}, `${requester} has already requested this. `),
        link(address('promotion', id), 'Open that promotion'),
        '. A request with another reason, or by somebody else, opens a second one with its own approvals.');
}

function tickedChannels() {
    return new FormData(formNamed('ask')).getAll('channel');
}

/* The choice becomes part of the address, so that the view tries the request out again. */
function channelTicks(place, channels, chosen) {
    const onchange = () => location.replace(address(place.view, place.rest,
        {...place.query, channels: tickedChannels().join(',')}));

    return h('fieldset', {onchange}, h('legend', {}, 'Also move these channels'), channels.map((name) =>
        h('label', {class: 'tick'},
            h('input', {type: 'checkbox', name: 'channel', value: name, checked: chosen.includes(name)}), name)));
}

export function requestSection(content) {
    return section('Your request', h('div', {class: 'card'}, content));
}

/** @param {string} [value] */
export function reasonField(value) {
    return field('Reason (for example, a ticket number)', {name: 'reason', maxlength: 1000, value});
}

/* Try a request out: returns the plan and gates of the promotion, of which nothing is stored. */
export async function tryOut(request) {
    const plan = await call('POST', 'promotions', {...request, dry_run: true});
    const {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops, choices, identical,
        open_sets: sets} = plan;

    return {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops, choices, identical,
        open_sets: sets, gates: withoutClocks(plan.gates ?? [])};
}

export async function tryWithChanges(request) {
    const plan = await tryOut(request);

    return {plan, changes: await loadChanges(plan)};
}

/**
 * Sends the request and shows the resulting promotion, even if a gate stops it at once. Returns its id.
 * @param {any} request
 * @param {(id: string) => any} [afterwards] runs unless the promotion has ended without a commit
 */
export async function sendRequest(request, afterwards) {
    const answer = await act('POST', 'promotions', request);
    const first = answer?.promotions?.[0] ?? answer;

    if (first?.id) {
        location.hash = address('promotion', first.id);
        if (!first.end_reason) {
            await afterwards?.(first.id);
        }
    }
    return answer?.id;
}
