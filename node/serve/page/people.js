/* The users, groups and robots that the reader may see: #/people */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {h, heading, mark, section, sectionWithActions, table} from './elements.js';
import {code, count, moment} from './formats.js';
import {newGroupButton, newRobotButton, newUserButton} from './new_subjects.js';
import {loadAccountReader} from './subject_controls.js';
import {grantText, keyEnd, lastLogin, lastUse, nothingYet, owningTeam, responsibleUser,
    subjectLink} from './subject_texts.js';

const USERS_PER_PAGE = 100;
const MEMBERS_LISTED = 20;

/** @type {import('./views.js').View} */
export const people = {
    follows: ['access'],
    async load({query}) {
        const reader = await loadAccountReader(), {reads} = reader.accounts;
        const [{groups}, teams, whole] = await Promise.all([get('groups'), reads !== 'own' ? get('robots') : null,
            reads === 'all' ? loadClusterAccounts(query) : null]);

        return {reader, groups, robots: teams?.robots, whole};
    },
    draw({reader, groups, robots, whole}) {
        return [
            heading('Users and permissions', link('#/account', 'Check a permission')),
            !whole && h('p', {class: 'soft'}, 'You see the groups that you are in',
                robots && ', and the groups and robots of your teams', '.'),
            whole && [anonymousSection(whole.anonymous), userSection(reader, whole.users, robots)],
            sectionWithActions('Groups', newGroupButton(reader), groups.length > 0
                ? table(['name', 'owner', 'members', 'allowed', 'denied'], groups.map(groupRow), 'accounts')
                : nothingYet('No groups yet. A group gives several users the same permissions.')),
            robots && sectionWithActions('Robots', newRobotButton(reader), robots.length > 0
                ? table(['name', 'owner', 'responsible', 'allowed', 'denied', 'keys', 'last used'],
                    robots.map(robotRow), 'accounts')
                : nothingYet('No robots yet. Each program that pushes or pulls should have its own.')),
            whole && providerSection(whole)
        ];
    }
};

/* The parts that need audit on the whole cluster. */
async function loadClusterAccounts(query) {
    const [users, anonymous, {issuers}, {directories}] = await Promise.all([
        get('users', {n: USERS_PER_PAGE, after: query.after}), get('access/subjects/anonymous'), get('issuers'),
        get('directories')]);

    return {users, anonymous, issuers, directories};
}

function grantList(grants) {
    return grants.length > 0 && h('ul', {}, grants.map((grant) => h('li', {}, grantText(grant))));
}

/* The cells "allowed" and "denied" of a user, group or robot, with what it has through groups. */
function rightCells({bindings, deny = [], inherited = {grants: [], deny: []}, disabled}) {
    return disabled ? [mark('bad', 'disabled'), '']
        : [grantList([...bindings, ...inherited.grants]), grantList([...deny, ...inherited.deny])];
}

function userSection(reader, {users, next}, robots) {
    const robotNames = new Set(robots.map(({name}) => name));

    return sectionWithActions('Users', newUserButton(reader),
        table(['name', 'allowed', 'denied', 'last web login', 'last used'],
            users.filter(({name}) => !robotNames.has(name))
                .map((user) => [subjectLink(user.name), ...rightCells(user), lastLogin(user), lastUse(user)]),
            'accounts'),
        next && h('p', {class: 'after'}, link(address('people', '', {after: next}), 'More')));
}

function groupRow(group) {
    const members = [...group.members, ...(group.outside ?? [])], more = members.length - MEMBERS_LISTED;

    return [subjectLink(`group:${group.name}`), owningTeam(group),
        [members.slice(0, MEMBERS_LISTED).join(', '), more > 0 && ` and ${more.toLocaleString()} more`],
        ...rightCells(group)];
}

function robotRow(robot) {
    return [subjectLink(robot.name), owningTeam(robot), responsibleUser(robot), ...rightCells(robot),
        robot.keys.map((key) => h('div', {}, code(key.name), key.valid ? ' until ' : ' ', keyEnd(key))),
        lastUse(robot)];
}

function anonymousSection({subject, grants, deny}) {
    return section('Anonymous access', table(['name', 'allowed without a login', 'denied'],
        [[subjectLink(subject), grantList(grants) || 'nothing', grantList(deny)]], 'accounts'));
}

function providerSection({issuers, directories}) {
    return section('Identity providers', issuers.length + directories.length > 0
        ? table(['name', 'kind', 'state'], [...directories.map(directoryRow), ...issuers.map(issuerRow)])
        : nothingYet('All users log in with a local password. To set up single sign-on, see ',
            code('caisson issuer create --help'), '.'));
}

function directoryRow({name, state, url, silent_since: since}) {
    return [name, ['directory ', code(url ?? '')],
        state === 'answers' ? mark('good', 'reachable')
            : mark('bad', state === 'silent' ? 'unreachable' : state, since && [' since ', moment(since)])];
}

function issuerRow({name, url, problem, keys}) {
    return [name, ['issuer ', code(url || 'of certificates')],
        problem ? mark('bad', problem) : mark('good', count(keys, 'key'))];
}
