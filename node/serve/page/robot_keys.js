/* The keys of a robot. */

import {part} from './calls.js';
import {choice} from './controls.js';
import {act, showSecret} from './decisions.js';
import {buttonWithDialog} from './dialog.js';
import {sectionWithActions, table} from './elements.js';
import {code, moment} from './formats.js';
import {atRevision, removalButton, subjectAllows, subjectControl, withManageColumn} from './subject_controls.js';
import {keyEnd, lastUse} from './subject_texts.js';

const ROBOT_KEY_DAYS = [90, 30, 365];

/** @param {number} mostDays that the reader's keys may last */
export function robotKeyLifetime(mostDays) {
    return choice('The new key expires', 'expires',
        ROBOT_KEY_DAYS.filter((days) => days <= mostDays).map((days) => [`${days}d`, `in ${days} days`]));
}

/**
 * Sends a request that creates a robot's key, and shows the key.
 * @param {string} method
 * @param {string} route
 * @param {any} body
 */
export async function makeRobotKey(method, route, body) {
    const made = await act(method, route, body);

    if (made) {
        showSecret(made.name, made.key);
    }
    return made;
}

/**
 * @param {import('./subject_controls.js').Subject} shown
 * @param {any[]} keys
 */
export function robotKeySection(shown, keys) {
    const {name, you} = shown, isManaged = subjectAllows(shown, 'keys');
    const route = `robots/${part(name)}/keys`;
    const renewal = buttonWithDialog('Renew the key', {
        title: `Renew the key of ${name}`,
        fields: [choice('The old keys expire', 'overlap', [['24h', 'in a day'], ['7d', 'in a week'], ['0', 'now']]),
            robotKeyLifetime(you.key_days)],
        verb: 'Create a new key',
        action: (fields) => makeRobotKey('POST', atRevision(shown, route), fields)
    });
    const row = (key) => withManageColumn(isManaged,
        [code(key.name), moment(key.made), keyEnd(key), lastUse(key), key.receiver ?? ''],
        key.valid && removalButton('Revoke', `Revoke the key ${key.name}?`,
            `Programs that use this key can no longer log in. Other keys of ${name} keep working.`,
            ['DELETE', atRevision(shown, `${route}/${part(key.name)}`)]));

    return sectionWithActions('Keys', subjectControl(shown, 'keys', renewal),
        table(withManageColumn(isManaged, ['key', 'created', 'expires', 'last used', 'received by']), keys.map(row),
            'accounts'));
}
