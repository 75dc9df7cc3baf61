/* The tab of a Helm chart that shows its values.yaml. */

import {get, part, Refusal} from './calls.js';
import {button, copyable} from './controls.js';
import {sentence} from './decisions.js';
import {empty, h} from './elements.js';
import {saveFile} from './export.js';
import {icon} from './icons.js';
import {chartSource} from './pull_commands.js';

/** @param {any} found the chart */
export async function loadValues(found) {
    try {
        return {...await get(`repositories/${part(found.repository)}/images/${found.digest}/values`),
            source: chartSource(found)};
    } catch (error) {
        if (error instanceof Refusal && [400, 403, 404].includes(error.status)) {
            return {problem: error.message};
        }
        throw error;
    }
}

/**
 * @param {any} values from loadValues()
 * @param {string} stem for the name of the file
 */
export function valuesTab({text, is_cut: isCut, source, problem}, stem) {
    if (!text) {
        return empty('No values to show', problem ? sentence(problem) : 'The file values.yaml is empty.');
    }
    return [
        isCut ? [h('p', {class: 'wait'}, 'The file is too long to show in full. This command prints it:'),
            copyable(`helm show values ${source}`)]
            : h('p', {class: 'actions'},
                button([icon('download'), 'Download values.yaml'], () => saveFile(`${stem}-values.yaml`, text))),
        h('pre', {}, text)];
}
