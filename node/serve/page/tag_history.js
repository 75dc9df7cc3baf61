/* The images that a tag has named. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {empty, h, heading, mark, nextPage, table} from './elements.js';
import {code, moment, short} from './formats.js';
import {imageAddress, repositoryPath, splitReference} from './references.js';

/** @type {import('./views.js').View} */
export const tagHistory = {
    menu: 'images',
    follows: ['tags', 'access'],
    about: ({rest}) => ({repository: splitReference(rest)[0]}),
    load({rest, query}) {
        const [name, tag] = splitReference(rest);

        return get(`repositories/${part(name)}/tags`, {tag, history: true, n: 50, last: query.last});
    },
    draw({name, history: intervals, history_cut_until: cutUntil, last}, place) {
        const [, tag] = splitReference(place.rest);

        return [
            repositoryPath(name),
            heading(`History of ${tag}`),
            intervals.length > 0
                ? table(['image', 'from', 'until', 'set by'], intervals.map((one) => intervalRow(name, tag, one)))
                : empty('No history', 'This repository has no record of such a tag.'),
            nextPage(place, last),
            cutUntil &&
                h('p', {class: 'after soft'}, 'History from before ', moment(cutUntil), ' may have been removed.')
        ];
    }
};

function intervalRow(name, tag, {digest, version, is_present: isPresent, since, by, promotion: id, until,
    deleted_by: deletedBy}) {
    const label = [version && version !== tag && `${version} `, code(short(digest), digest)];

    return [
        isPresent ? link(imageAddress(name, digest), label) : [label, h('small', {}, ' no longer in this repository')],
        moment(since),
        until
            ? [moment(until), deletedBy !== null && [' ', mark('bad', 'tag deleted', deletedBy && ` by ${deletedBy}`)]]
            : mark('good', 'current'),
        by && [by, id && [', in a ', link(address('promotion', id), 'promotion')]]
    ];
}
