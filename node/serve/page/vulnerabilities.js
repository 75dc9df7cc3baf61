/* The vulnerabilities that scanners and verified reports name: of one image, and in the search. */

import {address, link, outside} from './addresses.js';
import {get, part} from './calls.js';
import {filterField} from './controls.js';
import {scannerSbomLink} from './downloads.js';
import {empty, h, mark, nextPage, table} from './elements.js';
import {exportButton} from './export.js';
import {ago, breakable, code, count, day} from './formats.js';
import {imageAddress, lastName, referenceLink} from './references.js';

/* The worst first, with the mark of each. Green is only for a scan that found nothing. */
export const SEVERITIES = {critical: 'bad critical', high: 'bad', medium: 'wait medium', low: 'wait',
    unknown: 'wait unrated'};

export function severitiesIn(counts) {
    return Object.keys(SEVERITIES).filter((severity) => counts[severity] > 0);
}

/* "1 critical", "3 high", ... */
export function severityMarks(counts) {
    return severitiesIn(counts).map((severity) =>
        [mark(`count ${SEVERITIES[severity]}`, `${counts[severity].toLocaleString()} ${severity}`), ' ']);
}

/* The sentences about platforms that an index lists but the repository lacks; false if there are none. */
export function absentPlatforms(absent) {
    return absent?.length > 0 && 'These platforms are not scanned, because the repository does not have them: ' +
        `${absent.join(', ')}. A remote fetches a platform when you pull it, as with "docker pull --platform", or ` +
        'promote the image. It is then scanned.';
}

/* Why the image may have more than its reports tell, in sentences. scan: the API's "vulnerabilities". */
function gapsOf({reports, unscanned, absent, failures = [], refused = [], waiting, unverified, is_cut: isCut,
    is_unreadable: isUnreadable}) {
    const about = ({signer, platform}) => `${signer}${platform ? ` (${platform})` : ''}`;
    const unreported = unscanned.filter((one) => !absent?.includes(one));

    return [
        waiting > 0 && `${count(waiting, 'scan is', 'scans are')} not done yet.`,
        ...failures.map((one) => `The scan by ${about(one)} failed: ${one.cause}`),
        ...refused.map(({platform, cause}) =>
            `The newest report${platform ? ` for ${platform}` : ''} was refused: ${cause}.`),
        ...reports.map((one) => one.nothing && `The report from ${about(one)} has no result: ${one.nothing}.`),
        ...reports.flatMap((one) => (one.incomplete ?? []).map(({text}) =>
            `The report from ${about(one)} is incomplete: ${text}.`)),
        unverified > 0 && `${count(unverified, 'attachment is', 'attachments are')} not verified yet. ` +
            'Any of them may be a newer report.',
        ...reports.map((one) => one.is_too_large && `The report from ${about(one)} is too large to read.`),
        reports.length > 0 && unreported.length > 0 && `There is no report for ${unreported.join(', ')}.`,
        absentPlatforms(absent),
        isUnreadable ? 'Some findings could not be read just now. The node that has them may be down.'
            : isCut && refused.length === 0 && !reports.some((one) => one.is_too_large) &&
                'Some reports were not read, because they are too large or there are too many.'].filter(Boolean);
}

