/* Where a promotion stands: the images that fail, and what it waits for after a decision. */

import {withLinks} from './addresses.js';
import {isClosed} from './changes.js';
import {folded} from './controls.js';
import {sentence} from './decisions.js';
import {h} from './elements.js';
import {count} from './formats.js';

const FAILURES_SHOWN = 5; /* The others are folded. */

/**
 * A line for each failure, with the service, its tag, the check and the reason.
 * @param {{image: string, short: string, detail?: string}[]} failures from the API
 */
export function failureList(failures) {
    const list = (some) => h('ul', {class: 'failures'}, some.map(({image, short, detail}) =>
        h('li', {}, h('b', {}, image), ': ', withLinks(detail ?? short))));
    const more = failures.slice(FAILURES_SHOWN);

    return [list(failures.slice(0, FAILURES_SHOWN)),
        more.length > 0 && folded(count(more.length, 'more line'), list(more))];
}

/**
 * A sentence about a promotion in the answer to a decision.
 * @param {any} found
 */
export function standing({to, you, gates, summary, commit_error: error}) {
    const waits = (gates ?? []).filter(isClosed).map(({id, short}) => `${id} (${short})`);

    if (error) {
        return `The promotion to ${to} could not be committed: ${error}.`;
    }
    return you && waits.length > 0 ? `The promotion to ${to} still waits for ${waits.join(', ')}.`
        : `${sentence(summary)}.`;
}
