/* Images are named by their versions, with channels such as "stable" as labels beside them. The API tells which tag is
 * which (node/api/version_tags.h). */

import {link} from './addresses.js';
import {h, mark} from './elements.js';
import {count, short, shortTag} from './formats.js';
import {imageAddress} from './references.js';

/* An answer that has no member "version" is named by its tag. */
export function versionName({version, tag, digest}) {
    return (version === undefined ? tag : version) ?? short(digest);
}

/* For display. The whole name is in the tooltip. */
export function tagLabel(name) {
    return shortTag(name) === name ? name : h('span', {title: name}, shortTag(name));
}

export function channelLabels(names) {
    return names.map((name) => [' ', mark('place', tagLabel(name))]);
}

/* The newest version of a repository, then a line for each other one that a channel names. beside: for the first. */
export function versionLines(repository, newest, beside) {
    const tags = [newest, ...(newest.channels ?? [])];

    return [...new Set(tags.map((one) => one.digest))].map((digest, i) => {
        const own = tags.filter((one) => one.digest === digest), name = versionName(own[0]);

        return h('div', {class: 'now'}, link(imageAddress(repository, digest), tagLabel(name)),
            channelLabels([...new Set(own.map((one) => one.tag))].filter((tag) => tag !== name)),
            own[0].state === 'withdrawn' && [' ', mark('bad', 'withdrawn')], i === 0 && beside);
    });
}

/* --- what a promotion does to tags ----------------------------------------------------------------------------- */

/* "stable: 1.4.0 → 1.4.2". item: of a promotion. */
function tagMove(item, {name, expect, expect_version: before}) {
    const image = (repository, digest, version) =>
        link(imageAddress(repository, digest), version && version !== name ? tagLabel(version) : short(digest));
    const after = image(item.repo, item.digest, item.version);

    if (expect === null) {
        return h('li', {class: item.version === name && 'own'}, h('b', {}, tagLabel(name)), ': new',
            item.version !== name && [', for ', after]);
    }
    return h('li', {}, h('b', {}, tagLabel(name)), ': ',
        expect === item.digest ? ['already at ', after] : [image(item.target, expect, before), ' → ', after]);
}

/* Every tag that the item sets, and the channels that it leaves behind. */
export function tagMoves(item, behind = []) {
    const rank = (tag) => Number(tag.expect === null);

    return h('ul', {class: 'moves'}, [...item.tags].sort((a, b) => rank(a) - rank(b)).map((tag) => tagMove(item, tag)),
        item.tags.length === 0 && h('li', {}, 'No tag moves.'),
        behind.map((one) => h('li', {class: 'wait'}, h('b', {}, one.tag), ': remains at ',
            link(imageAddress(item.target, one.digest), versionName(one)))));
}

/* The channels of the item's target that will name another image afterwards. */
export function channelsBehind(item, items, channels) {
    const set = items.filter((one) => one.target === item.target).flatMap((one) => one.tags.map(({name}) => name));

    return channels.filter(({tag, digest}) => digest !== item.digest && !set.includes(tag));
}

/* The leading release in a cell of the board or a row of GET /repositories. After a backport or a rollback, that is not
 * the image of its newest tag. */
export function currentRelease(cell) {
    return cell?.current ?? cell?.newest;
}

/* Counts the current releases beside the leading one. */
export function otherReleases({current_releases: n, is_incomplete: isIncomplete}) {
    return (n > 1 || isIncomplete) && h('div', {}, h('small', {},
        n > 1 && count(n - 1, 'other current release'), isIncomplete && ' (the list of releases is incomplete)'));
}
