/* The operator's first questions: can a node go down now, and what is full, under repair or about to expire? */

import {get} from './calls.js';
import {sentence} from './decisions.js';
import {bar, facts, h, mark, section, table} from './elements.js';
import {ago, bytes, code, count, day, duration} from './formats.js';
import {readOnlyNote} from './repositories.js';
import {me} from './visit.js';

const CLOCK_MOST_MS = 5000; /* Larger differences of a clock are shown. */
const SOON_DAYS = 30;       /* Certificates that expire sooner are highlighted. */

/** @type {import('./views.js').View} */
export const cluster = {
    follows: ['members', 'quotas', 'access'],
    every: 3000, /* Disks and repairs are not in the log, so no events report them. */
    async load() {
        const own = (path) => (me.administrator ? get(path) : {});
        const [state, {drills}, {quotas}, {read_only: readOnly}, {remotes = []}, {mirrors = []}, {caches = []},
            {retention = []}, {webhooks = []}] = await Promise.all([get('cluster'), get('drills'), get('quotas'),
            get('read-only'), own('remotes?nodes=all'), own('mirrors'), own('caches'), own('retention'),
            own('webhooks')]);
        const isCache = (quota) => caches.some((one) => one.repositories === quota.repositories);

        return {state: withoutNoise(state), drill: drills[0], quotas: quotas.filter((one) => !isCache(one)), readOnly,
            remotes: remotes.map(remoteFacts), mirrors: mirrors.map(mirrorFacts), caches, retention,
            webhooks: webhooks.map(webhookFacts)};
    },
    draw({state, drill, quotas, readOnly, remotes, mirrors, caches, retention, webhooks}) {
        const {yes, why} = state.can_lose_a_node;

        return [
            h('h1', {}, yes ? 'You can take any one node down' : 'Do not take a node down now'),
            h('p', {class: 'lead'}, mark(yes ? 'good' : 'bad', sentence(why))),
            state.warnings.map((text) => h('p', {class: 'wait'}, sentence(text))),
            readOnly.map(readOnlyNote),
            section('Nodes', table(['node', 'role', 'behind', 'disk', 'clock', 'certificates', 'version'],
                state.members.map(memberRow))),
            h('div', {class: 'columns'},
                section('Content', contentFacts(state)),
                section('Last failover drill', drill ? drillFacts(drill)
                    : h('p', {}, 'None yet. ', code('caisson drill run'), ' runs one.'))),
            remotes.length > 0 && section('Other registries',
                table(['remote', 'registry', 'state', 'last good answer', 'pulls left', 'size'],
                    remotes.map(remoteRow))),
            mirrors.length > 0 && section('Mirrors',
                table(['mirror', 'of', 'state', 'up to date', 'tags'], mirrors.map(mirrorRow))),
            webhooks.length > 0 && section('Webhooks',
                table(['webhook', 'to', 'state', 'behind'], webhooks.map(webhookRow))),
            webhooks.some((one) => one.skipped.length > 0) && section('Events that receivers refused',
                table(['webhook', 'event', 'skipped', 'why'], webhooks.flatMap(skippedRows))),
            quotas.length > 0 && section('Quotas',
                table(['repositories', 'used', 'part', 'tags'], quotas.map((one) => quotaRow(one, 0.8)))),
            caches.length > 0 && section('Caches', /* They are full most of the time. */
                table(['repositories', 'used', 'part', 'tags'], caches.map((one) => quotaRow(one, 1)))),
            retention.length > 0 && section('Which tags stay',
                table(['rule', 'repositories', 'keeps', 'changed by'], retention.map(retentionRow)))
        ];
    }
};

/* Values that differ at every load would redraw the view each time. */
function withoutNoise({members, can_lose_a_node: canLose, warnings, under_replicated: tooFew, repair, collection}) {
    const newest = Math.max(...members.map((one) => one.applied_index ?? 0));

    return {
        members: members.map((one) => ({
            name: one.name,
            role: one.role,
            reachable: one.reachable,
            version: one.version,
            behind: newest - (one.applied_index ?? newest) > 100 ? newest - one.applied_index : 0,
            free: one.total_bytes ? bytes(one.free_bytes) : '',
            used: one.total_bytes ? Math.round(100 * (1 - one.free_bytes / one.total_bytes)) / 100 : 0,
            skew: Math.abs(one.clock_skew_ms ?? 0) > CLOCK_MOST_MS ? Math.round(one.clock_skew_ms / 1000) : 0,
            ends: Object.values(one.certificates ?? {}).sort()[0]
        })),
        can_lose_a_node: canLose,
        warnings: warnings ?? [],
        tooFew,
        repair,
        collection: {state: collection?.state, why: collection?.why}
    };
}

function memberRow({name, role, reachable, version, behind, free, used, skew, ends}) {
    if (!reachable) {
        return [name, mark('bad', 'not reachable'), '', '', '', '', version];
    }
    return [
        name,
        role,
        behind > 0 ? mark('wait', count(behind, 'entry', 'entries')) : 'nothing',
        free && [bar(0, used, used > 0.9 ? 'full' : ''), ` ${free} free`],
        skew !== 0 ? mark('bad', `${skew} s off`) : 'agrees',
        ends && certificateEnd(ends),
        version];
}

