/* The members of a group. */

import {address, link} from './addresses.js';
import {part} from './calls.js';
import {field} from './controls.js';
import {act} from './decisions.js';
import {h, sectionWithActions, table} from './elements.js';
import {addButton, atRevision, removalButton, subjectAllows, subjectControl,
    withManageColumn} from './subject_controls.js';
import {nothingYet} from './subject_texts.js';

/** @param {Object<string, any>} [attributes] */
export function membersField(attributes) {
    return field('Members (for example: alice, bob)', {name: 'members', ...attributes});
}

/** @param {{members: string}} values of membersField() */
export function membersOf({members}) {
    return members.split(/[\s,]+/).filter(Boolean);
}

/**
 * @param {import('./subject_controls.js').Subject} shown
 * @param {{members: string[], outside?: string[]}} group
 * @param {boolean} readsMembers whether the reader may open the page of every member
 */
export function memberSection(shown, {members, outside = []}, readsMembers) {
    const {name} = shown, isManaged = subjectAllows(shown, 'members');
    const route = atRevision(shown, `groups/${part(name)}`);
    const row = (member) => withManageColumn(isManaged,
        [readsMembers ? link(address('person', member), member) : member],
        removalButton('Remove', `Remove ${member} from ${name}?`, `${member} loses the permissions of this group.`,
            ['PUT', route, {remove_members: [member]}]));
    const add = addButton('Add members', 'Add to the group', [membersField({required: true})],
        (fields) => act('PUT', route, {add_members: membersOf(fields)}));

    return sectionWithActions('Members', subjectControl(shown, 'members', add),
        members.length > 0 ? table(withManageColumn(isManaged, ['name']), members.map(row))
            : nothingYet('No members yet.'),
        outside.length > 0 && h('p', {class: 'after'}, `The group also includes everyone in ${outside.join(', ')}.`));
}
