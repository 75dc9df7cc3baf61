/* What a release from one stage to another changes, with one row for each service, and the request to promote it. */

import {address, link} from './addresses.js';
import {ITEMS_MOST, loadTargets, requestColumn, tryOut} from './ask.js';
import {get, part, Refusal} from './calls.js';
import {field, folded, form} from './controls.js';
import {empty, h, heading, mark, nextPage, section, stagePath, table} from './elements.js';
import {code, count, short} from './formats.js';
import {sourcesOf, stagesOf} from './gates.js';
import {imageAddress} from './references.js';
import {tagLabel, versionName} from './versions.js';
import {findingName, labelFindings, packageName, SEVERITIES, severitiesIn, severityMarks} from './vulnerabilities.js';
import {releaseSection} from './withdrawals.js';

/* --- the rows -------------------------------------------------------------------------------------------------- */

function unknownValue() {
    return h('span', {class: 'soft'}, 'unknown');
}

function serviceImage(repository, image) {
    if (image === null) {
        return h('span', {class: 'soft'}, 'none');
    }
    return image.digest ? link(imageAddress(repository, image.digest), tagLabel(versionName(image))) : unknownValue();
}

function serviceCommits({before, after}) {
    const commits = [...new Set([before, after].filter(Boolean).map((one) => one.commit))];

    return commits.map((commit, i) => [i > 0 && ' → ', commit ? code(short(commit), commit) : unknownValue()]);
}

function changedCounts(group, reason, drawCounts) {
    if (group === null) {
        return [unknownValue(), reason && h('div', {}, h('small', {}, reason))];
    }
    return group.total > 0 ? [drawCounts(group.counts),
        group.excepted > 0 && h('div', {}, h('small', {}, `${group.excepted.toLocaleString()} with exception`))]
        : 'none';
}

/* Without the colors of warnings. */
function fixedCounts(counts) {
    return severitiesIn(counts).map((severity) => `${counts[severity].toLocaleString()} ${severity}`).join(', ');
}

/* A backport replaces no release, but its target is not empty. effects: the member "releases" of a promotion. */
function targetImage({target, before}, effects) {
    const {beside = [], replaced = []} = effects.find((one) => one.repository === target) ?? {};
    const [held] = [...beside, ...replaced];

    return before === null && held
        ? h('span', {class: 'held'}, serviceImage(target, {digest: held.digest, version: held.name}),
            beside.length > 0 ? ' (stays)' : ' (replaced in another row)')
        : serviceImage(target, before);
}

/* Columns that are unknown in every row are left out. tagsOf(row): draws the tags that a promotion sets. */
export function serviceTable({from, to, services}, {view, rest}, tagsOf, effects = []) {
    const hasCommits = services.some(({before, after}) => before?.commit || after?.commit);
    const hasScans = services.some(({vulnerabilities}) => vulnerabilities.found || !vulnerabilities.is_unscanned);
    const heads = ['service', `in ${to}`, from === to ? 'becomes' : `in ${from}`, ...tagsOf ? ['tags'] : [],
        ...hasCommits ? ['commits'] : [], ...hasScans ? ['CVEs added', 'CVEs fixed'] : []];
    const rows = services.map((row) => [
        row.packages ? row.name : link(address(view, rest, {repository: row.source}), row.name),
        targetImage(row, effects),
        [serviceImage(row.source, row.after), row.change === 'downgrade' && [' ', mark('bad', 'downgrade')],
            row.change === 'rebuilt' && ' (rebuilt)', row.notes.map((note) => h('div', {}, h('small', {}, note)))],
        ...tagsOf ? [tagsOf(row)] : [],
        ...hasCommits ? [serviceCommits(row)] : [],
        ...hasScans ? vulnerabilityCells(row.vulnerabilities) : []]);

    return [
        !hasScans && services.some((row) => row.vulnerabilities.has_scanners !== false) && h('p', {class: 'wait'},
            `The ${services.length > 1 ? 'images are' : 'image is'} not scanned, so vulnerabilities are unknown.`),
        table(heads, rows, tagsOf ? 'services promoted' : 'services')];
}

function vulnerabilityCells({added, found, fixed, unknown}) {
    return added === null && unknown === null ? ['-', '-'] : [
        [found?.total > 0 && 'has ', changedCounts(found ?? added, unknown, severityMarks)],
        changedCounts(fixed, (found ?? added) && unknown, fixedCounts)];
}

function changedFindings(title, group) {
    const more = group?.total - group?.list.length;

    return group?.total > 0 && folded(`${title}: ${group.total.toLocaleString()}`,
        table(['vulnerability', 'severity', 'package'], labelFindings(group.list).map((one) =>
            [findingName(one), mark(SEVERITIES[one.severity], one.severity), packageName(one)])),
        more > 0 && h('p', {class: 'soft'}, `${more.toLocaleString()} more are not listed.`));
}

