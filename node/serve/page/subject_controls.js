/* What the reader may change about users, groups and robots, and the buttons that do it. */

import {call, get, part, Silence} from './calls.js';
import {unavailable} from './controls.js';
import {act, warningLines} from './decisions.js';
import {buttonWithDialog} from './dialog.js';
import {h} from './elements.js';
import {icon} from './icons.js';
import {subjectName} from './subject_texts.js';

/**
 * The answer of GET /access/subjects/{subject}?you=1.
 * @typedef {Object} Subject
 * @property {string} subject
 * @property {string} name the subject without "group:"
 * @property {string} kind
 * @property {string} revision
 * @property {any[]} grants
 * @property {any[]} deny
 * @property {{actions: Object<string, {available: boolean, why?: string}>, grantable: string[], key_days: number,
 *     read_only?: string}} you
 */

/* During an upgrade, an older node may answer, and the next attempt may reach another one. */
function requireMember(answer, member) {
    if (!answer[member]) {
        throw new Silence('the node runs an older version');
    }
    return answer;
}

/** The parts of GET /session that say which accounts the reader sees, and may create. */
export async function loadAccountReader() {
    const {person, administers, accounts} = requireMember(await get('session'), 'accounts');

    return {person, administers, accounts};
}

/**
 * @param {string} subject
 * @returns {Promise<Subject>}
 */
export async function loadSubject(subject) {
    const found = await get(`access/subjects/${part(subject)}`, {you: 1, account: 1});

    return {...requireMember(found, 'you'), name: subjectName(subject)};
}

/**
 * The path of a change that the server refuses unless the subject is still as the reader saw it.
 * @param {Subject} shown
 * @param {string} route
 */
export function atRevision({revision}, route) {
    return `${route}?revision=${revision}`;
}

/**
 * Whether the server says that the reader can do this now.
 * @param {Subject} shown
 * @param {string} action
 */
export function subjectAllows({you}, action) {
    return you.actions[action]?.available === true;
}

/**
 * The button, the reason why it cannot work, or nothing if the reader's role never has it.
 * @param {Subject} shown
 * @param {string} action
 * @param {HTMLElement} control
 */
export function subjectControl({you}, action, control) {
    const offer = you.actions[action];

    return offer && (offer.available ? control : unavailable(control.textContent, offer.why ?? ''));
}

/**
 * A table's heads or cells, followed by the one for its buttons if the reader may use them.
 * @param {boolean} isManaged
 * @param {any[]} cells
 * @param {any} [last]
 */
export function withManageColumn(isManaged, cells, last = 'manage') {
    return isManaged ? [...cells, last] : cells;
}

/**
 * A button whose dialog has the same title.
 * @param {string} title
 * @param {string} verb
 * @param {any[]} fields
 * @param {(values: any) => Promise<any>} action
 */
export function addButton(title, verb, fields, action) {
    return buttonWithDialog([icon('plus'), title], {title, fields, verb, action});
}

/**
 * A button that asks first, and shows the warnings of a dry run.
 * @param {string} verb
 * @param {string} title
 * @param {string} effect the sentence that says what will happen
 * @param {[string, string, any?]} request method, path and body
 * @param {string} [next] the address to go to afterward
 */
export function removalButton(verb, title, effect, [method, route, body], next = '') {
    return buttonWithDialog(verb, {
        title,
        preview: async () => [h('p', {}, effect), warningLines(await call(method, `dry-run/${route}`, body))],
        verb,
        isDestructive: true,
        async action() {
            const answer = await act(method, route, body);

            if (answer && next) {
                location.hash = next;
            }
            return answer;
        }
    });
}
