/* The operator's first questions: can a node go down now, and what is full, under repair or about to expire? */

import {get} from './calls.js';
import {sentence} from './decisions.js';
import {bar, facts, h, heading, mark, section, table} from './elements.js';
import {ago, bytes, code, count, day, duration} from './formats.js';
import {readOnlyNote} from './repositories.js';
import {me} from './visit.js';

const CLOCK_MOST_MS = 5000; /* Larger differences of a clock are shown. */
const SOON_DAYS = 30;       /* Certificates that expire sooner are highlighted. */
const HEALTH_MARKS = {
    unknown: ['wait', 'no recent report'],
    disk_slow: ['wait', 'disk is slow'],
    behind: ['bad', 'catching up'],
    disk_hangs: ['bad', 'disk is not responding'],
    disk_fails: ['bad', 'disk is failing'],
    stuck: ['bad', 'stuck'],
    worker_hangs: ['bad', 'worker is not responding']
};
const BUCKET_CONDITIONS = {
    up: ['good', 'reachable'],
    down: ['bad', 'down: layers that are stored only in the bucket cannot be pulled'],
    unowned: ['bad', 'owner.json is missing, so nothing is written to the bucket'],
    foreign: ['wait', 'belongs to another cluster, so this cluster only reads from it'],
    'read-only': ['wait', 'read-only'],
    failing: ['wait', 'writes or deletes fail']
};

/** @type {import('./views.js').View} */
export const cluster = {
    follows: ['members', 'access'],
    every: 3000, /* Disks and repairs are not in the log, so no events report them. */
    async load() {
        const own = {consistency: 'stale'}; /* This view is needed most when the node has no quorum. */
        const [state, {drills}, {read_only: readOnly}] = await Promise.all([get('cluster'), get('drills', own),
            get('read-only', own)]);

        return {state: withoutNoise(state), drill: drills[0], readOnly};
    },
    whyOutdated: ({state}) => !state.hasQuorum && 'This node has no quorum, so it may not know of recent changes.',
    draw: (data) => [
        data.state.members.length === 1 ? singleVerdict(data.state) : clusterVerdict(data.state),
        data.state.warnings.map((text) => h('p', {class: 'wait'}, withCommands(sentence(text)))),
        clusterParts(data)],
    drawOutdated: (data) => [
        heading('The state of the cluster is unknown'),
        h('p', {class: 'lead'}, mark('wait', 'Do not take a node down now')),
        h('p', {}, 'The node that served this page does not respond. Open the address of another node. ',
            'The last known state follows.'),
        h('div', {class: 'last-known'}, clusterParts(data))]
};

function clusterParts({state, drill, readOnly}) {
    return [
        readOnly.map(readOnlyNote),
        state.sites && section('Sites', table(['site', 'role', 'nodes up', 'lag', 'missing content'],
            state.sites.map(siteCells))),
        section('Nodes', table(
            ['node', ...state.sites ? ['site'] : [], ...state.hasLabels ? ['zone', 'weight', 'share'] : [],
                'role', 'replication', 'disk', 'clock', 'certificates', 'version'],
            state.members.map((one) => [one.name, ...state.sites ? [one.site] : [],
                ...state.hasLabels ? labelCells(one) : [], ...stateCells(one)]))),
        h('div', {class: 'columns'},
            section('Content', h('div', {class: 'card'}, contentFacts(state))),
            state.bucket && section('Bucket', h('div', {class: 'card'}, bucketFacts(state.bucket))),
            (drill || state.members.length > 1) && section('Last failover drill', h('div', {class: 'card'},
                drill ? drillFacts(drill) : h('p', {}, 'No drill has run yet.',
                    me.administrator && state.can_lose_a_node.yes &&
                        withCommands(' Start one with `caisson drill run`.')))))
    ];
}

/* The server puts commands between backticks, which a reader must not copy with them. */
function withCommands(text) {
    return text.split('`').map((piece, i) => (i % 2 === 1 ? code(piece) : piece));
}

