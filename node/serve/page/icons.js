/* Small drawings beside words. Each is a path of strokes in a square of 16. */

import {fillElement, h, the} from './elements.js';

/** @type {Object<string, string>} */
const ICONS = {
    folder: 'M1.5 3.5h4.5l1.5 2h7v7.5h-13z',
    image: 'M8 1.5l6 3.2v6.6l-6 3.2-6-3.2v-6.6zM2 4.7l6 3.3 6-3.3M8 8v6.5',
    chart: 'M8 3.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9M8 1v14M1.9 4.5l12.2 7M1.9 11.5l12.2-7',
    file: 'M3.5 1.5h6l3 3v10h-9zM9 1.5v3.5h3.5',
    releases: 'M1.5 8h3M11.5 8h3M8 4.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0-7',
    usage: 'M2 2v12h12M5 10.5l3-3.5 2 2 3.5-4.5',
    cluster: 'M2 2.5h12v4.5h-12zM2 9h12v4.5h-12zM4.5 4.75h.1M4.5 11.25h.1',
    settings: 'M2 4.5h6M12 4.5h2M2 11.5h2M8 11.5h6M8 2.5h4v4h-4zM4 9.5h4v4h-4z',
    person: 'M8 2a2.8 2.8 0 1 0 0 5.6a2.8 2.8 0 1 0 0-5.6M2.5 14c0-5.3 11-5.3 11 0',
    history: 'M8 1.8a6.2 6.2 0 1 0 0 12.4a6.2 6.2 0 1 0 0-12.4M8 4.5v3.7l2.5 1.5',
    search: 'M7 2a5 5 0 1 0 0 10a5 5 0 1 0 0-10M10.6 10.6l3.4 3.4',
    copy: 'M5.5 5.5h8.5v8.5h-8.5zM10.5 3.5v-1.5h-8.5v8.5h1.5',
    plus: 'M8 3v10M3 8h10',
    check: 'M3 8.5l3.3 3.3 6.7-7.3',
    lock: 'M3.5 7h9v7h-9zM5.5 7v-2.5a2.5 2.5 0 0 1 5 0v2.5',
    tray: 'M1.5 9l2.5-6h8l2.5 6v4.5h-13zM1.5 9h4l1 2h3l1-2h4',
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
export function svg(name, attributes, ...children) {
    return fillElement(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children);
}

/**
 * Screen readers skip it, so a word must stand beside it.
 * @param {string} name a key of ICONS
 */
export function icon(name) {
    return svg('svg', {class: 'icon', viewBox: '0 0 16 16', 'aria-hidden': 'true'}, svg('path', {d: ICONS[name]}));
}

/**
 * Caisson's mark: a chamber that keeps its content dry. It is drawn once, as the icon in page.html.
 * @param {number} size in pixels
 */
export function brandMark(size) {
    return h('img', {src: the('link[rel=icon]').getAttribute('href'), alt: '', width: size, height: size});
}
