/* The kinds of settings that have a list and a form, with how each of their settings fares. */

import {link} from './addresses.js';
import {get, Refusal} from './calls.js';
import {bar, h, mark, section, table} from './elements.js';
import {ago, bytes, code, count, moment} from './formats.js';
import {foldedAnswer, retentionPreview, webhookTestButton} from './setting_parts.js';

/**
 * @typedef {Object} SettingKind
 * @property {string} title of its tab
 * @property {string} one its name in a sentence
 * @property {string} purpose
 * @property {() => Promise<{entries: any[], waiting?: any[]}>} load each entry has a name, and maybe an owner
 * @property {string[]} heads
 * @property {(entry: any) => any[]} row the cells after the name
 * @property {(name: string) => any} [control] for those who manage the setting
 * @property {(entries: any[]) => any} [below] what stands below the table
 */

/** @type {Object<string, SettingKind>} By the nouns of the command line. */
export const SETTING_KINDS = {
    remote: {
        title: 'Remotes',
        one: 'remote',
        purpose: 'A remote serves and caches the images of another registry, such as Docker Hub.',
        load: () => loadEntries('remotes', remoteFacts, {nodes: 'all'}),
        heads: ['remote', 'registry', 'state', 'last success', 'pulls left', 'size'],
        row: remoteRow
    },
    mirror: {
        title: 'Mirrors',
        one: 'mirror',
        purpose: 'A mirror fetches images from a remote or another cluster before they are requested.',
        load: () => loadEntries('mirrors', mirrorFacts),
        heads: ['mirror', 'source', 'state', 'up to date', 'tags'],
        row: mirrorRow
    },
    virtual: {
        title: 'Virtual repositories',
        one: 'virtual repository',
        purpose: 'A virtual repository serves the images of several namespaces and remotes under one name.',
        load: () => loadEntries('virtuals'),
        heads: ['name', 'members, in order', 'push target'],
        row: ({members, push}) => [members.join(', '), push]
    },
    retention: {
        title: 'Retention',
        one: 'retention rule',
        purpose: 'A retention rule specifies which tags to keep. The other tags that it matches are removed.',
        load: () => loadEntries('retention', (rule) => ({...rule, name: rule.retention})),
        heads: ['rule', 'repositories', 'keeps', 'changed by'],
        row: retentionRow,
        below: () => foldedAnswer('What these rules would remove now', () => retentionPreview({}))
    },
    quota: {
        title: 'Quotas',
        one: 'quota',
        purpose: 'A quota limits the size and tag count of repositories. Pushes that exceed it are rejected.',
        load: () => loadEntries('quotas', (quota) => ({...quota, name: quota.repositories})),
        heads: ['repositories', 'size', 'share used', 'tags', 'when full'],
        row: (quota) => [...usageCells(quota, quota.is_cache),
            quota.is_cache ? mark('wait', 'evicts images, because it is a cache') : 'rejects pushes']
    },
    cache: {
        title: 'Caches',
        one: 'cache',
        purpose: 'A cache stores images that builds can recreate. When it is full, images are evicted.',
        load: () => loadEntries('caches', (cache) => ({...cache, name: cache.repositories})),
        heads: ['repositories', 'size', 'share used', 'tags'],
        row: (cache) => usageCells(cache, true)
    },
    webhook: {
        title: 'Webhooks',
        one: 'webhook',
        purpose: 'A webhook notifies a chat or a program of pushes, promotions and other events.',
        load: () => loadEntries('webhooks', webhookFacts),
        heads: ['webhook', 'receiver', 'state', 'waiting'],
        row: webhookRow,
        control: webhookTestButton,
        below: (all) => all.some((one) => one.skipped.length > 0) && section('Events that receivers rejected',
            table(['webhook', 'event', 'skipped', 'reason'], all.flatMap(skippedRows)))
    },
    scanner: {
        title: 'Scanners',
        one: 'scanner',
        purpose: 'A scanner is an account whose workers scan images for vulnerabilities.',
        load: () => loadEntries('scanners'),
        heads: ['scanner', 'tool', 'repositories', 'database'],
        row: ({tool, repositories, database}) => [tool, repositories?.join(', '), database],
        below: () => h('p', {class: 'after'}, link('#/scans', 'Workers, waiting images and failures'))
    },
    exception: {
        title: 'Exceptions',
        one: 'exception',
        purpose: 'An exception accepts one vulnerability in some repositories for a limited time.',
        load: () => loadEntries('exceptions'),
        heads: ['exception', 'vulnerability', 'repositories', 'until', 'reason', 'author'],
        row: exceptionRow
    }
};

