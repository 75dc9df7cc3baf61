/* An image: where it is, what is in it, and what is known about it. */

import {deleteImageButton} from './actions.js';
import {address, link, outside} from './addresses.js';
import {attachmentTab, hasSbom, isAttachmentTab, loadAttachments, NOT_CHECKED} from './attachments.js';
import {briefly} from './board.js';
import {get, optional, part} from './calls.js';
import {differences} from './changes.js';
import {loadValues, valuesTab} from './chart_values.js';
import {button} from './controls.js';
import {say, sayWhyNot} from './decisions.js';
import {bar, currentTab, facts, h, heading, mark, section, table, tabs} from './elements.js';
import {ago, breakable, bytes, code, count, minute, moment, short} from './formats.js';
import {liftButton, quarantined} from './holds.js';
import {nextStages, rollbackOffer, situationButtons, withdrawalObstacle, withdrawnLine} from './offers.js';
import {promotionMark} from './promotion.js';
import {pullCommandsByBoth} from './pull_commands.js';
import {imageReadmeTab, loadImageReadme} from './readme.js';
import {CHART_TYPE, findRepository, isOfEvidence, lastName, referenceLink, repositoryPath,
    splitReference} from './references.js';
import {me} from './visit.js';
import {absentPlatforms, loadFindings, scanSummary, SEVERITIES, severitiesIn, severityMarks,
    vulnerabilitiesTab} from './vulnerabilities.js';
import {releaseStates} from './withdrawals.js';

/** @type {import('./views.js').View} */
export const image = {
    menu: 'images',
    follows: ['tags', 'promotions', 'holds', 'statuses', 'evidence', 'scans', 'leases', 'access'],
    async load({rest, query}) {
        const [name, reference] = splitReference(rest);
        const {platform, compare} = query, hasList = query.tab === 'vulnerabilities';
        const asked = get(`repositories/${part(name)}/images/${part(reference || 'latest')}`,
            {platform, compare, vulnerabilities: hasList ? 'list' : 'counts', advisories: hasList || null});
        const found = await (platform || compare ? asked : optional(asked)); /* Perhaps only these are not there. */

        if (found === null) {
            return {missing: name};
        }
        const attached = isAttachmentTab(query.tab) && await loadAttachments(found, query);
        const list = hasList && await loadFindings(found);
        const values = query.tab === 'values' && found.type === CHART_TYPE && await loadValues(found);

        found.hasSbom = found.type !== 'image' && await hasSbom(found);
        found.readme = (query.tab === 'readme' || found.kind === 'model') && await loadImageReadme(found);

        if (me?.isVisitor) { /* Stages, promotions and holds need a login. */
            return {found, known: null, holders: [], waiting: [], attached, list, values};
        }
        const [known, about] = await Promise.all([get(`digests/${found.digest}`, {repository: found.repository}),
            findRepository(name)]);
        const holders = [...new Set((known.leases ?? []).map((one) => one.holder))];

        return {found, known, about, holders, waiting: await openPromotions(known.promotions), attached, list, values};
    },
    draw({missing, found, known, about, holders, waiting, attached, list, values}, place) {
        if (missing) {
            return [
                repositoryPath(missing),
                heading('There is no such image'),
                h('p', {}, 'The image was never pushed or was removed, or you do not have permission to see it.')];
        }
        const name = found.repository, parts = tabsOf(found), tab = currentTab(place, parts);
        const tag = found.tags.includes(found.version) ? found.version : found.tags.find((one) => !isOfEvidence(one));
        const title = `${lastName(name)} ${found.version ?? tag ?? short(found.digest)}`;
        const stem = title.replace(' ', '-'), situation = known?.situation;

        return [
            repositoryPath(name),
            heading(title, situation && situationButtons(situation, found.tags.filter((one) => !isOfEvidence(one))),
                situation?.holds.filter((hold) => hold.may_lift).map(liftButton),
                deleteImageButton(name, found.digest, about)),
            situation?.holds.map(quarantined),
            waiting.map(promotionLine),
            situation && [withdrawnLine(situation), nextStages(situation), rollbackOffer(situation),
                withdrawalObstacle(situation)],
            tabs(place, parts, {platform: place.query.platform}),
            tab === 'overview' && imageOverview({found, known, holders, tag}, place),
            tab === 'vulnerabilities' && vulnerabilitiesTab(found, list, place, stem),
            tab === 'readme' && imageReadmeTab(found),
            tab === 'values' && valuesTab(values, stem),
            attached && isAttachmentTab(tab) &&
                [platformChoices(found, place), attachmentTab(attached, place, stem)]
        ];
    }
};

const IMAGE_TABS = [['overview', 'Overview'], ['readme', 'README'], ['values', 'Values'],
    ['vulnerabilities', 'Vulnerabilities'], ['packages', 'Packages'], ['provenance', 'Provenance'],
    ['signatures', 'Signatures']];

