/* A stage: its images now and at any earlier time, the people behind each version, and freezes.
 * #/stage/PIPELINE/STAGE?at=TIME */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {field, filterField, form} from './controls.js';
import {orRefusal} from './decisions.js';
import {empty, h, heading, mark, nextPage, path, section, table} from './elements.js';
import {ago, code, count, fromLocalTime, localTime, moment} from './formats.js';
import {freezeButton, frozen, liftButton} from './holds.js';
import {actionsOf, promotionOffer, quarantineMark, rollbackOffer} from './offers.js';
import {overrideText} from './promotion.js';
import {isOfEvidence, lastName, splitReference} from './references.js';
import {diffLinks} from './stage_diff.js';
import {reportButton} from './stage_report.js';
import {channelLabels, currentRelease, otherReleases, versionLines, versionName} from './versions.js';
import {promotionNames} from './withdrawals.js';

const REVISIONS_SHOWN = 30, THEN_SHOWN = 500;

/** @type {import('./views.js').View} */
export const stage = {
    menu: 'board',
    follows: ['promotions', 'tags', 'holds', 'pipelines', 'access'],
    async load({rest, query: {at, q, last, before}}) {
        const [pipeline, name] = rest.split('/');
        const route = `environments/${part(name)}`;
        const [now, then, {revisions}, rules] = await Promise.all([
            get('repositories', {pipeline, stage: name, order: 'newest', ...at ? {n: 1} : {q, n: 50, last}}),
            at && orRefusal(get(`${route}/lock`,
                {pipeline, at, partial: true, quarantined: true, versions: true, n: THEN_SHOWN + 1})),
            orRefusal(get(`${route}/history`, {pipeline, at, n: REVISIONS_SHOWN, before})),
            get(`pipelines/${part(pipeline)}`)]);

        return {pipeline, now, then, revisions, rules};
    },
    draw({pipeline, now, then, revisions, rules}, place) {
        const {name, freezes} = now.stage;
        const showThen = ({at}) => {
            location.hash = address('stage', place.rest, {at: fromLocalTime(at)});
        };

        return [
            path(link(address('board', pipeline), pipeline), name),
            heading(then ? `What was in ${name}` : `What is in ${name}`,
                reportButton(pipeline, name), !then && freezeButton(pipeline, now.stage)),
            !then && freezes.map((freeze) =>
                h('div', {class: 'freeze'}, frozen(name, freeze), freeze.may_lift && liftButton(freeze))),
            h('p', {class: 'choices'}, diffLinks(rules, name),
                link(address('board', pipeline, {tab: 'promotions', stage: name}), 'Promotions'),
                link(address('board', pipeline, {tab: 'vulnerabilities', stage: name}), 'Vulnerabilities')),
            h('div', {class: 'when'}, form('when', 'Show', showThen,
                field('At an earlier time', {type: 'datetime-local', name: 'at', value: localTime(place.query.at)})),
            then && link(address('stage', place.rest), 'Now')),
            then?.problem ? h('p', {class: 'bad'}, then.problem) : h('div', {class: 'columns'},
                section('Services', then ? servicesThen(then, now.stage) : servicesNow(now, place)),
                section('Changes', revisions?.length > 0 ? revisionTable(place, revisions) : noRevisions(now.stage),
                    olderRevisions(place, revisions ?? [])))
        ];
    }
};

/* --- its images ------------------------------------------------------------------------------------------------ */

/* An empty list must not pass for an empty stage. */
function noImages({may_pull_all: seesAll, repositories}, title, ...howToBegin) {
    return seesAll ? empty(title, howToBegin) : empty('No images that you may see',
        'You do not have permission to pull from ', code(repositories), ', or from some of its repositories.');
}

function servicesNow({repositories, last, stage: situation}, place) {
    return [
        filterField(place, 'Filter by name'),
        repositories.length > 0 ? table(['service', 'version', 'updated'], repositories.map(serviceNow))
            : place.query.q ? empty('No name matches') : noImages(situation, 'No images yet',
                'Push an image to the first stage of the pipeline, and promote it from there.'),
        nextPage(place, last)];
}

