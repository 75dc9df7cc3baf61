/* The forms for a new user, group or robot. Each gets the result of loadAccountReader(). */

import {part} from './calls.js';
import {choice, field} from './controls.js';
import {act} from './decisions.js';
import {grantFields, grantOf} from './grants.js';
import {membersField, membersOf} from './group_members.js';
import {newPasswordFields} from './password.js';
import {makeRobotKey, robotKeyLifetime} from './robot_keys.js';
import {addButton} from './subject_controls.js';

function subjectNameField() {
    return field('Name', {name: 'name', required: true, autocomplete: 'off', pattern: '[^\\s:\\/]+',
        title: 'A name cannot contain spaces, colons or slashes'});
}

/**
 * The owner of a group or a robot, for an administrator.
 * @param {string} [value]
 */
export function owningTeamField(value) {
    return field('Owner (the pattern of the team that manages it, or empty for none)',
        {name: 'owner', placeholder: '*/shop/**', value});
}

/** @param {string} value */
export function responsibleUserField(value) {
    return field('Responsible user (cannot approve what the robot pushes)', {name: 'person', required: true, value});
}

function teamAndGrantFields({accounts, administers}) {
    return accounts.creates === 'all' ? [grantFields(accounts.grantable), owningTeamField()]
        : [grantFields(accounts.grantable, administers[0]), choice('Owner', 'owner', administers)];
}

function teamAndGrantOf(fields) {
    return {bindings: [grantOf(fields)], owner: fields.owner.trim() || undefined};
}

/* Without that revision, a PUT would overwrite an existing user or group, even a password. */
function createSubject(list, name, body) {
    return act('PUT', `${list}/${part(name)}?revision=none`, body);
}

/** @param {any} reader */
export function newUserButton({accounts}) {
    return accounts.creates === 'all' && addButton('Add a user', 'Add the user',
        [subjectNameField(), newPasswordFields('Initial password'), grantFields(accounts.grantable)],
        (fields) => createSubject('users', fields.name, {password: fields.password, bindings: [grantOf(fields)]}));
}

/** @param {any} reader */
export function newGroupButton(reader) {
    return reader.accounts.creates !== 'none' && addButton('Add a group', 'Add the group',
        [subjectNameField(), membersField(), teamAndGrantFields(reader)],
        (fields) => createSubject('groups', fields.name, {members: membersOf(fields), ...teamAndGrantOf(fields)}));
}

/** @param {any} reader */
export function newRobotButton(reader) {
    return reader.accounts.creates !== 'none' && addButton('Add a robot', 'Add the robot',
        [subjectNameField(), responsibleUserField(reader.person), teamAndGrantFields(reader),
            robotKeyLifetime(reader.accounts.key_days)],
        (fields) => makeRobotKey('PUT', `robots/${part(fields.name)}`,
            {person: fields.person, expires: fields.expires, ...teamAndGrantOf(fields)}));
}
