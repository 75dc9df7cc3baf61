/* The settings, a tab for each kind, with how each of them fares. */

import {address, link} from './addresses.js';
import {get, Refusal} from './calls.js';
import {button} from './controls.js';
import {bar, currentTab, empty, h, heading, mark, section, table, tabs} from './elements.js';
import {ago, bytes, code, count, moment} from './formats.js';
import {icon} from './icons.js';
import {loadWaiting} from './pipeline.js';
import {foldedAnswer, retentionPreview, settingYaml} from './setting.js';
import {me} from './visit.js';

/**
 * @typedef {Object} SettingKind
 * @property {string} title of its tab
 * @property {string} one its name in a sentence
 * @property {string} purpose
 * @property {() => Promise<any[]>} load
 * @property {string[]} heads
 * @property {(entry: any) => any[]} row
 * @property {(entries: any[]) => any} [below] what stands below the table
 */

/** @type {Object<string, SettingKind>} By the nouns of the command line. */
export const SETTING_KINDS = {
    remote: {
        title: 'Remotes',
        one: 'remote',
        purpose: 'A remote serves and caches the images of another registry, such as Docker Hub.',
        load: async () => (await get('remotes', {nodes: 'all'})).remotes.map(remoteFacts),
        heads: ['remote', 'registry', 'state', 'last success', 'pulls left', 'size'],
        row: remoteRow
    },
    mirror: {
        title: 'Mirrors',
        one: 'mirror',
        purpose: 'A mirror fetches images from a remote or another cluster before they are requested.',
        load: async () => (await get('mirrors')).mirrors.map(mirrorFacts),
        heads: ['mirror', 'source', 'state', 'up to date', 'tags'],
        row: mirrorRow
    },
    virtual: {
        title: 'Virtual repositories',
        one: 'virtual repository',
        purpose: 'A virtual repository serves the images of several namespaces and remotes under one name.',
        load: async () => (await get('virtuals')).virtuals,
        heads: ['name', 'members, in order', 'push target'],
        row: ({name, members, push}) => [settingLink('virtual', name), members.join(', '), push]
    },
    retention: {
        title: 'Retention',
        one: 'retention rule',
        purpose: 'A retention rule specifies which tags to keep. The other tags that it matches are removed.',
        load: async () => (await get('retention')).retention,
        heads: ['rule', 'repositories', 'keeps', 'changed by'],
        row: retentionRow,
        below: () => foldedAnswer('What these rules would remove now', () => retentionPreview({}))
    },
    quota: {
        title: 'Quotas',
        one: 'quota',
        purpose: 'A quota limits the size and tag count of repositories. Pushes that exceed it are rejected.',
        load: loadQuotas,
        heads: ['repositories', 'size', 'share used', 'tags'],
        row: (one) => quotaRow(one, 'quota')
    },
    cache: {
        title: 'Caches',
        one: 'cache',
        purpose: 'A cache stores images that builds can recreate. When it is full, images are evicted.',
        load: async () => (await get('caches')).caches,
        heads: ['repositories', 'size', 'share used', 'tags'],
        row: (one) => quotaRow(one, 'cache')
    },
    webhook: {
        title: 'Webhooks',
        one: 'webhook',
        purpose: 'A webhook notifies a chat or a program of pushes, promotions and other events.',
        load: async () => (await get('webhooks')).webhooks.map(webhookFacts),
        heads: ['webhook', 'receiver', 'state', 'waiting'],
        row: webhookRow,
        below: (all) => all.some((one) => one.skipped.length > 0) && section('Events that receivers rejected',
            table(['webhook', 'event', 'skipped', 'reason'], all.flatMap(skippedRows)))
    },
    scanner: {
        title: 'Scanners',
        one: 'scanner',
        purpose: 'A scanner is an account whose workers scan images for vulnerabilities.',
        load: async () => (await get('scanners')).scanners,
        heads: ['scanner', 'tool', 'repositories', 'database'],
        row: ({name, tool, repositories, database}) =>
            [settingLink('scanner', name), tool, repositories?.join(', '), database],
        below: () => h('p', {class: 'after'}, link('#/scans', 'Workers, waiting images and failures'))
    },
    exception: {
        title: 'Exceptions',
        one: 'exception',
        purpose: 'An exception accepts one vulnerability in some repositories for a limited time.',
        load: () => wholeList('exceptions'),
        heads: ['exception', 'vulnerability', 'repositories', 'until', 'reason', 'author'],
        row: exceptionRow
    }
};

