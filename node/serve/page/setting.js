/* One setting: #/setting/remote/hub changes or deletes it, #/setting/remote makes a new one. */

import {address, link} from './addresses.js';
import {call, get, Refusal} from './calls.js';
import {button, copyable, folded, form} from './controls.js';
import {act, say, sentence, warningLines, whyNot} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, heading, onlyThere, path, table} from './elements.js';
import {bytes, code, count} from './formats.js';
import {settingInputs, settingLabel, settingOf, settingText} from './setting_form.js';
import {SETTING_KINDS} from './settings.js';

const PREVIEW_TAGS = 20;

/* By place: a form keeps the state that it was opened with, so that the changes of others are noticed. */
const openedSettings = new WeakMap();

/** @type {import('./views.js').View} */
export const setting = {
    menu: 'settings',
    follows: [],
    async load(place) {
        if (!openedSettings.has(place)) {
            const [noun, ...name] = place.rest.split('/');

            openedSettings.set(place, await loadSetting(noun, name.join('/'), place.query));
        }
        await get('session'); /* An ended login is noticed before the reader saves. */
        return openedSettings.get(place);
    },
    draw(opened) {
        const {noun, name, fields, given, yaml} = opened;
        const {title, one, purpose} = SETTING_KINDS[noun];
        const review = (typed) => { reviewSetting(opened, typed.name.trim(), settingOf(fields, given, typed)); };

        return [
            path(link('#/settings', 'Settings'), link(address('settings', '', {tab: noun}), title)),
            heading(name || `New ${one}`, name !== '' && button('Delete', () => reviewSetting(opened, name), 'danger')),
            h('p', {class: 'soft'}, purpose, noun !== 'exception' && /* It has none of these. */
                ' Separate the items of a list with commas. Write durations like 12h or 30d, and sizes like 20GiB.'),
            h('div', {class: 'setting'},
                form('setting', 'Review changes', review, settingInputs(noun, fields, given)),
                yaml && h('div', {}, h('h2', {}, 'As YAML'), settingYaml(yaml, 'caisson apply -f FILE'),
                    noun === 'retention' &&
                        foldedAnswer('What it would remove now', () => retentionPreview({retention: name}))))
        ];
    }
};

async function loadSetting(noun, name, query) {
    if (!Object.hasOwn(SETTING_KINDS, noun)) {
        throw new Refusal(404, {message: 'there is no such kind of setting'});
    }
    const {form: {fields}, documents, yaml} = await get('config', {kind: noun});
    const at = documents.findIndex((one) => one.name === name);

    if (name !== '' && at < 0) {
        throw new Refusal(404, {message: `there is no ${SETTING_KINDS[noun].one} ${name}`});
    }
    const proposed = noun === 'exception' ? {repositories: query.repositories} : {}; /* From a blocked promotion. */

    return {noun, name, fields, given: documents[at] ?? proposed, yaml: yaml[at]};
}

/* --- changing ----------------------------------------------------------------------------------------------------- */

/* Shows the difference, and then makes exactly that. Without wanted, the setting is deleted. */
function reviewSetting(opened, name, wanted) {
    const {noun} = opened;
    const verb = !wanted ? 'Delete' : opened.name ? 'Save' : 'Create';
    let request;

    confirmAction({
        title: `${verb} the ${SETTING_KINDS[noun].one} ${name}?`,
        verb,
        isDestructive: !wanted,
        async preview() {
            request = await settingRequest(opened, name, wanted);
            const {changes, digest, patterns = []} = await call('POST', 'config?as=documents',
                {...request, revision: undefined});

            if (changes.length === 0) {
                throw new Refusal(400, {message: 'nothing would change'});
            }
            request = {...request, digest};
            const trial = await call('POST', 'dry-run/config', request), {waits} = trial;

            return [
                changes.map((change) => settingDifference(change, changes.length > 1)),
                noun === 'retention' && await retentionPreview(wanted ? {} : {without: name}, wanted),
                patterns.map(({message}) => h('p', {class: 'wait'}, message)),
                warningLines(trial),
                waits && h('p', {class: 'wait'}, `This change needs approval in the pipeline ${waits.pipeline}.`)
            ];
        },
        async action() {
            const answer = await act('POST', 'config', request);
            const waits = answer?.changes.find((one) => one.waits)?.waits;

            if (answer) {
                /* After the listener of main.js, which empties the notice. */
                addEventListener('hashchange', () => say(waits ? sentence(waits.message) : 'Done.',
                    waits ? 'wait' : 'good'), {once: true});
                location.hash = address('settings', '', {tab: noun});
            }
            return answer;
        }
    });
}

/* The body for POST /config. With the digest of its plan, the API refuses it if the changes are no longer those. */
async function settingRequest({noun, yaml: before}, name, wanted) {
    const {revision, settings: lists, form: {list, fields}, documents, yaml} = await get('config', {kind: noun});

    if (yaml[documents.findIndex((one) => one.name === name)] !== before) {
        throw new Refusal(409, {message: before
            ? 'someone else has changed it since you opened it. Reload the page to see the current values'
            : `there is already a ${SETTING_KINDS[noun].one} ${name}. Choose another name, or edit the existing one`});
    }
    if (wanted) {
        return {revision, settings: {[list]: [wanted]}};
    }
    /* Pruning stops at owners, and nodes that have no owners do not know remove. */
    return lists[list].some((one) => one.owner) ? {revision, settings: {}, remove: {[list]: [name]}}
        : {revision, prune: true, settings: {[list]: lists[list].filter((one) => one[fields[0].api] !== name)}};
}

/* {keep: {newest: 5}} becomes {'Keep: newest': '5'}. */
function settingCells(members) {
    return Object.fromEntries(Object.entries(members ?? {}).flatMap(([key, value]) => (value?.constructor === Object
        ? Object.entries(value).map(([inner, one]) => [`${settingLabel(key)}: ${inner}`, settingText(one)])
        : [[settingLabel(key), settingText(value)]])));
}

function settingDifference({kind, name, before, after}, isOneOfSeveral) {
    const sides = [before, after].filter(Boolean).map(settingCells);
    const labels = Object.keys(Object.assign({}, ...sides))
        .filter((label) => sides.length === 1 || sides[0][label] !== sides[1][label]);

    return [
        isOneOfSeveral && h('p', {}, h('b', {}, `${settingLabel(kind)}: ${name}`)),
        table(['setting', before && 'now', after && 'new'].filter(Boolean), labels.map((label) =>
            [label, ...sides.map((side) => side[label] ?? h('span', {class: 'soft'}, 'not set'))]), 'difference')
    ];
}

/* --- parts of both views of settings ------------------------------------------------------------------------------ */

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