function contentFacts({tooFew, repair, collection}) {
    return facts(
        ['Too few copies', tooFew > 0 ? mark('wait', count(tooFew, 'blob')) : 'none'],
        ['Lost', repair.lost_blobs > 0 ? mark('bad', `${count(repair.lost_blobs, 'blob')}: push them again`) : 'none'],
        ['Being repaired', repair.missing_blobs > 0
            ? [`${count(repair.missing_blobs, 'blob')}, ${bytes(repair.missing_bytes)}`,
                repair.seconds_left !== null && `, ${duration(repair.seconds_left)} left`] : 'nothing'],
        ['Damaged copies found',
            repair.quarantined_blobs > 0 ? mark('wait', String(repair.quarantined_blobs)) : 'none'],
        collection.state && ['Clean-up', `${collection.state}: ${collection.why}`]);
}

/* Reports of other programs may lack the kinds and the longest gap (drill_facts_read()). */
function drillFacts({passed, kinds, recorded, write_gap_ms: gap, lost, stale}) {
    return [
        h('p', {}, mark(passed ? 'good' : 'bad', passed ? 'Passed' : 'Not passed'), ' ',
            Array.isArray(kinds) && `${kinds.join(', ')}, `, ago(recorded), ' ago'),
        facts(Number.isFinite(gap) && ['Longest without a write', `${gap} ms`],
            ['Writes lost', String(lost)], ['Stale reads', String(stale)])
    ];
}

function certificateEnd(expires) {
    const days = Math.floor((Date.parse(expires) - Date.now()) / 86400000);

    if (days < 0) {
        return mark('bad', 'ended ', day(expires));
    }
    return days < SOON_DAYS ? mark('wait', `end in ${count(days, 'day')}`) : ['until ', day(expires)];
}

function remoteState({offline, state: {frozen: freeze, up, trouble}}) {
    if (freeze) {
        return mark('wait', `frozen by ${freeze.by}: ${freeze.reason}`);
    }
    if (offline) {
        return 'is not asked';
    }
    if (up === undefined) {
        return 'was not asked lately';
    }
    return up ? mark('good', 'answers') : mark('bad', trouble ?? 'does not answer');
}

/* Cut the time to minutes: otherwise each request to the registry would redraw the view. */
function remoteFacts({name, upstream, offline, state}) {
    const answered = state.answered && `${state.answered.slice(0, 16)}Z`;

    return {name, upstream, offline, state: {...state, answered}};
}

function remoteRow(remote) {
    const {name, upstream, state} = remote;

    return [
        name,
        upstream,
        remoteState(remote),
        state.answered && [ago(state.answered), ' ago'],
        state.limit_remaining === undefined ? '' : state.limit_remaining.toLocaleString(),
        bytes(state.bytes)];
}

/* Only the values that do not change at every load. */
function mirrorFacts({name, remote, follow, state: {repositories, failed, complete, tags, waits}}) {
    return {name, of: follow ?? remote, repositories, failed, complete, tags, waits};
}

function mirrorRow({name, of, repositories, failed, complete, tags, waits}) {
    return [
        name,
        of,
        waits ? mark('wait', `waits: ${waits}`)
            : failed > 0 ? mark('bad', repositories === 0 ? 'chose nothing'
                : `${failed} of ${count(repositories, 'repository', 'repositories')} failed`)
                : mark('good', 'works'),
        complete ? [ago(complete), ' ago'] : 'not yet',
        String(tags)];
}

/* Without the cursors, which move with every event. */
function webhookFacts({name, url, url_secret: file, state}) {
    return {...state, cursor: null, newest: null, name, to: url ?? `the URL in the file ${file}`};
}

function webhookState({condition, recovered, error, failing_since: since}) {
    if (condition === 'paused') {
        return mark('wait', recovered ? 'paused, because the cluster was restored or recovered' : 'paused');
    }
    return condition === 'failing' ? [mark('bad', error), since && [' for ', ago(since)]] : mark('good', 'works');
}

function webhookRow(webhook) {
    const {name, to, waiting, partial, oldest, dropped} = webhook;

    return [
        name,
        to,
        webhookState(webhook),
        [waiting > 0 ? [partial && 'at least ', count(waiting, 'event'), ', from ', ago(oldest), ' ago']
            : partial ? 'unknown' : 'nothing',
        dropped > 0 && [' ', mark('bad', `${count(dropped, 'event')} lost`)]]];
}

function skippedRows({name, skipped}) {
    return skipped.map(({id, time, why}) => [name, code(id), [ago(time), ' ago'], why]).reverse();
}

function retentionRow({retention: name, repositories, tags, kinds, stages, keep, by}) {
    const isAboutSome = tags.length > 0 && !tags.includes('*');

    return [
        name,
        [code(repositories.join(', ')), isAboutSome && `, tags ${tags.join(', ')}`,
            kinds && `, kinds ${kinds.join(', ')}`, stages.length > 0 && `, in ${stages.join(', ')}`],
        keepText(keep),
        by];
}

function keepText({all, newest, images, versions, within, pulled}) {
    return all ? 'all tags' : [
        newest > 0 && (newest === 1 ? 'the newest' : `the newest ${newest}`),
        images > 0 && (images === 1 ? 'the newest image' : `the newest ${images} images`),
        versions > 0 && (versions === 1 ? 'the highest version' : `the ${versions} highest versions`),
        within && `those pushed in the last ${within}`,
        pulled && `those pulled in the last ${pulled}`].filter(Boolean).join(', ');
}

/* full: the fraction from which on it is highlighted. */
function quotaRow({repositories, bytes: used, max_bytes: most, tags, max_tags: tagsMost}, full) {
    const of = (limit, text) => (limit === null || limit === undefined ? '' : ` of ${text(limit)}`);

    return [
        code(repositories),
        `${bytes(used)}${of(most, bytes)}`,
        most > 0 && bar(0, Math.min(1, used / most), used > full * most ? 'full' : ''),
        `${tags}${of(tagsMost, String)}`];
}