function changedPackages({added, removed, changed, unknown, platform, not_compared: others}) {
    if (changed === null) {
        return unknown && h('p', {class: 'after soft'}, `The packages are unknown: ${unknown}.`);
    }
    const all = [...changed, ...added, ...removed].sort((a, b) => a.name.localeCompare(b.name));
    const where = (platform ? ` for ${platform}` : '') +
        (others.length > 0 ? ` (not compared: ${others.join(', ')})` : '');

    return all.length === 0 ? h('p', {class: 'after'}, `No package changes${where}.`)
        : folded(`Packages${where}: ${changed.length} changed, ${added.length} added, ${removed.length} removed`,
            table(['package', 'was', 'becomes'], all.map(({name, before, after}) =>
                [name, before.join(', ') || 'not installed', after.join(', ') || 'not installed'])));
}

/* The API adds details if it describes only one service, which the view at the place requests with ?repository=. */
export function serviceDetails(changes, place) {
    const {vulnerabilities, packages} = changes.services[0];

    return [
        packages && [changedFindings('Added vulnerabilities', vulnerabilities.added),
            changedFindings('Vulnerabilities of the new image', vulnerabilities.found),
            changedFindings('Fixed vulnerabilities', vulnerabilities.fixed),
            vulnerabilities.has_scanners !== false && changedPackages(packages)],
        place.query.repository && h('p', {class: 'after'}, link(address(place.view, place.rest), 'All services'))];
}

function serviceChanges(changes, place, title = 'Versions and vulnerabilities') {
    return changes.services.length > 0 &&
        section(title, serviceTable(changes, place), serviceDetails(changes, place));
}

/* --- two stages: #/diff/PIPELINE/FROM/TO?repository=NAME&repositories=PATTERN ---------------------------------- */

/* For the view of a stage: links to the comparisons with the stages before and after it. */
export function diffLinks(rules, name) {
    const pairs = stagesOf(rules).map((one) => [sourcesOf(one)[0], one.name])
        .filter((one) => one[0] && one.includes(name));

    return pairs.map(([from, to]) => diffLink(rules.pipeline, from, to));
}

export function diffLink(pipeline, from, to) {
    return link(address('diff', `${pipeline}/${from}/${to}`), `Compare ${from} with ${to}`);
}

/* other: a stage to compare with instead of the one in the address. */
function loadDifference({rest, query}, other = '') {
    const [pipeline, from, to = ''] = rest.split('/'), {repository, repositories, last} = query;

    return get(`environments/${part(other || to)}/changes`, {pipeline, from, repository, repositories, last});
}

function included({releases}) {
    return releases.filter(({reason}) => reason === null);
}

function promotable({services}) {
    return services.filter((row) => !row.obstacle && included(row).length > 0);
}

/* Missing permissions get one sentence, because an approver usually lacks them for every service. */
function leftOut({from, services, has_hidden: hasHidden}) {
    const denied = services.filter((row) =>
        row.is_denied && (row.obstacle || row.releases.some(({reason}) => reason === 'denied')));
    const rows = services.flatMap((row) => [
        ...row.obstacle && !row.is_denied ? [row] : [],
        ...row.releases.filter((one) => one.detail && one.reason !== 'denied' && !(one.is_leader && row.obstacle))
            .map(({tag, detail}) => ({name: `${row.name} ${tag}`, obstacle: detail}))]);

    return [
        rows.length > 0 && section('Not included in the promotion',
            h('ul', {class: 'left-out'}, rows.map((row) => h('li', {}, h('b', {}, row.name), `: ${row.obstacle}`)))),
        denied.length > 0 && h('p', {class: 'after soft'}, 'You do not have permission to promote ',
            denied.length === services.length ? `from ${from}` : denied.map(({name}) => name).join(', '), '.'),
        hasHidden && h('p', {class: 'after soft'},
            `Services in ${from} that you do not have permission to pull are not included.`)];
}

/* Why the rows cannot become one promotion; false if they can. */
function tooMany(changes, {query}) {
    return (promotable(changes).flatMap(included).length > ITEMS_MOST || Boolean(changes.last || query.last)) &&
        h('p', {class: 'wait'}, `A promotion can have at most ${ITEMS_MOST} images. `,
            'Enter a pattern of repositories to promote the services in parts.');
}

