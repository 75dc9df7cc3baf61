/* A pipeline's tasks for the reader, and the version of each service in each stage. Without a name, it is the first
 * view, and shows all pipelines if there are several. */

import {address, link} from './addresses.js';
import {get, optional} from './calls.js';
import {historyWarning, nameOfItem} from './changes.js';
import {filterField} from './controls.js';
import {currentTab, empty, h, heading, mark, nextPage, section, table, tabs} from './elements.js';
import {ago, code, count} from './formats.js';
import {stageDemands, stagesOf} from './gates.js';
import {drawGraph, loadGraph} from './graph.js';
import {pipelineFreezes} from './holds.js';
import {actionsOf, promotionOffer, quarantineMark} from './offers.js';
import {drawOverview, loadOverview} from './overview.js';
import {drawPace} from './pace.js';
import {loadStatistics} from './plot.js';
import {drawPromotionList, loadPromotionList} from './promotion_list.js';
import {diffLink} from './stage_diff.js';
import {drawStageImages, loadStageImages} from './stage_images.js';
import {channelLabels, currentRelease, otherReleases, tagLabel, versionLines, versionName} from './versions.js';
import {isWithdrawal, promotionNames} from './withdrawals.js';

const TASKS_SHOWN = 50;
const BOARD_TABS = [['versions', 'Versions'], ['graph', 'Graph'], ['statistics', 'Statistics'],
    ['vulnerabilities', 'Vulnerabilities'], ['promotions', 'Promotions']];

/** @type {import('./views.js').View} */
export const board = {
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses', 'evidence', 'access', 'scans'],
    async load(place) {
        const ask = (name) => ({
            versions: () => loadVersions(name, place.query),
            vulnerabilities: () => loadStageImages(name, place.query),
            promotions: () => loadPromotionList(name, place.query),
            graph: () => loadGraph(name, place.query.q),
            statistics: () => loadStatistics(place, 'pipeline', name)
        })[currentTab(place, BOARD_TABS)]?.();
        /* Side by side with the list, where the address has the name. */
        const [{pipelines, may_create: mayCreate}, asked] = await Promise.all([get('pipelines'),
            place.rest ? optional(ask(place.rest)) : null]);
        const named = pipelines.find((one) => one.name === place.rest), found = named ?? pipelines[0];
        const names = pipelines.map((one) => one.name);

        if (!named && pipelines.length > 1) {
            return {names, mayCreate, overview: await loadOverview(pipelines, place.query)};
        }
        return {names, mayCreate, found, shown: found && ((named && asked) || await ask(found.name))};
    },
    draw({names, mayCreate, overview, found, shown}, place) {
        const create = mayCreate && h('a', {class: 'button', href: address('edit')}, 'New pipeline');

        if (overview) {
            return [heading('Releases', create), pipelineChoices(names, null, place), drawOverview(overview, place)];
        }
        if (!found) {
            return [heading('Releases'), noPipeline(mayCreate)];
        }
        const {name, document: rules, change_waits: changeWaits} = found, tab = currentTab(place, BOARD_TABS);

        return [
            heading(`Releases of ${name}`, link(address('pipeline', name), `Rules of ${name}`), create),
            names.length > 1 && pipelineChoices(names, name, place),
            tabs(place, BOARD_TABS),
            changeWaits && waitingChange(name),
            tab === 'versions' && drawVersions(rules, shown, place),
            tab === 'vulnerabilities' && drawStageImages(name, shown, place),
            tab === 'promotions' && drawPromotionList(rules, shown, place),
            tab === 'graph' && drawGraph(rules, shown, place),
            tab === 'statistics' && drawPace(name, shown, place)
        ];
    }
};

function pipelineChoices(names, current, place) {
    return h('nav', {class: 'choices', 'aria-label': 'Pipelines'},
        h('a', {href: address('board'), 'aria-current': current === null && 'page'}, 'All pipelines'),
        names.map((one) => h('a',
            {href: address('board', one, {tab: place.query.tab}), 'aria-current': one === current && 'page'}, one)));
}

export function waitingChange(name) {
    return h('p', {class: 'after'},
        link(address('pipeline', name), `A change to the rules of ${name} is waiting for approval`));
}

