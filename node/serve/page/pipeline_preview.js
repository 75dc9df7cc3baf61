/* What saving an edited pipeline would do, from the answer of a dry run of POST /pipelines. */

import {address, link} from './addresses.js';
import {warningLines} from './decisions.js';
import {h, mark, section, table} from './elements.js';
import {code, count} from './formats.js';
import {stageTree} from './graph.js';
import {pipelineVoters} from './pipeline.js';
import {briefTextDifference} from './pipeline_difference.js';

const TRIALS_SHOWN = 50;
const TRIAL_STATES = {
    ready: ['good', 'Promoted at once'],
    evaluating: ['wait', 'Waiting'],
    awaiting_approval: ['wait', 'Waiting for approval'],
    blocked: ['bad', 'Blocked'],
    superseded: ['bad', 'Superseded']
};

function trialState(state) {
    const [kind, words] = TRIAL_STATES[state] ?? ['wait', state];

    return mark(kind, words);
}

function trialRow({id, image, images, now, then, gate, lost_approvals: lost}) {
    return [
        link(address('promotion', id), image, images > 1 && ` and ${images - 1} more`),
        trialState(now),
        [trialState(then), gate && h('small', {}, ` (${gate})`),
            lost > 0 && h('div', {class: 'wait'}, `Loses ${count(lost, 'approval')}`)]
    ];
}

function changedPromotions(open) {
    const changed = open.filter(({now, then, lost_approvals: lost}) => now !== then || lost > 0);

    return [
        changed.length > 0 && table(['Promotion', 'Now', 'After the change'],
            changed.slice(0, TRIALS_SHOWN).map(trialRow)),
        changed.length > TRIALS_SHOWN && h('p', {class: 'after'},
            `The change affects ${count(changed.length - TRIALS_SHOWN, 'more promotion')}.`),
        changed.length < open.length && h('p', {class: 'after soft'},
            `The state of ${count(open.length - changed.length, 'open promotion')} stays the same.`),
        open.length === 0 && h('p', {class: 'soft'}, 'No promotion is open.')
    ];
}

/**
 * For whom a change waits: "1 more approval from alice, bob".
 * @param {{agreed: number, wanted: number}} vote
 * @param {any} stored the pipeline's entry in GET /pipelines
 */
export function missingVotes({agreed, wanted}, stored) {
    const missing = count(wanted - agreed, agreed > 0 ? 'more approval' : 'approval');

    return `${missing} from ${pipelineVoters(stored.document)}`;
}

/**
 * The difference, the warnings, the promotions that change, and the vote.
 * @param {any} trial
 * @param {any} stored the pipeline's entry in GET /pipelines; null for a new pipeline
 */
export function pipelineConsequences(trial, stored) {
    return [
        briefTextDifference(stored?.yaml ?? '', trial.yaml),
        warningLines(trial),
        stored && changedPromotions(trial.open),
        h('p', {class: 'after'}, trial.waits ? `The change will wait for ${missingVotes(trial.waits, stored)}.`
            : 'The change takes effect as soon as you save it.')
    ];
}

/**
 * @param {any} rules the document that would be stored
 */
export function editedStages(rules) {
    const drawStage = ({name, repos}) =>
        h('div', {class: 'graph-stage'}, h('h3', {}, name), h('p', {class: 'soft'}, code(repos)));
    const tree = stageTree(rules, drawStage);

    tree.tabIndex = 0; /* It may scroll, and has no link by which a keyboard could do that. */
    return section('Stages and gates', tree);
}