/** @type {import('./views.js').View} */
export const stageDiff = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'evidence', 'access'],
    load: (place) => loadDifference(place),
    draw(changes, place) {
        const {from, to, services, coverage: {same}} = changes, n = promotable(changes).length;
        const {repository, repositories} = place.query;
        const filter = (fields) => {
            location.hash = address('diff', place.rest, {repositories: fields.repositories.trim()});
        };

        return [
            stagePath(changes.pipeline, to),
            heading(`From ${from} to ${to}`, n > 0 && !tooMany(changes, place) &&
                h('a', {class: 'button main', href: address('release', place.rest, {repository, repositories})},
                    `Promote ${count(n, 'service')} to ${to}`)),
            !repository && h('div', {class: 'when'}, form('pattern', 'Show', filter,
                field('Only repositories that match', {name: 'repositories', value: repositories,
                    placeholder: 'For example, **/web*'}))),
            n > 0 && tooMany(changes, place),
            services.length > 0 ? serviceChanges(changes, place)
                : empty(same === 0 ? 'No services to compare'
                    : `No service ${changes.has_hidden ? 'that you may pull ' : ''}differs`),
            same > 0 && h('p', {class: 'after soft'},
                `${count(same, 'service has', 'services have')} the same releases in both stages.`),
            nextPage(place, changes.last),
            leftOut(changes)
        ];
    }
};

/* --- their promotion: #/release/PIPELINE/FROM/TO?repositories=PATTERN&channels=stable&also=STAGE --------------- */

/** @type {import('./views.js').View} */
export const askAll = {
    menu: 'board',
    follows: ['promotions', 'tags', 'pipelines', 'holds', 'statuses'],
    async load(place) {
        const changes = await loadDifference(place), {pipeline, to} = changes, rows = promotable(changes);
        const chosen = (place.query.channels ?? '').split(',').filter(Boolean);

        if (rows.length === 0 || tooMany(changes, place)) {
            return {changes};
        }
        refuseDowngrades(rows, chosen);
        const items = itemsOfServices(rows, chosen);
        const plan = await tryOut({pipeline, to, items});
        const unmoved = rows.flatMap((row) =>
            (row.channels ?? []).filter((name) => !included(row).some(({tags}) => tags.includes(name))));
        const declared = plan.choices.channels;

        return {pipeline, to, changes, chosen, plan, channels: [...new Set([...declared, ...unmoved, ...chosen])],
            ...await loadTargets(plan, to, place.query, (stage) => trySameItems(place, stage, {to, items, chosen}))};
    },
    draw(request, place) {
        const {changes, chosen, plan, stages = [changes.to], further} = request, rows = promotable(changes);
        const top = [stagePath(changes.pipeline, changes.to),
            heading(`Promote ${count(rows.length, 'service')} from ${changes.from} to ${stages.join(', ')}`)];
        const drawStage = (one) => one && [
            serviceChanges({...one, services: promotable(one)},
                {...place, view: 'diff', rest: `${one.pipeline}/${one.from}/${one.to}`}, `What changes in ${one.to}`),
            leftOut(one)];

        if (!plan) {
            return [top, tooMany(changes, place) || h('p', {}, 'No service can be included.'), leftOut(changes)];
        }
        return [
            top,
            [request, ...further].map((one) => drawStage(one.changes)),
            h('div', {class: 'columns'},
                h('div', {}, [request, ...further].map((one) => one.plan && releaseSection(one.plan, one.to)),
                    section('Tags that are set', h('ul', {class: 'names'},
                        rows.flatMap((row) => itemsOfServices([row], chosen).map(({tags}) =>
                            h('li', {}, h('b', {}, row.name), `: ${tags.join(', ')}`)))))),
                requestColumn(request, place, (channels) => itemsOfServices(rows, channels)))
        ];
    }
};

/* Linked promotions have the same images, so a further stage must need exactly those of the first one. Otherwise it
 * could get a downgrade, or an image that it has rolled back. */
async function trySameItems(place, stage, {to, items, chosen}) {
    const changes = await loadDifference(place, stage);

    if (changes.last || JSON.stringify(itemsOfServices(promotable(changes), chosen)) !== JSON.stringify(items)) {
        throw new Refusal(409, {message: `The stages ${to} and ${stage} do not need the same images from ` +
            `${changes.from}. Promote to each stage separately, or go back and select services with a pattern.`});
    }
    refuseDowngrades(promotable(changes), chosen);
    return {changes, plan: await tryOut({pipeline: changes.pipeline, to: stage, items})};
}

function refuseDowngrades(rows, channels) {
    for (const {target, after, higher_channels: higher = []} of rows) {
        const channel = higher.find((one) => channels.includes(one.tag));

        if (channel) {
            throw new Refusal(409, {message: `Moving ${target}:${channel.tag} from ${channel.version} to ` +
                `${after.version} would be a downgrade. Go back and select other services with a pattern.`});
        }
    }
}

/* The chosen channels belong to the leading release of each service. */
function itemsOfServices(rows, channels) {
    return rows.flatMap((row) => included(row).map(({digest, tags, is_leader: isLeader}) => ({repo: row.source, digest,
        tags: isLeader ? [...new Set([...tags, ...channels])] : tags.filter((tag) => !channels.includes(tag))})));
}