/* The numbers by severity. An image without a report, or with part of one, never looks clean. */
export function scanSummary(scan) {
    if (scan.reports.length === 0 && scan.refused?.length > 0) {
        return mark('bad', 'report refused');
    }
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

/* The rows for which text() differs from that of another row in their group. */
function ambiguousRows(list, group, text) {
    const texts = new Map();

    for (const one of list.filter(text)) {
        texts.set(group(one), (texts.get(group(one)) ?? new Set()).add(text(one)));
    }
    return new Set(list.filter((one) => text(one) && texts.get(group(one)).size > 1));
}

/**
 * Copies of the rows in which no two of an image look alike. Namesakes get "kind", which is their package URL without
 * its version, and the rows of an advisory about several CVEs get "cve".
 * @param {any[]} list
 */
export function labelFindings(list) {
    const kindOf = ({purl}) => purl?.replace(/[?#].*/s, '').replace(/@[^/]*$/, '');
    const cveOf = ({aliases}) => aliases?.find((alias) => /^CVE-/i.test(alias));
    const namesakes = ambiguousRows(list, (one) => `${one.digest} ${one.package}`, kindOf);
    const parts = ambiguousRows(list, (one) => [one.digest, one.vulnerability, one.package, one.version].join(), cveOf);

    return list.map((one) => ({...one, kind: namesakes.has(one) && kindOf(one), cve: parts.has(one) && cveOf(one)}));
}

/* The package of a row from labelFindings(). suffix: text that follows its name. */
export function packageName({package: name, kind}, suffix = '') {
    return name && [breakable(name), suffix, kind && h('div', {class: 'soft'}, breakable(kind))];
}

/* A finding's id, with its link and title if it has them, and the exception that covers it, if there is one. suffix:
 * text that follows the id. */
export function findingName({vulnerability, cve, title, url, exception}, suffix = '') {
    return [outside(url?.startsWith('https://') ? url : null, vulnerability), cve && ` (${cve})`, suffix,
        exception && [' ', mark('place', 'exception')],
        title && h('div', {class: 'advisory'}, title),
        exception && h('div', {class: 'soft'},
            `Accepted by ${exception.author} until `, day(exception.until), `: ${exception.reason}`)];
}

function findingCells(finding) {
    const {severity, package: name, version, is_fixable: isFixable, fixed_in: fixedIn} = finding;

    return [findingName(finding), mark(SEVERITIES[severity], severity), packageName(finding, ` ${version ?? ''}`),
        fixedIn ?? (isFixable ? 'a later version' : name && 'no fix yet')];
}

/* The column of scores is left out if it would be empty. */
function findingsTable(list) {
    const hasScores = list.some((one) => one.score);
    const withScore = (cells, score) => (hasScores ? cells.toSpliced(2, 0, score) : cells);

    return [table(withScore(FINDING_HEADS, 'CVSS'),
        list.map((one) => withScore(findingCells(one), one.score?.toFixed(1)))),
    hasScores && h('p', {class: 'after soft'}, 'A distribution may rate a vulnerability differently from its CVSS ' +
        'score. Gates go by the severity.')];
}

const FINDING_HEADS = ['vulnerability', 'severity', 'package', 'fixed in'];
const FINDINGS_MOST = 2000;
const FINDINGS_SHOWN = 100; /* On one page. */

/**
 * The line above a table of an image: its search, how many rows match, and its export.
 * @param {import('./addresses.js').Place} place
 * @param {string} noun
 * @param {number} found
 * @param {number} total
 * @param {HTMLElement} exporter
 */
export function tableTools(place, noun, found, total, exporter) {
    const plural = `${noun.replace(/y$/, 'ie')}s`;

    return h('div', {class: 'table-tools'}, filterField(place, `Filter ${plural}`),
        h('span', {class: 'soft'}, found < total && `${found.toLocaleString()} of `, count(total, noun, plural)),
        found > 0 && exporter);
}

/**
 * Does one of the texts contain q, ignoring case?
 * @param {any[]} texts
 * @param {string} [q]
 */
export function hasText(texts, q = '') {
    return texts.some((text) => text?.toLowerCase().includes(q.toLowerCase()));
}

/**
 * All findings of an image, with their titles, scores and links. A long list has several pages.
 * @param {any} found the image, with ?vulnerabilities=list&advisories=true
 */
export async function loadFindings({repository: name, digest, vulnerabilities: first}) {
    const pages = first ? [first] : [];

    while (pages.at(-1)?.last) {
        pages.push((await get(`repositories/${part(name)}/images/${digest}`,
            {vulnerabilities: 'list', advisories: true, last: pages.at(-1).last})).vulnerabilities);
    }
    return labelFindings(pages.filter(Boolean).flatMap(({list, advisories = {}}) => list.map((one) =>
        ({...Object.hasOwn(advisories, one.vulnerability) && advisories[one.vulnerability], ...one}))));
}

/**
 * The tab of an image.
 * @param {any} shown the image; its vulnerabilities are null where no scanner looks and no report can be verified
 * @param {any[]} list from loadFindings()
 * @param {import('./addresses.js').Place} place
 * @param {string} stem for the names of files
 */
export function vulnerabilitiesTab(shown, list, place, stem) {
    const scan = shown.vulnerabilities;

    if (!scan) {
        return empty('No scanner is configured for this repository', 'An administrator can add one with ',
            code('caisson scanner create'), '.');
    }
    const heads = ['vulnerability', 'severity', 'package', 'version', 'fixed in', 'platforms', 'exception', 'title',
        'CVSS', 'link', 'aliases', 'package URL', 'paths'];
    const texts = (one) => [one.vulnerability, one.severity, one.package, one.version,
        one.fixed_in ?? (one.is_fixable ? 'a later version' : ''), one.platforms.join(' '), one.exception?.name,
        one.title, one.score?.toFixed(1), one.url, one.aliases?.join(' '), one.purl, one.paths?.join(', ')];
    const rank = ({severity}) => Object.keys(SEVERITIES).indexOf(severity);
    const isWanted = (one) => hasText(texts(one).toSpliced(heads.indexOf('link'), 1), place.query.q);
    const found = list.filter(isWanted)
        .sort((a, b) => rank(a) - rank(b) || (b.score ?? 0) - (a.score ?? 0));
    const first = Math.max(0, Number(place.query.last) || 0), end = first + FINDINGS_SHOWN;
    const unnamed = Object.values(scan.counts).reduce((sum, n) => sum + n, 0) - list.length;

    return [
        h('p', {class: 'lead'}, scanSummary(scan)),
        gapsOf(scan).map((text) => h('p', {class: 'wait'}, text)),
        list.length > 0 && tableTools(place, 'vulnerability', found.length, list.length,
            exportButton(`${stem}-vulnerabilities.csv`, heads, async () => found.map(texts))),
        found.length > first && findingsTable(found.slice(first, end)),
        nextPage(place, end < found.length ? String(end) : null),
        unnamed > 0 && !scan.is_unreadable && h('p', {class: 'after soft'},
            `${unnamed.toLocaleString()} more are included in the counts, but not listed.`),
        h('ul', {class: 'after soft'}, scan.reports.map((one) => reportLine(one, shown, stem)))];
}

/* "trivy@0.50 about linux/arm64, signed by ci, 3h ago: 1 high" */
function reportLine(report, shown, stem) {
    const {scanner, platform, signer, time, database_time: built, system, packages} = report;
    const marks = severityMarks(report.counts);

    return h('li', {}, report.is_attached ? [scanner ? lastName(scanner) : 'A report'] : ['The scanner ', signer],
        platform && ` for ${platform}`,
        report.is_attached ? `, signed by ${signer}`
            : `, ${count(packages, 'package')}${system ? ` of ${system}` : ''}`,
        time && [', ', ago(time), ' ago'], built && [', with a database from ', day(built)],
        report.is_deleted && ' (deleted, but still the newest report)', marks.length > 0 && [': ', marks],
        !report.is_attached && [' ', scannerSbomLink(shown, {scanner: signer, platform}, stem)],
        report.outcome === 'incomplete' && [' ', mark('count wait', 'incomplete')]);
}

const FINDINGS_PAGES = 10;

/* The API lists findings by digest, so those in prod may be on any page. last: there are more. */
export async function allFindings(query) {
    const found = [], coverage = {complete: 0, outdated: 0, incomplete: 0, unreadable: 0, not_scanned: 0,
        unverified: 0, too_large: 0};
    let {last} = query;
    let pages = 0;

    do {
        const page = await get('findings', {...query, n: 1000, last});

        page.findings.forEach((one) => found.push(one));
        Object.keys(coverage).forEach((key) => {
            coverage[key] += page.coverage?.[key] ?? 0;
        });
        last = page.last;
    } while (last && ++pages < FINDINGS_PAGES && found.length < FINDINGS_MOST);
    return {findings: found.sort((a, b) => a.rank - b.rank || a.repository.localeCompare(b.repository)), last,
        coverage};
}

/**
 * What a search for a vulnerability or a package has not covered.
 * @param {any} coverage the API's
 */
export function coverageLine({complete, outdated = 0, incomplete, unreadable, not_scanned: unscanned, unverified,
    too_large: tooLarge}) {
    return h('p', {class: `after ${outdated + incomplete + unreadable + unscanned > 0 ? 'wait' : 'soft'}`},
        `Searched ${count(complete + outdated + incomplete, 'scanned image')} for vulnerabilities and packages`,
        incomplete > 0 && `, ${incomplete.toLocaleString()} of them only partly`,
        `; ${count(unscanned, 'was', 'were')} not scanned. `,
        unverified > 0 && `${count(unverified, 'has', 'have')} an attachment that is not verified yet, which may be a `
            + 'report. ',
        tooLarge > 0 && `${count(tooLarge, 'has', 'have')} a report that was too large to read in full. `,
        outdated > 0 && `${count(outdated, 'was', 'were')} scanned with an older database, which may lack the `
            + 'vulnerability: scan again with "caisson scan run IMAGE". ',
        unreadable > 0 && `The findings of ${count(unreadable, 'image')} could not be read in full. `,
        'Attached SBOMs are not searched.',
        unscanned > 0 && ' A platform that a remote has not fetched is not scanned until you pull it.');
}

/* Search results. The platforms of a tag, which are scanned one by one, share a row. */
export function findings(list) {
    const nameOf = ({repository: name, tags, digest}) => (tags.length > 0 ? `${name}:${tags[0]}` : `${name}@${digest}`);
    const rows = new Map(labelFindings(list).map((one) =>
        [[nameOf(one), one.vulnerability, one.cve, one.package, one.kind, one.version].join(), one]));
    const release = ({repository: name, tag, digest}) =>
        link(imageAddress(name, digest), breakable(`${name}:${tag}`));

    return table(['image', ...FINDING_HEADS, 'stage', 'runs in', 'fixed by'], [...rows.values()].map((one) => [
        one.tags.length > 0 ? link(address('image', nameOf(one)), breakable(nameOf(one))) : referenceLink(one),
        ...findingCells(one),
        one.stage && link(address('stage', `${one.pipeline}/${one.stage}`), one.stage),
        one.runs_in.map((holder) => mark('place', holder)),
        one.mended_by && release(one.mended_by)]));
}
