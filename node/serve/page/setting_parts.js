/* The parts that the lists of settings share with the view of one setting. */

import {address, link} from './addresses.js';
import {call, part} from './calls.js';
import {button, copyable, folded} from './controls.js';
import {act, say, whyNot} from './decisions.js';
import {h, onlyThere, table} from './elements.js';
import {bytes, code, count} from './formats.js';
import {settingLabel, settingText} from './setting_form.js';

const PREVIEW_TAGS = 20;

/**
 * The values of a setting by their labels: {keep: {newest: 5}} becomes {'Keep: newest': '5'}.
 * @param {?Object<string, any>} members
 * @returns {Object<string, string>}
 */
export function settingCells(members) {
    return Object.fromEntries(Object.entries(members ?? {}).flatMap(([key, value]) => (value?.constructor === Object
        ? Object.entries(value).map(([inner, one]) => [`${settingLabel(key)}: ${inner}`, settingText(one)])
        : [[settingLabel(key), settingText(value)]])));
}

/**
 * Links to the votes that changes of settings wait for.
 * @param {string} one the kind's name in a sentence
 * @param {{name: string, author: string, pipeline: string, revision: string}[]} waiting
 */
export function waitingSettingLines(one, waiting) {
    return waiting.map(({name, author, pipeline: voting, revision}) => h('p', {class: 'after'},
        link(address('pipeline', voting, {revision}),
            `The ${one} ${name}, as ${author} proposed it, is waiting for approval in the pipeline ${voting}`)));
}

/**
 * A button that sends a test event to the stored URL, and says how the receiver responded.
 * @param {string} name of the webhook
 */
export function webhookTestButton(name) {
    return button('Send a test', async () => {
        const test = await act('POST', `webhooks/${part(name)}/test`);

        if (test) {
            say(test.delivered ? `The receiver of ${name} responded with ${test.status} in ${test.milliseconds} ms.`
                : `The test of ${name} was not delivered: ${test.error}`, test.delivered ? 'good' : 'bad');
        }
    });
}

/**
 * The first tags that retention would remove now.
 * @param {Object<string, string>} query of /retention-preview
 * @param {Object} [rule] as if it were saved
 */
export async function retentionPreview(query, rule) {
    const {remove, tags, removes, bytes: freed, is_complete: isComplete} = await call(rule ? 'POST' : 'GET',
        `retention-preview?${new URLSearchParams({...query, n: String(PREVIEW_TAGS)})}`, rule);
    const repositories = [...new Set(remove.map((one) => one.repository))];
    const tagsOf = (name) => remove.filter((one) => one.repository === name).map((one) => one.tag).join(', ');

    return [
        h('p', {class: tags > 0 && 'wait'}, rule || query.without ? 'Retention then removes ' : 'This removes ',
            !isComplete && 'at least ', count(tags, 'tag'),
            rule && removes < tags && ` (${removes.toLocaleString()} by this rule)`,
            tags > 0 && `, and frees ${bytes(freed)}`, '.'),
        remove.length > 0 &&
            table(['repository', 'tags'], repositories.map((name) => [name, tagsOf(name)]), 'difference'),
        tags > remove.length && h('p', {class: 'soft'}, `These are the first ${remove.length}.`)
    ];
}

/**
 * @param {string} yaml
 * @param {string} command that reads or writes it
 */
export function settingYaml(yaml, command) {
    return [h('pre', {}, yaml), copyable(command), h('p', {class: 'after soft'},
        'If you keep your settings in Git, change them there. Otherwise the next ', code('caisson apply'),
        ' reverts the changes that you make here.')];
}

/**
 * Like folded(), for what is costly: it asks each time that it is opened.
 * @param {string} title
 * @param {() => Promise<any[]>} load
 */
export function foldedAnswer(title, load) {
    const answer = h('div', {});
    const details = folded(title, answer);
    const refused = (error) => [h('p', {class: 'bad'}, whyNot(error))];

    details.addEventListener('toggle', async () => {
        if (details.open) {
            answer.replaceChildren(h('p', {class: 'soft'}, 'Loading…'));
            answer.replaceChildren(...onlyThere(await load().catch(refused)));
        }
    });
    return details;
}
