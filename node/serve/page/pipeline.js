/* The rules of a pipeline as text, and the changes that wait for approval: #/pipeline/NAME
 * With ?revision=DIGEST it shows only that change, so that no other one can take its place. */

import {address, link} from './addresses.js';
import {get, optional, part, Refusal} from './calls.js';
import {button, unavailable} from './controls.js';
import {act} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, heading, path, section} from './elements.js';
import {ago, count, moment} from './formats.js';
import {wholeTextDifference} from './pipeline_difference.js';

const SHOWN_CHANGES = 20;

/** @type {import('./views.js').View} */
export const pipeline = {
    menu: 'board',
    follows: ['pipelines', 'access'],
    async load({rest, query: {revision}}) {
        const {pipelines} = await get('pipelines', {yaml: rest});
        const found = pipelines.find((one) => one.name === rest);

        if (!found) {
            throw new Refusal(404, {message: `there is no pipeline ${rest}`});
        }
        const {changes, more} = await (revision ? loadRevision(found, revision) : loadWaiting(found));

        return {found, changes, more, isGone: Boolean(revision) && changes.length === 0};
    },
    draw({found, changes, more, isGone}) {
        const {name, number, by, changed, document: rules, yaml: text} = found;

        return [
            path(link(address('board', name), name)),
            heading(`Rules of ${name}`, link(address('board', name, {tab: 'graph'}), 'Graph'), editorLink(found)),
            isGone && h('p', {class: 'after'}, 'The change in this link is no longer waiting for approval. ',
                link(address('pipeline', name), 'Show the changes that are waiting')),
            changes.map((change) => drawWaiting(name, change, rules, text)),
            more > 0 && h('p', {class: 'soft'},
                `${count(more, 'more change')} will be shown after these are approved or rejected.`),
            section('Current rules',
                h('p', {class: 'soft'}, `Version ${number}, applied by ${by} `, ago(changed), ' ago'),
                h('pre', {}, text.trimEnd()))
        ];
    }
};

function editorLink({name, may_change: mayChange, why_not: whyNot}) {
    return mayChange ? h('a', {class: 'button', href: address('edit', name)}, 'Edit')
        : whyNot && unavailable('Edit', whyNot);
}

/**
 * Who votes on the changes of a pipeline.
 * @param {{changes: {group?: string, users?: string[]}, groups?: Object<string, string[]>}} rules its document
 */
export function pipelineVoters({changes: {group, users = []}, groups}) {
    return group ? `the group ${group} (${groups?.[group].join(', ')})` : users.join(', ');
}

export async function loadWaiting({name, change_waits: waits}) {
    const where = `pipelines/${part(name)}/change`;
    const first = waits && await optional(get(where));
    const others = first ? first.waiting.filter((revision) => revision !== first.revision) : [];
    const shown = await Promise.all(others.slice(0, SHOWN_CHANGES - 1)
        .map((revision) => optional(get(`${where}?revision=${part(revision)}`))));

    return {changes: [first, ...shown].filter(Boolean), more: others.length - shown.length};
}

async function loadRevision({name}, revision) {
    const change = await optional(get(`pipelines/${part(name)}/change?revision=${part(revision)}`));

    return {changes: change ? [change] : [], more: 0};
}

/* A change with a subject is an import, a setting or the deletion of the pipeline; one without is a new document.
 * text: the current pipeline as YAML. */
function drawWaiting(name, change, rules, text) {
    const [before, after] = change.subject ? [change.before_yaml, change.after_yaml] : [text, change.yaml];

    return section(`A change is waiting for approval${change.subject ? `: ${change.subject}` : ''}`,
        h('p', {}, `${change.agreed} of ${count(change.wanted, 'approval')}, proposed by ${change.author} `,
            ago(change.time), ' ago, expires ', moment(change.until)),
        wholeTextDifference(before, after),
        (change.warnings ?? []).map((warning) => h('p', {class: 'bad'}, warning)),
        change.after?.tags === null && h('p', {class: 'bad'},
            'Images or attachments have changed since the import was requested. Import them again.'),
        decideChange(name, change, rules));
}

/* The decision counts only for the change shown, so it includes its revision. */
function decideChange(name, {revision, may}, rules) {
    const send = (decision) => act('POST', `pipelines/${part(name)}/change`, {decision, revision});
    const reject = () => confirmAction({title: 'Reject this change?', verb: 'Reject', isDestructive: true,
        preview: () => h('p', {}, `${name} is not changed. The author can propose the change again.`),
        action: () => send('reject')});

    return [
        h('p', {class: 'soft'}, `Can be approved by ${pipelineVoters(rules)}`),
        may.length > 0 && h('p', {class: 'actions'},
            may.includes('approve') && button('Approve the change', () => send('approve'), 'main'),
            may.includes('reject') && button('Reject', reject, 'danger'))
    ];
}
