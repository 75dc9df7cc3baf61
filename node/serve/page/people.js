/* People and their rights: administrators see everyone, others only themselves. */

import {address, link} from './addresses.js';
import {call, get, optional, part} from './calls.js';
import {choice, field, form} from './controls.js';
import {act, say, sayWhyNot, showSecret, warningLines} from './decisions.js';
import {buttonWithDialog, confirmAction} from './dialog.js';
import {h, heading, mark, path, section, sectionWithActions, table} from './elements.js';
import {code, count, moment} from './formats.js';
import {icon} from './icons.js';
import {me} from './visit.js';

function grantText({actions, repositories, through = ''}) {
    return `${actions.join(', ')} in ${repositories}${through ? ` (through ${through})` : ''}`;
}

function grantList(grants) {
    return grants?.length > 0 && h('ul', {}, grants.map((grant) => h('li', {}, grantText(grant))));
}

/* The cells "allowed" and "denied" of a user, group or robot, with what it has through groups. */
function rightCells({bindings, deny = [], inherited = {grants: [], deny: []}, disabled}) {
    return disabled ? [mark('bad', 'disabled'), '']
        : [grantList([...bindings, ...inherited.grants]), grantList([...deny, ...inherited.deny])];
}

/* --- all of them: #/people ------------------------------------------------------------------------------------- */

/** @type {import('./views.js').View} */
export const people = {
    follows: ['access'],
    async load({query}) {
        const [users, groups, robots, issuers, directories] = await Promise.all([
            get('users', {n: 100, after: query.after}), get('groups'), get('robots'),
            get('issuers'), get('directories')]);

        return {users, groups: groups.groups, robots: robots.robots, issuers: issuers.issuers,
            directories: directories.directories};
    },
    draw({users, groups, robots, issuers, directories}) {
        const persons = users.users.filter((user) => !robots.some((robot) => robot.name === user.name));

        return [
            heading('Users and permissions', link('#/account', 'Check a permission')),
            sectionWithActions('Users', newUserButton(),
                table(['name', 'allowed', 'denied'],
                    persons.map((user) => [subjectLink(user.name), ...rightCells(user)])),
                users.next && h('p', {class: 'after'}, link(address('people', '', {after: users.next}), 'More'))),
            sectionWithActions('Groups', newGroupButton(), groups.length > 0
                ? table(['name', 'members', 'allowed', 'denied'], groups.map((group) => [
                    subjectLink(`group:${group.name}`), [...group.members, ...(group.outside ?? [])].join(', '),
                    ...rightCells(group)]))
                : nothingYet('No groups yet. Add one to give several users the same permissions.')),
            sectionWithActions('Robots', newRobotButton(), robots.length > 0
                ? table(['name', 'owner', 'allowed', 'denied', 'keys'], robots.map((robot) =>
                    [subjectLink(robot.name), personOf(robot), ...rightCells(robot), robot.keys.map(keyState)]))
                : nothingYet('No robots yet. Add one for each program that pushes or pulls.')),
            section('Identity providers', issuers.length + directories.length > 0
                ? table(['name', 'kind', 'state'], [...directories.map(directoryRow), ...issuers.map(issuerRow)])
                : nothingYet('All users log in with a local password. To set up single sign-on, see ',
                    code('caisson issuer create --help'), '.'))
        ];
    }
};

/* Stands for an empty list in a view that has several. */
function nothingYet(...text) {
    return h('p', {class: 'card soft'}, text);
}

/* The name of a subject. Those of groups start with "group:". */
function nameOf(subject) {
    return subject.replace(/^group:/, '');
}

function subjectLink(subject) {
    return link(address('person', subject), nameOf(subject));
}

function personOf({person: name, person_removed: isRemoved}) {
    return isRemoved ? mark('bad', `${name} (removed)`) : name;
}

function keyEnd({expires, ends_soon: endsSoon}) {
    return endsSoon ? mark('bad', moment(expires), ' (soon)') : moment(expires);
}

