/* A stage: its images now and at any earlier time, the people behind each version, and freezes.
 * #/stage/PIPELINE/STAGE?at=TIME */

import {askToHold, liftButton, someNames} from './actions.js';
import {address, link} from './addresses.js';
import {frozen} from './board.js';
import {get, part} from './calls.js';
import {button, choice, field, filterField, form} from './controls.js';
import {empty, facts, h, heading, mark, nextPage, path, section, table} from './elements.js';
import {ago, code, count, fromLocalTime, localTime} from './formats.js';
import {stagesAfter} from './image.js';
import {overrideText} from './promotion.js';
import {isOfEvidence, lastName, splitReference} from './references.js';
import {diffLinks} from './stage_diff.js';
import {reportButton} from './stage_report.js';
import {channelLabels, currentRelease, otherReleases, tagToPromote, versionLines, versionName} from './versions.js';
import {me} from './visit.js';
import {promotionNames} from './withdrawals.js';

const REVISIONS_SHOWN = 30;

/** @type {import('./views.js').View} */
export const stage = {
    menu: 'board',
    follows: ['promotions', 'tags', 'holds', 'pipelines', 'access'],
    async load({rest, query}) {
        const [pipeline, name] = rest.split('/');
        const route = `environments/${part(name)}`;
        const [images, {holds}, {revisions}, {pipelines}] = await Promise.all([
            query.at ? imagesThen(route, pipeline, query.at) : imagesNow(pipeline, name, query.q, query.last),
            get('holds'),
            get(`${route}/history`, {pipeline, n: REVISIONS_SHOWN, before: query.before}),
            get('pipelines')]);
        const next = query.at ? [] : stagesAfter(pipelines, {pipeline, stage: name, may_promote: true});

        return {pipeline, name, images, revisions, pipelines,
            freezes: holds.filter((hold) => concerns(hold, pipeline, name)),
            next: await Promise.all(next.map((one) => withArrived(one, images.rows)))};
    },
    draw({pipeline, name, pipelines, images: {rows, last, isCut}, revisions, freezes, next}, place) {
        const showThen = ({at}) => {
            location.hash = address('stage', place.rest, {at: fromLocalTime(at)});
        };
        const drawRow = (row) => stageRow(row, next, row.canRollBack && place.rest);

        return [
            path(link(address('board', pipeline), pipeline), name),
            heading(place.query.at ? `What was in ${name}` : `What is in ${name}`,
                reportButton(pipeline, name),
                (me.administrator || me.administers?.length > 0) &&
                    button('Freeze', () => askToFreeze(pipeline, name))),
            freezes.map((freeze) =>
                h('div', {class: 'freeze'}, frozen(name, freeze), freeze.may_lift && liftButton(freeze))),
            h('p', {class: 'choices'}, diffLinks(pipelines, pipeline, name),
                link(address('board', pipeline, {tab: 'promotions', stage: name}), 'Promotions'),
                link(address('board', pipeline, {tab: 'vulnerabilities', stage: name}), 'Vulnerabilities')),
            h('div', {class: 'when'}, form('when', 'Show', showThen,
                field('At an earlier time', {type: 'datetime-local', name: 'at', value: localTime(place.query.at)})),
            place.query.at && link(address('stage', place.rest), 'Now')),
            h('div', {class: 'columns'},
                section('Services', !place.query.at && filterField(place, 'Filter by name'),
                    rows.length > 0 ? table(['service', 'version', 'updated'], rows.map(drawRow)) : noImages(place),
                    nextPage(place, last),
                    isCut && h('p', {class: 'soft'}, 'Not all services are shown. To list them all, run ',
                        code('caisson stage show'), '.')),
                section('Changes', revisions.length > 0 ? revisionTable(place, revisions)
                    : empty('No promotions yet', 'Promotions to this stage appear here, with a rollback link.'),
                    olderRevisions(place, revisions)))
        ];
    }
};

/* --- its images ------------------------------------------------------------------------------------------------ */

/* Rows of {repository, mayPromote} with their leading release, newest first, and the mark for the next page.
 * Repositories without a tagged image have only these two. */
async function imagesNow(pipeline, name, q, after) {
    const {repositories, last} = await get('repositories',
        {pipeline, stage: name, q, order: 'newest', n: 50, last: after});

    return {
        rows: repositories.map((one) => ({repository: one.name, mayPromote: one.may_promote, ...currentRelease(one),
            current_releases: one.current_releases, is_incomplete: one.is_incomplete,
            canRollBack: one.has_earlier_release !== false})),
        last
    };
}

const TARGETS_COMPARED = 100;

/* Adds "arrived" to a next stage: the repositories among rows whose leading release is already there. */
async function withArrived({pipeline, stage: to, targetOf}, rows) {
    const {repositories} = rows.some((row) => row.mayPromote)
        ? await get('repositories', {pipeline, stage: to, order: 'newest', n: TARGETS_COMPARED}) : {repositories: []};
    const hasArrived = ({repository: name, digest}) => {
        const leader = currentRelease(repositories.find((one) => one.name === targetOf(name)));

        return leader && [leader, ...leader.channels ?? []].some((one) => one.digest === digest);
    };

    return {pipeline, stage: to, arrived: rows.filter(hasArrived).map((row) => row.repository)};
}

const THEN_SHOWN = 500;

/* The images at an earlier time. The API has no times for these tags, but the history next to them has. */
async function imagesThen(route, pipeline, at) {
    const {images: all} = await get(`${route}/lock`,
        {pipeline, at, partial: true, versions: true, n: THEN_SHOWN + 1});

    return {
        rows: all.slice(0, THEN_SHOWN),
        last: null,
        isCut: all.length > THEN_SHOWN
    };
}

