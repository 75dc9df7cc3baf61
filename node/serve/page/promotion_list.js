/* The board's tab "Promotions": open and closed promotions, newest first. ?stage=, ?state= and ?since= filter them. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {choice, field, form} from './controls.js';
import {empty, h, nextPage, section, table} from './elements.js';
import {ago} from './formats.js';
import {HEADLINES, promotionMark} from './promotion.js';
import {failureList} from './promotion_outcome.js';
import {isWithdrawal, promotionNames} from './withdrawals.js';

const PROMOTIONS_LISTED = 50; /* On one page. */

/**
 * @param {string} pipeline
 * @param {Object<string, string>} query
 */
export async function loadPromotionList(pipeline, {stage, state, since, last}) {
    const page = await get('promotions', {pipeline, stage, state, since, last, order: 'newest', n: PROMOTIONS_LISTED});

    return {last: page.last, rows: page.promotions.map(({id, kind, to, state: now, reason, requester, created,
        ...found}) => ({id, to, state: now, reason, requester, created,
        what: [isWithdrawal(found) ? 'Withdrawal of ' : kind === 'rollback' && 'Rollback to ', promotionNames(found)],
        why: found.short ?? endText(found.approvals, found.end_reason), failures: found.failed_images}))};
}

/* "by alice: the changelog is missing" for a rejection. */
function endText(approvals, reason) {
    const rejection = approvals.find(({decision}) => decision === 'reject');

    return [rejection && `by ${rejection.actor}`, reason].filter(Boolean).join(': ');
}

/**
 * @param {{pipeline: string, stages: any[]}} rules the pipeline's document
 * @param {any} list from loadPromotionList()
 * @param {import('./addresses.js').Place} place
 */
export function drawPromotionList({pipeline, stages}, {rows, last}, {view, rest, query}) {
    const states = Object.entries(HEADLINES).map(([state, [, headline]]) => [state, headline]);
    const filter = (fields) => {
        location.hash = address('board', pipeline, {tab: 'promotions', ...fields});
    };

    return section('Promotions and rollbacks',
        h('div', {class: 'when'}, form('promotions', 'Show', filter,
            choice('Stage', 'stage', [['', 'All stages'], ...stages.map(({name}) => name)], query.stage),
            choice('State', 'state', [['', 'All states'], ['open', 'Open'], ...states], query.state),
            field('Requested since (UTC)', {type: 'date', name: 'since', value: query.since}))),
        rows.length > 0 ? table(['images', 'stage', 'state', 'reason', 'requested'], rows.map(promotionCells))
            : empty(last ? 'No promotions on this page' : 'No promotions to show',
                'The list includes only promotions that you have permission to see.'),
        nextPage({view, rest, query}, last));
}

function promotionCells({id, to, state, what, why, failures, reason, requester, created}) {
    return [link(address('promotion', id), what), to,
        [promotionMark(state), failures ? failureList(failures) : why && h('div', {class: 'why'}, why)], reason,
        [ago(created), ' ago by ', requester]];
}