function keyState(key) {
    return h('div', {}, code(key.name), key.valid ? [' until ', keyEnd(key)] : ' no longer valid',
        key.valid && key.pull_only ? [' ', mark('bad', 'pull only')] : '');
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

/* --- new ones -------------------------------------------------------------------------------------------------- */

const ROLES = [['reader', 'pull'], ['developer', 'pull and push'], ['approver', 'pull and approve'],
    ['admin', 'administer'], ['auditor', 'pull and read the audit trail']];

/* The fields of one grant: role and repositories. */
function grantFields() {
    return h('div', {class: 'row'}, choice('Permission', 'role', ROLES, 'reader'),
        field('Repositories', {name: 'repositories', required: true, placeholder: 'dev/**'}));
}

function grantOf({role, repositories}) {
    return {actions: [role], repositories};
}

function nameField(attributes) {
    return field('Name', {name: 'name', required: true, pattern: '[^\\s:\\/]+',
        title: 'A name cannot contain spaces, colons or slashes', ...attributes});
}

/* Adds a new user or group. A PUT alone would overwrite an existing one, even its password. kind: "users" or
 * "groups". */
async function addNew(kind, name, body) {
    const path = `${kind}/${part(name)}`;

    try {
        if (await optional(get(path))) {
            say(`${name} already exists.`, 'bad');
            return undefined;
        }
    } catch (error) {
        sayWhyNot(error);
        return undefined;
    }
    return act('PUT', path, body);
}

/* A button whose dialog has the same title. */
function addButton(title, verb, fields, action) {
    return buttonWithDialog([icon('plus'), title], {title, fields, verb, action});
}

function newUserButton() {
    return addButton('Add a user', 'Add the user',
        [nameField({autocomplete: 'off'}), passwordField('Initial password'), grantFields()],
        (fields) => addNew('users', fields.name, {password: fields.password, bindings: [grantOf(fields)]}));
}

function newGroupButton() {
    return addButton('Add a group', 'Add the group', [nameField(), membersField(), grantFields()],
        (fields) => addNew('groups', fields.name, {members: namesIn(fields.members), bindings: [grantOf(fields)]}));
}

function passwordField(label) {
    return field(label, {name: 'password', type: 'password', required: true, minlength: 8,
        autocomplete: 'new-password'});
}

function membersField(attributes) {
    return field('Members (for example: alice, bob)', {name: 'members', ...attributes});
}

function namesIn(text) {
    return text.split(/[\s,]+/).filter(Boolean);
}

/* Sends a request that creates a robot's key, and shows the key. */
async function makeRobotKey(method, path, body) {
    const made = await act(method, path, body);

    if (made) {
        showSecret(made.name, made.key);
    }
    return made;
}

function keyLifetime() {
    return choice('The new key expires', 'expires',
        [['90d', 'in 90 days'], ['30d', 'in 30 days'], ['365d', 'in a year']]);
}

function newRobotButton() {
    const owner = field('Owner (the user who is responsible for it)',
        {name: 'person', required: true, value: me.person});

    return addButton('Add a robot', 'Add the robot', [nameField(), owner, grantFields(), keyLifetime()],
        (fields) => makeRobotKey('PUT', `robots/${part(fields.name)}`,
            {person: fields.person, bindings: [grantOf(fields)], expires: fields.expires}));
}

/* --- one of them: #/person/NAME -------------------------------------------------------------------------------- */

/** @type {import('./views.js').View} */
export const person = {
    menu: 'people',
    follows: ['access'],
    async load({rest: subject}) {
        const found = await get(`access/subjects/${part(subject)}`);
        const name = nameOf(subject), isGroup = name !== subject;
        const mayBeRobot = !isGroup && !found.has_password && subject !== 'anonymous';

        return {...found, group: isGroup && await get(`groups/${part(name)}`),
            robot: mayBeRobot && await optional(get(`robots/${part(name)}`))};
    },
    draw({subject, has_password: hasPassword, grants, deny, group, robot}) {
        const name = nameOf(subject);
        const route = `access/subjects/${part(subject)}`;
        const revoke = ({actions, repositories}, kind, verb, effect) => removalButton(verb,
            `Change the permissions of ${name}?`, `${name} ${effect}: ${grantText({actions, repositories})}.`,
            ['POST', route, {[kind]: [{actions, repositories}]}]);
        const rights = (list, kind, verb, effect) => table(['actions', 'repositories', 'source', 'manage'],
            list.map((grant) => [grant.actions.join(', '), code(grant.repositories), grant.through ?? 'direct',
                !grant.through && revoke(grant, kind, verb, effect)]));

        return [
            path(link('#/people', 'Users')),
            heading(name, hasPassword && passwordButton(name),
                subject !== 'anonymous' && removalButton(`Remove ${name}`, `Remove ${name}?`,
                    group ? 'Its grants and deny rules no longer apply to its members. This cannot be undone.'
                        : `${name} can no longer log in, and loses all permissions. This cannot be undone.`,
                    ['DELETE', `${subject === name ? 'users' : 'groups'}/${part(name)}`], '#/people')),
            subject === 'anonymous' && h('p', {}, 'These permissions apply to everyone who is not logged in.'),
            h('p', {}, link(address('audit', '', {actor: name}), `Audit trail of ${name}`)),
            group && memberSection(group),
            robot && sectionWithActions('Keys', renewalButton(name),
                h('div', {class: 'card'}, robot.keys.map(keyState))),
            sectionWithActions('Allowed',
                addButton('Add a grant', 'Grant', [grantFields()],
                    (fields) => act('POST', route, {grant: [grantOf(fields)]})),
                grants.length > 0 ? rights(grants, 'revoke', 'Revoke', 'loses this grant')
                    : nothingYet('No grants yet.')),
            sectionWithActions('Denied',
                addButton('Add a deny rule', 'Deny', [grantFields()], (fields) => addDenyRule(route, grantOf(fields))),
                deny.length > 0 ? rights(deny, 'revoke_deny', 'Remove the rule', 'is no longer denied')
                    : nothingYet('No deny rules. A deny rule overrides every grant.'))
        ];
    }
};

/* Asks again if the rule has a warning. If the dry run fails, the real request shows why. */
async function addDenyRule(route, rule) {
    const action = () => act('POST', route, {deny: [rule]});
    const lines = await call('POST', `dry-run/${route}`, {deny: [rule]}).then(warningLines, () => []);

    if (lines.length === 0) {
        return action();
    }
    confirmAction({title: 'Add this deny rule?', preview: () => lines, verb: 'Deny', isDestructive: true, action});
    return true;
}

/* effect: the sentence that says what will happen. next: the address to go to afterward. */
function removalButton(verb, title, effect, request, next = '') {
    const [method, route, body] = request;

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

function memberSection({name, members, outside = []}) {
    /* Not the whole list: others may be changing it at the same moment. */
    const route = `groups/${part(name)}`;
    const remove = (member) => removalButton('Remove', `Remove ${member} from ${name}?`,
        `${member} loses the permissions of this group.`, ['PUT', route, {remove_members: [member]}]);
    const add = addButton('Add members', 'Add to the group', [membersField({required: true})],
        (fields) => act('PUT', route, {add_members: namesIn(fields.members)}));

    return sectionWithActions('Members', add, members.length > 0
        ? table(['name', 'manage'], members.map((member) => [link(address('person', member), member), remove(member)]))
        : nothingYet('No members yet.'),
    outside.length > 0 && h('p', {class: 'after'}, `The group also includes everyone in ${outside.join(', ')}.`));
}

function renewalButton(name) {
    return buttonWithDialog('Renew the key', {
        title: `Renew the key of ${name}`,
        fields: [choice('The old keys expire', 'overlap',
            [['24h', 'in a day'], ['7d', 'in a week'], ['0', 'now']]), keyLifetime()],
        verb: 'Create a new key',
        action: (fields) => makeRobotKey('POST', `robots/${part(name)}/keys`, fields)
    });
}

function passwordButton(name) {
    return buttonWithDialog([icon('lock'), 'Change the password'], {
        title: `Change the password of ${name}`,
        preview: () => h('p', {}, `${name} is logged out of all sessions.`),
        fields: [passwordField('New password')],
        verb: 'Set the password',
        action: ({password}) => act('PUT', `users/${part(name)}/password`, {password})
    });
}

/* --- one's own account: #/account?user=&action=&repository= ---------------------------------------------------- */

const ACTIONS = ['pull', 'push', 'promote', 'approve', 'delete', 'admin'];

/** @type {import('./views.js').View} */
export const account = {
    follows: ['access'],
    async load({query}) {
        const [{keys}, answer] = await Promise.all([get('access/keys', {user: me.name}),
            query.repository ? get('access/explain', query) : null]);

        return {keys, answer};
    },
    draw({keys, answer}, place) {
        const {query} = place;

        return [
            heading(me.name, me.has_password && passwordButton(me.name)),
            h('p', {class: 'soft'}, me.person !== me.name && `This account belongs to ${me.person}. `,
                me.groups.length > 0 ? `Your groups: ${me.groups.join(', ')}.` : 'You are not in any group.',
                me.administrator && ' You are an administrator.'),
            section('Check a permission', h('div', {class: 'card'},
                form('explain', 'Explain', (fields) => { location.hash = address('account', '', fields); },
                    h('div', {class: 'row'},
                        me.administrator && field('User', {name: 'user', value: query.user ?? me.name}),
                        choice('Action', 'action', ACTIONS, query.action ?? 'pull'),
                        field('Repository', {name: 'repository', value: query.repository, required: true,
                            placeholder: 'dev/shop/web'}))),
                answer && explanation(answer))),
            sectionWithActions('Keys for programs', newKeyButton(keys), keys.length > 0
                ? table(['name', 'expires', 'manage'], keys.map(keyRow))
                : nothingYet('No keys yet. Create one for docker login, so that Docker does not store your password.'))
        ];
    }
};

function explanation({allowed, because, grants, way_out: wayOut}) {
    return h('div', {class: 'after'},
        h('p', {}, mark(allowed ? 'good' : 'bad', allowed ? 'Allowed' : 'Denied'), ': ', because),
        wayOut && h('p', {}, 'What to do: ', wayOut),
        grants.length > 0 && h('ul', {class: 'soft'}, grants.map((grant) => h('li', {}, grant.denies ? 'denied: ' : '',
            grantText({...grant, repositories: grant.pattern})))));
}

function keyRow(key) {
    return [key.name, keyEnd(key), !key.valid ? 'no longer valid'
        : removalButton('Revoke', `Revoke the key ${key.name}?`, 'Programs that use this key can no longer log in.',
            ['DELETE', `access/keys/${part(key.name)}`])];
}

function newKeyButton(keys) {
    const send = async ({name, expires}, query = '') => {
        const made = await act('POST', `access/keys${query}`, {name, expires});

        if (made) {
            showSecret(made.username, made.password);
        }
        return made;
    };
    const make = (fields) => {
        const old = keys.find((key) => key.valid && [fields.name, `${me.name}@${fields.name}`].includes(key.name));

        if (!old) {
            return send(fields);
        }
        confirmAction({
            title: `Replace the key ${old.name}?`,
            preview: () => h('p', {}, 'You already have a key with this name. If you replace it, programs that use it ',
                'can no longer log in.'),
            verb: 'Replace the key',
            isDestructive: true,
            action: () => send(fields, '?replace=true')
        });
        return true;
    };

    return addButton('Create a key', 'Create the key', [
        field('Name (for example, where you use the key)', {name: 'name', required: true, placeholder: 'laptop'}),
        choice('Valid for', 'expires', [['12h', '12 hours'], ['7d', 'a week'], ['30d', '30 days']])], make);
}
