/* The difference between two texts, line by line. */

import {h} from './elements.js';

const CONTEXT_LINES = 3;
const COMPARED_LINES = 2000; /* Longer texts are shown as all old lines removed and all new ones added. */

/* All lines, each as kept [' ', line], removed ['-', line] or added ['+', line]. */
function lineChanges(before, after) {
    const same = linesInCommon(before, after);
    const changes = [];
    let i = 0, k = 0;

    while (i < before.length || k < after.length) {
        if (same && i < before.length && k < after.length && before[i] === after[k]) {
            changes.push([' ', before[i++]]);
            k++;
        } else if (i < before.length && (!same || k === after.length || same[i + 1][k] >= same[i][k + 1])) {
            changes.push(['-', before[i++]]);
        } else {
            changes.push(['+', after[k++]]);
        }
    }
    return changes;
}

/* [i][k]: the number of lines, in order, that both texts have in common from these positions on. */
function linesInCommon(before, after) {
    if (Math.max(before.length, after.length) > COMPARED_LINES) {
        return null;
    }
    const same = Array.from({length: before.length + 1}, () => new Uint16Array(after.length + 1));

    for (let i = before.length - 1; i >= 0; i--) {
        for (let k = after.length - 1; k >= 0; k--) {
            same[i][k] = before[i] === after[k] ? same[i + 1][k + 1] + 1 : Math.max(same[i + 1][k], same[i][k + 1]);
        }
    }
    return same;
}

function changesBetween(before, after) {
    const lines = (text) => (text === '' ? [] : text.trimEnd().split('\n'));

    return lineChanges(lines(before), lines(after));
}

function drawLines(changes) {
    const kinds = {'-': ['del', 'bad'], '+': ['ins', 'good']};

    return h('pre', {}, changes.map(([sign, line]) => {
        const [name, kind] = kinds[sign] ?? ['span'];

        return h(name, {class: kind}, `${sign} ${line}\n`);
    }));
}

/**
 * All lines of both texts.
 * @param {string} before
 * @param {string} after
 */
export function wholeTextDifference(before, after) {
    return drawLines(changesBetween(before, after));
}

/**
 * Only the lines that differ, and those near them.
 * @param {string} before
 * @param {string} after
 */
export function briefTextDifference(before, after) {
    const changes = changesBetween(before, after);
    const isShown = changes.map((_, i) =>
        changes.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some(([sign]) => sign !== ' '));

    return drawLines(changes.flatMap((change, i) => {
        if (isShown[i]) {
            return [change];
        }
        return i === 0 || isShown[i - 1] ? [[' ', '…']] : [];
    }));
}