/* A repository may have no tag, or only withdrawn releases. */
function serviceNow(row) {
    const {name, situation} = row, release = currentRelease(row);

    return [link(address('repository', name), lastName(name)),
        release && [versionLines(name, release), otherReleases(row), quarantineMark(situation),
            actionsOf(situation, 'promote').map((action) => promotionOffer(situation, action)),
            situation && rollbackOffer(situation)],
        release && [ago(release.since), ' ago by ', release.by]];
}

function servicesThen({images: all, warnings}, situation) {
    const rows = [
        ...all.slice(0, THEN_SHOWN).map((one) => [link(address('repository', one.repository), lastName(one.repository)),
            versionLines(one.repository, one),
            [one.promotion ? link(address('promotion', one.promotion), moment(one.since)) : moment(one.since),
                ` by ${one.by}`],
            one.approvers?.join(', ') || 'no approver']),
        ...warnings.map(({repository: name}) =>
            [link(address('repository', name), lastName(name)), 'no current release', '', ''])];

    return [
        rows.length > 0 ? table(['service', 'version', 'since', 'approved by'], rows)
            : noImages(situation, 'No images at that time'),
        all.length > THEN_SHOWN && h('p', {class: 'soft'}, 'Not all services are shown. To list them all, run ',
            code(`caisson stage show ${situation.name} --at TIME`), '.')];
}

/* --- revisions ------------------------------------------------------------------------------------------------- */

function noRevisions({from, may_pull_all: seesAll}) {
    return from === null ? empty('No promotions', 'Images are pushed to this stage.')
        : empty(seesAll ? 'No promotions yet' : 'No promotions that you may see');
}

function revisionTable(place, revisions) {
    const wayBack = (revision) => h('div', {},
        h('a', {class: 'ask', href: address('rollback', `${place.rest}/${revision}`)}, 'Roll back to this'));

    return table(['revision', 'images', 'requested by', 'approved by', 'when'], revisions.map((one) => [
        String(one.revision),
        [h('div', {}, movedImages(one)), h('small', {}, one.reason),
            one.may_roll_back && wayBack(one.revision)],
        one.requester,
        peopleBehind(one),
        [ago(one.time), '\u00a0ago']]));
}

/* "web 1.4.2", with the channels that moved to it. moved: {"prod/shop/web:stable": {to, version}, ...}. */
function movedImages({promotion: id, kind, moved, withdrawn = [], deleted_tags: deleted = []}) {
    const images = new Map(); /* The channels of each, by its name. */

    for (const [reference, {to: digest, version}] of Object.entries(moved)) {
        const [name, tag] = splitReference(reference), named = versionName({version, tag, digest});
        const key = `${lastName(name)} ${named}`;

        if (!isOfEvidence(tag)) {
            images.set(key, [...(images.get(key) ?? []), ...(tag === named ? [] : [tag])]);
        }
    }
    /** @type {any[][]} */
    const shown = images.size > 0 ? [...images].slice(0, 3) : [['attachments', []]];
    const leaving = [withdrawn.length > 0 && `withdrew ${promotionNames({items: [], withdrawn})}`,
        deleted.length > 0 && `deleted ${count(deleted.length, 'tag')}`].filter(Boolean).join(' and ');

    if (images.size === 0 && leaving) {
        return [mark('wait', 'rollback'), ' ', link(address('promotion', id), leaving)];
    }
    return [kind === 'rollback' && [mark('wait', 'rollback'), ' to '], shown.map(([name, channels], i) =>
        [i > 0 && h('br', {}), link(address('promotion', id), name), channelLabels(channels)]),
    images.size > 3 && ` and ${images.size - 3} more`, leaving && `, ${leaving}`];
}

function peopleBehind({approvals = [], overrides = []}) {
    const people = [
        ...approvals.map(({actor, comment}) => h('span', {title: comment}, actor)),
        ...overrides.map(({actor, gates, reason}) =>
            h('span', {class: 'bad', title: reason}, overrideText(actor, gates)))];

    return people.length > 0 ? people.flatMap((one, i) => (i > 0 ? [', ', one] : [one])) : 'no approver';
}

function olderRevisions(place, revisions) {
    const before = revisions.at(-1)?.revision;

    return before > 1 && revisions.length === REVISIONS_SHOWN &&
        h('p', {class: 'after'}, link(address('stage', place.rest, {...place.query, before}), 'Earlier changes'));
}
