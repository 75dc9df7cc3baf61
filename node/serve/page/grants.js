/* The grants and deny rules of a user, a group, a robot or anonymous. */

import {call, part} from './calls.js';
import {choice, field} from './controls.js';
import {act, warningLines} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, sectionWithActions, table} from './elements.js';
import {code} from './formats.js';
import {addButton, atRevision, removalButton, subjectAllows, subjectControl,
    withManageColumn} from './subject_controls.js';
import {grantText, nothingYet} from './subject_texts.js';

/* Each role with its text, and the action that sets it apart. */
const GRANT_ROLES = [['reader', 'pull', 'pull'], ['developer', 'pull and push', 'push'],
    ['approver', 'pull and approve', 'approve'], ['admin', 'administer', 'admin'],
    ['auditor', 'pull and audit', 'audit']];
const WIDE_DENIALS = {push: 'push, including add, retag, delete, attach and promote', admin: 'every action'};

function patternField(value) {
    return field('Repositories', {name: 'repositories', required: true, placeholder: 'dev/**', value});
}

/**
 * The fields of one grant: role and repositories.
 * @param {string[]} grantable the actions that the reader may grant
 * @param {string} [pattern] to start with
 */
export function grantFields(grantable, pattern) {
    const roles = GRANT_ROLES.filter(([, , action]) => grantable.includes(action));

    return h('div', {class: 'row'}, choice('Permission', 'role', roles, 'reader'), patternField(pattern));
}

/** @param {{role: string, repositories: string}} values of grantFields() */
export function grantOf({role, repositories}) {
    return {actions: [role], repositories};
}

/* It offers no roles, because each of them includes pull, which would be denied as well. */
function denyFields(actions) {
    return h('div', {class: 'row'},
        choice('Action', 'denied', actions.map((action) => [action, WIDE_DENIALS[action] ?? action])), patternField());
}

/* Asks again if the rule has a warning. If the dry run fails, the real request shows why. */
async function addDenyRule(route, {denied, repositories}) {
    const body = {deny: [{actions: [denied], repositories}]};
    const action = () => act('POST', route, body);
    const lines = await call('POST', `dry-run/${route}`, body).then(warningLines, () => []);

    if (lines.length === 0) {
        return action();
    }
    confirmAction({title: 'Add this deny rule?', preview: () => lines, verb: 'Deny', isDestructive: true, action});
    return true;
}

/* The server lists the rights of anonymous as coming through anonymous, even on its own page. */
function rightsTable(shown, rights, action, removal) {
    const isManaged = subjectAllows(shown, action);
    const row = ({actions, repositories, through = shown.subject}) => withManageColumn(isManaged,
        [actions.join(', '), code(repositories), through === shown.subject ? 'direct' : through],
        through === shown.subject && removal({actions, repositories}));

    return table(withManageColumn(isManaged, ['actions', 'repositories', 'source']), rights.map(row), 'accounts');
}

/**
 * The sections "Allowed" and "Denied".
 * @param {import('./subject_controls.js').Subject} shown
 * @param {string} [owner] of a group or a robot
 */
export function grantSections(shown, owner) {
    const {subject, name, grants, deny, you} = shown;
    const route = atRevision(shown, `access/subjects/${part(subject)}`);
    const removal = (member, verb, effect) => (right) => removalButton(verb, `Change the permissions of ${name}?`,
        `${name} ${effect}: ${grantText(right)}.`, ['POST', route, {[member]: [right]}]);

    return [
        sectionWithActions('Allowed',
            subjectControl(shown, 'grants', addButton('Add a grant', 'Grant', [grantFields(you.grantable, owner)],
                (fields) => act('POST', route, {grant: [grantOf(fields)]}))),
            grants.length > 0
                ? rightsTable(shown, grants, 'grants', removal('revoke', 'Revoke', 'loses this grant'))
                : nothingYet('No grants yet.')),
        sectionWithActions('Denied',
            subjectControl(shown, 'add_deny', addButton('Add a deny rule', 'Deny', [denyFields(you.grantable)],
                (fields) => addDenyRule(route, fields))),
            deny.length > 0
                ? rightsTable(shown, deny, 'remove_deny',
                    removal('revoke_deny', 'Remove the rule', 'is no longer denied'))
                : nothingYet('No deny rules. A deny rule overrides every grant, except for administrators.'))
    ];
}
