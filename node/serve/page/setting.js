/* One setting: #/setting/remote/hub shows, changes or deletes it, #/setting/remote makes a new one. */

import {address, link} from './addresses.js';
import {get, Refusal} from './calls.js';
import {button, form, formNamed, unavailable} from './controls.js';
import {facts, h, heading, path} from './elements.js';
import {dropSettingDraft, settingDraft, withSettingDraft} from './setting_drafts.js';
import {settingInputs, settingOf} from './setting_form.js';
import {SETTING_KINDS} from './setting_kinds.js';
import {foldedAnswer, retentionPreview, settingCells, settingYaml, waitingSettingLines} from './setting_parts.js';
import {reviewSetting} from './setting_review.js';
import {look, visit} from './visit.js';

/**
 * @typedef {Object} OpenedSetting
 * @property {string} noun
 * @property {string} name empty for a new one
 * @property {string} list of its kind in the API
 * @property {any[]} fields their description
 * @property {?string} version null if it does not exist
 * @property {Object<string, any>} stored as the API has it; empty if it does not exist
 * @property {Object<string, any>} given the same, spelled as in files
 * @property {string} [yaml]
 */

/* By place: a form keeps the state that it was opened with, so that the changes of others are noticed. */
const openedSettings = new WeakMap();

/** @type {import('./views.js').View} */
export const setting = {
    menu: 'settings',
    follows: ['quotas', 'access'],
    async load(place) {
        const [noun, ...rest] = place.rest.split('/'), name = rest.join('/');

        if (!Object.hasOwn(SETTING_KINDS, noun)) {
            throw new Refusal(404, {message: 'there is no such kind of setting'});
        }
        const [current, abilities] =
            await Promise.all([loadSetting(noun, name), get('config/abilities', {kind: noun})]);
        const able = abilities.settings.find((one) => one.name === name);
        const kept = openedSettings.get(place) ?? settingDraft(place)?.opened, opened = kept ?? current;

        if (name === '' && !abilities.kinds[noun]?.may_create) {
            throw new Refusal(403, {message: `you may not create ${SETTING_KINDS[noun].title.toLowerCase()}`});
        }
        if (name !== '' && !opened.version) {
            throw new Refusal(404, {message: `there is no ${SETTING_KINDS[noun].one} ${name} that you may see`});
        }
        /* A form outlasts its setting, so that nothing that was typed is lost. */
        const hasForm = able ? able.manages && !able.why_not_change : name === '' || Boolean(kept);

        if (hasForm) {
            openedSettings.set(place, opened);
        }
        return {opened: hasForm ? opened : current, newest: current.version, abilities, able, hasForm};
    },
    draw({opened, newest, abilities, able, hasForm}, place) {
        const {noun, name, yaml} = opened;
        const {title, one, purpose} = SETTING_KINDS[noun];

        return [
            path(link('#/settings', 'Settings'), link(address('settings', '', {tab: noun}), title)),
            heading(name || `New ${one}`, able?.manages && settingControls(opened, able)),
            h('p', {class: 'soft'}, purpose, hasForm && noun !== 'exception' && /* It has none of these. */
                ' Separate the items of a list with commas. Write durations like 12h or 30d, and sizes like 20GiB.'),
            waitingSettingLines(one, abilities.waiting.filter((change) => change.name === name)),
            newest !== opened.version && outdatedSettingLine(place, one, newest === null),
            hasForm && keptEditsLine(place),
            h('div', {class: 'setting'},
                hasForm ? withSettingDraft(settingForm(opened, abilities, place.query), opened, place)
                    : settingValues(opened, able),
                yaml && h('div', {}, h('h2', {}, 'As YAML'),
                    hasForm ? settingYaml(yaml, 'caisson apply -f FILE') : h('pre', {}, yaml),
                    noun === 'retention' &&
                        foldedAnswer('What it would remove now', () => retentionPreview({retention: name}))))
        ];
    }
};

/** @returns {Promise<OpenedSetting>} */
async function loadSetting(noun, name) {
    const {form: {list, fields}, settings: lists, documents, yaml, versions} = await get('config', {kind: noun});
    const at = documents.findIndex((one) => one.name === name);

    return {noun, name, list, fields, version: at < 0 ? null : versions[name], given: documents[at] ?? {},
        stored: lists[list].find((one) => one[fields[0].api] === name) ?? {}, yaml: yaml[at]};
}

function settingControls(opened, {why_not_change: whyNotChange, why_not_delete: whyNotDelete}) {
    return [
        SETTING_KINDS[opened.noun].control?.(opened.name),
        !whyNotChange && (whyNotDelete ? unavailable('Delete', whyNotDelete)
            : button('Delete', () => reviewSetting(opened, opened.name), 'danger'))
    ];
}

/* The redraw keeps the fields that the reader has touched (keep.js). */
function outdatedSettingLine(place, one, isDeleted) {
    const update = () => {
        const draft = settingDraft(place);

        if (draft) {
            draft.opened = null;
        }
        openedSettings.delete(place);
        look(visit);
    };

    return h('p', {class: 'setting-conflict wait', role: 'status'},
        `Someone else has ${isDeleted ? 'deleted' : 'changed'} this ${one} since you opened it. `,
        !isDeleted && button('Load their changes, and keep my edits', update));
}

/* Edits from an earlier visit must not pass for the stored values. */
function keptEditsLine(place) {
    const draft = settingDraft(place);
    const discard = () => {
        formNamed('setting')?.reset();
        dropSettingDraft(place);
        openedSettings.delete(place);
        visit.shown = '';
        look(visit);
    };

    return draft && draft.began !== place &&
        h('p', {class: 'wait', role: 'status'}, 'This form has your unsaved edits. ', button('Discard them', discard));
}

function settingValues({given}, able) {
    return h('div', {},
        facts(...Object.entries(settingCells(given)).filter(([label]) => label !== 'Kind')),
        able?.why_not_change && h('p', {class: 'after'}, unavailable('Change or delete', able.why_not_change)));
}

function settingForm(opened, abilities, query) {
    const {noun, name, given, stored} = opened;
    const {reserved_fields: reserved, may_choose_owner: mayChooseOwner, owners} = abilities;
    const fields = opened.fields.filter((one) => !reserved.includes(one.name))
        .map((one) => (one.name === 'owner' && !mayChooseOwner ? leadsOwnerField(one, name, owners) : one));
    const review = (typed) => { reviewSetting(opened, typed.name.trim(), settingOf(fields, given, stored, typed)); };

    return form('setting', 'Review changes', review,
        settingInputs(noun, fields, name ? given : proposedSetting(noun, owners, query)));
}

function leadsOwnerField(described, name, owners) {
    return name || owners.length === 1 ? {...described, isFixed: true, hint: 'Only an administrator can change it'}
        : {...described, words: owners.join(' '), hint: 'The team that manages it'};
}

/* The first values of a new setting. query: a blocked promotion names the repositories of its exception. */
function proposedSetting(noun, owners, query) {
    const owner = owners.length === 1 ? owners[0] : undefined;

    return {owner, repositories: {exception: query.repositories, webhook: owner}[noun]};
}
