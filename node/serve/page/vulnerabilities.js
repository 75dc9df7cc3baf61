/* The vulnerabilities that scanners and verified reports name: of one image, and in the search. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {folded} from './controls.js';
import {h, mark, section, table} from './elements.js';
import {ago, count, day} from './formats.js';
import {imageAddress, lastName, referenceLink} from './references.js';

/* The worst first, with the mark of each. Green is only for a scan that found nothing. */
export const SEVERITIES = {critical: 'bad', high: 'bad', medium: 'wait', low: 'wait', unknown: 'wait'};

export function severitiesIn(counts) {
    return Object.keys(SEVERITIES).filter((severity) => counts[severity] > 0);
}

/* "1 critical", "3 high", ... */
export function severityMarks(counts) {
    return severitiesIn(counts).map((severity) =>
        [mark(`count ${SEVERITIES[severity]}`, `${counts[severity].toLocaleString()} ${severity}`), ' ']);
}

/* Why the image may have more than its reports tell, in sentences. scan: the API's "vulnerabilities". */
function gapsOf({reports, unscanned, failures = [], waiting, unverified, is_cut: isCut}) {
    const about = ({signer, platform}) => `${signer}${platform ? ` (${platform})` : ''}`;

    return [
        waiting > 0 && `${count(waiting, 'scan is', 'scans are')} not done yet.`,
        ...failures.map((one) => `The scan by ${about(one)} failed: ${one.cause}`),
        ...reports.map((one) => one.nothing && `The report of ${about(one)} says nothing: ${one.nothing}.`),
        unverified > 0 && `${count(unverified, 'attachment is', 'attachments are')} not verified yet. That happens ` +
            'when a promotion needs them.',
        reports.length > 0 && unscanned.length > 0 && `There is no report about ${unscanned.join(', ')}.`,
        isCut && 'Some reports are too long, or too many, to read.'].filter(Boolean);
}

/* The numbers by severity. An image without a report, or with part of one, never looks clean. */
export function scanSummary(scan) {
    if (scan.reports.length === 0) {
        return scan.failures?.length > 0 ? mark('bad', 'scan failed') : h('span', {class: 'soft'},
            scan.waiting > 0 ? 'not scanned yet' : scan.unverified > 0 ? 'not verified yet' : 'no verified report');
    }
    if (scan.reports.every((one) => one.nothing)) {
        return mark('wait', 'no known packages');
    }
    const marks = severityMarks(scan.counts);

    if (gapsOf(scan).length > 0) {
        return [marks, mark('count wait', 'incomplete')];
    }
    return marks.length > 0 ? marks : mark('good', 'none found');
}

function findingCells({vulnerability, severity, package: name, version, is_fixable: isFixable, fixed_in: fixedIn}) {
    return [vulnerability, mark(SEVERITIES[severity], severity), name && [name, ' ', version],
        fixedIn ?? (isFixable ? 'a later version' : name && 'no fix yet')];
}

const FINDING_HEADS = ['found', 'severity', 'package', 'fixed in'];
const FINDINGS_OPEN = 10;  /* A longer table is folded. */
const FINDINGS_MOST = 2000;

/* scan: null where no scanner looks and no report can be verified. */
export function scanSection(scan) {
    const list = scan?.list.slice(0, FINDINGS_MOST) ?? [];
    const unnamed = Object.values(scan?.counts ?? {}).reduce((sum, n) => sum + n, 0) - list.length;
    const rows = list.length > 0 && table(FINDING_HEADS, list.map(findingCells));

    return scan && section('Vulnerabilities',
        h('p', {class: 'lead'}, scanSummary(scan)),
        gapsOf(scan).map((text) => h('p', {class: 'wait'}, text)),
        list.length > FINDINGS_OPEN ? folded(`Show ${list.length.toLocaleString()} vulnerabilities`, rows) : rows,
        unnamed > 0 && h('p', {class: 'after soft'}, `${unnamed.toLocaleString()} more are only counted.`),
        h('ul', {class: 'after soft'}, scan.reports.map(reportLine)));
}

/* "trivy@0.50 about linux/arm64, signed by ci, 3h ago: 1 high" */
function reportLine(report) {
    const {scanner, platform, signer, time, database_time: built, system, packages} = report;
    const marks = severityMarks(report.counts);

    return h('li', {}, report.is_attached ? [scanner ? lastName(scanner) : 'A report'] : ['The scanner ', signer],
        platform && ` about ${platform}`,
        report.is_attached ? `, signed by ${signer}`
            : `, ${count(packages, 'package')}${system ? ` of ${system}` : ''}`,
        time && [', ', ago(time), ' ago'], built && [', with a database of ', day(built)],
        report.is_deleted && ' (deleted, but the newest)', marks.length > 0 && [': ', marks]);
}

const FINDINGS_PAGES = 10;

/* The API lists findings by digest, so those in prod may be on any page. last: there are more. */
export async function allFindings(query) {
    const found = [];
    let {last} = query;
    let pages = 0;

    do {
        const page = await get('findings', {...query, n: 1000, last});

        found.push(...page.findings);
        last = page.last;
    } while (last && ++pages < FINDINGS_PAGES && found.length < FINDINGS_MOST);
    return {findings: found.sort((a, b) => a.rank - b.rank || a.repository.localeCompare(b.repository)), last};
}

/* Search results. The platforms of a tag, which are scanned one by one, share a row. */
export function findings(list) {
    const nameOf = ({repository: name, tags, digest}) => (tags.length > 0 ? `${name}:${tags[0]}` : `${name}@${digest}`);
    const rows = new Map(list.map((one) => [[nameOf(one), one.vulnerability, one.package, one.version].join(), one]));
    const release = ({repository: name, tag, digest}) => link(imageAddress(name, digest), `${name}:${tag}`);

    return table(['image', ...FINDING_HEADS, 'stage', 'runs in', 'mended by'], [...rows.values()].map((one) => [
        one.tags.length > 0 ? link(address('image', nameOf(one)), nameOf(one)) : referenceLink(one),
        ...findingCells(one),
        one.stage && link(address('stage', `${one.pipeline}/${one.stage}`), one.stage),
        one.runs_in.map((holder) => mark('place', holder)),
        one.mended_by && release(one.mended_by)]));
}
