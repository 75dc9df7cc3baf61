/* Requesting a promotion or a rollback: both first show the changes and the results of the gates. */

import {address, link} from './addresses.js';
import {call, get, part, Silence} from './calls.js';
import {drawChanges, gateList, loadChanges, namesOf, withoutClocks} from './changes.js';
import {field, form, formNamed} from './controls.js';
import {act} from './decisions.js';
import {h, heading, path, section} from './elements.js';
import {splitReference} from './references.js';

/* --- a promotion: #/ask/PIPELINE/STAGE/REPOSITORY:TAG?channels=stable,canary ----------------------------------- */

/** @type {import('./views.js').View} */
export const ask = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses'],
    async load({rest, query}) {
        const [pipeline, to, ...names] = rest.split('/');
        const [repo, tag] = splitReference(names.join('/'));
        const chosen = (query.channels ?? '').split(',').filter((name) => name && name !== tag);
        const [policy, plan] = await Promise.all([get(`pipelines/${part(pipeline)}`),
            tryOut({pipeline, to, items: [{repo, tag, tags: [tag, ...chosen]}]})]);
        const changes = await loadChanges(plan);
        const channels = new Set([...channelsOf(policy, to, changes[0]?.channels ?? []), ...chosen]);

        channels.delete(tag);
        return {pipeline, to, repo, tag, chosen, channels: [...channels], questions: questionsOf(policy, to), plan,
            changes};
    },
    draw({pipeline, to, repo, tag, chosen, channels, questions, plan, changes}, place) {
        const send = (fields) => sendRequest({pipeline, to, items: [{repo, tag, tags: [tag, ...tickedChannels()]}],
            reason: fields.reason, answers: Object.fromEntries(questions.map(({id}) => [id, fields[`answer-${id}`]]))});

        return [
            path(link(address('board', pipeline), pipeline), link(address('stage', `${pipeline}/${to}`), to)),
            heading(`Promote ${namesOf(plan.items)} to ${to}`),
            h('div', {class: 'columns'},
                h('div', {}, drawChanges(`What would change in ${to}`, changes, plan.items)),
                h('div', {},
                    section('Gates', /* There are no answers yet. */
                        gateList(plan.gates.filter((gate) => gate.type !== 'checklist' || !questions.length))),
                    requestSection(form('ask', `Promote to ${to}`, send,
                        channels.length > 0 && channelTicks(place, channels, chosen),
                        questions.map(({id, text}) => field(text ?? id, {name: `answer-${id}`, required: true})),
                        reasonField()))))
        ];
    }
};

/* A stage without rules for its tags takes any: then the channels are those that the target has. */
function channelsOf(policy, to, existing) {
    const {version, channels} = policy.stages.find((one) => one.name === to)?.tags ?? {};

    return channels ?? (version ? [] : existing.map(({tag}) => tag));
}

export function tickedChannels() {
    return new FormData(formNamed('ask')).getAll('channel');
}

/* The choice becomes part of the address, so that the view tries the request out again. */
export function channelTicks(place, channels, chosen) {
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

    return {items: plan.items, gates: withoutClocks(plan.gates ?? [])};
}

export function questionsOf(policy, to) {
    const gates = policy.stages.find((one) => one.name === to)?.gates ?? [];

    return gates.flatMap((gate) => [gate, ...(gate.gates ?? [])]).flatMap((gate) => gate.questions ?? []);
}

/* Sends the request and shows the resulting promotion, even if a gate stops it at once. */
export async function sendRequest(request) {
    const answer = await act('POST', 'promotions', request);

    if (answer?.id) {
        location.hash = address('promotion', answer.id);
    }
}

/* --- a rollback: #/rollback/PIPELINE/STAGE/REVISION ------------------------------------------------------------ */

/* The tags of one request item. */
const TAGS_MOST = 16;

/** @type {import('./views.js').View} */
export const rollback = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds'],
    async load({rest}) {
        const [pipeline, to, revision] = rest.split('/');
        const then = await get(`environments/${part(to)}`, {pipeline, revision, changed: true, rollback: true});

        if (!then.is_changed_only) {
            throw new Silence('a node that runs an earlier version sent all tags'); /* Another one may answer next. */
        }
        const items = itemsOf(then.repositories);
        const request = {pipeline, to, kind: 'rollback', items};
        const hasHidden = then.rollback?.has_hidden;
        const barred = then.rollback?.barred ?? {count: 0};

        if (items.length === 0) {
            return {request, revision, hasHidden, barred};
        }
        const plan = await tryOut(request);

        return {request, revision, hasHidden, barred, plan, changes: await loadChanges(plan)};
    },
    draw({request, revision, hasHidden, barred, plan, changes}) {
        const {pipeline, to} = request;
        const top = [
            path(link(address('board', pipeline), pipeline), link(address('stage', `${pipeline}/${to}`), to)),
            heading(`Roll back ${to} to revision ${revision}`),
            hasHidden && h('p', {},
                'Repositories that you do not have permission to read have also changed. They are not rolled back.'),
            barred.count > 0 && h('p', {}, `The tag rules of ${to} prevent a rollback of these tags: `,
                barred.tags.join(', '), barred.count > barred.tags.length && ', …')];

        if (!plan) {
            return [top, h('p', {}, hasHidden || barred.count > 0 ? 'Nothing would change.'
                : 'Nothing would change, because no tag has moved since that revision.')];
        }
        return [
            top,
            h('p', {class: 'soft'},
                'Tags that were created after this revision are kept. Tags that retention removed are not restored.'),
            h('div', {class: 'columns'},
                h('div', {}, drawChanges(`What would change in ${to}`, changes, plan.items)),
                h('div', {}, section('Gates', gateList(plan.gates)),
                    requestSection(form('rollback', `Roll back ${to}`,
                        ({reason}) => sendRequest({...request, reason}), reasonField()))))
        ];
    }
};

/* Tags as items of a request: one for each image, or several if it has many tags. */
function itemsOf(repositories) {
    const items = [];

    for (const {name: repo, tags} of repositories) {
        const open = new Map(); /* Items of this repository by digest. */

        for (const {name, digest} of tags) {
            if ((open.get(digest)?.tags.length ?? TAGS_MOST) >= TAGS_MOST) {
                open.set(digest, {repo, digest, tags: []});
                items.push(open.get(digest));
            }
            open.get(digest).tags.push(name);
        }
    }
    return items;
}
