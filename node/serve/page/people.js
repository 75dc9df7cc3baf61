/* People and their rights: administrators see everyone, others only themselves. */

import {address, link} from './addresses.js';
import {get, optional, part} from './calls.js';
import {buttonTwice, choice, field, folded, form} from './controls.js';
import {act, say, sayWhyNot, showSecret} from './decisions.js';
import {h, mark, path, section, table} from './elements.js';
import {code, count, moment} from './formats.js';
import {me} from './visit.js';

function grantText({actions, repositories, through}) {
    return `${actions.join(', ')} in ${repositories}${through ? ` (through ${through})` : ''}`;
}

function grantList(grants) {
    return grants?.length > 0 && h('ul', {}, grants.map((grant) => h('li', {}, grantText(grant))));
}

/* The cells "may" and "may not" of a user, group or robot, with what it has through groups. */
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
        return [
            h('h1', {}, 'People'),
            h('p', {}, link('#/account', 'Why is somebody refused?')),
            section('Users', table(['name', 'may', 'may not'], users.users.map((user) =>
                [subjectLink(user.name), ...rightCells(user)])),
            users.next && h('p', {class: 'after'}, link(address('people', '', {after: users.next}), 'More')),
            folded('Add a user', newUserForm())),
            section('Groups', groups.length > 0 ? table(['name', 'members', 'may', 'may not'], groups.map((group) =>
                [subjectLink(`group:${group.name}`), [...group.members, ...(group.outside ?? [])].join(', '),
                    ...rightCells(group)])) : h('p', {}, 'None.'),
            folded('Add a group', newGroupForm())),
            section('Robots', robots.length > 0
                ? table(['name', 'person', 'may', 'may not', 'keys'], robots.map((robot) =>
                    [subjectLink(robot.name), personOf(robot), ...rightCells(robot), robot.keys.map(keyState)]))
                : h('p', {}, 'None.'), folded('Add a robot', newRobotForm())),
            section('Logins from elsewhere', issuers.length + directories.length > 0
                ? table(['name', 'kind', 'state'], [...directories.map(directoryRow), ...issuers.map(issuerRow)])
                : h('p', {}, 'None. Everybody logs in with a password of this registry.'))
        ];
    }
};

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
    return h('div', {}, code(key.name), key.valid ? [' until ', keyEnd(key)] : ' ended');
}

function directoryRow({name, state, url, silent_since: since}) {
    return [name, ['directory ', code(url ?? '')],
        state === 'answers' ? mark('good', state) : mark('bad', state, since && [' since ', moment(since)])];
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
    return h('div', {class: 'row'}, choice('May', 'role', ROLES, 'reader'),
        field('In the repositories', {name: 'repositories', required: true, placeholder: 'dev/**'}));
}

function grantOf({role, repositories}) {
    return {actions: [role], repositories};
}

function nameField(attributes) {
    return field('Name', {name: 'name', required: true, pattern: '[^\\s:\\/]+',
        title: 'Without spaces, colons and slashes', ...attributes});
}

/* Adds a new user or group. A PUT alone would overwrite an existing one, even its password. kind: "users" or
 * "groups". */
async function addNew(kind, name, body) {
    const path = `${kind}/${part(name)}`;

    try {
        if (await optional(get(path))) {
            say(`${name} exists already.`, 'bad');
            return undefined;
        }
    } catch (error) {
        sayWhyNot(error);
        return undefined;
    }
    return act('PUT', path, body);
}

function newUserForm() {
    return form('new-user', 'Add the user', (fields) => addNew('users', fields.name,
        {password: fields.password, bindings: [grantOf(fields)]}),
    nameField({autocomplete: 'off'}),
    field('First password', {name: 'password', type: 'password', required: true, minlength: 8,
        autocomplete: 'new-password'}),
    grantFields());
}

function newGroupForm() {
    return form('new-group', 'Add the group', (fields) => addNew('groups', fields.name,
        {members: namesIn(fields.members), bindings: [grantOf(fields)]}),
    nameField(),
    membersField(),
    grantFields());
}

