/* Requests a rollback, after it has shown the changes and the results of the gates.
 * #/rollback/PIPELINE/STAGE?repository=NAME&release=TAG, or .../STAGE/REVISION?only=NAME,NAME
 *
 * The address names either the bad release or the revision to restore, so its goal stays the same if somebody else
 * rolls back meanwhile. "only" has the ticked services. With "delete_tags", withdrawn releases lose their tags. */

import {address, link} from './addresses.js';
import {ITEMS_MOST, reasonField, requestSection, sendRequest, TAGS_MOST, tryWithChanges} from './ask.js';
import {get, part} from './calls.js';
import {drawChanges, gateList} from './changes.js';
import {channelsAfter} from './channels.js';
import {form, formNamed} from './controls.js';
import {orRefusal, say} from './decisions.js';
import {h, heading, section, stagePath} from './elements.js';
import {short} from './formats.js';
import {versionName} from './versions.js';
import {releaseSection, withdrawEntries} from './withdrawals.js';

const NONE = '-'; /* For "only": no repository has this name. */

/** @type {import('./views.js').View} */
export const rollback = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds'],
    async load(place) {
        const [pipeline, to, revision] = place.rest.split('/');
        const {repository, only, delete_tags: deletesTags} = place.query;
        const release = revision ? undefined : place.query.release;

        if (!revision && !release) {
            return {pipeline, to};
        }
        const then = await get(`environments/${part(to)}`, {pipeline, repository, changed: true, rollback: true,
            delete_tags: deletesTags, ...revision ? {revision} : {choose: true, release}});
        const choice = release && then.choice;

        if (choice && choice.outcome !== 'possible') {
            return {pipeline, to, release, choice};
        }
        const repositories = changedRepositories(then), releases = then.rollback?.releases;
        const chosen = repositories.filter(({name}) => !only || only.split(',').includes(name));
        /* Until all nodes are upgraded, the choice has no name, and the request needs its revision. */
        const terms = releases && {revision: Number(revision ?? choice.revision),
            preview_index: releases.preview_index, revision_is_chosen: releases.revision_is_chosen};
        const plan = {pipeline, to, terms, choice, repositories, isOfOne: Boolean(repository)};

        return {...plan, revision, release, chosen: chosen.map(({name}) => name),
            holdsAutomatic: releases?.holds_automatic,
            hasHidden: then.rollback?.has_hidden, barred: then.rollback?.barred ?? {count: 0},
            ...await tryRollback(rollbackRequest(plan, chosen))};
    },
    draw(data, place) {
        const {pipeline, to, revision, release, choice, repositories, hasHidden, barred} = data;
        const what = place.query.repository ?? to;
        const top = stagePath(pipeline, to);

        if (!revision && !release) {
            return [top, heading(`Roll back ${what}`), h('p', {}, 'Choose a release or a revision in the ',
                link(address('stage', `${pipeline}/${to}`), `stage ${to}`), '.')];
        }
        const title = heading(`Roll back ${what} ${release ? releaseLabel(release) : `to revision ${revision}`}`);

        if (!repositories) {
            return [top, title, drawImpossible(choice, release, place)];
        }
        return [
            top,
            title,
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

/* release: a tag or a digest. */
function releaseLabel(release) {
    return release.includes(':') ? short(release) : release;
}

const ROLLBACK_OUTCOMES = {
    withdrawn: 'is withdrawn already.',
    absent: 'is not in this stage.',
    replaced: 'was replaced by a later release.',
    first: 'has no earlier release to go back to. Promote a fix, or restore a revision from the history.',
    moving_tag: 'can name several images.'
};

/* Why there is nothing to request, and which channels still serve the image of the release. */
function drawImpossible({outcome, digest, still_served: served = []}, release, place) {
    const instead = (other) => link(address(place.view, place.rest, {...place.query, release: other}),
        `Roll back ${releaseLabel(other)}`);

    return [
        h('p', {}, `${releaseLabel(release)} ${ROLLBACK_OUTCOMES[outcome] ?? 'cannot be rolled back.'} `,
            outcome === 'moving_tag' && instead(digest)),
        outcome !== 'first' && outcome !== 'moving_tag' && served.map(({channel, release: head}) =>
            h('p', {class: 'bad'}, `${channel ?? place.query.repository} still serves its image, `,
                head ? [`as the release ${releaseLabel(head)}. `, instead(head)]
                    : 'because it has no earlier release. Promote another one with that tag.'))];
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

/* A named release is all that its request needs. With "expect", another request fails if a tag has moved since it was
 * shown. */
function rollbackRequest({pipeline, to, terms, choice, repositories, isOfOne}, chosen) {
    if (choice?.name) {
        const bad = {repo: choice.repository, digest: choice.digest, release: choice.name};

        return {pipeline, to, kind: 'rollback', hold: 'repository', items: [],
            withdraw: [bad, ...repositories.flatMap((one) => leavingOf({...one, withdrawn: []}))]};
    }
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
    const {to, terms, choice, repositories, chosen, holdsAutomatic, problem, plan, changes} = data;
    /* The check boxes decide, since the rest of the view follows them only after a moment. */
    const send = ({reason}) => {
        const ticked = tickedImages();
        const request = rollbackRequest(data, repositories.filter(({name}) => choice || ticked.includes(name)));
        const refusal = choiceProblem(request);

        return refusal ? say(refusal, 'bad') : sendRequest({...request, reason});
    };
    const onchange = () =>
        location.replace(address(place.view, place.rest, {...place.query, only: tickedImages().join(',') || NONE}));
    const ticks = !choice && h('fieldset', {onchange}, h('legend', {}, 'Services to roll back'),
        repositories.map((one) => imageTick(one, chosen.includes(one.name))));
    const deletesTags = terms && place.query.delete_tags === 'true';
    /* Unlike a check box, a link cannot be ahead of the preview of what is deleted. */
    const deleteLink = terms && h('p', {}, link(address(place.view, place.rest,
        {...place.query, delete_tags: deletesTags ? null : true}),
    deletesTags ? 'Keep their tags instead' : 'Also delete their tags'));
    const isRefused = !plan && chosen.length > 0; /* Only another choice of services can help. */
    const channels = plan && channelsAfter(plan);
    const isImageKept = choice && plan && !plan.withdrawn?.some(({digest}) => digest === choice.digest);

    return [
        h('p', {class: 'soft'}, deletesTags ? 'The tags of the withdrawn releases are deleted. '
            : 'Withdrawn releases leave the tag list, but can still be pulled. ',
        !choice && 'Tags that retention removed are not restored. ',
        holdsAutomatic && 'Automatic promotions of these services are held until somebody lifts the hold.'),
        deleteLink,
        isImageKept && h('p', {class: 'wait'}, 'Its image is not withdrawn, because it is also another release.'),
        h('div', {class: 'columns'},
            h('div', {}, plan
                ? [channels && section('Channels', channels), releaseSection(plan, to),
                    drawChanges(`What would change in ${to}`, changes, plan.items)]
                : h('p', {class: 'bad'}, problem)),
            h('div', {}, plan && section('Gates', gateList(plan.gates)),
                isRefused ? ticks && h('form', {name: 'rollback'}, ticks)
                    : requestSection(form('rollback', `Roll back ${place.query.repository ?? to}`, send,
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
