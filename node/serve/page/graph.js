/* A pipeline as a graph: its stages with their versions, and between them the gates with the promotions that they hold.
 *
 * A stage is drawn after the first stage in its "from", and any others are listed with its gates. So the graph is a
 * tree, or several. It is made of nested lists, which graph.css lays out from left to right, or from top to bottom on
 * a phone. */

import {address, link} from './addresses.js';
import {movingFirst} from './board.js';
import {get} from './calls.js';
import {isClosed} from './changes.js';
import {filterField} from './controls.js';
import {h, section} from './elements.js';
import {code} from './formats.js';
import {gateDemand, isEnforced, sourcesOf, stagesOf} from './gates.js';
import {frozen} from './holds.js';
import {currentRelease, versionLines} from './versions.js';
import {isWithdrawal, promotionNames} from './withdrawals.js';

const GRAPH_IMAGES = 8;
const GRAPH_PROMOTIONS = 50;
const HELD_SHOWN = 4;

/**
 * @param {string} name of the pipeline
 * @param {string} [q] a part of the names of the services
 */
export async function loadGraph(name, q) {
    const [matrix, {promotions, last}] = await Promise.all([get('board', {pipeline: name, q, n: GRAPH_IMAGES}),
        get('promotions', {pipeline: name, state: 'open', order: 'newest', n: GRAPH_PROMOTIONS})]);
    const rows = movingFirst(matrix);
    const isWanted = ({items}) => !q || items.some(({repo, target}) => repo.includes(q) || target.includes(q));

    return {
        stages: matrix.stages,
        rows: rows.slice(0, GRAPH_IMAGES),
        hasMoreImages: rows.length > GRAPH_IMAGES || matrix.last !== null,
        hasMorePromotions: Boolean(last),
        open: promotions.filter(isWanted).map(({id, to, gates = [], ...found}) => ({id, to,
            what: `${isWithdrawal(found) ? 'withdrawal of ' : ''}${promotionNames(found)}`,
            closed: gates.filter(isClosed).map(({id: gate, result, short: why}) => ({gate, result, why}))}))
    };
}

/**
 * @param {{pipeline: string, stages: any[]}} rules the pipeline's document
 * @param {any} graph from loadGraph()
 * @param {import('./addresses.js').Place} place
 */
export function drawGraph(rules, graph, place) {
    return section('Stages and gates', filterField(place, 'Filter by name'),
        stageTree(rules, (one) => stageCard(rules.pipeline, one, graph), graph.open),
        graph.hasMoreImages && h('p', {class: 'after soft'},
            'Not all services are shown. Use the filter to find the others.'),
        graph.hasMorePromotions && h('p', {class: 'after soft'},
            `Gates show only the newest ${GRAPH_PROMOTIONS} open promotions.`));
}

/**
 * @param {{stages: any[]}} rules a pipeline's document, which need not be stored
 * @param {(stage: any) => any} drawStage
 * @param {any[]} [open] the promotions to show at their gates
 */
export function stageTree(rules, drawStage, open = []) {
    const branches = (from) => {
        const next = stagesOf(rules).filter((one) => (sourcesOf(one)[0] ?? null) === from);

        return next.length > 0 && h('ul', {'aria-label': from ? `After ${from}` : 'Stages'}, next.map((one) =>
            h('li', {}, from && gatesBefore(one, open.filter(({to}) => to === one.name)),
                drawStage(one), branches(one.name))));
    };

    return h('div', {class: 'graph'}, branches(null));
}

function stageCard(pipelineName, rules, {stages, rows}) {
    const column = stages.findIndex((one) => one.name === rules.name);
    const version = ({name, cells}) => h('div', {}, h('dt', {}, name), h('dd', {}, currentRelease(cells[column])
        ? versionLines(cells[column].repository, currentRelease(cells[column]))
        : h('span', {class: 'none'}, 'none yet')));

    return h('div', {class: 'graph-stage'},
        h('h3', {}, link(address('stage', `${pipelineName}/${rules.name}`), rules.name)),
        h('p', {class: 'soft'}, code(rules.repos)),
        stages[column]?.freezes.map((freeze) => frozen(rules.name, freeze)),
        rows.length > 0 && h('dl', {}, rows.map(version)));
}

/* open: the promotions into the stage. Those that none of its own gates holds come last: a freeze may hold them. */
function gatesBefore({name, from, auto, gates = []}, open) {
    const sources = sourcesOf({from}), hasSeveral = sources.length > 1;
    const heldBy = (id) => open.flatMap((one) => one.closed.filter(({gate}) => gate === id)
        .map((held) => ({...one, ...held})));
    const others = open.filter(({closed}) => !closed.some(({gate}) => (hasSeveral && gate === 'sources') ||
        gates.some(({id}) => id === gate)));

    return h('div', {class: 'graph-edge'}, h('ul', {'aria-label': `Gates before ${name}`},
        auto && h('li', {class: 'soft'}, 'Requested automatically'),
        hasSeveral && h('li', {}, h('div', {class: 'graph-gate'}, h('b', {}, `must be in ${sources.join(' and ')}`)),
            heldLinks(heldBy('sources'))),
        gates.length === 0 && !hasSeveral && h('li', {class: 'soft'}, 'No gates'),
        gates.map((gate) => h('li', {}, h('div', {class: 'graph-gate'}, h('b', {}, gateDemand(gate)), ' ',
            h('span', {class: 'soft'}, gate.id, !isEnforced(gate) && ` (${gate.mode})`)),
            heldLinks(heldBy(gate.id)))),
        others.length > 0 && h('li', {}, heldLinks(others.map((one) => ({...one, ...one.closed[0]}))))));
}

function heldLinks(held) {
    return [
        held.slice(0, HELD_SHOWN).map(({id, what, result, why}) =>
            h('a', {class: `coming ${result === 'fail' ? 'bad' : 'wait'}`, href: address('promotion', id)},
                h('b', {}, what), ' ', why)),
        held.length > HELD_SHOWN && h('div', {class: 'soft'}, `and ${held.length - HELD_SHOWN} more`)
    ];
}
