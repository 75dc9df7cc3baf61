/* All pipelines on one page: what waits for the reader, what is blocked, and what each stage has. */

import {address, link} from './addresses.js';
import {drawMatrix, loadOpenPromotions, movingFirst, task, waitingChange, waitingForYou} from './board.js';
import {get, optional} from './calls.js';
import {filterField} from './controls.js';
import {empty, h, nextPage, section} from './elements.js';
import {pipelineFreezes} from './holds.js';

const BOARDS_SHOWN = 10, SERVICES_SHOWN = 20, BLOCKED_SHOWN = 25;
const BOARDS_SEARCHED = 50; /* Each takes a request. */

/* Returns the next pipelines in which the reader sees a service. */
async function loadBoards(pipelines, q, after) {
    const later = pipelines.filter(({name}) => !after || name > after);
    const left = later.slice(0, BOARDS_SEARCHED), boards = [];
    let last = null;

    while (left.length > 0 && boards.length < BOARDS_SHOWN) {
        const some = left.splice(0, BOARDS_SHOWN - boards.length);
        const loaded = await Promise.all(some.map(async (pipeline) =>
            ({pipeline, matrix: await optional(get('board', {pipeline: pipeline.name, q, n: SERVICES_SHOWN}))})));

        boards.push(...loaded.filter(({matrix}) => matrix && movingFirst(matrix).length > 0));
        last = some.at(-1) !== later.at(-1) ? some.at(-1).name : null;
    }
    return {boards, last};
}

/**
 * @param {any[]} pipelines from GET /pipelines, by name
 * @param {Object<string, string>} query
 */
export async function loadOverview(pipelines, {q, last}) {
    const [waiting, blocked, shown] = await Promise.all([loadOpenPromotions({waits_for: 'me'}),
        loadOpenPromotions({state: 'blocked', n: BLOCKED_SHOWN}), loadBoards(pipelines, q, last)]);
    const isTask = new Set(waiting.list.map(({id}) => id));

    return {waiting, ...shown, isMoreBlocked: blocked.isMore,
        blocked: blocked.list.filter(({id}) => !isTask.has(id))};
}

function drawBoard({pipeline: {name, document: rules, change_waits: changeWaits}, matrix}, q) {
    return section(link(address('board', name), name),
        changeWaits && waitingChange(name),
        pipelineFreezes(matrix.stages),
        drawMatrix(rules, matrix, q),
        matrix.last && h('p', {}, link(address('board', name, {q}), `All services of ${name}`)));
}

/**
 * @param {any} overview from loadOverview()
 * @param {import('./addresses.js').Place} place
 */
export function drawOverview({waiting, blocked, isMoreBlocked, boards, last}, place) {
    const {q} = place.query;

    return h('div', {class: 'overview'},
        waitingForYou(waiting),
        (blocked.length > 0 || isMoreBlocked) && section('Blocked',
            blocked.length > 0 && h('div', {class: 'tasks bad'}, h('ul', {class: 'todo'}, blocked.map(task))),
            isMoreBlocked &&
                h('p', {class: 'after soft'}, 'Older promotions may also be blocked. See the stages below.')),
        h('div', {class: 'after'}, filterField(place, 'Filter services by name')),
        boards.map((one) => drawBoard(one, q)),
        boards.length === 0 && !last && (q ? empty('No service matches', 'Try a shorter part of its name.')
            : empty('No services to show', 'A service appears here once it has an image that you may pull.')),
        nextPage(place, last));
}
