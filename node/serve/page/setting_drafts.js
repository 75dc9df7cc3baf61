/* The unsaved edits of settings' forms. They outlast visits to other views, but only in memory: a form may hold a
 * secret URL, and the end of a session must leave nothing (session.js). */

import {isEdited, keepFields} from './keep.js';

/**
 * By address. opened is what the edits are based on, so that the changes of others are still noticed.
 * @type {Map<string, {form: HTMLElement, opened: ?import('./setting.js').OpenedSetting, began: any}>}
 */
const settingDrafts = new Map();

function settingDraftKey({rest, query}) {
    return JSON.stringify([rest, query]);
}

/**
 * The draft for a place, if there is one. Its member began is the place of the visit in which the edits began.
 * @param {any} place
 */
export function settingDraft(place) {
    return settingDrafts.get(settingDraftKey(place));
}

/** @param {any} place */
export function dropSettingDraft(place) {
    settingDrafts.delete(settingDraftKey(place));
}

/**
 * Fills a new form with the draft of its place, and keeps the draft up to date. Returns the form.
 * @param {HTMLElement} form
 * @param {import('./setting.js').OpenedSetting} opened
 * @param {any} place
 */
export function withSettingDraft(form, opened, place) {
    const draft = settingDraft(place);
    const note = () => {
        if (isEdited(form)) {
            settingDrafts.set(settingDraftKey(place), {form, opened, began: settingDraft(place)?.began ?? place});
        } else {
            dropSettingDraft(place);
        }
    };

    if (draft) {
        keepFields(draft.form)(form);
        form.querySelectorAll('details').forEach((one) => { one.open ||= isEdited(one); });
        note();
    }
    form.addEventListener('input', note);
    form.addEventListener('change', note);
    return form;
}