function clusterVerdict({can_lose_a_node: {yes, answer, why}, can_lose_a_zone: zones, problems}) {
    return [
        heading(yes ? 'You can take any one node down' : 'Do not take a node down now'),
        h('p', {class: 'lead'},
            mark(yes ? 'good' : answer === 'unknown' ? 'wait' : 'bad', withCommands(sentence(why)))),
        zones && zoneNote(zones),
        problems.map((problem) => problemNote(problem, why))];
}

/* A single node can never be taken down without an outage, so that alone is no reason for an alarm. */
function singleVerdict({problems, warnings, bucket}) {
    const isHealthy = problems.length + warnings.length === 0 && (!bucket || bucket.condition === 'up');

    return [
        heading('Single node'),
        isHealthy && h('p', {class: 'lead'}, mark('good', 'Healthy')),
        problems.map((problem) => problemNote(problem)),
        h('p', {class: 'soft'}, 'If this node goes down, the registry is unavailable. Failover needs three nodes.')];
}

/* Values that differ at every load would redraw the view each time. */
function withoutNoise(state) {
    const {members, can_lose_a_node: canLose, warnings, under_replicated: tooFew, repair, collection, bucket} = state;
    const newest = Math.max(...members.map((one) => one.applied_index ?? 0));

    return {
        members: members.map((one) => ({
            name: one.name,
            role: roleOf(one),
            site: one.site,
            zone: one.zone,
            weight: one.weight,
            share: one.share,
            held: one.held_blobs ?? 0,
            reachable: one.reachable,
            health: one.health,
            version: one.version,
            behind: newest - (one.applied_index ?? newest) > 100 ? newest - one.applied_index : 0,
            free: one.total_bytes ? bytes(one.free_bytes) : '',
            used: one.total_bytes ? Math.round(100 * (1 - one.free_bytes / one.total_bytes)) / 100 : 0,
            skew: Math.abs(one.clock_skew_ms ?? 0) > CLOCK_MOST_MS ? Math.round(one.clock_skew_ms / 1000) : 0,
            ends: Object.values(one.certificates ?? {}).sort()[0]
        })),
        hasLabels: members.some((one) => one.zone || one.weight > 1 || (one.votes === false && !one.standby)),
        sites: state.sites?.map((one) => ({
            name: one.name,
            role: one.role,
            nodes: one.nodes,
            up: one.nodes_up,
            lag: Number.isFinite(one.lag_ms) ? duration(Math.round(one.lag_ms / 1000)) : null,
            isBehind: one.is_behind,
            missing: one.missing_bytes > 0 ? bytes(one.missing_bytes) : 'none'
        })),
        hasQuorum: state.has_quorum,
        space: state.space,
        can_lose_a_node: canLose,
        can_lose_a_zone: state.can_lose_a_zone,
        problems: state.problems ?? [],
        warnings: warnings ?? [],
        tooFew,
        repair,
        bucket,
        collection: {state: collection?.state, why: collection?.why}
    };
}

function roleOf({role, votes, witness, standby}) {
    const name = role !== 'learner' || votes !== false ? role : standby ? 'standby' : 'storage';

    return !witness ? name : name === 'follower' ? 'witness' : `witness, ${name}`;
}

function zoneNote({yes, answer, why}) {
    const lead = yes ? 'The cluster can lose any one zone'
        : answer === 'no' ? 'The cluster cannot lose a zone' : 'It is not known whether the cluster can lose a zone';

    return h('p', {}, mark(yes ? 'good' : 'wait', withCommands(sentence(`${lead}: ${why}`))));
}

/* The lead has the text of one problem already. */
function problemNote({text, remedy, urgent}, lead) {
    if (text === lead) {
        return remedy && h('p', {}, withCommands(remedy));
    }
    return h('p', {}, mark(urgent ? 'bad' : 'wait', withCommands(sentence(text))), ' ', withCommands(remedy ?? ''));
}

function progressMark(health, behind) {
    if (HEALTH_MARKS[health]) {
        const [kind, words] = HEALTH_MARKS[health];

        return mark(kind, words);
    }
    return behind > 0 ? mark('wait', count(behind, 'entry', 'entries'), ' behind') : 'up to date';
}

