/* Asks before a change, and shows what it will do. */

import {button, form} from './controls.js';
import {whyNot} from './decisions.js';
import {h, the} from './elements.js';

/**
 * Opens a dialog. It stands outside the view, so that a redraw leaves it alone.
 * @param {Object} question
 * @param {string} question.title
 * @param {() => any} [question.preview] returns or resolves to what will happen; if it throws, the dialog has the
 *     reason, and no way to go on
 * @param {any[]} [question.fields]
 * @param {string} question.verb the text of the button
 * @param {boolean} [question.isDestructive]
 * @param {(values: any) => Promise<any>} question.action as for form()
 */
export async function confirmAction({title, preview, fields = [], verb, isDestructive = false, action}) {
    const body = h('div', {}, h('p', {class: 'soft'}, 'Checking what will happen…'));
    const dialog = h('dialog', {'aria-labelledby': 'question', onclose: () => dialog.remove()},
        h('h2', {id: 'question'}, title), body);
    const cancel = button('Cancel', () => dialog.close());
    const send = async (values) => {
        const answer = await action(values);

        if (answer) {
            dialog.close();
        }
        return answer;
    };

    document.body.append(dialog);
    dialog.showModal();
    try {
        const asked = form('question', verb, send, await preview?.(), fields);

        the('.main', asked).className = isDestructive ? 'main danger' : 'main';
        the('.actions', asked).append(cancel);
        body.replaceChildren(asked);
    } catch (error) {
        body.replaceChildren(h('p', {class: 'refusal bad', role: 'alert'}, whyNot(error)),
            h('p', {class: 'actions'}, cancel));
    }
    the('input, select, textarea, .actions [type=button]', body).focus(); /* Not the button that acts. */
}

/**
 * A button that opens a dialog.
 * @param {any} text
 * @param {Parameters<typeof confirmAction>[0]} question
 */
export function buttonWithDialog(text, question) {
    return button(text, () => confirmAction(question), question.isDestructive ? 'danger' : undefined);
}

/** For when the reader leaves the view that a dialog is about. */
export function closeDialogs() {
    document.querySelectorAll('dialog').forEach((one) => one.close());
}
