/* One promotion: its changes, its gates, and the reader's decision. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {decision, drawChanges, firstReason, gateList, isClosed, loadChanges, namesOf,
    withoutClocks} from './changes.js';
import {button, field, formNamed, refusalLine} from './controls.js';
import {act, endForm, say, sentence} from './decisions.js';
import {buttonWithDialog, confirmAction} from './dialog.js';
import {h, heading, mark, path, section} from './elements.js';
import {ago, code, moment, short} from './formats.js';
import {icon} from './icons.js';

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
    menu: 'board',
    follows: ['promotions', 'holds', 'statuses', 'evidence', 'pipelines', 'access'],
    async load({rest}) {
        const found = await get(`promotions/${part(rest)}`);

        found.gates = withoutClocks(found.gates ?? []);
        return {found, changes: await loadChanges(found)};
    },
    draw({found, changes}) {
        const isOpen = Boolean(found.you);
        const [kind, headline] = HEADLINES[found.state] ?? ['wait', found.state];
        const why = isOpen ? firstReason(found.gates) : found.end_reason;

        return [
            path(link(address('board', found.pipeline), found.pipeline),
                link(address('stage', `${found.pipeline}/${found.to}`), found.to)),
            heading(found.kind === 'rollback' ? `Rollback of ${found.to}: ${namesOf(found.items)}`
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
                    isOpen && [decide(found), h('p', {class: 'actions'}, promotionActions(found))]))
        ];
    }
};

/* The reader's options. A decision counts only for the plan shown, so it includes its hash. */
function decide({id, to, you, plan_hash: plan}) {
    const may = (what) => you.may.includes(what);
    const send = (made, comment) => act('POST', `promotions/${id}/approvals`,
        {decision: made, comment, plan_hash: plan});
    const typed = () => formNamed('decide').comment.value;
    const reject = () => confirmAction({
        title: `Reject this promotion to ${to}?`,
        preview: () => h('p', {}, `It ends for good, and ${to} stays as it is. Another try needs a new request.`),
        fields: [commentField(typed())],
        verb: 'Reject',
        isDestructive: true,
        action: ({comment}) => send('reject', comment)
    });
    const mayDecide = may('approve') || may('reject');

    return (you.why_not || mayDecide) && section('Your decision', h('div', {class: 'card'},
        you.why_not && h('p', {}, sentence(you.why_not)),
        mayDecide && h('form', {name: 'decide', onsubmit: (event) => event.preventDefault()},
            commentField(''),
            refusalLine(),
            h('p', {class: 'actions'},
                may('approve') && button([icon('check'), `Approve for ${to}`],
                    async () => endForm('decide', await send('approve', typed())), 'main'),
                may('reject') && button('Reject', reject, 'danger')),
            h('small', {}, 'Counts for this plan only, ', code(short(plan), plan)))));
}

function commentField(text) {
    return h('label', {}, 'Comment, kept in the audit trail',
        h('textarea', {name: 'comment', rows: 2, maxlength: 1000}, text));
}

/* What is rarely done with an open promotion. */
function promotionActions({id, to, you, plan_hash: plan, gates}) {
    return [
        you.may.includes('override') && overrideButton(id, plan, gates),
        you.may.includes('cancel') && buttonWithDialog('Cancel this promotion', {
            title: `Cancel this promotion to ${to}?`,
            preview: () => h('p', {}, `It ends for good, and ${to} stays as it is. Another try needs a new request.`),
            verb: 'End the promotion',
            isDestructive: true,
            action: () => act('POST', `promotions/${id}/cancel`, {})
        })
    ];
}

function overrideButton(id, plan, gates) {
    const send = async () => {
        const fields = new FormData(formNamed('question'));

        if (!fields.has('gate')) {
            say('Choose the gates to bypass.', 'bad');
            return undefined;
        }
        return act('POST', `promotions/${id}/overrides`,
            {gates: fields.getAll('gate'), reason: fields.get('reason'), plan_hash: plan});
    };

    return buttonWithDialog('Bypass gates in an emergency', {
        title: 'Bypass gates in an emergency',
        preview: () => h('p', {}, 'This counts as soon as enough people have bypassed the same gates.'),
        fields: [
            h('fieldset', {}, h('legend', {}, 'Gates'), gates.filter(isClosed).map((gate) =>
                h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'gate', value: gate.id}), gate.id))),
            field('Reason, kept in the audit trail', {name: 'reason', required: true, maxlength: 1000})],
        verb: 'Bypass these gates',
        isDestructive: true,
        action: send
    });
}

function bypass({actor, gates, reason, time, until}) {
    return h('p', {class: 'after'}, `${actor} bypasses ${gates.replaceAll(',', ', ')}: ${reason}, `, ago(time),
        ' ago, until ', moment(until));
}
