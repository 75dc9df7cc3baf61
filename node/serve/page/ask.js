/* Requesting a promotion or a rollback: both first show the changes and the results of the gates. */

import {address, link} from './addresses.js';
import {call, get, part} from './calls.js';
import {drawChanges, gateList, loadChanges, namesOf, withoutClocks} from './changes.js';
import {field, form, formNamed} from './controls.js';
import {act, orRefusal, say} from './decisions.js';
import {h, heading, section, stagePath} from './elements.js';
import {short} from './formats.js';
import {furtherStages, siblingStages, stageTicks} from './linked.js';
import {splitReference} from './references.js';
import {versionName} from './versions.js';
import {releaseSection, withdrawEntries} from './withdrawals.js';

/* --- a promotion: #/ask/PIPELINE/STAGE/REPOSITORY:TAG?channels=stable,canary&also=STAGE ------------------------ */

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

function requestSection(content) {
    return section('Your request', h('div', {class: 'card'}, content));
}

function reasonField() {
    return field('Reason (for example, a ticket number)', {name: 'reason', maxlength: 1000});
}

/* Try a request out: returns the plan and gates of the promotion, of which nothing is stored. */
export async function tryOut(request) {
    const plan = await call('POST', 'promotions', {...request, dry_run: true});
    const {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops} = plan;

    return {items, releases, withdrawn, deleted_tags: deleted, kept_tags: kept, stops,
        gates: withoutClocks(plan.gates ?? [])};
}

async function tryWithChanges(request) {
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

/* --- a rollback: #/rollback/PIPELINE/STAGE/REVISION?repository=NAME&only=NAME,NAME ----------------------------- */

/* "repository" limits the view to one image, and then the revision is optional. "only" has the ticked images,
 * and with "delete_tags", the tags that are newer than the revision are deleted. With "default", the server chose the
 * revision, and not the user. */

export const TAGS_MOST = 16;   /* Of one request item. */
export const ITEMS_MOST = 200; /* Of one request. */
const NONE = '-';              /* For "only": no repository has this name. */

/** @type {import('./views.js').View} */
export const rollback = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds'],
    async load(place) {
        const [pipeline, to, revision] = place.rest.split('/');
        const {repository, only, delete_tags: deletesTags} = place.query, from = location.hash;
        const then = await get(`environments/${part(to)}`, {pipeline, repository, changed: true, rollback: true,
            delete_tags: deletesTags, ...revision ? {revision} : {choose: true}});

        const undone = !revision && repository && then.repositories[0]?.tags.find(({undoes}) => undoes);

        if (undone) { /* The last change was a rollback, so going back would bring the bad release again. */
            return {pipeline, to, repeated: await loadRepeated(pipeline, to, repository, undone, then.choice.revision)};
        }
        if (!revision) {
            /* In the address, the revision stays the goal if somebody else rolls back meanwhile. */
            if (then.choice.revision > 0 && location.hash === from) {
                location.replace(address(place.view, `${pipeline}/${to}/${then.choice.revision}`,
                    {...place.query, default: true}));
            }
            return {pipeline, to, isFound: then.choice.revision > 0};
        }
        const repositories = changedRepositories(then), releases = then.rollback?.releases;
        const chosen = repositories.filter(({name}) => !only || only.split(',').includes(name));
        const terms = releases && {revision: Number(revision), preview_index: releases.preview_index,
            ...releases.revision_is_chosen && !place.query.default && {revision_is_chosen: true}};
        const plan = {pipeline, to, terms, repositories, isOfOne: Boolean(repository)};

        return {...plan, revision, chosen: chosen.map(({name}) => name), holdsAutomatic: releases?.holds_automatic,
            hasHidden: then.rollback?.has_hidden, barred: then.rollback?.barred ?? {count: 0},
            ...await tryRollback(rollbackRequest(plan, chosen))};
    },
    draw(data, place) {
        const {pipeline, to, revision, isFound, repeated, repositories, hasHidden, barred} = data;
        const what = place.query.repository ?? to;
        const top = stagePath(pipeline, to);

        if (repeated) {
            return [top, heading(`${what} was rolled back already`), drawRepeated(repeated, place)];
        }
        if (!revision) {
            return [top, heading(`Roll back ${what}`), !isFound && h('p', {}, `${what} has no earlier revision.`)];
        }
        return [
            top,
            heading(`Roll back ${what} to revision ${revision}`),
            hasHidden && h('p', {},
                'Services that you do not have permission to read have also changed. They are not rolled back.'),
            barred.count > 0 && h('p', {}, `The tag rules of ${to} prevent a rollback of these tags: `,
                barred.tags.join(', '), barred.count > barred.tags.length && ', …'),
            repositories.length > 0 ? drawRollback(data, place)
                : h('p', {}, hasHidden || barred.count > 0 ? 'Nothing would change.'
                    : 'Nothing would change, because no tag or release has changed since that revision.')
        ];
    }
};

