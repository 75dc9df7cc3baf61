/* Addresses of views, and links.
 *
 * The part of the address after # selects the view: #/repository/dev/shop/web?q=1.4 is the view "repository" of
 * "dev/shop/web". */

import {h} from './elements.js';
import {VIEWS} from './views.js';

/** @typedef {{view: string, rest: string, query: Object<string, string>}} Place */

/**
 * The address of a view: address('repository', 'dev/shop/web', {q: '1.4'}) is "#/repository/dev/shop/web?q=1.4".
 * @param {string} view
 * @param {string} [rest]
 * @param {Object<string, any>} [query]
 */
export function address(view, rest = '', query = {}) {
    const path = encodeURI(rest).replace(/[?#]/g, encodeURIComponent);
    const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');
    const text = new URLSearchParams(given).toString();

    return `#/${view}${path && '/' + path}${text && '?' + text}`;
}

/**
 * @param {string} href
 * @param {...any} text
 */
export function link(href, ...text) {
    return h('a', {href}, ...text);
}

/**
 * A link to a pushed or reported address. Only http and https become links.
 * @param {?string} url
 * @param {any} text
 */
export function outside(url, text) {
    if (!/^https?:\/\//i.test(url ?? '')) {
        return text;
    }
    return h('a', {href: url, rel: 'noopener noreferrer', target: '_blank'}, text);
}

/**
 * A sentence from the API, with links for the addresses in it, such as those of failed checks.
 * @param {string} text
 */
export function withLinks(text) {
    return text.split(/(https?:\/\/[^\s,;]+)/i).map((part, i) => (i % 2 === 1 ? outside(part, part) : part));
}

function decoded(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return text; /* Typed by hand. */
    }
}

/**
 * The place that an address names; the board if it names no view.
 * @param {string} hash
 */
export function placeOf(hash) {
    const [, view, rest, query] = hash.match(/^#\/(\w+)\/?([^?]*)\??(.*)$/) ?? [];

    return {
        view: Object.hasOwn(VIEWS, view) ? view : 'board',
        rest: decoded(rest ?? ''),
        query: Object.fromEntries(new URLSearchParams(query))
    };
}
