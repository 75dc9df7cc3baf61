/* Downloads the report of a stage for auditors. The node signs and renders it page by page. */

import {get, part} from './calls.js';
import {choice, field} from './controls.js';
import {say, sayWhyNot} from './decisions.js';
import {buttonWithDialog} from './dialog.js';
import {h} from './elements.js';
import {saveFile} from './export.js';
import {code, count} from './formats.js';

/**
 * @param {string} pipeline
 * @param {string} name of the stage
 */
export function reportButton(pipeline, name) {
    return buttonWithDialog('Report', {
        title: `Download the report of ${name}`,
        preview: () => h('p', {}, 'The report lists each release with its approvals, checks, scans, exceptions and ' +
            'overrides. Auditors verify the JSON with ', code('caisson stage verify'), '.'),
        fields: [
            field('First day (UTC)', {type: 'date', name: 'since', required: true}),
            field('First day that is not included (UTC, optional)', {type: 'date', name: 'until'}),
            choice('Format', 'format', [['json', 'Signed JSON'], ['html', 'Readable HTML']])],
        verb: 'Download',
        action: (values) => downloadReport(pipeline, name, values).catch(sayWhyNot)
    });
}

/* Nothing is saved before the last page has arrived. */
async function downloadReport(pipeline, name, {since, until, format}) {
    const route = `environments/${part(name)}/report`, html = format === 'html', texts = [];
    let answer;

    do {
        answer = await get(route, {pipeline, html, ...(answer ? {after: answer.next} : {since, until})});
        texts.push(html ? answer.html : `${texts.length === 0 ? '[' : ','}\n${JSON.stringify(answer.page)}`);
    } while (answer.next);
    const {releases, cut, hidden, unguarded, checks_lost: lost, is_complete: hasAllReleases} = answer.totals;
    const isComplete = hasAllReleases && !lost;

    saveFile(`${pipeline}-${name}-${since}${isComplete ? '' : '-incomplete'}.${format}`,
        html ? texts : [...texts, '\n]\n']);
    say(isComplete ? `The report is complete, with ${count(releases, 'release')}.`
        : `The report is incomplete. It has ${count(releases, 'release')}.` +
            (cut + hidden > 0
                ? ` It lacks ${cut} that were removed from the history, and ${hidden} that you may not see.`
                : '') + (unguarded > 0 ? ' Images may have entered the stage without a promotion.' : '') +
            (lost > 0 ? ` It lacks the reporter and link of ${count(lost, 'check')}.` : ''),
    isComplete ? 'good' : 'wait');
    return true;
}
