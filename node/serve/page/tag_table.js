/* The table of a repository: a row for each image, with its tags and the stages that have it. */

import {tagActions} from './actions.js';
import {address, link} from './addresses.js';
import {folded} from './controls.js';
import {h, mark, table} from './elements.js';
import {ago, breakable, bytes, code, count, moment, short} from './formats.js';
import {imageAddress, KIND_NAMES} from './references.js';
import {tagSelector, withSelection} from './tag_selection.js';
import {scanSummary} from './vulnerabilities.js';

const TAGS_UNFOLDED = 5; /* Of one image. */
const COPIES_SHOWN = 3;

/**
 * The table, with the controls that select tags if the reader may delete them.
 * @param {string} name the repository's
 * @param {any[]} images of GET /repositories/{name}/tags?group=image
 * @param {any} about the repository's entry of GET /repositories, or null
 * @param {boolean} isFiltered
 */
export function tagTable(name, images, about, isFiltered) {
    const content = images.length > 0 ? imageTable(name, images, about)
        : h('p', {}, isFiltered ? 'No tag matches this filter.' : 'This page has no further images.');
    const allLabel = images.length > 0 && `Select all ${isFiltered ? 'matching ' : ''}tags on this page`;

    return about?.may_delete ? withSelection(name, allLabel, content) : content;
}

/* A column that is empty in every row is left out. */
function imageTable(name, images, about) {
    const rows = images.map((one) => ({tags: tagList(name, one, about), ...imageCells(name, one)}));
    const heads = Object.keys(rows[0]).filter((head) => rows.some((row) => row[head]));

    return table(heads, rows.map((row) => heads.map((head) => row[head])), 'tags');
}

/* Those that match the filter come first. */
function tagList(name, {digest, tags, tag_count: total}, about) {
    const lines = tags.toSorted((a, b) => b.is_match - a.is_match).map((one) => tagLine(name, {...one, digest}, about));
    const unfolded = lines.length > TAGS_UNFOLDED ? TAGS_UNFOLDED - 1 : lines.length;

    return [lines.slice(0, unfolded), total > unfolded && folded(count(total - unfolded, 'more tag'),
        lines.slice(unfolded), total > lines.length &&
            h('small', {}, `${(total - lines.length).toLocaleString()} are not listed. Use the filter to find them.`))];
}

function tagLine(name, entry, about) {
    const {tag, digest, ends, is_unlisted: isUnlisted} = entry;

    return h('div', {class: 'tag'},
        about?.may_delete && tagSelector(entry),
        h('div', {}, link(imageAddress(name, digest), breakable(tag)),
            isUnlisted && [' ', mark('bad', 'withdrawn')],
            ends && h('small', {}, 'expires ', moment(ends))),
        h('div', {class: 'actions'},
            h('a', {href: address('history', `${name}:${tag}`), 'aria-label': `History of ${tag}`}, 'History'),
            tagActions(name, entry, about)));
}

function imageCells(name, {digest, type, since, by, bytes: size, platforms, places, vulnerabilities: scan,
    kind, is_quarantined: isQuarantined}) {
    /* Nearly every image of a stage that accepts pushes is a replaced one of that stage. */
    const stages = places.filter((one) => one.stage && (one.repository !== name || one.state !== 'replaced'))
        .sort((a, b) => a.pipeline.localeCompare(b.pipeline) || a.position - b.position);
    const own = places.find((one) => one.repository === name)?.pipeline;
    const copies = places.filter((one) => !one.stage && one.repository !== name);

    return {
        stages: stages.length > 0 && stages.map((one) => stageMark(one, digest, own)),
        'also in': copies.length > 0 && [copies.slice(0, COPIES_SHOWN).map(({repository: other}) =>
            h('div', {}, link(imageAddress(other, digest), breakable(other)))),
        copies.length > COPIES_SHOWN && h('small', {}, `and ${copies.length - COPIES_SHOWN} more`)],
        type: kind === 'artifact' ? h('code', {}, breakable(type ?? 'unknown')) : KIND_NAMES[kind],
        scan: scan && type === 'image' && scanSummary(scan),
        platforms: type === 'image' && (platforms.length > 0 ? platforms.map((one) => h('div', {}, one))
            : h('span', {class: 'soft'}, 'unknown')),
        image: [code(short(digest), digest), size !== null && h('small', {}, bytes(size)),
            isQuarantined && mark('bad', 'quarantined')],
        updated: [ago(since), '\u00a0ago', by && h('small', {}, 'by ', breakable(by))]
    };
}

/* It leads to the image in that stage. own: the pipeline of the table's repository, which needs no name. */
function stageMark({repository: name, pipeline, stage: title, state}, digest, own) {
    return [mark(`place ${state}`, h('a', {href: imageAddress(name, digest), title: name},
        breakable(pipeline === own ? title : `${pipeline}/${title}`)), state !== 'current' && `\u00a0${state}`), ' '];
}
