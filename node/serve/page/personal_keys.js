/* The keys of a user. */

import {call, part} from './calls.js';
import {choice, field} from './controls.js';
import {act, showSecret} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, table} from './elements.js';
import {moment} from './formats.js';
import {addButton, removalButton, withManageColumn} from './subject_controls.js';
import {grantText, keyEnd, lastUse} from './subject_texts.js';

/**
 * @param {any[]} keys
 * @param {boolean} isManaged whether the reader may revoke them
 */
export function personalKeyTable(keys, isManaged) {
    const row = (key) => withManageColumn(isManaged,
        [key.name, key.limits?.map(grantText).join('; ') ?? 'no limit', moment(key.made), keyEnd(key), lastUse(key)],
        removalButton('Revoke', `Revoke the key ${key.name}?`,
            'Programs that use this key can no longer log in.', ['DELETE', `access/keys/${part(key.name)}`]));

    return table(withManageColumn(isManaged, ['name', 'limit', 'created', 'expires', 'last used']), keys.map(row),
        'accounts');
}

async function makePersonalKey(route, fields) {
    const made = await act('POST', route, fields);

    if (made) {
        showSecret(made.username, made.password);
    }
    return made;
}

/* If the dry run fails for another reason than the name, the real request shows why. */
async function makeOrOfferToReplaceKey(fields) {
    const isTaken = await call('POST', 'dry-run/access/keys', fields).then(() => false, ({status}) => status === 409);

    if (!isTaken) {
        return makePersonalKey('access/keys', fields);
    }
    confirmAction({
        title: `Replace the key ${fields.name}?`,
        preview: () => h('p', {}, 'You already have a key with this name. If you replace it, programs that use it ',
            'can no longer log in.'),
        verb: 'Replace the key',
        isDestructive: true,
        action: () => makePersonalKey('access/keys?replace=true', fields)
    });
    return true;
}

/** Creates a key for the reader. */
export function newPersonalKeyButton() {
    return addButton('Create a key', 'Create the key', [
        field('Name (for example, where you use the key)', {name: 'name', required: true, placeholder: 'laptop'}),
        choice('Valid for', 'expires', [['12h', '12 hours'], ['7d', 'a week'], ['30d', '30 days']])
    ], makeOrOfferToReplaceKey);
}
