/* Setting a password. */

import {field} from './controls.js';
import {act} from './decisions.js';
import {buttonWithDialog} from './dialog.js';
import {h, the} from './elements.js';
import {icon} from './icons.js';

/**
 * A new password, with a way to see it, since a typing error would lock its user out.
 * @param {string} label
 */
export function newPasswordFields(label) {
    const typed = field(label, {name: 'password', type: 'password', required: true, minlength: 8,
        autocomplete: 'new-password', spellcheck: 'false', autocapitalize: 'none'});
    const onchange = (event) => the('input', typed).setAttribute('type', event.target.checked ? 'text' : 'password');

    return [typed, h('label', {class: 'tick'}, h('input', {type: 'checkbox', onchange}), 'Show the password')];
}

/**
 * @param {string} name of the user
 * @param {string} route of the request
 */
export function passwordButton(name, route) {
    return buttonWithDialog([icon('lock'), 'Change the password'], {
        title: `Change the password of ${name}`,
        preview: () => h('p', {}, `${name} is logged out of all sessions, and loses all keys.`),
        fields: newPasswordFields('New password'),
        verb: 'Set the password',
        action: ({password}) => act('PUT', route, {password})
    });
}
