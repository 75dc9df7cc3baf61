/* The fields of any kind of settings, made from its description (GET /config?kind=), and the way back from them. */

import {h} from './elements.js';

/* Where the name in files is no plain label. */
const SETTING_LABELS = {
    url: 'URL', url_secret: 'File with the URL', max_bytes: 'Size limit', max_tags: 'Tag limit', bytes: 'Size limit',
    auth_hosts: 'Login hosts', database_max_age: 'Oldest database', push: 'Pushes go to', fresh: 'Fresh for',
    fixed: 'Fixed tags', direct: 'Direct pulls', undo: 'Undo for', pulled: 'Pulled within', within: 'Pushed within',
    secret: 'File with the secret', credentials: 'File with the credentials'
};
/* Where the description speaks of files, or says nothing. */
const SETTING_HINTS = {
    'Its name': 'It cannot be changed later',
    'False: only promotions take its images': 'If not, only promotions take its images',
    'Events wait; if omitted, it stays as it is': 'Events wait',
    'The receiver; an export has only its host': 'The receiver. Once it is saved, only its host is shown'
};

/**
 * The label of a field.
 * @param {string} name in files
 */
export function settingLabel(name) {
    return SETTING_LABELS[name] ?? name.charAt(0).toUpperCase() + name.slice(1).replaceAll('_', ' ');
}

/**
 * A value as it is typed.
 * @param {any} value
 * @returns {string}
 */
export function settingText(value) {
    if (Array.isArray(value)) {
        return value.join(', ');
    }
    return typeof value === 'object' ? JSON.stringify(value) : String(value ?? '');
}

/**
 * The inputs for a document. They are named as in files: "keep.newest".
 * @param {any[]} fields their description
 * @param {Object<string, any>} given
 * @param {string} [prefix]
 * @returns {HTMLElement}
 */
export function settingFields(fields, given, prefix = '') {
    return h('div', {class: 'fields'}, fields.map((one) => (one.fields
        ? h('fieldset', {}, h('legend', {}, one.about),
            settingFields(one.fields, given[one.name] ?? {}, `${prefix}${one.name}.`))
        : settingField(one, given[one.name], prefix + one.name))));
}

function settingField(described, value, name) {
    const label = name === 'name' && described.api === 'repositories' ? 'Repositories' : settingLabel(described.name);
    const input = settingInput(described, value, {name, 'aria-describedby': `about-${name}`});

    return h('div', {},
        described.type === 'bool' ? h('label', {class: 'tick'}, input, label) : h('label', {}, label, input),
        h('small', {id: `about-${name}`}, SETTING_HINTS[described.about] ?? described.about));
}

function settingInput({type, about, words, default: usual}, value, attributes) {
    const text = settingText(value);

    if (type === 'bool') {
        return h('input', {...attributes, type: 'checkbox', checked: value ?? usual});
    }
    if (type === 'text' && words) {
        return h('select', attributes, [...usual ? [] : [''], ...words.split(' ')].map((word) =>
            h('option', {value: word, selected: word === (value ?? usual)}, word || 'none')));
    }
    if (about.endsWith('as PEM')) {
        return h('textarea', {...attributes, rows: 4, spellcheck: 'false'}, text);
    }
    return h('input', {...attributes, value: text, autocomplete: 'off', spellcheck: 'false',
        placeholder: attributes.name === 'claims' ? '{"team": ["shop/**"]}' : settingText(usual || ''),
        required: attributes.name === 'name', readonly: attributes.name === 'name' && value !== undefined});
}

/**
 * The object for the API. What was not touched stays exactly as it is, and what is empty has its default.
 * @param {any[]} fields their description
 * @param {Object<string, any>} given the document that the form began with
 * @param {Object<string, string>} typed
 * @param {string} [prefix]
 * @returns {Object<string, any>}
 */
export function settingOf(fields, given, typed, prefix = '') {
    return Object.fromEntries(fields.map((one) => {
        const name = prefix + one.name;
        const inner = one.fields && settingOf(one.fields, given[one.name] ?? {}, typed, `${name}.`);

        if (inner) {
            return [one.api, Object.keys(inner).length > 0 ? inner : undefined];
        }
        return [one.api, settingValue(one, given[one.name], typed[name])];
    }).filter(([, value]) => value !== undefined));
}

/* What does not fit the type is sent as text, so that the API says what is wrong with it. */
function settingValue({type, default: usual}, before, typed) {
    if (type === 'bool') {
        return typed === undefined && usual === undefined ? undefined : typed !== undefined;
    }
    const text = typed.trim();

    if (text === settingText(before).trim()) {
        return before;
    }
    if (text === '') {
        return undefined;
    }
    if (type === 'texts') {
        return text.split(/[\s,]+/).filter(Boolean);
    }
    try {
        return (type === 'number' && /^\d+$/.test(text)) || (type === 'any' && text.startsWith('{'))
            ? JSON.parse(text) : text;
    } catch {
        return text;
    }
}