function siteCells({name, role, nodes, up, lag, isBehind, missing}) {
    const running = `${up} of ${nodes}`;

    return [name, role, up > 0 && up === nodes ? running : mark(up > 0 ? 'wait' : 'bad', running),
        role !== 'standby' ? '' : isBehind ? mark('wait', lag ?? 'unknown') : lag, missing];
}

/* Only the members of the active site have a share. */
function labelCells({zone, weight, share}) {
    return [zone ?? '', String(weight), share === undefined ? '' : `${Math.round(100 * share)}%`];
}

function stateCells({role, held, reachable, health, version, behind, free, used, skew, ends}) {
    if (!reachable) {
        return [mark('bad', 'unreachable'), '', '', '', '', version];
    }
    return [
        held > 0 ? [role, h('div', {}, `holds ${count(held, 'blob')} for other nodes`)] : role,
        progressMark(health, behind),
        free && [bar(0, used, used > 0.9 ? 'full' : ''), h('div', {}, `${free} free`)],
        skew !== 0 ? mark('bad', `${skew} s off`) : 'in sync',
        ends && certificateEnd(ends),
        version];
}

function contentFacts({tooFew, repair, collection, hasLabels, space}) {
    return facts(
        hasLabels && ['Usable space',
            space.limited_by ? `${bytes(space.usable_bytes)}; ${space.limited_by} fills first` : 'unknown'],
        ['Under-replicated', tooFew > 0 ? mark('wait', count(tooFew, 'blob')) : 'none'],
        ['Lost', repair.lost_blobs > 0 ? mark('bad', `${count(repair.lost_blobs, 'blob')}: push them again`) : 'none'],
        ['Being repaired', repair.missing_blobs > 0
            ? [`${count(repair.missing_blobs, 'blob')}, ${bytes(repair.missing_bytes)}`,
                repair.seconds_left !== null && `, ${duration(repair.seconds_left)} left`] : 'nothing'],
        ['Damaged copies',
            repair.quarantined_blobs > 0 ? mark('wait', String(repair.quarantined_blobs)) : 'none'],
        collection.state && ['Garbage collection', `${collection.state}: ${collection.why}`]);
}

function bucketFacts(bucket) {
    const [kind, words] = BUCKET_CONDITIONS[bucket.condition] ?? ['wait', bucket.condition];

    return facts(
        ['State', mark(kind, words)],
        'stored_bytes' in bucket && ['Stored', bytes(bucket.stored_bytes)],
        ['Waiting for upload', bucket.waiting_bytes > 0 ? bytes(bucket.waiting_bytes) : 'nothing'],
        ['Lost objects', bucket.missing_objects > 0 ? mark('bad', String(bucket.missing_objects)) : 'none'],
        bucket.unreadable_objects > 0
            && ['Lost objects that are unreadable',
                mark('bad', String(bucket.unreadable_objects), withCommands(': run `caisson status` for the cause'))],
        ['Cache on this node', `${bytes(bucket.cache_bytes)} of ${bytes(bucket.cache_limit_bytes)}`]);
}

/* Reports of other programs may lack the kinds and the longest gap (drill_facts_read()). */
function drillFacts({passed, kinds, recorded, write_gap_ms: gap, lost, stale}) {
    return [
        h('p', {}, mark(passed ? 'good' : 'bad', passed ? 'Passed' : 'Not passed'), ' ',
            Array.isArray(kinds) && `${kinds.join(', ')}, `, ago(recorded), ' ago'),
        facts(Number.isFinite(gap) && ['Longest time without a write', `${gap} ms`],
            ['Writes lost', String(lost)], ['Stale reads', String(stale)])
    ];
}

function certificateEnd(expires) {
    const days = Math.floor((Date.parse(expires) - Date.now()) / 86400000);

    if (days < 0) {
        return mark('bad', 'expired ', day(expires));
    }
    return days < SOON_DAYS ? mark('wait', `expire in ${count(days, 'day')}`) : ['valid until ', day(expires)];
}
