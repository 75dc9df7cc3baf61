/* The rules of a pipeline as text, and the changes that wait for approval: #/pipeline/NAME
 * With ?revision=DIGEST it shows only that change, so that no other one can take its place. */

import {address, link} from './addresses.js';
import {get, optional, part, Refusal} from './calls.js';
import {button} from './controls.js';
import {act} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, heading, path, section} from './elements.js';
import {ago, count, moment} from './formats.js';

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
    draw({found: {name, number, by, changed, document: rules, yaml: text}, changes, more, isGone}) {
        return [
            path(link(address('board', name), name)),
            heading(`Rules of ${name}`, link(address('board', name, {tab: 'graph'}), 'Graph')),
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

/* A change with a subject is an import or a setting; one without is a new document. The deletion of
 * the pipeline has a subject too, and has the stored document as "before". text: the current pipeline as YAML. */
function drawWaiting(name, change, rules, text) {
    const lines = (value) => (typeof value === 'string' ? value.trimEnd().split('\n')
        : hasParts(value) ? yaml(value) : []);
    const isDeletion = JSON.stringify(change.before) === JSON.stringify(change.document);
    const [before, after] = change.subject ? [isDeletion ? text : change.before, change.after] : [text, change.yaml];

    return section(`A change is waiting for approval${change.subject ? `: ${change.subject}` : ''}`,
        h('p', {}, `${change.agreed} of ${count(change.wanted, 'approval')}, proposed by ${change.author} `,
            ago(change.time), ' ago, expires ', moment(change.until)),
        drawLines(lineChanges(lines(before), lines(after))),
        (change.warnings ?? []).map((warning) => h('p', {class: 'bad'}, warning)),
        after.tags === null && h('p', {class: 'bad'},
            'Images or attachments have changed since the import was requested. Import them again.'),
        decideChange(name, change, rules.changes));
}

/* The decision counts only for the change shown, so it includes its revision. */
function decideChange(name, {revision, may}, {group, users = []}) {
    const send = (decision) => act('POST', `pipelines/${part(name)}/change`, {decision, revision});
    const reject = () => confirmAction({title: 'Reject this change?', verb: 'Reject', isDestructive: true,
        preview: () => h('p', {}, `${name} is not changed. The author can propose the change again.`),
        action: () => send('reject')});

    return [
        h('p', {class: 'soft'}, 'Can be approved by ', group ? `the group ${group}` : users.join(', ')),
        may.length > 0 && h('p', {class: 'actions'},
            may.includes('approve') && button('Approve the change', () => send('approve'), 'main'),
            may.includes('reject') && button('Reject', reject, 'danger'))
    ];
}

/* --- as text --------------------------------------------------------------------------------------------------- */

const FIRST_KEYS = ['name', 'from'];

/* A setting or an import as lines of YAML. The node writes the YAML of pipelines. */
function yaml(value) {
    if (!hasParts(value)) {
        return [scalar(value)];
    }
    if (Array.isArray(value)) {
        return value.flatMap((one) => yaml(one).map((line, i) => (i === 0 ? '- ' : '  ') + line));
    }
    const keys = Object.keys(value);
    const ordered = [...FIRST_KEYS.filter((key) => keys.includes(key)),
        ...keys.filter((key) => !FIRST_KEYS.includes(key))];

    return ordered.flatMap((key) => (hasParts(value[key])
        ? [`${scalar(key)}:`, ...yaml(value[key]).map((line) => `  ${line}`)]
        : [`${scalar(key)}: ${scalar(value[key])}`]));
}

function hasParts(value) {
    return typeof value === 'object' && value !== null && Object.keys(value).length > 0;
}

/* Strings that YAML would read as other types are quoted, as in JSON. */
function scalar(value) {
    return /^(\d+[a-df-np-wyz]|[a-z])[\w./-]*$/i.test(value) && !/^(true|false|null|yes|no|on|off|y|n)$/i.test(value)
        ? value : JSON.stringify(value);
}

/* --- differences ----------------------------------------------------------------------------------------------- */

const COMPARED_LINES = 2000; /* Longer texts are shown as all old lines removed and all new ones added. */

/* All lines, each as kept [' ', line], removed ['-', line] or added ['+', line]. */
function lineChanges(before, after) {
    const same = linesInCommon(before, after);
    const changes = [];
    let i = 0, k = 0;

    while (i < before.length || k < after.length) {
        if (same && i < before.length && k < after.length && before[i] === after[k]) {
            changes.push([' ', before[i++]]);
            k++;
        } else if (i < before.length && (!same || k === after.length || same[i + 1][k] >= same[i][k + 1])) {
            changes.push(['-', before[i++]]);
        } else {
            changes.push(['+', after[k++]]);
        }
    }
    return changes;
}

/* [i][k]: the number of lines, in order, that both texts have in common from these positions on. */
function linesInCommon(before, after) {
    if (Math.max(before.length, after.length) > COMPARED_LINES) {
        return null;
    }
    const same = Array.from({length: before.length + 1}, () => new Uint16Array(after.length + 1));

    for (let i = before.length - 1; i >= 0; i--) {
        for (let k = after.length - 1; k >= 0; k--) {
            same[i][k] = before[i] === after[k] ? same[i + 1][k + 1] + 1 : Math.max(same[i + 1][k], same[i][k + 1]);
        }
    }
    return same;
}

function drawLines(changes) {
    const kinds = {'-': ['del', 'bad'], '+': ['ins', 'good']};

    return h('pre', {}, changes.map(([sign, line]) => {
        const [name, kind] = kinds[sign] ?? ['span'];

        return h(name, {class: kind}, `${sign} ${line}\n`);
    }));
}