/* The registry's scanners read only images. A chart has those tabs only if a report or an SBOM is attached to it. */
function tabsOf({type, vulnerabilities: scan, hasSbom: packages}) {
    const applies = {readme: type === CHART_TYPE, values: type === CHART_TYPE,
        ...type !== 'image' && {vulnerabilities: scan?.reports.length > 0, packages}};

    return IMAGE_TABS.filter(([id]) => applies[id] ?? true);
}

function imageOverview({found, known, holders, tag}, place) {
    const name = found.repository, scan = found.vulnerabilities;

    return [
        scan && h('p', {class: 'lead'},
            link(address(place.view, place.rest, {tab: 'vulnerabilities'}), 'Vulnerabilities'),
            ': ', scanSummary(scan)),
        scan?.absent?.length > 0 && h('p', {class: 'wait'}, absentPlatforms(scan.absent)),
        pullCommandsByBoth(found, tag),
        found.differences && section('Differences', h('p', {}, 'From ', referenceLink(found.differences)),
            differences(found.differences)),
        releaseStates(known?.releases ?? []),
        known && section('Current and past tags', stays(known.residence), tag && stayButton(name, tag),
            holders.length > 0 && h('p', {class: 'after'}, 'Runs in ', holders.map((one) => mark('place', one)))),
        h('div', {class: known && 'columns'},
            section('Contents', contents(found, place)),
            known && section('Checks and evidence', knowledge(known, name, place))),
        found.readme?.source && section('Model card', imageReadmeTab(found))];
}

function platformChoices(found, place) {
    const names = found.platforms.filter((one) => one.platform !== null);

    return names.length > 1 && h('nav', {class: 'choices', 'aria-label': 'Platforms'}, names.map((one) =>
        h('a', {'aria-current': one.platform === found.platform && 'true',
            href: address('image', place.rest, {...place.query, platform: one.platform, attachment: null, last: null})},
        one.platform, ' ', h('small', {}, bytes(one.bytes)))));
}

const PROMOTIONS_SHOWN = 10;

/* The open ones among the promotions of a digest, each with its state and the first reason for that. */
async function openPromotions(promotions) {
    const all = await Promise.all(promotions.filter((one) => one.state === 'open').slice(-PROMOTIONS_SHOWN)
        .map(({id}) => optional(get(`promotions/${id}`))));

    return all.filter((one) => one?.you).map(briefly);
}

function promotionLine({id, pipeline, kind, to, state, withdraws, short: why}) {
    const what = withdraws ? 'withdrawal from' : kind === 'rollback' ? 'rollback of' : 'promotion to';

    return h('p', {class: 'lead'}, h('b', {}, promotionMark(state)), ': the ',
        link(address('promotion', id), `${what} ${to}`), ` in ${pipeline}`, why && ` (${why})`);
}

const STAYS_SHOWN = 100;

/* Each tag as a bar, from the time when it was set to the time when it moved on. */
function stays(residence) {
    const all = residence.filter((stay) => !isOfEvidence(stay.tag)).sort((a, b) => a.from.localeCompare(b.from));
    const begin = Date.parse(all[0]?.from), whole = Math.max(1, Date.now() - begin);
    const at = (time) => (time === null ? 1 : (Date.parse(time) - begin) / whole);

    if (all.length === 0) {
        return h('p', {}, 'This image has never had a tag.');
    }
    return table(['repository', 'tag', 'time', 'since', 'by'], all.slice(-STAYS_SHOWN).map((stay) => [
        link(address('repository', stay.repository), breakable(stay.repository)),
        h('code', {}, breakable(stay.tag)),
        bar(at(stay.from), at(stay.to), stay.to && 'over'),
        stay.to ? ['until ', moment(stay.to)] : [ago(stay.from), ' ago'],
        stay.promotion ? link(address('promotion', stay.promotion), stay.by) : stay.by]));
}

/* Shows how long retention keeps a tag. The API may have to read all tags of the repository for it, so it is asked only
 * on request. */
function stayButton(repositoryName, tag) {
    const find = async () => {
        try {
            const {stays: isKept, why, until} = await get('retention-why', {repository: repositoryName, tag});

            say(`${tag} ${isKept ? 'is kept' : 'will be removed'}: ${why}` +
                (until ? `, until ${minute(until)}` : ''));
        } catch (error) {
            sayWhyNot(error);
        }
    };

    return h('p', {class: 'after'}, button(`How long is ${tag} kept?`, find));
}

const OCI = 'org.opencontainers.image.';

