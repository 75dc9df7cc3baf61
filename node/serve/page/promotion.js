/* One promotion: its changes, its gates, and the reader's decision. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {decision, drawChanges, firstReason, gateList, isClosed, loadChanges, namesOf,
    withoutClocks} from './changes.js';
import {button, buttonTwice, field, folded, form, formNamed, refusalLine} from './controls.js';
import {act, endForm, say, sentence} from './decisions.js';
import {h, mark, path, section} from './elements.js';
import {ago, code, moment, short} from './formats.js';

export const HEADLINES = {
    awaiting_approval: ['wait', 'Waiting for approval'],
    blocked: ['bad', 'Blocked'],
    evaluating: ['wait', 'Being checked'],
    ready: ['good', 'Ready'],
    committed: ['good', 'Done'],
    rejected: ['bad', 'Rejected'],
    cancelled: ['bad', 'Cancelled'],
    superseded: ['bad', 'Superseded']
};

/** @type {import('./views.js').View} */
export const promotion = {
    follows: ['promotions', 'holds', 'statuses', 'evidence', 'pipelines', 'access'],
    async load({rest}) {
        const found = await get(`promotions/${part(rest)}`);

        found.gates = withoutClocks(found.gates ?? []);
        return {found, changes: await loadChanges(found)};
    },
    draw({found, changes}) {
        const isOpen = Boolean(found.you);
        const [kind, headline] = HEADLINES[found.state] ?? ['wait', found.state];
        const why = isOpen ? firstReason(found.gates) : reasonOfEnd(found);

        return [
            path(link(address('board', found.pipeline), found.pipeline),
                link(address('stage', `${found.pipeline}/${found.to}`), found.to)),
            h('h1', {}, found.kind === 'rollback' ? `Rollback of ${found.to}: ${namesOf(found.items)}`
                : `${namesOf(found.items)} to ${found.to}`),
            h('p', {class: 'lead'}, mark(kind, h('b', {}, headline)), why && `: ${why}`),
            h('p', {class: 'soft'}, found.reason && `${found.reason} · `, 'requested by ', found.requester, ' ',
                ago(found.created), ' ago', found.committed && [' · done ', ago(found.committed), ' ago']),
            h('div', {class: 'columns'},
                h('div', {},
                    drawChanges(`What ${isOpen ? 'changes' : 'was to change'} in ${found.to}`, changes, found.items)),
                h('div', {},
                    section('Gates', gateList(found.gates, found.approvals),
                        found.gates.length === 0 && found.approvals.map(decision), found.overrides.map(bypass)),
                    isOpen && section('Your decision', decide(found))))
        ];
    }
};

/* The reason why a promotion ended without a commit. Its summary starts with the state: "rejected: not before
 * Monday". */
function reasonOfEnd({state, summary}) {
    return state === 'committed' ? '' : summary.slice(summary.indexOf(': ') + 1 || summary.length).trim();
}

/* The reader's options. A decision counts only for the plan shown, so it includes its hash. */
function decide({id, to, you, plan_hash: plan, gates}) {
    const may = (what) => you.may.includes(what);
    const send = async (made) => {
        const {comment} = formNamed('decide');

        endForm('decide', await act('POST', `promotions/${id}/approvals`,
            {decision: made, comment: comment.value, plan_hash: plan}));
    };

    return [
        you.why_not && h('p', {}, sentence(you.why_not)),
        (may('approve') || may('reject')) && h('form', {name: 'decide', onsubmit: (event) => event.preventDefault()},
            h('label', {}, 'Comment, kept in the audit trail',
                h('textarea', {name: 'comment', rows: 2, maxlength: 1000})),
            refusalLine(),
            h('p', {class: 'actions'},
                may('approve') && button(`Approve for ${to}`, () => send('approve'), 'main'),
                may('reject') && buttonTwice('Reject', 'Reject for good?', () => send('reject'))),
            h('small', {}, 'Counts for this plan only, ', code(short(plan), plan))),
        may('override') && folded('In an emergency: bypass gates', override(id, plan, gates)),
        may('cancel') && h('p', {class: 'after'}, buttonTwice('Cancel this promotion', 'Cancel it for good?',
            () => act('POST', `promotions/${id}/cancel`, {})))
    ];
}

function override(id, plan, gates) {
    const send = () => {
        const fields = new FormData(formNamed('override'));

        if (!fields.has('gate')) {
            say('Choose the gates to bypass.', 'bad');
            return undefined;
        }
        return act('POST', `promotions/${id}/overrides`,
            {gates: fields.getAll('gate'), reason: fields.get('reason'), plan_hash: plan});
    };

    return form('override', 'Bypass these gates', send,
        h('fieldset', {}, h('legend', {}, 'Gates'), gates.filter(isClosed).map((gate) =>
            h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'gate', value: gate.id}), gate.id))),
        field('Reason, kept in the audit trail', {name: 'reason', required: true, maxlength: 1000}),
        h('p', {class: 'soft'}, 'Counts as soon as enough people have bypassed the same gates.'));
}

function bypass({actor, gates, reason, time, until}) {
    return h('p', {class: 'after'}, `${actor} bypasses ${gates.replaceAll(',', ', ')}: ${reason}, `, ago(time),
        ' ago, until ', moment(until));
}
