/* Buttons and forms. A button changes something, a link goes somewhere. A view has one "main" button at most; what
 * destroys is "danger". */

import {address, placeOf} from './addresses.js';
import {endForm, say, sentence} from './decisions.js';
import {h} from './elements.js';
import {icon} from './icons.js';

/**
 * kind: main, danger or quiet.
 * @param {any} text
 * @param {(event: any) => any} onclick
 * @param {string} [kind]
 */
export function button(text, onclick, kind) {
    return h('button', {type: 'button', class: kind, onclick}, text);
}

/**
 * Stands for a button or a link that cannot work now. The reason is text beside it, since phones show no tooltips.
 * @param {any} text
 * @param {string} why from the server
 */
export function unavailable(text, why) {
    return h('span', {class: 'unavailable'}, h('button', {type: 'button', disabled: true}, text), ' ',
        h('small', {}, sentence(why)));
}

/**
 * A line to copy. Over plain HTTP, browsers give pages no clipboard, so the line is selected instead.
 * @param {string} text
 */
export function copyable(text) {
    const line = h('code', {}, text.split(/(?<=[/:@])/).map((part) => [part, h('wbr', {})]));
    const label = h('span', {}, 'Copy');
    const copy = button([icon('copy'), label], async () => {
        if (navigator.clipboard) {
            await navigator.clipboard.writeText(text);
            label.textContent = 'Copied';
            setTimeout(() => { label.textContent = 'Copy'; }, 1500);
        } else {
            getSelection()?.selectAllChildren(line);
        }
    }, 'quiet');

    return h('div', {class: 'copy'}, line, copy);
}

/**
 * attributes: those of the input. name is required, so that typed text survives a redraw.
 * @param {any} label
 * @param {Object<string, any>} attributes
 */
export function field(label, attributes) {
    return h('label', {}, label, h('input', attributes));
}

/**
 * A list to choose from. An option is a text, or a value and its text.
 * @param {any} label
 * @param {string} name
 * @param {(string | string[])[]} options
 * @param {string} [chosen]
 */
export function choice(label, name, options, chosen) {
    return h('label', {}, label, h('select', {name}, options.map((option) => {
        const [value, text] = Array.isArray(option) ? option : [option, option];

        return h('option', {value, selected: value === chosen}, text);
    })));
}

/**
 * A form with its submit button: action gets the fields' values by their names. If it returns a value, the request has
 * succeeded and the form is emptied. Otherwise it keeps the input and shows the refusal. name must be unique in the
 * view.
 * @param {string} name
 * @param {any} text
 * @param {(values: any) => any} action
 * @param {...any} content
 */
export function form(name, text, action, ...content) {
    const onsubmit = async (event) => {
        event.preventDefault();
        say('');
        const isDone = await action(Object.fromEntries(new FormData(event.target)));

        endForm(name, isDone);
    };

    return h('form', {name, onsubmit}, ...content, refusalLine(),
        h('p', {class: 'actions'}, h('button', {class: 'main'}, text)));
}

/**
 * @param {string} name
 * @returns {any} the form, or null; its fields are its properties
 */
export function formNamed(name) {
    return document.forms.namedItem(name);
}

/** The line in which a form shows why a request was refused. */
export function refusalLine() {
    return h('p', {class: 'refusal bad', role: 'alert'});
}

/**
 * Rarely needed content, behind a line that opens.
 * @param {any} title
 * @param {...any} content
 */
export function folded(title, ...content) {
    return h('details', {}, h('summary', {}, title), ...content);
}

/**
 * Filters the list of a view: its text becomes ?q= in the address, a moment after the last key.
 * @param {import('./addresses.js').Place} place
 * @param {string} label
 */
export function filterField(place, label) {
    let timer;
    const oninput = (event) => {
        const q = event.target.value.trim();

        clearTimeout(timer);
        timer = setTimeout(() => {
            const now = placeOf(location.hash);

            if (now.view === place.view && now.rest === place.rest) { /* Otherwise the reader has left meanwhile. */
                location.replace(address(place.view, place.rest, {...place.query, q, last: undefined}));
            }
        }, 250);
    };

    return h('input', {type: 'search', name: 'q', class: 'filter', value: place.query.q, placeholder: label,
        'aria-label': label, oninput});
}
