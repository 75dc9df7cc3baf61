/* The line that says that the view is out of date, and since when. */

import {serverNow} from './calls.js';
import {h, onlyThere, the} from './elements.js';

const outdatedLine = the('#outdated');
let currentAt = 0;   /* The server's time at which the last load with current data began; 0: there was none. */
let outdatedWhy = '';

/**
 * Hides the line.
 * @param {number} [began] performance.now() at the start of the load; without it, the page shows no data
 */
export function sayCurrent(began) {
    currentAt = began === undefined ? 0 : serverNow() - (performance.now() - began);
    outdatedWhy = '';
    outdatedLine.replaceChildren();
}

/**
 * Shows the line until sayCurrent().
 * @param {string} why a sentence
 */
export function sayOutdated(why) {
    if (why === outdatedWhy) {
        return; /* Screen readers would read it again. */
    }
    const since = new Date(currentAt).toISOString();

    outdatedWhy = why;
    outdatedLine.replaceChildren(...onlyThere([why, currentAt > 0 && [' This page has been out of date since ',
        h('time', {datetime: since, title: new Date(since).toLocaleString()},
            `${since.slice(0, 19).replace('T', ' ')} UTC`), '.'], ' Retrying…']));
}
