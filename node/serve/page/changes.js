/* The changes of a promotion: the new image beside the stage's current one, and the gates between them. */

import {link, withLinks} from './addresses.js';
import {get, optional, part} from './calls.js';
import {folded} from './controls.js';
import {facts, h, mark, section} from './elements.js';
import {ago, bytes, code, count, moment, short, shortTag} from './formats.js';
import {failureList} from './promotion_outcome.js';
import {findRepository, imageAddress, lastName} from './references.js';
import {channelsBehind, tagLabel, tagMoves, versionName} from './versions.js';
import {scanSummary} from './vulnerabilities.js';

/* --- images side by side --------------------------------------------------------------------------------------- */

/* The most images to compare at once; the others are links. */
const COMPARED_MOST = 5;

/* The digest of the image that the target has, or had before the promotion; undefined if there is none. item: an item
 * of a promotion. */
async function findBefore(item, {id, committed, releases = []}) {
    const left = item.tags.find((one) => one.expect !== null && one.expect !== item.digest);
    const effect = releases.find((one) => one.repository === item.target);
    /* The newest tag may be that of a release that was rolled back, so the server's choice comes first. */
    const replaced = effect?.entering.length === 1 && effect.replaced[0];

    if (left || replaced) {
        return left ? left.expect : replaced.digest;
    }
    const list = await optional(get(`repositories/${part(item.target)}/tags`, {n: 20}));

    return list?.tags.find((one) => one.digest !== item.digest && one.promotion !== id &&
        (!committed || one.since < committed))?.digest;
}

/* An image with its differences from the one before, and the channels that its target has now; found is null if the
 * reader may not see the image. plan: a promotion, or one that is tried out. */
async function loadChange(item, plan) {
    const isToCome = !plan.id || plan.you;
    const [before, target] = await Promise.all([findBefore(item, plan), isToCome && findRepository(item.target)]);
    const source = `repositories/${part(item.repo)}/images/${item.digest}`;
    const find = (compare) => optional(get(source, {compare, vulnerabilities: 'counts'}));
    const found = (before && await find(`${item.target}@${before}`)) ?? await find();

    return {item, found, channels: target?.newest?.channels ?? []};
}

/* A release of many services names all of them. These are the ones that it changes, or all if it changes none. */
export function changedItems(items) {
    const changed = items.filter((item) => !item.is_unchanged);

    return changed.length > 0 ? changed : items;
}

export function loadChanges(plan) {
    return Promise.all(changedItems(plan.items).slice(0, COMPARED_MOST).map((item) => loadChange(item, plan)));
}

export function nameOfItem({version, tags, digest}) {
    return versionName({version, tag: tags[0]?.name, digest});
}

/* "web 1.4.2" */
function imageName(item) {
    return `${lastName(item.repo)} ${shortTag(nameOfItem(item))}`;
}

export function namesOf(all) {
    const items = changedItems(all), names = items.slice(0, 3).map(imageName).join(', ');

    return items.length > 3 ? `${names} and ${items.length - 3} more` : names;
}

/* The counts are always those of now. hasEnded: the promotion is over, so its gates may have seen others. */
export function drawChanges(title, changes, items, hasEnded = false) {
    return items.length > 0 &&
        section(title, changeList(changes, items, changedItems(items), hasEnded), unchangedList(items));
}

/* The items that changedItems() leaves out. */
export function unchangedList(items) {
    const changed = changedItems(items), others = items.filter((item) => !changed.includes(item));

    return others.length > 0 && folded(count(others.length, 'unchanged image'),
        h('ul', {}, others.map((item) => h('li', {}, code(item.target), ' ', nameOfItem(item)))));
}

/* shown: those of the items to list. */
export function changeList(changes, items, shown, hasEnded = false) {
    const compared = changes.filter(({item}) => shown.includes(item));
    const others = shown.filter((item) => !compared.some((one) => one.item === item));

    return [
        compared.map(({item, found}) => h('div', {class: 'change'}, targetLine(item), movesOf(item, changes, items),
            found === null && h('p', {class: 'after soft'}, `You do not have permission to see ${item.repo}.`),
            found?.vulnerabilities &&
                facts([hasEnded ? 'Current vulnerabilities' : 'Vulnerabilities', scanSummary(found.vulnerabilities)]),
            found && comparison(item, found))),
        others.length > 0 && h('div', {class: 'change'}, h('h3', {}, count(others.length, 'more image')),
            h('ul', {class: 'names'}, others.map((item) => h('li', {}, targetLine(item), tagMoves(item)))))
    ];
}

/* The tags that an item sets. If it was compared, also the channels that it leaves behind. */
export function movesOf(item, changes, items) {
    return tagMoves(item, channelsBehind(item, items, changes.find((one) => one.item === item)?.channels ?? []));
}

/* For images whose versions and tags are already in a table. first: goes above their details. */
export function foldedChanges(changes, first) {
    const visible = changes.filter(({found}) => found);

    return h('div', {class: 'after'},
        visible.map(({item, found}) => found.vulnerabilities &&
            h('p', {}, `All vulnerabilities of ${imageName(item)}: `, scanSummary(found.vulnerabilities))),
        (first || visible.length > 0) && folded('Full versions, sizes, layers and settings', first,
            visible.map(({item, found}) =>
                h('div', {class: 'after'}, h('h3', {}, imageName(item)), comparison(item, found)))));
}