/* factsOf: makes an entry from an item of the API's list. */
async function loadEntries(list, factsOf = (item) => item, query = {}) {
    const answer = await get(list, query);

    /* The server leaves entries out if checking the reader's permissions takes too long. */
    if (answer.is_complete === false) {
        throw new Refusal(400, {message: `checking which ${list} you may see would take too long`});
    }
    return {
        entries: answer[list].map(factsOf),
        /* This list also tells the voters, who may not review the settings. */
        waiting: answer.pending?.map((change) => ({...change, pipeline: change.pipelines[0]}))
    };
}

function exceptionRow({vulnerability, package: only, repositories, until, state, reason, author}) {
    return [
        [vulnerability, only && ` in ${only}`],
        code(repositories),
        [moment(until), ' ', state === 'expiring' && mark('wait', 'expires soon'),
            state === 'expired' && mark('bad', 'expired')],
        reason,
        author];
}

function remoteState({offline, state: {frozen: freeze, up, trouble}}) {
    if (freeze) {
        return mark('wait', `frozen by ${freeze.by}: ${freeze.reason}`);
    }
    if (offline) {
        return 'offline (never contacted)';
    }
    if (up === undefined) {
        return 'not contacted recently';
    }
    return up ? mark('good', 'reachable') : mark('bad', trouble ?? 'unreachable');
}

/* Cut the time to minutes: otherwise each request to the registry would redraw the view. */
function remoteFacts({name, upstream, offline, state}) {
    const answered = state.answered && `${state.answered.slice(0, 16)}Z`;

    return {name, upstream, offline, state: {...state, answered}};
}

function remoteRow(remote) {
    const {upstream, state} = remote;

    return [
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

function mirrorRow({of, repositories, failed, complete, tags, waits}) {
    return [
        of,
        waits ? mark('wait', `waiting: ${waits}`)
            : failed > 0 ? mark('bad', repositories === 0 ? 'no repository was selected'
                : `${failed} of ${count(repositories, 'repository', 'repositories')} failed`)
                : mark('good', 'healthy'),
        complete ? [ago(complete), ' ago'] : 'not yet',
        String(tags)];
}

/* Without the cursors, which move with every event. */
function webhookFacts({name, owner, url, url_secret: file, state}) {
    return {...state, cursor: null, newest: null, name, owner, to: url ?? `the URL in the file ${file}`};
}

function webhookState({condition, recovered, error, failing_since: since}) {
    if (condition === 'paused') {
        return mark('wait', recovered ? 'paused, because the cluster was restored or recovered' : 'paused');
    }
    return condition === 'failing' ? [mark('bad', error), since && [' for ', ago(since)]] : mark('good', 'healthy');
}

function webhookRow(webhook) {
    const {to, waiting, partial, oldest, dropped} = webhook;

    return [
        to,
        webhookState(webhook),
        [waiting > 0 ? [partial && 'at least ', count(waiting, 'event'), ', from ', ago(oldest), ' ago']
            : partial ? 'unknown' : 'nothing',
        dropped > 0 && [' ', mark('bad', `${count(dropped, 'event')} lost`)]]];
}

function skippedRows({name, skipped}) {
    return skipped.map(({id, time, why}) => [name, code(id), [ago(time), ' ago'], why]).reverse();
}

function retentionRow({repositories, tags, kinds, stages, keep, by}) {
    const isAboutSome = tags.length > 0 && !tags.includes('*');

    return [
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
        within && `tags pushed in the last ${within}`,
        pulled && `tags pulled in the last ${pulled}`].filter(Boolean).join(', ');
}

function usageCells({bytes: used, max_bytes: most, tags, max_tags: tagsMost}, isCache) {
    const full = isCache ? 1 : 0.8; /* Caches are full most of the time. */
    const of = (limit, text) => (limit === null || limit === undefined ? '' : ` of ${text(limit)}`);

    return [
        `${bytes(used)}${of(most, bytes)}`,
        most > 0 && bar(0, Math.min(1, used / most), used > full * most ? 'full' : ''),
        `${tags}${of(tagsMost, String)}`];
}
