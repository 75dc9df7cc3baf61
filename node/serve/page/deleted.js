/* What was deleted, and the way back.
 * #/deleted/REPOSITORY?since=TIME; without a repository, the ones that were deleted as a whole. */

import {someNames} from './actions.js';
import {address, link} from './addresses.js';
import {get} from './calls.js';
import {button} from './controls.js';
import {act, notice, say} from './decisions.js';
import {confirmAction} from './dialog.js';
import {empty, facts, h, heading, mark, nextPage, path, table} from './elements.js';
import {ago, code, count, moment, short} from './formats.js';
import {loadFilledPage} from './paging.js';
import {findRepository, repositoryPath} from './references.js';

const RESTORE_BATCH = 100; /* The most that POST /undelete/batch takes. */
const DELETED_PERIODS = [['1h', 'Last hour'], ['24h', 'Last day'], ['7d', 'Last week'], ['', 'All']];

/** @type {import('./views.js').View} */
export const deleted = {
    menu: 'images',
    follows: ['tags', 'access'],
    async load(place) {
        const {rest: name, query: {since}} = place;

        if (!name) {
            return loadFilledPage(place, (last) => get('deleted-repositories', {n: 50, last}),
                (page) => page.repositories.length === 0);
        }
        const [list, {allowed}] = await Promise.all([
            loadFilledPage(place, (last) => get('deleted', {repository: name, since, last, n: 50}),
                (page) => page.deleted.length === 0),
            get('access/explain', {action: 'push', repository: name})]);

        return {...list, mayRestore: allowed, isThere: await findRepository(name) !== null};
    },
    draw: (data, place) => (place.rest ? deletedTags(data, place) : deletedRepositories(data, place))
};

/* The trail has the end of a repository's deletion. Tags that went long before it are not to return with it. */
function anHourBefore(time) {
    return new Date(Date.parse(time) - 3600000).toISOString();
}

function deletedRepositories({repositories, last}, place) {
    return [
        path(link('#/images', 'Images')),
        heading('Deleted repositories'),
        repositories.length > 0
            ? table(['repository', 'deleted'], repositories.map(({name, time, by}) =>
                [link(address('deleted', name, {since: anHourBefore(time)}), name), [ago(time), ' ago by ', by]]))
            : empty(last ? 'No repository was deleted recently' : 'No repository is deleted',
                'To restore individual tags, open a repository and choose “Deleted tags”.'),
        nextPage(place, last)];
}

function deletedTags({deleted: items, last, mayRestore, isThere}, place) {
    const {rest: name, query: {since = ''}} = place;
    const row = (item) => [item.tag ?? h('span', {class: 'soft'}, 'no tag'), code(short(item.digest), item.digest),
        [ago(item.time), ' ago by ', item.by],
        item.until ? moment(item.until) : item.can_return ? h('span', {class: 'soft'}, 'while its image is kept') : '',
        !item.can_return ? mark('bad', 'content was removed') : !mayRestore ? mark('good', 'possible')
            : h('button', {type: 'button', 'aria-label': `Restore ${deletedName(item)}`,
                onclick: () => askToRestore(name, async () => [item])}, 'Restore')];

    return [
        repositoryPath(name, isThere),
        heading(`Deleted from ${name}`, mayRestore && (last || items.some((one) => one.can_return)) &&
            button('Restore all', () => askToRestore(name, () => allDeleted(name, since)), 'main')),
        h('nav', {class: 'choices', 'aria-label': 'Period'},
            !DELETED_PERIODS.some(([period]) => period === since) && h('b', {}, 'Since ', moment(since)),
            DELETED_PERIODS.map(([period, label]) =>
                h('a', {href: address('deleted', name, {since: period}), 'aria-current': period === since && 'true'},
                    label))),
        items.length > 0 ? table(['tag', 'image', 'deleted', 'kept until', 'restore'], items.map(row))
            : empty('Nothing to restore', 'Tags and images appear here when they are deleted or expire.'),
        items.some((one) => !one.tag) && h('p', {class: 'after soft'},
            'Rows without a tag may be platforms or attachments of the other images.'),
        nextPage(place, last)];
}

function deletedName({tag, digest}) {
    return tag ?? short(digest);
}

async function allDeleted(name, since) {
    const all = [];
    let page;

    do {
        page = await get('deleted', {repository: name, since, n: 1000, last: page?.last});
        all.push(...page.deleted);
    } while (page.last);
    return all;
}

/* Restores exactly what the preview named. findItems resolves to entries of GET /deleted. */
function askToRestore(name, findItems) {
    let items = [], done = 0; /* After a refusal, another try goes on where this one ended. */
    const preview = async () => {
        const all = await findItems(), lost = all.filter((one) => !one.can_return);

        items = all.filter((one) => one.can_return);
        return [
            h('p', {}, 'Each tag will point to its previous image and can be pulled again.'),
            facts(['Will be restored', items.length > 0 ? someNames(items.map(deletedName)) : 'nothing'],
                lost.length > 0 && ['Permanently deleted', someNames(lost.map(deletedName))])];
    };
    const action = async () => {
        while (done < items.length) {
            const images = items.slice(done, done + RESTORE_BATCH).map(({tag, digest}) => ({tag, digest}));

            if (!await act('POST', 'undelete/batch', {repository: name, images})) {
                return done > 0 && say(`Only ${done} of ${items.length} were restored. ${notice.textContent}`, 'bad');
            }
            done += images.length;
        }
        say(`Restored ${items.length === 1 ? deletedName(items[0]) : count(done, 'tag or image', 'tags and images')}.`,
            'good');
        return true;
    };

    confirmAction({title: `Restore in ${name}?`, preview, verb: 'Restore', action});
}
