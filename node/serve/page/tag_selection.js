/* The tags that the reader has selected in a repository. The selection outlasts filters and pages, and is always shown
 * in full. */

import {button} from './controls.js';
import {say} from './decisions.js';
import {h} from './elements.js';
import {breakable, count} from './formats.js';
import {askToDeleteTags} from './tag_deletion.js';
import {me} from './visit.js';

/** @type {Map<string, string>} Each tag with the digest that the reader saw. */
const selectedTags = new Map();
let selectedIn = '', selectedBy = null;

/* It ends when the reader leaves the repository, so that it cannot surprise anybody later. */
addEventListener('hashchange', () => {
    if (location.hash.split('?')[0] !== selectedIn) {
        selectedTags.clear();
    }
});

/**
 * A checkbox that selects a tag. A tag that has moved to another image is no longer selected.
 * @param {{tag: string, digest: string, is_match: boolean}} entry
 */
export function tagSelector({tag, digest, is_match: isMatch}) {
    if (selectedTags.get(tag) !== digest) {
        selectedTags.delete(tag);
    }
    return h('input', {type: 'checkbox', name: 'selected', value: tag, 'aria-label': `Select ${tag}`,
        'data-digest': digest, 'data-match': isMatch,
        onchange: ({target}) => selectBoxes([target], target.checked)});
}

/**
 * Puts the controls for all selected tags before the table. Their names follow it, so that its rows do not move while
 * the reader selects them.
 * @param {string} name the repository's
 * @param {string | false} allLabel for a checkbox that selects the matching tags of this page; false: it has none
 * @param {HTMLElement} content the table
 */
export function withSelection(name, allLabel, content) {
    const onchange = ({target: {checked}}) => {
        selectBoxes(tagBoxes(checked ? '[data-match]' : ''), checked);
        document.querySelectorAll('details:has([name=selected]:checked)').forEach((one) =>
            one.setAttribute('open', ''));
    };
    const remove = () => (selectedTags.size > 0 ? askToDeleteTags(name, [...selectedTags], unselectTag)
        : say('Select the tags that you want to delete.', 'bad'));

    if (selectedBy !== me) { /* The session has ended meanwhile. */
        selectedTags.clear();
    }
    queueMicrotask(showSelection); /* After the redraw, which may have brought other tags. */
    return [
        (allLabel || selectedTags.size > 0) && h('div', {class: 'actions selection'},
            allLabel && h('label', {class: 'tick'}, h('input', {type: 'checkbox', name: 'all', onchange}), allLabel),
            button('Delete selected tags', remove, 'danger')),
        content,
        h('div', {class: 'selected-tags'})];
}

/** @returns {HTMLInputElement[]} */
function tagBoxes(css = '') {
    return [...document.querySelectorAll(`input[name=selected]${css}`)].filter((box) =>
        box instanceof HTMLInputElement);
}

function selectBoxes(boxes, isSelected) {
    selectedIn = location.hash.split('?')[0];
    selectedBy = me;
    for (const box of boxes) {
        if (isSelected) {
            selectedTags.set(box.value, box.dataset.digest);
        } else {
            selectedTags.delete(box.value);
        }
    }
    showSelection();
}

function unselectTag(tag) {
    selectedTags.delete(tag);
    showSelection();
}

function clearSelection() {
    selectedTags.clear();
    showSelection();
}

function showSelection() {
    const all = document.querySelector('input[name=all]');
    const chip = (tag) => h('button', {type: 'button', class: 'quiet', 'aria-label': `Unselect ${tag}`,
        onclick: () => unselectTag(tag)}, breakable(tag), '\u00a0×');

    for (const box of tagBoxes()) {
        box.checked = selectedTags.has(box.value);
    }
    if (all instanceof HTMLInputElement) {
        all.checked = tagBoxes('[data-match]').every((box) => box.checked);
        all.indeterminate = !all.checked && tagBoxes(':checked').length > 0;
    }
    document.querySelector('.selected-tags')?.replaceChildren(...selectedTags.size === 0 ? [] : [
        h('p', {}, h('b', {}, `${count(selectedTags.size, 'tag')} selected`), ' ',
            button('Clear the selection', clearSelection, 'quiet')),
        h('div', {}, [...selectedTags.keys()].map(chip))]);
}