function noPipeline(mayCreate) {
    if (!mayCreate) {
        return empty('There is no pipeline for your repositories',
            h('p', {}, 'An administrator can create one. You can push and pull without a pipeline. See ',
                link('#/images', 'Images'), '.'));
    }
    return empty('There is no pipeline yet', h('p', {}, 'A pipeline moves images from stage to stage, through gates.'),
        h('p', {class: 'actions'},
            h('a', {class: 'button main', href: address('edit')}, 'Start with dev, test and prod')),
        h('p', {class: 'after'}, 'You can push and pull without a pipeline. See ', link('#/images', 'Images'), '.'));
}

async function loadVersions(name, query) {
    const {q, last} = query;
    const [matrix, waiting] = await Promise.all([get('board', {pipeline: name, q, n: 50, last}),
        loadOpenPromotions({pipeline: name, waits_for: 'me'})]);

    return {matrix, waiting};
}

/* The newest open promotions that match the query. */
export async function loadOpenPromotions(query) {
    const {promotions, last} = await get('promotions', {state: 'open', order: 'newest', n: TASKS_SHOWN, ...query});

    return {list: promotions.map(briefly), isMore: Boolean(last)};
}

export function waitingForYou({list, isMore}) {
    return list.length > 0 && section('Waiting for you', tasks(list),
        isMore && h('p', {class: 'after soft'}, 'Older promotions may also be waiting. See the stages below.'));
}

function drawVersions(rules, {matrix, waiting}, place) {
    return [
        waitingForYou(waiting),
        section('Versions in each stage', filterField(place, 'Filter by name'),
            pipelineFreezes(matrix.stages),
            drawMatrix(rules, matrix, place.query.q),
            nextPage(place, matrix.last))
    ];
}

/* The parts of an open promotion that lists show. */
export function briefly(found) {
    const {id, pipeline, kind, to, state, you, items, reason, requester, created, gates} = found;
    const tags = items.flatMap((item) => item.tags.map(({name}) => name).filter((name) => name !== nameOfItem(item)));

    return {id, pipeline, kind, to, state, finishes: you?.approval_finishes, what: promotionNames(found),
        withdraws: isWithdrawal(found), warning: historyWarning(gates ?? []),
        warned: (gates ?? []).filter(({type, result}) => result === 'warn' && type !== 'history').map((one) => one.id),
        channels: [...new Set(tags)].slice(0, 3), reason, requester, created, short: found.short};
}

/* What the reader's approval would do: the mark and the heading of each kind of task. */
const TASKS = {good: 'Needs only your approval', wait: 'Needs more than your approval',
    bad: 'Blocked, even if you approve'};

function tasks(waiting) {
    const kindOf = ({state, finishes}) => (finishes ? 'good' : COMING[state] ?? 'wait');

    return Object.entries(TASKS).map(([kind, heading]) => {
        const some = waiting.filter((one) => kindOf(one) === kind);

        return some.length > 0 && h('div', {class: `tasks ${kind}`}, h('h3', {}, mark(kind, heading)),
            h('ul', {class: 'todo'}, some.map(task)));
    });
}

export function task({id, pipeline, kind, to, what, withdraws, channels, reason, requester, created, short: why,
    warning, warned}) {
    return h('li', {},
        h('span', {}, link(address('promotion', id), withdraws && 'Withdraw ', h('b', {}, what),
            withdraws ? ` from ${to}` : [kind === 'rollback' && ' back', ` to ${to}`]),
            channelLabels(channels), ' ', h('small', {class: 'pipeline'}, `in ${pipeline}`)),
        h('span', {}, reason, warningLine(warning), warnedLine(warned)),
        h('span', {class: 'soft'}, why && `${why} · `, 'requested by ', requester, ' ', ago(created), ' ago'));
}

function warningLine(text) {
    return text && h('span', {class: 'warning wait'}, text);
}

/* ids: of the gates that fail, but only warn. */
function warnedLine(ids = []) {
    return ids.length > 0 && warningLine(`warning from ${ids.join(', ')}`);
}

/* --- services down, stages across ------------------------------------------------------------------------------ */

/**
 * The rows of a board. Services on the move come first; the API lists them again in alphabetical order.
 * @param {{moving?: any[], images: any[]}} matrix from GET /board
 */
