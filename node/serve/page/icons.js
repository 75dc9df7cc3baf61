/* Small drawings beside words. Each is a path of strokes in a square of 16. */

import {fillElement} from './elements.js';

/** @type {Object<string, string>} */
const ICONS = {
    folder: 'M1.5 3.5h4.5l1.5 2h7v7.5h-13z',
    image: 'M8 1.5l6 3.2v6.6l-6 3.2-6-3.2v-6.6zM2 4.7l6 3.3 6-3.3M8 8v6.5',
    chart: 'M8 3.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9M8 1v14M1.9 4.5l12.2 7M1.9 11.5l12.2-7',
    file: 'M3.5 1.5h6l3 3v10h-9zM9 1.5v3.5h3.5',
    download: 'M8 2v8M4.5 7l3.5 3.5 3.5-3.5M2.5 13.5h11',
    up: 'M4.5 9.5l3.5-3.5 3.5 3.5',
    down: 'M4.5 6.5l3.5 3.5 3.5-3.5'
};

/**
 * An element of a drawing, like h().
 * @param {string} name
 * @param {Object<string, any>} attributes
 * @param {...any} children
 */
function svg(name, attributes, ...children) {
    return fillElement(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

/**
 * Screen readers skip it, so a word must stand beside it.
 * @param {string} name a key of ICONS
 */
export function icon(name) {
    return svg('svg', {class: 'icon', viewBox: '0 0 16 16', 'aria-hidden': 'true'}, svg('path', {d: ICONS[name]}));
}
