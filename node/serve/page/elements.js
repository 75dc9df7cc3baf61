/* HTML elements, and the parts that views are made of.
 *
 * Pushed and reported texts become text nodes or attributes, never markup: browsers refuse innerHTML on this page
 * (node/serve/page/policy.c). */

import {address, link} from './addresses.js';
import {icon} from './icons.js';

/**
 * An element: h('a', {href: '#/board'}, 'Releases'). Attributes that start with "on" are event listeners. Attributes
 * and children that are null, undefined or false are left out. Children may be lists.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Object<string, any>} attributes
 * @param {...any} children
 */
export function h(name, attributes, ...children) {
    return fillElement(document.createElement(name), attributes, children);
}

/**
 * @template {Element} Kind
 * @param {Kind} element
 * @param {Object<string, any>} attributes
 * @param {any[]} children
 */
export function fillElement(element, attributes, children) {
    for (const [key, value] of Object.entries(attributes ?? {})) {
        if (value === null || value === undefined || value === false) {
            continue;
        }
        if (key.startsWith('on')) {
            element.addEventListener(key.slice(2), value);
        } else {
            element.setAttribute(key, value === true ? '' : key === 'title' ? showControls(value) : value);
        }
    }
    element.append(...onlyThere(children));
    return element;
}

/**
 * The element that matches. It is a mistake of the page if there is none.
 * @param {string} css
 * @param {ParentNode} [within]
 * @returns {HTMLElement}
 */
export function the(css, within = document) {
    const found = within.querySelector(css);

    if (!(found instanceof HTMLElement)) {
        throw new Error(`there is no ${css}`);
    }
    return found;
}

/**
 * A flat list without null, undefined and false.
 * @param {any[]} children
 */
export function onlyThere(children) {
    return children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false)
        .map(showControls);
}

/* The control characters of base/controls.h, without newline, return and tab. */
const CONTROLS = /[\0-\b\v\f\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u206f\ufeff\ufffe\uffff]/g;

/**
 * Shows them as \u202e: in a reason or a label, that one would reverse the text after it. Leaves all but text alone.
 * @param {any} text
 */
