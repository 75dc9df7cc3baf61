/* Lists whose last page may become empty while somebody looks at it. */

import {address} from './addresses.js';
import {visit} from './visit.js';

/** @type {{list: string, starts: Map<string, string | undefined>}} For each ?last=, that of the page before. */
let knownPages = {list: '', starts: new Map()};

/**
 * Loads the page that ?last= names. If nothing is left from there on, it loads the page before, or else the first one,
 * and changes the place and the browser's address to it.
 * @param {import('./addresses.js').Place} place
 * @param {(last?: string) => Promise<any>} loadPage resolves to an answer with "last"
 * @param {(page: any) => boolean} isEmpty
 */
export async function loadFilledPage(place, loadPage, isEmpty) {
    const list = address(place.view, place.rest, {...place.query, last: null});

    if (knownPages.list !== list) {
        knownPages = {list, starts: new Map()};
    }
    const {starts} = knownPages, asked = place.query.last;
    let page, start;

    for (start of new Set([asked, starts.get(asked), undefined])) {
        page = await loadPage(start);
        if (!isEmpty(page) || page.last) {
            break;
        }
    }
    if (page.last) {
        starts.set(page.last, start);
    }
    if (start !== asked && visit.place === place) {
        place.query.last = start ?? '';
        history.replaceState(null, '', address(place.view, place.rest, place.query));
    }
    return page;
}