function contents(found, place) {
    const {[`${OCI}revision`]: revision, ...labels} = {...found.config?.labels, ...found.annotations};
    const source = labels[`${OCI}source`], platform = found.platform ?? found.config?.platform;
    const licenses = found.licenses.length > 0 ? found.licenses : found.readme?.licenses;

    return [
        platformChoices(found, place),
        found.layers.length > 0 && table([found.kind === 'image' ? 'created by' : 'file', 'size', 'layer'],
            found.layers.map((layer) => [code(layer.file ?? layer.command ?? 'unknown'), bytes(layer.bytes),
                code(short(layer.digest), layer.digest)])),
        facts(
            platform && ['Platform', platform],
            (found.commit ?? revision) && ['Commit', commitLink(source, found.commit ?? revision)],
            /* crane, ko and Bazel write the year 1 or 1970 for no time. */
            Date.parse(found.config?.created) > 0 && ['Built', moment(found.config.created)],
            found.config?.user && ['User', found.config.user],
            found.config?.entrypoint && ['Entrypoint', code(found.config.entrypoint.join(' '))],
            found.config?.command && ['Command', code(found.config.command.join(' '))],
            found.config?.ports.length > 0 && ['Ports', found.config.ports.join(', ')],
            ...Object.entries({...labels, ...licenses && {[`${OCI}licenses`]: licenses.join(', ')}})
                .map(([key, value]) => [key.replace(OCI, ''), outside(value, value)]))
    ];
}

/* Most source code hosts show a commit at this address. */
function commitLink(source, commit) {
    return outside(source && `${String(source).replace(/\.git$/, '')}/commit/${encodeURIComponent(commit)}`,
        code(short(commit), commit));
}

const SCAN = 'vulnerability scan';
const EVIDENCE = {vuln: SCAN, vulns: SCAN, vulnerabilities: SCAN, spdx: 'SBOM', Document: 'SBOM', bom: 'SBOM',
    provenance: 'provenance'};
const VERDICTS = {PASSED: 'good', pass: 'good', WARNED: 'wait'}; /* Of tests and reviews; all others are bad. */
const CHECKS = {success: 'good', pending: 'wait', failure: 'bad', error: 'bad'};

/* "https://cosign.sigstore.dev/attestation/vuln/v1" is a scan. */
function kindOfEvidence(type) {
    const word = type.split('/').filter((one) => !/^v\d/.test(one)).pop();

    return EVIDENCE[word] ?? word;
}

/* The mark of verified evidence is that of its content: a good signature makes no bad report good. */
function markOfEvidence({state, type, result, vulnerabilities: counts}) {
    if (state !== 'verified') {
        return mark('bad', state);
    }
    if (kindOfEvidence(type) === SCAN) {
        const [worst] = counts ? severitiesIn(counts) : [];

        return worst ? mark(SEVERITIES[worst], worst) : mark(counts ? 'good' : 'wait', counts ? state : 'no result');
    }
    return result ? mark(VERDICTS[result] ?? 'bad', result.toLowerCase()) : mark('good', state);
}

/* The evidence of the digest itself, or of one image of an index: then `name` is its platform or digest. */
function evidenceItems(evidence, signatures, name) {
    const examined = evidence.filter((one) => one.state !== 'not looked at');
    const others = evidence.length - examined.length;
    const about = name && ` for ${name}`;

    return [
        ...examined.map((one) => h('li', {}, one.is_unchecked ? mark('wait', 'unverified') : markOfEvidence(one),
            h('div', {}, h('b', {}, kindOfEvidence(one.type ?? 'attachment')), one.signer && ` by ${one.signer}`, about,
                one.vulnerabilities && h('p', {}, severityMarks(one.vulnerabilities)),
                one.detail && h('p', {class: 'soft'}, one.is_unchecked ? NOT_CHECKED : one.detail)))),
        ...(others > 0 ? [h('li', {}, mark('wait', 'unverified'), h('div', {},
            link(signatures, count(others, 'attachment')), about))] : [])];
}

function knowledge({evidence, platform_evidence: images = [], is_platform_evidence_cut: isCut, statuses,
    platform_statuses: ofPlatforms = [], is_platform_statuses_cut: areChecksCut, origins}, repository, place) {
    const known = [
        ...evidenceItems(evidence, address(place.view, place.rest, {tab: 'signatures'}), null),
        ...images.flatMap((one) => evidenceItems(one.evidence,
            address(place.view, `${repository}@${one.image}`, {tab: 'signatures'}), one.platform ?? short(one.image))),
        ...(isCut ? [h('li', {}, mark('wait', 'more'),
            h('div', {}, 'Evidence for the other platforms is not shown. Open a platform to see its evidence.'))] : []),
        ...[...statuses, ...ofPlatforms].map((one) => h('li', {}, mark(CHECKS[one.state], one.state),
            h('div', {}, h('b', {}, outside(one.url, one.context)),
                one.image && ` for ${one.platform ?? short(one.image)}`, ` by ${one.reporter} `, ago(one.time), ' ago',
                one.pipelines && ` in ${one.pipelines.join(', ') || 'no pipeline'}`))),
        ...(areChecksCut ? [h('li', {}, mark('wait', 'more'),
            h('div', {}, 'Checks of the other platforms may be missing. Open a platform to see its checks.'))] : []),
        ...origins.map((one) => h('li', {}, mark('good', 'pushed'),
            h('div', {}, 'by a job of ', h('b', {}, one.repository ?? one.issuer ?? one.rule),
                one.ref && ` at ${one.ref}`, one.person && `, started by ${one.person}`)))];

    return known.length > 0 ? h('ul', {class: 'list'}, known)
        : h('p', {class: 'soft'}, 'No pipeline has verified or checked this image.');
}