function comparison(item, found) {
    const before = found.differences;

    return before ? [facts(['Compared with', link(imageAddress(item.target, before.digest), versionName(before))]),
        differences(before)] : firstImage(found);
}

function targetLine(item) {
    return h('p', {}, code(item.target), ' gets ',
        link(imageAddress(item.repo, item.digest), tagLabel(nameOfItem(item))));
}

function firstImage(found) {
    return facts(
        found.commit && ['Commit', code(short(found.commit), found.commit)],
        ['Size', bytes(found.bytes)],
        ['Layers', String(found.layers.length)],
        found.platforms[0]?.platform && ['Platforms', found.platforms.map((one) => one.platform).join(', ')]);
}

const REVISION = 'labels.org.opencontainers.image.revision'; /* The commit again. */

export function differences({commits: [from, to], bytes: grown, platforms, layers, settings: all}) {
    const settings = all.filter((one) => !to || one.name !== REVISION);

    return facts(
        to && ['Commit', from && from !== to && [code(short(from), from), ' → '], code(short(to), to)],
        ['Size', grown === 0 ? 'unchanged' : `${bytes(Math.abs(grown))} ${grown > 0 ? 'more' : 'less'}`],
        ['Layers', layerSummary(layers), h('ul', {}, layers.added.map((layer) =>
            h('li', {class: 'soft'}, code(layer.command ?? short(layer.digest)), ' ', bytes(layer.bytes))))],
        ['Platforms', [...platforms.added.map((name) => `${name} is new`),
            ...platforms.removed.map((name) => `${name} was removed`)].join(', ') || 'unchanged'],
        ['Settings', settings.length === 0 ? 'unchanged' : h('ul', {}, settings.map(settingChange))]);
}

function layerSummary({added, removed, same}) {
    return [`${added.length} new`, removed.length > 0 && `${removed.length} removed`, `${same} unchanged`]
        .filter(Boolean).join(', ');
}

function settingChange({name, before, after}) {
    return h('li', {}, name, ': ', before === null ? 'not set' : code(plain(before)), ' → ',
        after === null ? 'not set' : code(plain(after)));
}

/* Strings as they are; lists and objects as JSON. */
export function plain(value) {
    return typeof value === 'string' ? value : JSON.stringify(value);
}

/* --- gates ----------------------------------------------------------------------------------------------------- */

const RESULTS = {
    fail: ['bad', 'failed'],
    pending: ['wait', 'waiting'],
    overridden: ['wait', 'overridden'],
    warn: ['wait', 'warning'],
    pass: ['good', 'passed']
};
const RESULT_ORDER = Object.keys(RESULTS); /* Gates that stop the promotion come first. */

export function isClosed(gate) {
    return gate.result === 'fail' || gate.result === 'pending';
}

/* The details of these gates count seconds. Without them, a promotion is redrawn only if something has happened. */
const CLOCKS = ['soak', 'age'];

export function withoutClocks(gates) {
    return gates.map((gate) => (gate.short && CLOCKS.includes(gate.type)
        ? {...gate, detail: gate.short} : gate));
}

/* What the stage's record says against the images, or undefined. It quotes a user's reason, so it gets no links. */
export function historyWarning(gates) {
    return gates.find(({type}) => type === 'history')?.detail;
}

export function resultMark(result) {
    const [kind, text] = RESULTS[result] ?? ['wait', result];

    return mark(kind, text);
}

/* Passed gates are folded, except those that say who has approved. */
export function gateList(gates, approvals = []) {
    const sorted = [...gates].sort((a, b) => RESULT_ORDER.indexOf(a.result) - RESULT_ORDER.indexOf(b.result));
    const passed = sorted.filter(({result, type}) => result === 'pass' && type !== 'approvals');
    const list = (some) => some.length > 0 && h('ul', {class: 'list'}, some.map((gate) => h('li', {},
        resultMark(gate.result),
        h('div', {},
            h('b', {}, gate.id), ' ',
            gateText(gate),
            gate.type === 'approvals' && approvals.map(decision),
            isClosed(gate) && wayOut(gate)))));

    return [list(sorted.filter((gate) => !passed.includes(gate))),
        passed.length > 0 && folded(`${count(passed.length, 'gate')} passed`, list(passed))];
}

/* The detail of a gate has room for only some of the failures of a set. */
function gateText(gate) {
    if (gate.failures && isClosed(gate)) {
        return failureList(gate.failures);
    }
    return (gate.type === 'approvals' && gate.short) || historyWarning([gate]) || withLinks(gate.detail);
}

function wayOut(gate) {
    return [
        gate.people?.length > 0 && h('p', {class: 'soft'}, 'Can be approved by ',
            gate.people.map((name) => name.replace(/^group:/, 'the group ')).join(', ')),
        (gate.type !== 'approvals' || gate.lacks_people) && gate.fix &&
            h('p', {class: 'soft'}, 'What to do: ', gate.advice ?? gate.fix),
        gate.ready_at && h('p', {class: 'soft'}, 'Not before ', moment(gate.ready_at))
    ];
}

export function decision({actor, decision: made, comment, time, is_for_this_plan: isForThisPlan}) {
    return h('p', {}, made === 'approve' ? 'Approved by ' : 'Rejected by ', actor, ' ', ago(time), ' ago',
        comment && `: ${comment}`, !isForThisPlan && h('span', {class: 'soft'}, ' (for an earlier plan)'));
}
