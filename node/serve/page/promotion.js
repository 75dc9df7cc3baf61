/* One promotion: its changes, its gates, and the reader's decision. */

import {address} from './addresses.js';
import {get, optional, part} from './calls.js';
import {changedItems, changeList, decision, foldedChanges, gateList, historyWarning, loadChanges, movesOf, resultMark,
    unchangedList, withoutClocks} from './changes.js';
import {button, field, formNamed, refusalLine} from './controls.js';
import {endForm, say, sentence} from './decisions.js';
import {buttonWithDialog, confirmAction} from './dialog.js';
import {h, heading, mark, section, stagePath} from './elements.js';
import {ago, code, count, moment, short} from './formats.js';
import {icon} from './icons.js';
import {actOnPromotion, drawLinked, drawLinkedChanges, linkedThatAllow, linkedTicks, loadLinked,
    tickedLinked} from './linked.js';
import {againOffer} from './promotion_again.js';
import {lastName} from './references.js';
import {serviceDetails, serviceTable} from './stage_diff.js';
import {severityMarks} from './vulnerabilities.js';
import {isWithdrawal, promotionNames, releaseEffects} from './withdrawals.js';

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

export function promotionMark(state) {
    const [kind, headline] = HEADLINES[state] ?? ['wait', state];

    return mark(kind, headline);
}

/** @type {import('./views.js').View} */
export const promotion = {
    menu: 'board',
    follows: ['promotions', 'tags', 'holds', 'statuses', 'evidence', 'pipelines', 'access'],
    async load({rest, query}) {
        const found = await get(`promotions/${part(rest)}`);

        found.gates = withoutClocks(found.gates ?? []);
        const hasEvidence = found.state === 'committed' && found.gates.some((one) => one.type === 'vulnerabilities');
        const [changes, services, evidence] = await Promise.all([loadChanges(found),
            found.you && optional(get(`promotions/${part(rest)}/changes`, {repository: query.repository})),
            hasEvidence && optional(get(`promotions/${part(rest)}/scans`))]);

        found.others = await loadLinked(found);
        return {found, changes, services, evidence};
    },
    draw({found, changes, services, evidence}, place) {
        const isOpen = Boolean(found.you);
        const why = found.short ?? found.end_reason;
        /* One click may approve the linked promotions too. */
        const warnings = [found, ...found.others].map((one) => isOpen && one.you && historyWarning(one.gates));
        const changed = changedItems(found.items);
        const names = changed.length > 1 ? count(changed.length, 'image') : promotionNames(found);

        return [
            stagePath(found.pipeline, found.to),
            heading(found.kind === 'rollback'
                ? isWithdrawal(found) ? `Withdrawal from ${found.to}: ${names}` : `Rollback of ${found.to} to ${names}`
                : `${names} to ${found.to}`),
            h('p', {class: 'lead'}, h('b', {}, promotionMark(found.state)), why && `: ${why}`),
            h('p', {class: 'soft'}, found.reason && `${found.reason} · `, 'requested by ', found.requester,
                found.you?.owns_requester ? ' (an account that belongs to you) ' : ' ',
                ago(found.created), ' ago', found.committed && [' · done ', ago(found.committed), ' ago']),
            warnings.map((text) => text && h('p', {class: 'note'}, resultMark('warn'), ' ', text)),
            found.again && h('div', {class: 'note'}, againOffer(found)),
            section(`${isOpen ? 'What changes' : 'Requested changes'} in ${found.to}`,
                promotedChanges(found, changes, services, place)),
            isOpen && drawLinkedChanges(found.others),
            h('div', {class: 'columns'},
                h('div', {},
                    section('Gates', gateList(found.gates, found.approvals),
                        found.gates.length === 0 && found.approvals.map(decision), found.overrides.map(bypass)),
                    drawLinked(found, found.others)),
                h('div', {},
                    evidence && scanEvidence(found.id, evidence),
                    isOpen && [decide(found), h('p', {class: 'actions'}, promotionActions(found))]))
        ];
    }
};

/* The images of an open promotion are rows of a table of services. Any image without a row is listed below it, so that
 * an approver always sees every tag that moves. */
