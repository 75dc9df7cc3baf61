/* Tables as files for spreadsheets. */

import {button} from './controls.js';
import {sayWhyNot} from './decisions.js';
import {h, showControls} from './elements.js';
import {icon} from './icons.js';

/* A spreadsheet takes a cell for a formula by its first sign, also after spaces. An apostrophe makes it text. */
function csvCell(value) {
    const text = showControls(String(value ?? ''));
    const isFormula = typeof value !== 'number' && /^(\s*[-=+@＝＋－＠]|[\t\r\n])/.test(text);

    return `"${isFormula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/**
 * Has the browser save a text as a file.
 * @param {string} fileName
 * @param {string | string[]} text
 */
export function saveFile(fileName, text) {
    const href = URL.createObjectURL(new Blob([text].flat(), {type: 'application/octet-stream'}));

    h('a', {href, download: fileName}).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/**
 * A button that saves a table as CSV (RFC 4180). The byte order mark tells Excel that it is UTF-8.
 * @param {string} fileName
 * @param {string[]} heads
 * @param {() => Promise<(string|number|null|undefined)[][]>} rows
 */
export function exportButton(fileName, heads, rows) {
    return button([icon('download'), 'Export CSV'], async () => {
        try {
            const lines = [heads, ...await rows()].map((row) => `${row.map(csvCell).join(',')}\r\n`);

            saveFile(fileName, `\ufeff${lines.join('')}`);
        } catch (error) {
            sayWhyNot(error);
        }
    });
}
