/* A stage: its images now and at any earlier time, the people behind each version, and freezes.
 * #/stage/PIPELINE/STAGE?at=TIME */

import {address, link} from './addresses.js';
import {frozen} from './board.js';
import {get, part} from './calls.js';
import {buttonTwice, choice, field, filterField, folded, form} from './controls.js';
import {act} from './decisions.js';
import {h, nextPage, path, section, table} from './elements.js';
import {ago, code} from './formats.js';
import {stagesAfter} from './image.js';
import {isOfEvidence, lastName, splitReference} from './references.js';
import {channelLabels, tagToPromote, versionLines, versionName} from './versions.js';
import {me} from './visit.js';

const REVISIONS_SHOWN = 30;

/** @type {import('./views.js').View} */
export const stage = {
    follows: ['promotions', 'tags', 'holds', 'pipelines', 'access'],
    async load({rest, query}) {
        const [pipeline, name] = rest.split('/');
        const stagePath = `environments/${part(name)}`;
        const [images, {holds}, {revisions}, {pipelines}] = await Promise.all([
            query.at ? imagesThen(stagePath, pipeline, query.at) : imagesNow(pipeline, name, query.q, query.last),
            get('holds'),
            get(`${stagePath}/history`, {pipeline, n: REVISIONS_SHOWN, before: query.before}),
            get('pipelines')]);

        return {pipeline, name, images, revisions, freezes: holds.filter((hold) => concerns(hold, pipeline, name)),
            next: stagesAfter(pipelines, {pipeline, stage: name, may_promote: true})};
    },
    draw({pipeline, name, images: {rows, last, isCut}, revisions, freezes, next}, place) {
        const showThen = ({at}) => {
            location.hash = address('stage', place.rest, {at: at && new Date(at).toISOString()});
        };

        return [
            path(link(address('board', pipeline), pipeline), name),
            h('h1', {}, place.query.at ? `What was in ${name}` : `What is in ${name}`),
            freezes.map((freeze) => h('div', {class: 'freeze'}, frozen(name, freeze), me.administrator &&
                buttonTwice('Lift the freeze', 'Lift it now?', () => act('DELETE', `holds/${freeze.id}`)))),
            h('div', {class: 'when'}, form('when', 'Show', showThen,
                field('At an earlier time', {type: 'datetime-local', name: 'at', value: localTime(place.query.at)})),
            place.query.at && link(address('stage', place.rest), 'Now')),
            h('div', {class: 'columns'},
                section('Images', !place.query.at && filterField(place, 'Part of a name'),
                    rows.length > 0 ? table(['image', 'version', 'updated'], rows.map((row) => stageRow(row, next)))
                        : h('p', {}, 'None.'),
                    nextPage(place, last),
                    isCut && h('p', {class: 'soft'}, 'There are more, which ', code('caisson stage show'), ' lists.')),
                section('Changes', revisions.length > 0 ? revisionTable(place, revisions)
                    : h('p', {}, 'No promotion yet.'), olderRevisions(place, revisions))),
            me.administrator && folded('Freeze this stage', freezeForm(pipeline, name))
        ];
    }
};

/* --- its images ------------------------------------------------------------------------------------------------ */

/* Rows of {repository, mayPromote} with their newest tag, newest first, and the mark for the next page. Repositories
 * without a tagged image have only these two. */
async function imagesNow(pipeline, name, q, after) {
    const {repositories, last} = await get('repositories',
        {pipeline, stage: name, q, order: 'newest', n: 50, last: after});

    return {
        rows: repositories.map((one) => ({repository: one.name, mayPromote: one.may_promote, ...one.newest})),
        last
    };
}

const THEN_SHOWN = 500;

/* The images at an earlier time. The API has no times for these tags, but the history next to them has. */
async function imagesThen(stagePath, pipeline, at) {
    const {images: all} = await get(`${stagePath}/lock`, {pipeline, at, versions: true, n: THEN_SHOWN + 1});

    return {
        rows: all.slice(0, THEN_SHOWN),
        last: null,
        isCut: all.length > THEN_SHOWN
    };
}

/* next: the stages to which its images can be promoted. */
function stageRow(row, next) {
    const {repository: name, mayPromote, since, by} = row, tag = tagToPromote(row);
    const asks = mayPromote && tag && next.map(({pipeline, stage: to}) => h('div', {},
        h('a', {class: 'ask', href: address('ask', `${pipeline}/${to}/${name}:${tag}`)}, `Promote to ${to}`)));

    return [link(address('repository', name), lastName(name)), tag && [versionLines(name, row), asks],
        since && [ago(since), ' ago by ', by]];
}

/* A time for a field of type datetime-local, which has no time zone. */
function localTime(time) {
    const date = new Date(time);

    if (!time || Number.isNaN(date.getTime())) {
        return '';
    }
    return new Date(date.getTime() - date.getTimezoneOffset() * 60000).toISOString().slice(0, 16);
}

/* --- revisions ------------------------------------------------------------------------------------------------- */

/* The stage is at the newest revision; each of the others has a link to roll back to it. */
function revisionTable(place, revisions) {
    const wayBack = (revision) => h('div', {},
        h('a', {class: 'ask', href: address('rollback', `${place.rest}/${revision}`)}, 'Roll back to this'));

    return table(['revision', 'what', 'requested by', 'approved by', 'when'], revisions.map((one, i) => [
        String(one.revision),
        [h('div', {}, movedImages(one)), h('small', {}, one.reason),
            (i > 0 || place.query.before) && wayBack(one.revision)],
        one.requester,
        peopleBehind(one),
        [ago(one.time), ' ago']]));
}

/* "web 1.4.2", with the channels that moved to it. moved: {"prod/shop/web:stable": {to, version}, ...}. */
function movedImages({promotion: id, kind, moved}) {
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

    return [kind === 'rollback' && 'back to ', shown.map(([name, channels], i) =>
        [i > 0 && ', ', link(address('promotion', id), name), channelLabels(channels)]),
    images.size > 3 && ` and ${images.size - 3} more`];
}

function peopleBehind({approvals = [], overrides = []}) {
    const people = [
        ...approvals.map(({actor, comment}) => h('span', {title: comment}, actor)),
        ...overrides.map(({actor, gates, reason}) =>
            h('span', {class: 'bad', title: reason}, `${actor} bypassed ${gates}`))];

    return people.length > 0 ? people.flatMap((one, i) => (i > 0 ? [', ', one] : [one])) : 'gates only';
}

function olderRevisions(place, revisions) {
    const before = revisions.at(-1)?.revision;

    return before > 1 && revisions.length === REVISIONS_SHOWN &&
        h('p', {class: 'after'}, link(address('stage', place.rest, {...place.query, before}), 'Earlier changes'));
}

/* --- freezes --------------------------------------------------------------------------------------------------- */

/* True for a freeze of everything, of the pipeline or of the stage. Freezes of single repositories are shown at their
 * promotions. */
function concerns(hold, pipeline, name) {
    return hold.kind !== 'quarantine' && !hold.repositories && (!hold.pipeline || hold.pipeline === pipeline) &&
        (!hold.stage || hold.stage === name);
}

function freezeForm(pipeline, name) {
    return form('freeze', `Freeze ${name}`, ({reason, for: time}) =>
        act('POST', 'holds', {pipeline, stage: name, reason, ...(time && {for: time})}),
    field('Reason, shown to everybody whom it stops', {name: 'reason', required: true, maxlength: 500}),
    choice('For', 'for', [['1h', 'an hour'], ['4h', '4 hours'], ['24h', 'a day'], ['7d', 'a week'],
        ['', 'until somebody lifts it']], '4h'));
}