function promotedChanges(found, changes, services, place) {
    const items = changedItems(found.items);
    const isLeftAlone = (name) => found.items.some((item) => item.target === name && !items.includes(item));
    const releases = (found.releases ?? []).filter((one) => !isLeftAlone(one.repository));
    const rows = (services ? services.services : []).filter((row) => !isLeftAlone(row.target));
    const isIn = (row, item) => row.target === item.target && row.after?.digest === item.digest;
    const hasRow = (item) => rows.some((row) => isIn(row, item));
    const tagsOf = (row) => items.filter((item) => isIn(row, item)).map((item) => movesOf(item, changes, items));
    /* These sentences only repeat a row, so they are folded. */
    const repeated = releases.filter(({repository: name, entering, leader}) => entering.length > 0 &&
        rows.some((row) => row.target === name && (row.before === null || row.after?.digest === leader?.digest)));

    return [
        rows.length > 0 && serviceTable({...services, services: rows}, place, tagsOf, releases),
        releaseEffects({...found, releases: releases.filter((one) => !repeated.includes(one))}),
        rows.length > 0 && foldedChanges(changes.filter(({item}) => hasRow(item)),
            releaseEffects({releases: repeated})),
        rows.length > 0 && serviceDetails(services, place),
        changeList(changes, items, items.filter((item) => !hasRow(item)), !found.you),
        unchangedList(found.items)
    ];
}

const EVIDENCE_SHOWN = 50;
const NOT_JUDGED = {by_index: 'The reports for the image index apply instead.',
    not_applicable: 'The gate does not apply to this kind of artifact.'};

/* What the receipt has recorded for each gate, image and platform. */
function scanEvidence(id, {scans: entries, scans_omitted: omitted}) {
    const more = entries.length - EVIDENCE_SHOWN;

    return section('Scan evidence at the time of the promotion',
        h('ul', {class: 'list evidence'}, entries.slice(0, EVIDENCE_SHOWN).map(evidenceEntry)),
        more > 0 && h('p', {class: 'after soft'}, code(`caisson promotion receipt ${id} --scans`),
            ` also shows ${count(more, 'more entry', 'more entries')}.`),
        omitted > 0 && h('p', {class: 'after soft'}, `${count(omitted, 'more entry was', 'more entries were')} ` +
            'not stored, because the receipt has a size limit.'));
}

function evidenceEntry({gate, repository: name, digest, platform, result, code: refusal, reports, exceptions,
    exceptions_omitted: omitted}) {
    const used = [...exceptions.map(exceptionText), omitted > 0 && `${omitted.toLocaleString()} more`].filter(Boolean);

    return h('li', {},
        NOT_JUDGED[result] ? h('span', {class: 'soft'}, 'not evaluated') : resultMark(result),
        h('div', {},
            h('b', {}, gate), ` ${name} `, code(short(digest), digest), platform && ` (${platform})`,
            refusal && `: ${refusal}`,
            reports.map(evidenceReport),
            NOT_JUDGED[result] ? h('p', {class: 'soft'}, NOT_JUDGED[result])
                : [reports.length === 0 && h('p', {class: 'wait'}, 'The gate had no report.'),
                    h('p', {class: 'soft'}, `Exceptions used: ${used.join('; ') || 'none'}`)]));
}

/* The counts are from before any exception. They are null if the report was too long to store. */
function evidenceReport({scanner, signer, tool, tool_version: version, database_time: built, counts, incomplete}) {
    const marks = severityMarks(counts ?? {});

    return h('p', {},
        scanner ? [scanner, version && ` ${version}`] : `${tool ? lastName(tool) : 'A report'}, signed by ${signer}`,
        built ? [', database from ', moment(built)] : ', database time unknown', ': ',
        marks.length > 0 ? marks : counts ? incomplete.length === 0 && 'no findings' : 'counts unknown ',
        incomplete.length > 0 && mark('count wait', `incomplete: ${incomplete.join(', ')}`));
}

/* "CVE-2026-1111 (ignore: not reachable)" */
function exceptionText({kind, id, reason, status, author}) {
    const why = [author ? `accepted by ${author}` : kind, reason ?? status].filter(Boolean).join(': ');

    return id ? `${id} (${why})` : why;
}