function noImages({query}) {
    return query.q || query.at ? empty(query.q ? 'No name matches' : 'No images at that time')
        : empty('No images yet', 'Push an image to the first stage of the pipeline, and promote it from there.');
}

/* next: the stages to which its images can be promoted. rollbackPath: "PIPELINE/STAGE", or false for no link. */
function stageRow(row, next, rollbackPath) {
    const {repository: name, mayPromote, since, by} = row, tag = tagToPromote(row);
    const isOffered = mayPromote && tag && row.state !== 'withdrawn';
    const asks = isOffered && next.map(({pipeline, stage: to, arrived}) => h('div', {}, arrived.includes(name)
        ? h('small', {}, `Already in ${to}`)
        : h('a', {class: 'ask', href: address('ask', `${pipeline}/${to}/${name}:${tag}`)}, `Promote to ${to}`)));
    const release = row.has_version_tag ? row.version : row.digest;
    const wayBack = rollbackPath && h('div', {},
        h('a', {class: 'ask', href: address('rollback', rollbackPath, {repository: name, release})}, 'Roll back'));

    return [link(address('repository', name), lastName(name)),
        tag && [versionLines(name, row), otherReleases(row), asks, wayBack],
        since && [ago(since), ' ago by ', by]];
}

/* --- revisions ------------------------------------------------------------------------------------------------- */

/* The stage is at the newest revision; each of the others has a link to roll back to it. */
function revisionTable(place, revisions) {
    const wayBack = (revision) => h('div', {},
        h('a', {class: 'ask', href: address('rollback', `${place.rest}/${revision}`)}, 'Roll back to this'));

    return table(['revision', 'images', 'requested by', 'approved by', 'when'], revisions.map((one, i) => [
        String(one.revision),
        [h('div', {}, movedImages(one)), h('small', {}, one.reason),
            (i > 0 || place.query.before) && wayBack(one.revision)],
        one.requester,
        peopleBehind(one),
        [ago(one.time), '\u00a0ago']]));
}

/* "web 1.4.2", with the channels that moved to it. moved: {"prod/shop/web:stable": {to, version}, ...}. */
function movedImages({promotion: id, kind, moved, withdrawn = [], deleted_tags: deleted = []}) {
    const images = new Map(); /* The channels of each, by its name. */

    for (const [reference, {to: digest, version}] of Object.entries(moved)) {
        const [name, tag] = splitReference(reference), named = versionName({version, tag, digest});
        const key = `${lastName(name)} ${named}`;

        if (!isOfEvidence(tag)) {
            images.set(key, [...(images.get(key) ?? []), ...(tag === named ? [] : [tag])]);
        }
    }
    /** @type {any[][]} */
    const shown = images.size > 0 ? [...images].slice(0, 3) : [['attachments', []]];
    const leaving = [withdrawn.length > 0 && `withdrew ${promotionNames({items: [], withdrawn})}`,
        deleted.length > 0 && `deleted ${count(deleted.length, 'tag')}`].filter(Boolean).join(' and ');

    if (images.size === 0 && leaving) {
        return [mark('wait', 'rollback'), ' ', link(address('promotion', id), leaving)];
    }
    return [kind === 'rollback' && [mark('wait', 'rollback'), ' back to '], shown.map(([name, channels], i) =>
        [i > 0 && h('br', {}), link(address('promotion', id), name), channelLabels(channels)]),
    images.size > 3 && ` and ${images.size - 3} more`, leaving && `, ${leaving}`];
}

function peopleBehind({approvals = [], overrides = []}) {
    const people = [
        ...approvals.map(({actor, comment}) => h('span', {title: comment}, actor)),
        ...overrides.map(({actor, gates, reason}) =>
            h('span', {class: 'bad', title: reason}, overrideText(actor, gates)))];

    return people.length > 0 ? people.flatMap((one, i) => (i > 0 ? [', ', one] : [one])) : 'no approver';
}

function olderRevisions(place, revisions) {
    const before = revisions.at(-1)?.revision;

    return before > 1 && revisions.length === REVISIONS_SHOWN &&
        h('p', {class: 'after'}, link(address('stage', place.rest, {...place.query, before}), 'Earlier changes'));
}

/* --- freezes --------------------------------------------------------------------------------------------------- */

/* True for a freeze of everything, of the pipeline or of the stage. Freezes of repositories that name no stage are
 * shown at their promotions. */
function concerns(hold, pipeline, name) {
    return hold.kind !== 'quarantine' && (!hold.pipeline || hold.pipeline === pipeline) &&
        (hold.stage ? hold.stage === name : !hold.repositories);
}

function askToFreeze(pipeline, name) {
    const preview = async () => {
        const {promotions, last} = await get('promotions', {pipeline, state: 'open', n: 1000});
        const waiting = promotions.filter((one) => one.to === name).map(promotionNames);

        return [
            h('p', {}, `Nothing is promoted or imported into ${name} while it is frozen. Pulls still work.`),
            facts(['Open promotions', someNames(waiting),
                last ? 'and possibly more' : waiting.length === 0 && 'none'])];
    };

    askToHold({title: `Freeze ${name}?`, preview, verb: `Freeze ${name}`, route: 'holds',
        scope: {pipeline, stage: name}, usualTime: '4h',
        fields: me.administrator ? []
            : [choice('Repositories', 'repositories', [['', 'the whole stage'], ...me.administers], '')]});
}
