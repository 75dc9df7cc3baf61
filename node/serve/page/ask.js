/* Requests a promotion, after it has shown the changes and the results of the gates.
 * #/ask/PIPELINE/STAGE/REPOSITORY:TAG?channels=stable,canary&also=STAGE */

import {address} from './addresses.js';
import {call, get, part} from './calls.js';
import {drawChanges, gateList, loadChanges, namesOf, withoutClocks} from './changes.js';
import {field, form, formNamed} from './controls.js';
import {act, orRefusal, say} from './decisions.js';
import {h, heading, section, stagePath} from './elements.js';
import {furtherStages, siblingStages, stageTicks} from './linked.js';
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
        const [policy, first] = await Promise.all([get(`pipelines/${part(pipeline)}`),
            tryWithChanges({pipeline, to, items})]);
        const channels = new Set([...channelsOf(policy, to, first.changes[0]?.channels ?? []), ...chosen]);

        channels.delete(tag);
        return {pipeline, to, repo, tag, chosen, channels: [...channels], ...first,
            ...await loadTargets(policy, to, query, (stage) => tryWithChanges({pipeline, to: stage, items}))};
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

/* The stages of a request: `to`, and those in ?also=. tryStage resolves to {plan} for one of the latter. */
export async function loadTargets(policy, to, query, tryStage) {
    const siblings = siblingStages(policy, to), also = furtherStages(siblings, query), stages = [to, ...also];
    const further = await Promise.all(also.map(async (stage) => ({to: stage, ...await orRefusal(tryStage(stage))})));
    const questions = new Map(stages.flatMap((stage) => questionsOf(policy, stage)).map((one) => [one.id, one]));

    return {stages, siblings, further, questions: [...questions.values()]};
}

/* The gates of each stage, and the form. itemsWith returns the request's items for the selected channels. */
export function requestColumn({pipeline, to, plan, stages, siblings, further, questions, channels, chosen}, place,
    itemsWith) {
    const refused = further.find(({problem}) => problem);
    const send = (fields) => (refused ? say(refused.problem, 'bad') : sendRequest({pipeline,
        to: stages.length > 1 ? stages : to, items: itemsWith(tickedChannels()), reason: fields.reason,
        answers: Object.fromEntries(questions.map(({id}) => [id, fields[`answer-${id}`]]))}));
    const isShown = (gate) => gate.type !== 'checklist' || questions.length === 0; /* There are no answers yet. */

    return h('div', {},
        [{to, plan}, ...further].map((one) => section(stages.length > 1 ? `Gates of ${one.to}` : 'Gates',
            one.problem ? h('p', {class: 'bad'}, one.problem) : gateList(one.plan.gates.filter(isShown)))),
        requestSection(form('ask', `Promote to ${stages.join(', ')}`, send,
            stageTicks(place, siblings, stages),
            channels.length > 0 && channelTicks(place, channels, chosen),
            questions.map(({id, text}) => field(text ?? id, {name: `answer-${id}`, required: true})),
            reasonField())));
}

/* A stage without rules for its tags takes any: then the channels are those that the target has. */
function channelsOf(policy, to, existing) {
    const {version, channels} = policy.stages.find((one) => one.name === to)?.tags ?? {};

    return channels ?? (version ? [] : existing.map(({tag}) => tag));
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

export function reasonField() {
    return field('Reason (for example, a ticket number)', {name: 'reason', maxlength: 1000});
}

/* Try a request out: returns the plan and gates of the promotion, of which nothing is stored. */
export async function tryOut(request) {
    const plan = await call('POST', 'promotions', {...request, dry_run: true});
    const {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops} = plan;

    return {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops,
        gates: withoutClocks(plan.gates ?? [])};
}

export async function tryWithChanges(request) {
    const plan = await tryOut(request);

    return {plan, changes: await loadChanges(plan)};
}

function questionsOf(policy, to) {
    const gates = policy.stages.find((one) => one.name === to)?.gates ?? [];

    return gates.flatMap((gate) => [gate, ...(gate.gates ?? [])]).flatMap((gate) => gate.questions ?? []);
}

/* Sends the request and shows the resulting promotion, even if a gate stops it at once. Returns its id. */
export async function sendRequest(request) {
    const answer = await act('POST', 'promotions', request);

    if (answer?.id) {
        location.hash = address('promotion', answer.promotions?.[0].id ?? answer.id);
    }
    return answer?.id;
}
