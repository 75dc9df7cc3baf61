/* The fields of any kind of settings, made from its description (GET /config?kind=), and the way back from them. */

import {folded} from './controls.js';
import {h} from './elements.js';

/* Where the name in files is no plain label. */
const SETTING_LABELS = {
    url: 'URL', url_secret: 'File with the URL', max_bytes: 'Size limit', max_tags: 'Tag limit', bytes: 'Size limit',
    auth_hosts: 'Authentication hosts', database_max_age: 'Maximum database age', push: 'Push target',
    fresh: 'Cache tags for', fixed: 'Fixed tags', direct: 'Direct pulls', undo: 'Undo period',
    pulled: 'Pulled within', within: 'Pushed within', gone: 'Keep tags deleted upstream for',
    secret: 'File with the secret', credentials: 'File with the credentials'
};
/* Hints by the name of the field, where the API's description is about files or is too short for a form. */
const SETTING_HINTS = {
    name: 'You cannot change the name later',
    direct: 'If this is off, only promotions can use the images of this remote',
    paused: 'Events are queued while the webhook is paused',
    url: 'The URL of the receiver. After you save it, only its host is shown',
    owner: 'The team that manages it, as a pattern such as */shop/**. Without one, only administrators do'
};
/* What the empty entry of a choice means. */
const EMPTY_CHOICES = {preset: 'detect from the upstream URL', owner: 'the one that fits its repositories'};
/* The API keeps the stored value of these fields if they are omitted, so emptying one must state the default. */
const KEPT_FIELDS = ['deny', 'owner', 'undo'];
/* For kinds with many fields: the ones that are always shown. */
const MAIN_FIELDS = {remote: ['name', 'preset', 'upstream', 'credentials']};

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
 * The content of a setting's form. Rarely used fields are folded away, unless they have a value.
 * @param {string} noun
 * @param {any[]} fields their description; the view may add a hint, and isFixed for one that is read-only
 * @param {Object<string, any>} given
 */
export function settingInputs(noun, fields, given) {
    const isShown = ({name}) => !MAIN_FIELDS[noun] || MAIN_FIELDS[noun].includes(name) || name in given;
    const advanced = fields.filter((one) => !isShown(one));

    return [settingFields(fields.filter(isShown), given),
        advanced.length > 0 && folded('Advanced settings', settingFields(advanced, given))];
}

/**
 * The inputs for a document. They are named as in files: "keep.newest".
 * @param {any[]} fields their description
 * @param {Object<string, any>} given
 * @param {string} [prefix]
 * @returns {HTMLElement}
 */
function settingFields(fields, given, prefix = '') {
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
        h('small', {id: `about-${name}`},
            described.hint || (described.api !== 'repositories' && SETTING_HINTS[name]) || described.about));
}

function settingInput({type, about, words, isFixed, default: usual}, value, attributes) {
    const text = settingText(value);

    if (type === 'bool') {
        return h('input', {...attributes, type: 'checkbox', checked: value ?? usual});
    }
    if (type === 'text' && words) {
        const chosen = value ?? usual ?? '';

        return h('select', attributes, [...new Set([...usual ? [] : [''], ...words.split(' '), chosen])].map((word) =>
            h('option', {value: word, selected: word === chosen},
                word || (EMPTY_CHOICES[attributes.name] ?? 'none'))));
    }
    if (about.includes('PEM')) {
        return h('textarea', {...attributes, rows: 4, spellcheck: 'false'}, text);
    }
    return h('input', {...attributes, value: text, autocomplete: 'off', spellcheck: 'false',
        placeholder: attributes.name === 'claims' ? '{"team": ["shop/**"]}' : settingText(usual || ''),
        required: attributes.name === 'name',
        readonly: isFixed || (attributes.name === 'name' && value !== undefined)});
}

/**
 * The object for the API: the stored one, with the fields that the reader has changed. So it keeps what the form does
 * not show, or cannot show exactly. An emptied field has its default.
 * @param {any[]} fields the description of those in the form
 * @param {Object<string, any>} given the document that the form began with
 * @param {Object<string, any>} stored the same, as the API has it
 * @param {Object<string, string>} typed
 * @param {string} [prefix]
 * @returns {Object<string, any>}
 */
export function settingOf(fields, given, stored, typed, prefix = '') {
    const changed = fields.map((one) => {
        const name = prefix + one.name;
        const inner = one.fields &&
            settingOf(one.fields, given[one.name] ?? {}, stored[one.api] ?? {}, typed, `${name}.`);

        if (inner) {
            return [one.api, Object.keys(inner).length > 0 ? inner : undefined];
        }
        return [one.api,
            isAsGiven(one, given[one.name], typed[name]) ? stored[one.api] : settingValue(one, typed[name])];
    });

    return Object.fromEntries(Object.entries({...stored, ...Object.fromEntries(changed)})
        .filter(([, value]) => value !== undefined));
}

function isAsGiven({type, words, default: usual}, before, typed) {
    /* Inputs drop line breaks, and text areas convert them. */
    const plain = (text) => text.replace(/[\r\n]/g, '').trim();

    return type === 'bool' ? (typed !== undefined) === Boolean(before ?? usual)
        : plain(typed) === plain(settingText(type === 'text' && words ? before ?? usual : before));
}

/* What does not fit the type is sent as text, so that the API says what is wrong with it. */
function settingValue({name, type, default: usual}, typed) {
    if (type === 'bool') {
        return typed === undefined && usual === undefined ? undefined : typed !== undefined;
    }
    const text = typed.trim();

    if (text === '') {
        return KEPT_FIELDS.includes(name) ? usual : undefined;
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