export function showControls(text) {
    return typeof text === 'string'
        ? text.replace(CONTROLS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`) : text;
}

/* --- parts of a view ---------------------------------------------------------------------------------------------- */

/**
 * A state in a word, with a sign that needs no colour: good is a disc, wait a ring, bad a square.
 * @param {string} kind
 * @param {...any} text
 */
export function mark(kind, ...text) {
    return h('span', {class: 'mark ' + kind}, ...text);
}

/**
 * The title of a view, with the buttons that act on all of it.
 * @param {any} title
 * @param {...any} actions
 */
export function heading(title, ...actions) {
    return h('div', {class: 'heading'}, h('h1', {}, title), h('div', {class: 'actions'}, actions));
}

/**
 * Stands where a list would, and says how to fill it.
 * @param {string} title
 * @param {...any} howToBegin
 */
export function empty(title, ...howToBegin) {
    return h('div', {class: 'empty'}, icon('tray'), h('p', {}, h('b', {}, title)), h('div', {}, howToBegin));
}

/**
 * The tab that ?tab= names, or else the first.
 * @param {import('./addresses.js').Place} place
 * @param {any[][]} all each tab's id and label
 * @returns {string}
 */
export function currentTab(place, all) {
    return (all.find(([id]) => id === place.query.tab) ?? all[0])[0];
}

/**
 * Links to the parts of a view.
 * @param {import('./addresses.js').Place} place
 * @param {any[][]} all each tab's id and label
 * @param {Object<string, string>} [kept] the part of the query that all tabs share
 */
export function tabs(place, all, kept) {
    return h('nav', {class: 'tabs', 'aria-label': 'Parts'}, all.map(([id, label], i) => h('a', {
        href: address(place.view, place.rest, {...kept, tab: i > 0 ? id : null}),
        'aria-current': id === currentTab(place, all) && 'true'}, label)));
}

/**
 * A head of table() that sorts by its column: it sets ?order=, and then turns it round with ?reverse=true.
 * @param {import('./addresses.js').Place} place
 * @param {string} label
 * @param {string} order the API's name for it
 * @param {{isDefault?: boolean, isDescending?: boolean}} [how] it applies without ?order=; it begins with the largest
 */
export function sortedHead(place, label, order, {isDefault = false, isDescending = false} = {}) {
    const isCurrent = place.query.order ? place.query.order === order : isDefault;
    const isReversed = place.query.reverse === 'true';
    const isDown = isDescending !== isReversed;

    return h('a', {
        href: address(place.view, place.rest,
            {...place.query, order, reverse: isCurrent && !isReversed ? 'true' : null, last: null}),
        'data-sort': isCurrent && (isDown ? 'descending' : 'ascending')
    }, label, isCurrent && icon(isDown ? 'down' : 'up'));
}

/**
 * @param {any} title
 * @param {...any} content
 */
export function section(title, ...content) {
    return h('section', {}, h('h2', {}, title), ...content);
}

/**
 * A section with buttons beside its title.
 * @param {any} title
 * @param {any} actions
 * @param {...any} content
 */
export function sectionWithActions(title, actions, ...content) {
    return h('section', {},
        h('div', {class: 'heading'}, h('h2', {}, title), h('div', {class: 'actions'}, actions)), ...content);
}

/**
 * The path to this view: names and links; the last one is the current place.
 * @param {...any} steps
 */
export function path(...steps) {
    return h('p', {class: 'path'}, onlyThere(steps).flatMap((step, i) => (i > 0 ? [' / ', step] : [step])));
}

/**
 * The path to a view that belongs to a stage.
 * @param {string} pipeline
 * @param {string} name of the stage
 */
export function stagePath(pipeline, name) {
    return path(link(address('board', pipeline), pipeline), link(address('stage', `${pipeline}/${name}`), name));
}

/**
 * Names with their values: facts(['Size', '3 MB'], ['Commit', ...]). Rows that are false are left out.
 * @param {...any} rows
 */
export function facts(...rows) {
    return h('dl', {}, onlyThere([rows.map((row) => row && fact(...row))]));
}

function fact(name, ...value) {
    return h('div', {}, h('dt', {}, name), h('dd', {}, ...value));
}

/* Long names break anywhere. A cell this short, such as a version or a size, stays on one line. */
const UNBROKEN_MOST = 14;

/**
 * heads: texts or links. rows: lists of cells, the first of which names the row. On a phone, each row is a block with
 * the heads beside the cells.
 * @param {any[]} heads
 * @param {any[][]} rows
 * @param {string} [kind]
 */
export function table(heads, rows, kind) {
    const names = heads.map((head) => head.textContent ?? head);
    const cell = (content, i) => {
        const element = h(i === 0 ? 'th' : 'td', {scope: i === 0 && 'row', 'data-head': names[i]}, content);

        element.classList.toggle('unbroken', (element.textContent ?? '').length <= UNBROKEN_MOST);
        return element;
    };

    return h('table', {class: kind},
        h('thead', {}, h('tr', {}, heads.map((head) =>
            h('th', {scope: 'col', 'aria-sort': head.dataset?.sort}, head)))),
        h('tbody', {}, rows.map((cells) => h('tr', {}, cells.map(cell)))));
}

/**
 * A link to the rest of a list. last: the API's mark for continuing; null at the end.
 * @param {import('./addresses.js').Place} place
 * @param {?string} [last]
 */
export function nextPage(place, last) {
    return last !== null && last !== undefined &&
        h('p', {class: 'after'}, link(address(place.view, place.rest, {...place.query, last}), 'More'));
}

/**
 * A bar for a part of a whole, from and to between 0 and 1.
 * @param {number} from
 * @param {number} to
 * @param {string} [kind]
 */
export function bar(from, to, kind = '') {
    const inner = h('i', {class: kind});

    inner.style.marginInlineStart = `${from * 100}%`;
    inner.style.width = `${Math.max(0.005, to - from) * 100}%`;
    return h('span', {class: 'bar', 'aria-hidden': 'true'}, inner);
}
