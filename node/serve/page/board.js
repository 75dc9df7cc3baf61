/* The first view: tasks waiting for the reader, and the version of each image in each stage. */

import {address, link} from './addresses.js';
import {get, optional} from './calls.js';
import {firstReason, nameOfItem, namesOf} from './changes.js';
import {filterField} from './controls.js';
import {h, mark, nextPage, section, table} from './elements.js';
import {ago, code, moment} from './formats.js';
import {channelLabels, tagToPromote, versionLines, versionName} from './versions.js';

const TASKS_SHOWN = 50;

/** @type {import('./views.js').View} */
export const board = {
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses', 'evidence', 'access'],
    async load({rest, query}) {
        const ask = (pipeline) => get('board', {pipeline, q: query.q, n: 100, last: query.last});
        const [{pipelines}, {promotions: waiting, last: more}, asked] = await Promise.all([get('pipelines'),
            get('promotions', {state: 'open', waits_for: 'me', order: 'newest', n: TASKS_SHOWN}),
            rest ? optional(ask(rest)) : null]); /* Side by side with the others, where the address has its name. */
        const names = pipelines.map((one) => one.name);
        const name = names.includes(rest) ? rest : names[0];
        const matrix = name && ((name === rest && asked) || await ask(name));

        return {names, name, matrix, waiting: waiting.map(briefly), isMore: Boolean(more),
            changeWaits: pipelines.find((one) => one.name === name)?.change_waits};
    },
    draw({names, name, matrix, waiting, isMore, changeWaits}, place) {
        if (!name) {
            return [
                h('h1', {}, 'Releases'),
                h('p', {}, 'There is no pipeline yet. ', code('caisson apply -f shop.yaml'), ' makes one.'),
                h('p', {}, link('#/images', 'Images'), ' has what was pushed.')];
        }
        return [
            h('h1', {class: 'unseen'}, `Releases of ${name}`),
            h('nav', {class: 'tabs', 'aria-label': 'Pipelines'}, names.map((one) =>
                h('a', {href: address('board', one), 'aria-current': one === name && 'page'}, one))),
            changeWaits && h('p', {class: 'after'},
                link(address('pipeline', name), `A change of the rules of ${name} waits for approval`)),
            waiting.length > 0 && section('Waiting for you', tasks(waiting),
                isMore && h('p', {class: 'after soft'}, 'Older ones may wait too: see the stages below.')),
            section('Versions in each stage', filterField(place, 'Part of a name'),
                matrix.stages.map((one) => one.freezes.map((freeze) => frozen(one.name, freeze))),
                drawMatrix(name, matrix),
                nextPage(place, matrix.last),
                h('p', {class: 'after'}, link(address('pipeline', name), `Rules of ${name}`)))
        ];
    }
};

/* The parts of an open promotion that lists show. */
export function briefly({id, pipeline, kind, to, state, you, items, reason, requester, created, gates}) {
    const tags = items.flatMap((item) => item.tags.map(({name}) => name).filter((name) => name !== nameOfItem(item)));

    return {id, pipeline, kind, to, state, finishes: you?.approval_finishes, what: namesOf(items),
        channels: [...new Set(tags)].slice(0, 3), reason, requester, created, short: firstReason(gates ?? [])};
}

/* What the reader's approval would do: the mark and the heading of each kind of task. */
const TASKS = {good: 'Your approval finishes it', wait: 'Needs more than your approval',
    bad: 'Blocked, whether you approve or not'};

function tasks(waiting) {
    const kindOf = ({state, finishes}) => (finishes ? 'good' : COMING[state] ?? 'wait');

    return Object.entries(TASKS).map(([kind, heading]) => {
        const some = waiting.filter((one) => kindOf(one) === kind);

        return some.length > 0 && h('div', {class: `tasks ${kind}`}, h('h3', {}, mark(kind, heading)),
            h('ul', {class: 'todo'}, some.map(task)));
    });
}

function task({id, kind, to, what, channels, reason, requester, created, short: why}) {
    return h('li', {},
        h('span', {}, link(address('promotion', id), h('b', {}, what), kind === 'rollback' && ' back', ` to ${to}`),
            channelLabels(channels)),
        h('span', {}, reason),
        h('span', {class: 'soft'}, why && `${why} · `, 'requested by ', requester, ' ', ago(created), ' ago'));
}

/* A hold that stops promotions to a stage or some of its repositories; after a rollback, only the automatic ones. */
export function frozen(name, {kind, repositories, reason, by, until}) {
    const what = kind === 'automatic' ? `Nothing comes into ${name} by itself, because of` :
        `${repositories || name} is frozen by`;

    return h('p', {class: 'bad'}, `${what} ${by}: ${reason}`, until && [', until ', moment(until)]);
}

/* --- images down, stages across -------------------------------------------------------------------------------- */

/* Images on the move come first; the API lists them again in alphabetical order. */
function drawMatrix(pipeline, {stages, moving = [], images: all}) {
    const isMoving = new Set(moving.map((one) => one.name));
    const rows = [...moving, ...all.filter((one) => !isMoving.has(one.name))];

    if (rows.length === 0) {
        return h('p', {}, 'No image that you may see.');
    }
    return table(['image', ...stages.map((one) => link(address('stage', `${pipeline}/${one.name}`), one.name))],
        rows.map((row) => [row.name, ...row.cells.map((cell, i) => drawCell(pipeline, stages, row, i))]), 'board');
}

/* The newest version in a stage, and below it the promotions that wait, with the reason. */
function drawCell(pipeline, stages, row, i) {
    const cell = row.cells[i], promotions = cell?.promotions ?? [];

    return [
        cell?.newest
            ? versionLines(cell.repository, cell.newest, [' ', h('small', {}, ago(cell.newest.since))])
            : h('div', {class: 'now none'}, 'not yet'),
        promotions.map((one) => h('a', {class: `coming ${COMING[one.state]}`, href: address('promotion', one.id)},
            h('b', {}, versionName(one)), channelLabels((one.tags ?? []).filter((tag) => tag !== versionName(one))),
            ' ', one.short)),
        promotions.length === 0 && askLink(pipeline, stages, row, i)
    ];
}

const COMING = {blocked: 'bad', superseded: 'bad', awaiting_approval: 'wait', evaluating: 'wait', ready: 'wait'};

/* Offered if the stage before has another version that has not been requested, and the reader may request it. */
function askLink(pipeline, stages, row, i) {
    const from = row.cells[stages.findIndex((one) => one.name === stages[i].from)];
    const newest = from?.newest, tag = newest && tagToPromote(newest);

    return newest && from.may_promote && newest.digest !== row.cells[i]?.newest?.digest &&
        h('a', {class: 'ask', href: address('ask', `${pipeline}/${stages[i].name}/${from.repository}:${tag}`)},
            `Promote ${tag}`);
}