export function movingFirst({moving = [], images: all}) {
    const isMoving = new Set(moving.map((one) => one.name));

    return [...moving, ...all.filter((one) => !isMoving.has(one.name))];
}

export function drawMatrix(policy, matrix, q) {
    const {pipeline} = policy, rules = stagesOf(policy);
    const {stages} = matrix, rows = movingFirst(matrix);

    if (rows.length === 0) {
        return q ? empty('No service matches', 'Try a shorter part of its name.')
            : empty('No services to show', 'A service appears here once it has an image in ', code(rules[0].repos),
                ', if you have permission to pull it.');
    }
    const grid = table(['Service', ...stages.map(({name}) => link(address('stage', `${pipeline}/${name}`), name))],
        rows.map((row) => [row.name, ...row.cells.map((cell, i) => drawCell(stages, row, i))]), 'board');

    /* Added afterwards, since a phone repeats the heads in every row. */
    grid.querySelectorAll('thead th + th').forEach((head, i) =>
        head.append(h('div', {}, stageDemands(rules.find(({name}) => name === stages[i].name) ?? {}))));
    return [grid,
        h('p', {class: 'choices'}, /* A phone does not show the heads. */
            stages.map(({name}) => h('a', {class: 'on-phone', href: address('stage', `${pipeline}/${name}`)},
                `What is in ${name}`)),
            stages.map(({name, from}) => from && diffLink(pipeline, from, name)))];
}

/* The current version in a stage, and below it the promotions that wait, with the reason. */
function drawCell(stages, row, i) {
    const cell = row.cells[i], current = currentRelease(cell);
    const promotions = (cell?.promotions ?? []).filter((one) => !one.is_unchanged);
    const {from} = stages[i], source = row.cells[stages.findIndex((one) => one.name === from)];

    return [
        current
            ? [versionLines(cell.repository, current, [' ', h('small', {}, ago(current.since))]), otherReleases(cell)]
            : h('div', {class: 'now none'}, row.hidden_in?.includes(stages[i].name) ? 'no permission' : 'none yet'),
        quarantineMark(cell?.situation),
        cell?.is_behind && h('div', {class: 'behind'}, mark('wait', `behind ${from}`)),
        promotions.map((one) => h('a', {class: `coming ${COMING[one.state]}`, href: address('promotion', one.id)},
            comingChange(one), ' ', one.short, warningLine(one.warning?.text), warnedLine(one.warned))),
        promotions.map(({id, fix}) => fix &&
            h('a', {class: 'ask', href: address('again', id)}, 'Request again with ', tagLabel(fix.tag))),
        actionsOf(source?.situation, 'promote').filter(({to}) => to === stages[i].name)
            .map((action) => sourceOffer(source.situation, action, cell))
    ];
}

/* "1.0.0 stable", followed by what a rollback takes out of the repository. */
function comingChange(one) {
    const {withdrawn = [], deleted_tags: deleted = []} = one;
    const enters = ![...withdrawn, ...deleted].some(({digest}) => digest === one.digest) || one.tag;
    const name = versionName(one), leaving = [
        withdrawn.length > 0 &&
            `withdraws ${withdrawn.length > 1 ? count(withdrawn.length, 'release') : versionName(withdrawn[0])}`,
        deleted.length > 0 && `deletes ${count(deleted.length, 'tag')}`].filter(Boolean).join(' and ');

    return [enters && [h('b', {}, tagLabel(name)), channelLabels((one.tags ?? []).filter((tag) => tag !== name))],
        leaving && [enters && ' ', h('b', {}, leaving)]];
}

const COMING = {blocked: 'bad', superseded: 'bad', awaiting_approval: 'wait', evaluating: 'wait', ready: 'wait'};

/* The release of the stage before, unless the cells say already what became of it. */
function sourceOffer(situation, action, cell) {
    const isShown = !['ARRIVED', 'REQUESTED', 'WITHDRAWN'].includes(action.code) &&
        !cell?.promotions.some(({fix}) => fix?.digest === situation.digest);

    return isShown && promotionOffer(situation, action, ['Promote ', tagLabel(situation.tag)]);
}
