/* The search across repositories, tags, digests, commits, CVEs and packages. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {empty, h, heading, section, table} from './elements.js';
import {ago, breakable, code, short} from './formats.js';
import {imageAddress, referenceLink} from './references.js';
import {allFindings, coverageLine, findings, labelFindings, packageName} from './vulnerabilities.js';

const NAME_MOST = 200;  /* Bytes in a query for a package, unless that is a package URL. */
const PART_LEAST = 3;   /* Characters. Fewer are a part of nearly every name. */

/** @type {import('./views.js').View} */
export const search = {
    follows: ['tags', 'access'],
    async load({query: {q, last, after}}) {
        const isShort = new Blob([q]).size <= NAME_MOST;
        const isPackage = /^\s*pkg:/i.test(q) ? /^\s*pkg:\w[^/*]*\/[^*]+$/i.test(q) : isShort && !/[*?]/.test(q);
        const wanted = {package: q, match: q?.length >= PART_LEAST ? 'part' : null};
        const [found, inPackage, installed] = await Promise.all([get('search', {q, n: 50}),
            isPackage ? allFindings({...wanted, last}) : {findings: []},
            isPackage ? get('findings', {...wanted, installed: true, n: 100, last: after}) : {findings: []}]);
        /* A cut list may lack the most urgent ones. */
        const byId = found.is_cut && found.coverage && await allFindings({cve: q});

        if (byId && (byId.findings.length > 0 || found.vulnerabilities.length > 0)) {
            return {...found, vulnerabilities: byId.findings, is_cut: byId.last !== null, inPackage, installed,
                coverage: byId.coverage};
        }
        return {coverage: installed.coverage, ...found, inPackage, installed};
    },
    draw({repositories, tags, images: found, vulnerabilities, inPackage, installed, coverage, is_cut: isCut}, place) {
        const id = /^\s*\w[\w.:-]*\s*$/.test(place.query.q) ? place.query.q.trim() : 'ID';
        const sound = installed.findings.filter((one) => one.vulnerability === null);
        const parts = [
            repositories.length > 0 && section('Repositories', h('ul', {}, repositories.map((name) =>
                h('li', {}, link(address('repository', name), name))))),
            tags.length > 0 && section('Tags', table(['image', 'digest', 'updated'], tags.map((one) =>
                [link(imageAddress(one.repository, one.digest), breakable(`${one.repository}:${one.tag}`)),
                    code(short(one.digest), one.digest), [ago(one.since), ' ago']]))),
            found.length > 0 && section('Images', table(['image', 'tags', 'commit'], found.map((one) =>
                [referenceLink(one), one.tags.join(', '), one.commit && code(short(one.commit), one.commit)]))),
            vulnerabilities.length > 0 && section('Vulnerabilities', findings(vulnerabilities)),
            inPackage.findings.length > 0 && section('Vulnerabilities in packages', findings(inPackage.findings)),
            sound.length > 0 && section('Packages without a known vulnerability',
                installedTable(sound))
        ].filter(Boolean);

        return [
            heading(`Search for “${place.query.q}”`),
            parts.length > 0 ? parts
                : empty('Nothing found', 'Try a name, tag, digest, commit, CVE or package.'),
            coverage && coverageLine(coverage),
            installed.last && h('p', {class: 'after'}, link(address('search', '', {...place.query,
                after: installed.last}), 'Search more images for packages')),
            inPackage.last && h('p', {class: 'after'}, link(address('search', '', {...place.query,
                last: inPackage.last}), 'Search more scan reports for vulnerabilities in packages')),
            isCut && h('p', {class: 'after soft'}, vulnerabilities.length > 0
                ? ['Not all results are shown. To list them all, run ', code(`caisson image list --cve ${id}`), '.']
                : 'Not all results are shown. Enter a longer search term.')
        ];
    }
};

/* An image comes once for each platform; here it has one row for each version of each package. */
function installedTable(list) {
    const nameOf = ({repository: name, tags, digest}) => (tags.length > 0 ? `${name}:${tags[0]}` : `${name}@${digest}`);
    const rows = new Map(labelFindings(list).map((one) =>
        [[nameOf(one), one.package, one.kind, one.version].join(), one]));

    return table(['image', 'package', 'version', 'stage'], [...rows.values()].map((one) => [
        one.tags.length > 0 ? link(address('image', nameOf(one)), breakable(nameOf(one))) : referenceLink(one),
        packageName(one),
        one.version,
        one.stage && link(address('stage', `${one.pipeline}/${one.stage}`), one.stage)]));
}