/* The reader's options. A decision counts only for the plan shown, so it includes its hash. */
function decide({id, to, you, requester, others, plan_hash: plan}) {
    const may = (what) => you.may.includes(what);
    const [toApprove, toReject] = ['approve', 'reject'].map((verb) => linkedThatAllow(others, verb));
    const send = (made, comment, linked) => actOnPromotion(made === 'approve' ? 'Approved' : 'Rejected',
        `promotions/${id}/approvals`, {decision: made, comment, plan_hash: plan}, linked);
    const typed = () => formNamed('decide').comment.value;
    const approve = (linked) => async () => endForm('decide', await send('approve', typed(), linked));
    const reject = () => confirmAction({
        title: `Reject this promotion to ${to}?`,
        preview: () => closingNote(to),
        fields: [commentField(typed()), linkedTicks('Also reject the promotions to', toReject)],
        verb: 'Reject',
        isDestructive: true,
        action: ({comment}) => send('reject', comment, tickedLinked(toReject))
    });
    const stages = [to, ...toApprove.map((one) => one.to)];
    const mayDecide = may('approve') || may('reject');

    return (you.why_not || mayDecide) && section('Your decision', h('div', {class: 'card'},
        you.why_not && h('p', {}, sentence(you.why_not)),
        you.why_not && you.owns_requester &&
            h('p', {class: 'soft'}, `The account ${requester} belongs to you, so its request is treated as your own.`),
        mayDecide && h('form', {name: 'decide', onsubmit: (event) => event.preventDefault()},
            commentField(''),
            h('div', {class: may('approve') && 'verdict'}, refusalLine(), h('p', {class: 'actions'},
                may('approve') && button([icon('check'), `Approve for ${stages.join(', ')}`], approve(toApprove),
                    'main'),
                may('approve') && toApprove.length > 0 && button(`Approve only for ${to}`, approve([])),
                may('reject') && button('Reject', reject, 'danger'))),
            h('small', {}, 'Your decision applies only to this plan: ', code(short(plan), plan),
                toApprove.length > 0 && ', and to the plans of the linked promotions above'))));
}

function closingNote(to) {
    return h('p', {}, `This closes the promotion permanently and does not change ${to}. `,
        'To try again, request a new promotion.');
}

function commentField(text) {
    return h('label', {}, 'Comment (recorded in the audit trail)',
        h('textarea', {name: 'comment', rows: 2, maxlength: 1000}, text));
}

/* What is rarely done with an open promotion. */
function promotionActions({id, to, you, others, plan_hash: plan, gates, failed_images: failed = []}) {
    const toCancel = linkedThatAllow(others, 'cancel');

    return [
        you.may.includes('except') && h('a', {class: 'button', href: address('setting', 'exception',
            {repositories: failed.find(({code: refusal}) => refusal.startsWith('VULNERABILITY_'))?.target})},
        'Create an exception'),
        you.may.includes('override') && overrideButton(id, plan, you.overridable),
        you.may.includes('exempt') && exemptButton(id, plan, gates.find((gate) => gate.type === 'freeze')),
        you.may.includes('cancel') && buttonWithDialog('Cancel this promotion', {
            title: `Cancel this promotion to ${to}?`,
            preview: () => closingNote(to),
            fields: [linkedTicks('Also cancel the promotions to', toCancel)],
            verb: 'Cancel the promotion',
            isDestructive: true,
            action: () => actOnPromotion('Cancelled', `promotions/${id}/cancel`, {}, tickedLinked(toCancel))
        })
    ];
}

function exemptButton(id, plan, freeze) {
    return buttonWithDialog('Exempt from the freeze', {
        title: 'Exempt this promotion from the freeze?',
        preview: () => [h('p', {}, sentence(freeze.detail)),
            h('p', {}, 'The exemption takes effect as soon as enough users have agreed to it. ',
                'Other promotions remain frozen, and the gates still apply.')],
        fields: [field('Reason (recorded in the receipts)', {name: 'reason', required: true, maxlength: 1000})],
        verb: 'Exempt this promotion',
        isDestructive: true,
        action: ({reason}) => actOnPromotion('Exemption recorded', `promotions/${id}/overrides`,
            {freeze: true, reason, plan_hash: plan})
    });
}

/* gates: the ids of those that can be overridden. */
function overrideButton(id, plan, gates) {
    const send = async () => {
        const fields = new FormData(formNamed('question'));

        if (!fields.has('gate')) {
            say('Select the gates to override.', 'bad');
            return undefined;
        }
        return actOnPromotion('Override recorded', `promotions/${id}/overrides`,
            {gates: fields.getAll('gate'), reason: fields.get('reason'), plan_hash: plan});
    };

    return buttonWithDialog('Override gates in an emergency', {
        title: 'Override gates in an emergency',
        preview: () => h('p', {}, 'The override takes effect as soon as enough users have overridden the same gates.'),
        fields: [
            h('fieldset', {}, h('legend', {}, 'Gates'), gates.map((gate) =>
                h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'gate', value: gate}), gate))),
            field('Reason (recorded in the audit trail)', {name: 'reason', required: true, maxlength: 1000})],
        verb: 'Override these gates',
        isDestructive: true,
        action: send
    });
}

/* gates: separated by commas. An exemption has "freeze:ID" for each freeze instead. */
export function overrideText(actor, gates) {
    return gates.startsWith('freeze:') ? `${actor} agreed to an exemption from the freeze`
        : `${actor} overrode ${gates.replaceAll(',', ', ')}`;
}

function bypass({actor, gates, reason, time, until}) {
    return h('p', {class: 'after'}, `${overrideText(actor, gates)}: ${reason}, `, ago(time), ' ago, valid until ',
        moment(until));
}