/** @type {import('./views.js').View} */
export const settings = {
    follows: ['quotas', 'access'],
    every: 3000, /* How remotes and webhooks fare is not in the log, so no events report it. */
    async load(place) {
        const noun = currentTab(place, settingTabs());

        return noun === 'backup' ? {noun, backup: (await get('cluster')).last_backup}
            : {noun, entries: await SETTING_KINDS[noun].load(),
                proposed: noun === 'exception' ? await loadProposedExceptions() : []};
    },
    draw({noun, entries, backup, proposed = []}, place) {
        const kind = SETTING_KINDS[noun];
        const begin = () => { location.hash = address('setting', noun); };

        return [
            heading('Settings', kind && me.administrator && button([icon('plus'), `New ${kind.one}`], begin, 'main')),
            tabs(place, settingTabs()),
            proposed.map(({name, subject, revision}) => h('p', {class: 'after'},
                link(address('pipeline', name, {revision}),
                    `The ${subject} is waiting for approval in the pipeline ${name}`))),
            h('div', {class: 'settings'}, kind ? settingList(noun, entries) : backupFacts(backup))
        ];
    }
};

/* The API shows the other kinds only to administrators. */
function settingTabs() {
    const kinds = Object.entries(SETTING_KINDS)
        .filter(([noun]) => me.administrator || ['quota', 'exception'].includes(noun));

    return [...kinds.map(([noun, {title}]) => [noun, title]), ['backup', 'Backups']];
}

function settingList(noun, entries) {
    const {title, one, purpose, heads, row, below} = SETTING_KINDS[noun];

    if (entries.length === 0) {
        return empty(`There is no ${one}`, purpose,
            me.administrator &&
                [` To create one, choose “New ${one}” or see `, code(`caisson ${noun} --help`), '.']);
    }
    return [
        h('p', {class: 'soft'}, purpose),
        table(heads, entries.map(row)),
        below?.(entries),
        me.administrator && foldedAnswer(`${title} as YAML`, async () =>
            settingYaml((await get('config', {kind: noun})).yaml.join('---\n'), `caisson config export --kind ${noun}`))
    ];
}

function backupFacts(time) {
    const help = code('caisson backup create --help');

    return time ? [
        h('p', {class: 'lead'}, 'The last complete backup finished ', ago(time), ' ago, at ', moment(time), '.'),
        h('p', {class: 'soft'}, 'You create backups from another machine. See ', help, '.')
    ] : empty('No backup has been completed',
        'Replication does not protect you if all nodes are lost. To create a backup, see ', help, '.');
}

function settingLink(noun, name) {
    return me.administrator ? link(address('setting', `${noun}/${name}`), name) : name;
}

/* The API lists a cache among the quotas, too. */
async function loadQuotas() {
    const [quotas, caches] = await Promise.all([wholeList('quotas'), me.administrator ? wholeList('caches') : []]);

    return quotas.filter((quota) => !caches.some((one) => one.repositories === quota.repositories));
}

/* The server leaves entries out if checking the reader's permissions takes too long. */
async function wholeList(name) {
    const answer = await get(name);

    if (answer.is_complete === false) {
        throw new Refusal(400, {message: `checking which ${name} you may see would take too long`});
    }
    return answer[name];
}

/* The list of exceptions has none of those that still need a vote. */
async function loadProposedExceptions() {
    const {pipelines} = await get('pipelines');
    const waiting = await Promise.all(pipelines.map(loadWaiting));

    return waiting.flatMap(({changes}, i) => changes.filter(({subject}) => subject?.startsWith('exception '))
        .map(({subject, revision}) => ({name: pipelines[i].name, subject, revision})));
}

function exceptionRow({name, vulnerability, package: only, repositories, until, state, reason, author}) {
    return [
        settingLink('exception', name),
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
    const {name, upstream, state} = remote;

    return [
        settingLink('remote', name),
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
        settingLink('mirror', name),
        of,
        waits ? mark('wait', `waiting: ${waits}`)
            : failed > 0 ? mark('bad', repositories === 0 ? 'no repository was selected'
                : `${failed} of ${count(repositories, 'repository', 'repositories')} failed`)
                : mark('good', 'healthy'),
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
    return condition === 'failing' ? [mark('bad', error), since && [' for ', ago(since)]] : mark('good', 'healthy');
}

function webhookRow(webhook) {
    const {name, to, waiting, partial, oldest, dropped} = webhook;

    return [
        settingLink('webhook', name),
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
        settingLink('retention', name),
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

function quotaRow({repositories, bytes: used, max_bytes: most, tags, max_tags: tagsMost}, noun) {
    const full = noun === 'cache' ? 1 : 0.8; /* Caches are full most of the time. */
    const of = (limit, text) => (limit === null || limit === undefined ? '' : ` of ${text(limit)}`);

    return [
        settingLink(noun, repositories),
        `${bytes(used)}${of(most, bytes)}`,
        most > 0 && bar(0, Math.min(1, used / most), used > full * most ? 'full' : ''),
        `${tags}${of(tagsMost, String)}`];
}
