/* The channels of a repository in a stage: their releases, what was withdrawn, and what a rollback would change.
 * #/repository/NAME?tab=channels has all of them. With &channel=NAME or &withdrawn=true, it has one list, in pages. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {h, mark, nextPage, section, table} from './elements.js';
import {breakable, code, moment, short, shortTag} from './formats.js';
import {imageAddress} from './references.js';

const UNTAGGED_CHANNEL = '-'; /* The API's name for a main channel without a tag. */
const RELEASES_FIRST = 5, RELEASES_PAGE = 50; /* In each list of the overview, and in a single list. */

/**
 * Resolves to what channelsPart() needs.
 * @param {import('./addresses.js').Place} place of the repository
 */
export async function loadChannels({rest: name, query: {channel, withdrawn, last}}) {
    const page = {repository: name, ...channel || withdrawn ? {n: RELEASES_PAGE, last} : {n: RELEASES_FIRST}};
    const [lists, withdrawals] = await Promise.all([(channel || !withdrawn) && get('channels', {...page, channel}),
        !channel && get('withdrawals', page)]);

    return {...lists, withdrawals};
}

/**
 * @param {string} name the repository's
 * @param {any} loaded from loadChannels()
 * @param {import('./addresses.js').Place} place
 */
export function channelsPart(name, {channels = [], is_incomplete: isIncomplete, withdrawals}, place) {
    const isSingle = Boolean(place.query.channel || place.query.withdrawn);
    const listAddress = (query) => address(place.view, place.rest, {tab: 'channels', ...query});
    const rest = (last, query, text) => (isSingle ? nextPage(place, last)
        : last && h('p', {class: 'after'}, link(listAddress(query), text)));

    return h('div', {class: 'channel-lists'},
        isSingle && h('p', {}, link(listAddress({}), 'All channels')),
        channels.map((one) => section([channelName(one.name), ' ', one.is_main && one.name !== UNTAGGED_CHANNEL &&
            mark('place', 'main channel')],
        headLine(name, one),
        one.releases.length > 0 && table(['release', 'state', 'image', 'entered'],
            one.releases.map((release) => channelRow(name, release))),
        rest(one.last, {channel: one.name}, ['All releases of ', channelName(one.name)]))),
        isIncomplete && h('p', {class: 'after wait'}, 'This repository may have more channels than are shown.'),
        withdrawals && section('Withdrawn releases', withdrawalTable(name, withdrawals),
            rest(withdrawals.last, {withdrawn: true}, 'All withdrawn releases')));
}

function channelName(name) {
    return name === UNTAGGED_CHANNEL ? 'Main channel' : breakable(name);
}

function releaseLink(name, {name: label, digest, is_present: isPresent = true}) {
    return isPresent ? link(imageAddress(name, digest), breakable(shortTag(label))) : breakable(shortTag(label));
}

/* The tag differs from the head if it was deleted, or if a rollback had no release to move it to. */
function headLine(name, {name: channel, head, serves}) {
    const hasOtherTag = channel !== UNTAGGED_CHANNEL && serves !== (head?.digest ?? null);

    return h('p', {}, head ? ['Its head is ', releaseLink(name, head), '. '] : 'It has no head. ',
        hasOtherTag && h('span', {class: 'bad'}, serves
            ? ['Its tag still serves ', link(imageAddress(name, serves), short(serves)), '.']
            : 'Its tag does not exist.'));
}

function channelRow(name, release) {
    const {digest, entered, withdrawal, is_head: isHead, is_present: isPresent, has_led: hasLed} = release;
    const state = isHead ? mark('good', 'head')
        : withdrawal ? [mark('bad', 'withdrawn'), h('small', {}, moment(withdrawal.time))]
            : !isPresent ? 'its image was deleted' : hasLed ? 'an earlier head' : 'never the head';

    return [releaseLink(name, release), [state, release.is_quarantined && [' ', mark('bad', 'quarantined')]],
        code(short(digest), digest), moment(entered)];
}

function withdrawalTable(name, {releases, last}) {
    if (releases.length === 0) {
        return h('p', {}, last ? 'None of the releases that were searched is withdrawn.' : 'No release is withdrawn.');
    }
    return table(['release', 'withdrawn', 'by', 'reason'], releases.map((release) => {
        const {time, promotion: id, requester, reason} = release.withdrawal;

        return [releaseLink(name, release), id ? link(address('promotion', id), moment(time)) : moment(time),
            requester ? breakable(requester) : h('span', {class: 'soft'}, 'no longer recorded'), reason];
    }));
}

/**
 * What each channel serves now, and what it will serve after a rollback or a withdrawal.
 * @param {{releases?: any[]}} plan the answer of its dry run
 * @returns {HTMLElement | false} false if the answer has no channels
 */
export function channelsAfter({releases = []}) {
    const served = (name, release) => (release
        ? [releaseLink(name, release), release.is_withdrawn && [' ', mark('bad', 'withdrawn')]] : 'nothing');
    const rows = releases.flatMap(({repository: name, channels = []}) => channels.map(({name: tag, before, after}) => [
        [channelName(tag), releases.length > 1 && h('small', {}, breakable(name))],
        served(name, before),
        [served(name, after), before?.digest === after?.digest && before?.name === after?.name &&
            h('small', {}, 'unchanged')]]));

    return rows.length > 0 && table(['channel', 'serves now', 'will serve'], rows, 'channels-after');
}