function membersField(attributes) {
    return field('Members, such as alice, bob', {name: 'members', ...attributes});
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

function newRobotForm() {
    return form('new-robot', 'Add the robot', (fields) => makeRobotKey('PUT', `robots/${part(fields.name)}`,
        {person: fields.person, bindings: [grantOf(fields)]}),
    nameField(),
    field('Person who stands behind it', {name: 'person', required: true, value: me.person}),
    grantFields());
}

/* --- one of them: #/person/NAME -------------------------------------------------------------------------------- */

/** @type {import('./views.js').View} */
export const person = {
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
        const change = (kind, grant) => act('POST', `access/subjects/${part(subject)}`, {[kind]: [grant]});
        const revoke = ({actions, repositories}, text) =>
            buttonTwice(text, `${text} now?`, () => change('revoke', {actions, repositories}));
        const rows = (list, text) => list.map((grant) =>
            [grant.actions.join(', '), code(grant.repositories), grant.through ?? revoke(grant, text)]);

        return [
            path(link('#/people', 'People')),
            h('h1', {}, name),
            group && memberSection(group),
            robot && section('Keys', robot.keys.map(keyState), folded('Renew the key', renewalForm(name))),
            section('May', grants.length > 0 ? table(['actions', 'repositories', 'through'], rows(grants, 'Revoke'))
                : h('p', {}, 'Nothing.'), folded('Grant a right',
                form('grant', 'Grant', (fields) => change('grant', grantOf(fields)), grantFields()))),
            section('Denied, whatever else allows it', deny.length > 0
                ? table(['actions', 'repositories', 'through'], rows(deny, 'Allow again')) : h('p', {}, 'Nothing.'),
            folded('Deny something',
                form('deny', 'Deny', (fields) => change('deny', grantOf(fields)), grantFields()))),
            hasPassword && folded('New password', passwordForm(name)),
            h('p', {class: 'after'}, link(address('audit', '', {actor: name}), `What ${name} did`)),
            subject !== 'anonymous' && h('p', {class: 'after'}, /* "anonymous" is everyone without a login. */
                buttonTwice(`Remove ${name}`, `Remove ${name} for good?`, () => removeSubject(subject, name)))
        ];
    }
};

function memberSection({name, members, outside = []}) {
    /* Not the whole list: others may be changing it at the same moment. */
    const change = (body) => act('PUT', `groups/${part(name)}`, body);
    const remove = (member) => buttonTwice('Remove', 'Remove it now?', () => change({remove_members: [member]}));
    const add = (fields) => change({add_members: namesIn(fields.members)});

    return section('Members', members.length > 0
        ? table(['name', 'change'], members.map((member) => [link(address('person', member), member), remove(member)]))
        : h('p', {}, 'None.'),
    outside.length > 0 && h('p', {}, `Also everybody in ${outside.join(', ')}.`),
    folded('Add members', form('members', 'Add them', add, membersField({required: true}))));
}

function renewalForm(name) {
    return form('renewal', 'Make a new key', (fields) => makeRobotKey('POST', `robots/${part(name)}/keys`, fields),
        choice('The old keys end', 'overlap', [['24h', 'in a day'], ['7d', 'in a week'], ['0', 'now']], '24h'));
}

async function removeSubject(subject, name) {
    if (await act('DELETE', `${subject === name ? 'users' : 'groups'}/${part(name)}`)) {
        location.hash = '#/people';
    }
}

function passwordForm(name) {
    return form('password', 'Set the password', ({password}) => act('PUT', `users/${part(name)}/password`, {password}),
        field('New password', {name: 'password', type: 'password', required: true, minlength: 8,
            autocomplete: 'new-password'}));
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
            h('h1', {}, me.name),
            h('p', {class: 'soft'}, me.person !== me.name && `An account of ${me.person}. `,
                me.groups.length > 0 ? `In the groups ${me.groups.join(', ')}.` : 'In no group.',
                me.administrator && ' Administers the cluster.'),
            section('Why am I refused?',
                form('explain', 'Explain', (fields) => { location.hash = address('account', '', fields); },
                    h('div', {class: 'row'},
                        me.administrator && field('Who', {name: 'user', value: query.user ?? me.name}),
                        choice('Wants to', 'action', ACTIONS, query.action ?? 'pull'),
                        field('In the repository', {name: 'repository', value: query.repository, required: true,
                            placeholder: 'dev/shop/web'}))),
                answer && explanation(answer)),
            section('Keys for programs', keys.length > 0
                ? table(['name', 'until', 'state'], keys.map(keyRow)) : h('p', {}, 'None.'),
            folded('Make a key', newKeyForm())),
            me.has_password && folded('New password', passwordForm(me.name))
        ];
    }
};

function explanation({allowed, because, grants, way_out: wayOut}) {
    return h('div', {class: 'after'},
        h('p', {}, mark(allowed ? 'good' : 'bad', allowed ? 'Allowed' : 'Refused'), ': ', because),
        wayOut && h('p', {}, 'What helps: ', wayOut),
        grants.length > 0 && h('ul', {class: 'soft'}, grants.map((grant) => h('li', {}, grant.denies ? 'denied: ' : '',
            grantText({...grant, repositories: grant.pattern})))));
}

function keyRow(key) {
    return [key.name, keyEnd(key), key.valid ? buttonTwice('Revoke', 'Revoke it now?',
        () => act('DELETE', `access/keys/${part(key.name)}`)) : 'ended'];
}

function newKeyForm() {
    const make = async ({name, expires}) => {
        const made = await act('POST', 'access/keys', {name, expires});

        if (made) {
            showSecret(made.username, made.password);
        }
        return made;
    };

    return form('new-key', 'Make the key', make,
        field('Where it is used', {name: 'name', required: true, placeholder: 'laptop'}),
        choice('For', 'expires', [['12h', '12 hours'], ['7d', 'a week'], ['30d', '30 days']], '12h'));
}