/* The two ways on after a rollback. tag: one that it moved. undoRevision: the revision before it. */
async function loadRepeated(pipeline, to, repository, tag, undoRevision) {
    const further = tag.current && await orRefusal(get(`environments/${part(to)}`,
        {pipeline, repository, changed: true, rollback: true, choose: true, release: tag.current.digest}));

    return {tag, undoRevision, furtherRevision: further?.choice?.revision, problem: further?.problem};
}

function drawRepeated({tag, undoRevision, furtherRevision, problem}, place) {
    const {promotion: id, revision, requester, reason} = tag.undoes;
    const bad = versionName(tag), now = tag.current && versionName(tag.current);
    const goBack = (goal, text, kind) =>
        h('a', {class: kind, href: address(place.view, `${place.rest}/${goal}`, place.query)}, text);

    return [
        h('p', {}, `${requester} rolled back ${bad} in `, link(address('promotion', id), `revision ${revision}`),
            reason ? `, reason: ${reason}` : '.'),
        now && !furtherRevision && h('p', {}, problem ?? `There is no release before ${now} to go back to.`),
        h('p', {class: 'actions'},
            furtherRevision > 0 && goBack(furtherRevision, `Go back to the release before ${now}`, 'button main'),
            goBack(undoRevision, `Undo the rollback and restore ${bad}`, 'button'))];
}

/* Each repository that the rollback changes: the tags that move, the releases that it restores and withdraws, and the
 * newer tags that it deletes. */
function changedRepositories({repositories, rollback: survey}) {
    const {restored = [], withdrawn = [], newer_tags: deleted = []} = survey?.releases ?? {};
    const names = new Set([...repositories.map(({name}) => name),
        ...[...restored, ...withdrawn, ...deleted].map((one) => one.repository)]);

    return [...names].sort().map((name) => {
        const own = (list) => list.filter((one) => one.repository === name);

        return {name, tags: repositories.find((one) => one.name === name)?.tags ?? [], restored: own(restored),
            withdrawn: own(withdrawn), deleted: own(deleted)};
    });
}

/* With "expect", the request fails if a tag has moved since it was shown. */
function rollbackRequest({pipeline, to, terms, repositories, isOfOne}, chosen) {
    const expect = Object.fromEntries(chosen.flatMap(({name: repository, tags}) =>
        tags.map(({name, current}) => [`${repository}:${name}`, current?.digest ?? null])));
    const hold = isOfOne || (chosen.length === 1 && repositories.length > 1) ? 'repository' : 'stage';

    return {pipeline, to, kind: 'rollback', items: itemsOf(chosen), expect,
        ...terms && {...terms, hold, withdraw: chosen.flatMap(leavingOf)}};
}

/* An image that is not withdrawn only loses its newer tags. */
function leavingOf({name, withdrawn, deleted}) {
    return [...new Set([...withdrawn, ...deleted].map(({digest}) => digest))].flatMap((digest) =>
        withdrawEntries(name, digest, deleted.filter((one) => one.digest === digest).map(({tag}) => tag))
            .map((entry) => ({...entry, keep_release: !withdrawn.some((one) => one.digest === digest)})));
}

function choiceProblem({items, withdraw = []}) {
    if (Math.max(items.length, withdraw.length) > ITEMS_MOST) {
        return `Select at most ${ITEMS_MOST} images, or run caisson rollback, which creates several promotions.`;
    }
    return items.length + withdraw.length === 0 && 'Select at least one service.';
}

/* A refusal does not replace the view, because another choice of images may be accepted. */
function tryRollback(request) {
    const problem = choiceProblem(request);

    return problem ? {problem} : orRefusal(tryWithChanges(request));
}

