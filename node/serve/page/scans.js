/* The registry's own scans: scanners, their workers, the images that wait, and failures. */

import {link} from './addresses.js';
import {get} from './calls.js';
import {empty, h, heading, mark, path, section, table} from './elements.js';
import {ago, code, duration, moment} from './formats.js';
import {referenceLink} from './references.js';

const WORKER_MARKS = {idle: 'good', scanning: 'good', 'no database': 'wait', absent: 'bad'};
const SCAN_REASONS = {promotion: 'a promotion is waiting', request: 'requested', new: 'new',
    production: 'in production', stage: 'in a stage', pulled: 'pulled recently', old: 'not in use'};

/** @type {import('./views.js').View} */
export const scans = {
    menu: 'images',
    follows: ['scans', 'access'],
    every: 5000, /* The queue is not in the log, so no events report it. */
    load: () => get('scans'),
    draw({scanners, workers, waiting, failures}) {
        return [
            path(link('#/images', 'Images')),
            heading('Scans'),
            scanners.length > 0
                ? table(['scanner', 'tool', 'workers', 'database', 'running', 'waiting', 'failed'],
                    scanners.map(scannerRow))
                : empty('No scanner is set up',
                    'The registry can scan images with Trivy or Grype. To set this up, see ',
                    code('caisson scanner create --help'), '.'),
            workers.length > 0 && section('Workers',
                table(['worker', 'scanner', 'version', 'state', 'database', 'last seen'], workers.map(workerRow))),
            waiting.length > 0 && section('Waiting images',
                table(['image', 'platform', 'scanner', 'reason', 'position', 'ready in'], waiting.map(waitingScanRow))),
            failures.length > 0 && section('Failures',
                table(['image', 'platform', 'scanner', 'when', 'cause'], failures.map((one) =>
                    [referenceLink(one), one.platform, one.scanner, [ago(one.time), ' ago'], one.cause]))),
            scanners.some((one) => one.more) &&
                h('p', {class: 'after soft'}, 'Not all entries are shown. To list more, run ',
                    code('caisson scan list --first 300'), '.')
        ];
    }
};

function databaseAge(time, isOld = false) {
    if (!time) {
        return 'none';
    }
    return isOld ? mark('bad', ago(time), ' old (outdated)') : [ago(time), ' old'];
}

function scannerRow({name, tool, workers, absent_since: absent, database_time: time, database_is_old: isOld, running,
    waiting, failed, counting}) {
    return [
        name,
        tool,
        absent ? mark('bad', 'none since ', moment(absent)) : String(workers),
        databaseAge(time, isOld),
        String(running),
        `${counting ? 'at least ' : ''}${waiting.toLocaleString()}`,
        failed > 0 ? mark('bad', failed.toLocaleString()) : '0'];
}

function workerRow({name, scanner, tool_version: version, state, database_time: time, database_error: error, asked}) {
    return [name, scanner, version, mark(WORKER_MARKS[state], state),
        [databaseAge(time), error && h('p', {class: 'bad'}, error)], [ago(asked), ' ago']];
}

function waitingScanRow(scan) {
    const {platform, scanner, reason, state, position, wait_seconds: seconds} = scan;

    return [referenceLink(scan), platform, scanner, SCAN_REASONS[reason] ?? reason,
        state === 'running' ? mark('wait', 'running') : String(position), seconds > 0 && `about ${duration(seconds)}`];
}
