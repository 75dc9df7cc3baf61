/* The board's tab "Vulnerabilities": the state of each stage today, and the list of its current images. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {resultMark} from './changes.js';
import {empty, h, mark, nextPage, section, table} from './elements.js';
import {count} from './formats.js';
import {imageAddress} from './references.js';
import {findingName, labelFindings, SEVERITIES, severityMarks} from './vulnerabilities.js';

const STAGE_IDS_SHOWN = 20; /* For one image. */
const UNKNOWN_BECAUSE = {not_scanned: 'not scanned', incomplete: 'incomplete scan', unreadable: 'unreadable findings',
    unverified: 'unverified evidence', outdated: 'outdated scan', undecided: 'undecided gate'};

/* Each page of the API counts only its own images. */
async function stageTotals(pipeline, stage) {
    const totals = {};
    /** @type {any} */
    let page = null;

    do {
        page = await get(`environments/${stage}/images`, {pipeline, summary: true, last: page?.last});
        for (const [key, n] of Object.entries(page.totals)) {
            totals[key] = (totals[key] ?? 0) + n;
        }
    } while (page.last);
    return {stage, totals, hasGates: page.evidence_gates.length > 0};
}

/**
 * @param {string} pipeline
 * @param {Object<string, string>} query
 */
export async function loadStageImages(pipeline, {stage, severity, failing, last}) {
    const {stages} = await get('board', {pipeline, n: 1});
    const [states, list] = await Promise.all([Promise.all(stages.map(({name}) => stageTotals(pipeline, name))),
        stages.some(({name}) => name === stage) &&
            get(`environments/${stage}/images`, {pipeline, severity, failing, last})]);

    return {states, list};
}

/**
 * @param {string} pipeline
 * @param {any} shown from loadStageImages()
 * @param {import('./addresses.js').Place} place
 */
export function drawStageImages(pipeline, {states, list}, place) {
    return [
        section('Current images in each stage',
            table(['stage', 'images', 'vulnerable', 'gates', 'unknown'],
                states.map((one) => stageStateCells(pipeline, one)), 'stage-states'),
            h('p', {class: 'after soft'}, 'These are the current releases, the highest version that is not ' +
                'withdrawn, and the images with a channel or a lease. ' +
                'All numbers count images, and only those that you ' +
                'have permission to pull. Vulnerabilities with an exception are included. Only the gates that read ' +
                'evidence are checked. An image is unknown if its evidence is missing, incomplete or outdated.')),
        list && section(stageListTitle(place.query), stageImagesTable(list.images), nextPage(place, list.last))
    ];
}

function stageStateCells(pipeline, {stage, totals, hasGates}) {
    const toList = (query, ...text) =>
        link(address('board', pipeline, {tab: 'vulnerabilities', stage, ...query}), ...text);
    const marks = Object.entries(SEVERITIES).filter(([severity]) => totals[`with_${severity}`] > 0).map(
        ([severity, kind]) => [toList({severity}, mark(`count ${kind}`,
            `${totals[`with_${severity}`].toLocaleString()} ${severity === 'unknown' ? 'unrated' : severity}`)), ' ']);
    const none = (text) => (totals.images > 0 && totals.unknown === 0 && !totals.hidden ? mark('good', text)
        : h('span', {class: 'soft'}, totals.images > 0 ? 'unknown' : 'no visible images'));
    const troubles = [
        totals.failing > 0 && toList({failing: true}, mark('count bad', `${totals.failing.toLocaleString()} failing`)),
        totals.warned > 0 &&
            toList({failing: true}, mark('count wait', `${totals.warned.toLocaleString()} with warnings`))];
    const gates = troubles.some(Boolean) ? troubles : none('all pass');
    const omitted = [totals.not_checked > 0 && `${count(totals.not_checked, 'other tagged image')} not checked`,
        totals.incomplete > 0 && `the list of releases is incomplete for ${count(totals.incomplete, 'repository',
            'repositories')}, so every tagged image there is counted`,
        totals.hidden > 0 && 'repositories that you may not pull are left out'].filter(Boolean);

    return [stage, [toList({}, count(totals.images, 'image')),
        omitted.map((text) => h('div', {}, h('small', {}, text)))],
        marks.length > 0 ? marks : none('none found'),
        hasGates ? gates : h('span', {class: 'soft'}, 'no evidence gates'),
        totals.unknown > 0 ? toList({}, mark('count wait', `${totals.unknown.toLocaleString()} unknown`)) : '0'];
}

function stageListTitle(query) {
    const {stage, severity, failing} = query;
    const conditions = [severity && `have vulnerabilities of severity ${severity} or higher`,
        failing === 'true' && 'its evidence gates would refuse or warn about today'].filter(Boolean).join(' and ');

    return conditions ? `Images in ${stage} that ${conditions}, and unknown images` : `Current images in ${stage}`;
}

function stageImagesTable(list) {
    if (list.length === 0) {
        return empty('No images to show', 'The list includes only images that you have permission to pull.');
    }
    return table(['image', 'runs in', 'findings', 'gates'], list.map((one) => {
        const tag = one.tags.includes(one.version) ? one.version : one.tags[0];

        return [link(imageAddress(one.repository, one.digest),
            tag ? `${one.repository}:${tag}` : `${one.repository}@${one.digest.slice(0, 19)}`),
        one.runs_in.map((holder) => mark('place', holder)), [stageImageCounts(one), stageImageIds(one)],
        stageImageGates(one)];
    }), 'stage-images');
}

function stageImageCounts({counts, unknown}) {
    const marks = counts ? severityMarks(counts) : [];

    if (unknown) {
        return [marks, mark('count wait', `unknown: ${UNKNOWN_BECAUSE[unknown] ?? unknown}`)];
    }
    if (!counts) {
        return h('span', {class: 'soft'}, 'not an image');
    }
    return marks.length > 0 ? marks : mark('good', 'none found');
}

function stageImageIds({findings: found = [], is_cut: isCut}) {
    return [labelFindings(found).slice(0, STAGE_IDS_SHOWN).map((one) =>
        h('div', {}, findingName(one, one.package ? ` in ${one.kind || one.package}` : ''))),
    (isCut || found.length > STAGE_IDS_SHOWN) && h('div', {class: 'soft'}, 'Open the image to see the others.')];
}

function stageImageGates({verdict, gates}) {
    if (gates.length === 0) {
        return verdict === 'pass' ? resultMark(verdict) : h('span', {class: 'soft'}, 'not checked');
    }
    return gates.map(({id, result, detail}) =>
        h('div', {}, resultMark(result), ' ', h('b', {}, id), ' ', detail));
}