function tickedImages() {
    return new FormData(formNamed('rollback')).getAll('image');
}

function drawRollback(data, place) {
    const {to, terms, repositories, chosen, holdsAutomatic, problem, plan, changes} = data;
    /* The check boxes decide, since the rest of the view follows them only after a moment. */
    const send = ({reason}) => {
        const ticked = tickedImages();
        const request = rollbackRequest(data, repositories.filter(({name}) => ticked.includes(name)));
        const refusal = choiceProblem(request);

        return refusal ? say(refusal, 'bad') : sendRequest({...request, reason});
    };
    const onchange = () =>
        location.replace(address(place.view, place.rest, {...place.query, only: tickedImages().join(',') || NONE}));
    const ticks = h('fieldset', {onchange}, h('legend', {}, 'Services to roll back'),
        repositories.map((one) => imageTick(one, chosen.includes(one.name))));
    const deletesTags = terms && place.query.delete_tags === 'true';
    /* Unlike a check box, a link cannot be ahead of the preview of what is deleted. */
    const deleteLink = terms && h('p', {}, link(address(place.view, place.rest,
        {...place.query, delete_tags: deletesTags ? null : true}),
    deletesTags ? 'Keep the newer tags instead' : 'Also delete the newer tags'));
    /* With forward_only, only a revision that the user chose may undo a rollback. */
    const chooseLink = place.query.default && String(problem).includes('--to-revision') && h('p', {},
        link(address(place.view, place.rest, {...place.query, default: null}),
            `Choose revision ${data.revision} anyway`),
        ', or go further back from the ', link(address('stage', `${data.pipeline}/${to}`), `history of ${to}`), '.');

    return [
        h('p', {class: 'soft'}, `Tags that were created after this revision are ${deletesTags ? 'deleted' : 'kept'}. `,
            'Tags that retention removed are not restored.',
            holdsAutomatic && ' Automatic promotions of these services are held until somebody lifts the hold.'),
        deleteLink,
        h('div', {class: 'columns'},
            h('div', {}, plan
                ? [releaseSection(plan, to), drawChanges(`What would change in ${to}`, changes, plan.items)]
                : [h('p', {class: 'bad'}, problem), chooseLink]),
            h('div', {}, plan && section('Gates', gateList(plan.gates)),
                requestSection(form('rollback', `Roll back ${place.query.repository ?? to}`, send,
                    ticks, reasonField()))))
    ];
}

/* "prod/web stable: 3.8.0 → 3.7.0", with a warning for each rollback that this undoes. */
function imageTick({name, tags, withdrawn}, checked) {
    const nameOf = ({version, digest}, tag) => (version && version !== tag ? version : short(digest));
    const moves = tags.map((tag) =>
        `${tag.name}: ${tag.current ? nameOf(tag.current, tag.name) : 'absent'} → ${nameOf(tag, tag.name)}`);
    const withdrawals = withdrawn.map((one) => `withdraws ${versionName(one)}`);
    const undone = new Map(tags.filter(({undoes}) => undoes).map(({undoes}) => [undoes.promotion, undoes]));

    return [
        h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'image', value: name, checked}),
            `${name} ${(moves.length > 0 ? moves : withdrawals).join(', ')}`),
        [...undone.values()].map(({promotion: id, revision, requester, reason}) => h('p', {class: 'wait'},
            `This undoes a rollback of ${name}, and restores the image that it replaced: `,
            link(address('promotion', id), `revision ${revision}`), `, by ${requester}`,
            reason && `, reason: ${reason}`))];
}

/* The items of a request: one for each image that gets a tag or is restored, or several if it has many tags. */
function itemsOf(repositories) {
    const items = [];

    for (const {name: repo, tags, restored} of repositories) {
        const open = new Map(); /* Items of this repository by digest. */

        for (const {name, digest} of tags) {
            if ((open.get(digest)?.tags.length ?? TAGS_MOST) >= TAGS_MOST) {
                open.set(digest, {repo, digest, tags: []});
                items.push(open.get(digest));
            }
            open.get(digest).tags.push(name);
        }
        items.push(...restored.filter(({digest}) => !open.has(digest)).map(({digest}) => ({repo, digest, tags: []})));
    }
    return items;
}
