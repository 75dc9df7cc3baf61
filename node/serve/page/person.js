/* One user, group or robot, or anonymous: #/person/NAME, #/person/group:NAME. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {act, sentence} from './decisions.js';
import {buttonWithDialog} from './dialog.js';
import {facts, h, heading, mark, path, section} from './elements.js';
import {grantSections} from './grants.js';
import {memberSection} from './group_members.js';
import {owningTeamField, responsibleUserField} from './new_subjects.js';
import {passwordButton} from './password.js';
import {personalKeyTable} from './personal_keys.js';
import {robotKeySection} from './robot_keys.js';
import {atRevision, loadAccountReader, loadSubject, removalButton, subjectAllows,
    subjectControl} from './subject_controls.js';
import {lastLogin, lastUse, nothingYet, owningTeam, responsibleUser} from './subject_texts.js';

/** @type {import('./views.js').View} */
export const person = {
    menu: 'people',
    follows: ['access'],
    async load({rest: subject}) {
        /* The revision is read first, so that it is never newer than what the reader sees. */
        const [shown, {accounts}] = await Promise.all([loadSubject(subject), loadAccountReader()]);

        return {
            shown,
            readsAll: accounts.reads === 'all',
            setting: ['group', 'robot'].includes(shown.kind) ? await get(subjectRoute(shown)) : null,
            keys: shown.kind === 'user' ? (await get('access/keys', {user: subject})).keys : null
        };
    },
    draw({shown, readsAll, setting, keys}) {
        const {name, kind, you} = shown;

        return [h('div', {class: 'subject'},
            path(link('#/people', 'Users')),
            heading(name, subjectButtons(shown, setting)),
            you.read_only && h('p', {class: 'soft'}, sentence(you.read_only), '.'),
            kind === 'anonymous'
                ? h('p', {}, 'Anyone can pull what is allowed here, even without logging in.')
                : h('div', {class: 'card'}, subjectFacts(shown, setting)),
            readsAll && h('p', {class: 'after'}, subjectTrailLink(shown)),
            kind === 'group' && memberSection(shown, setting, readsAll),
            kind === 'robot' && robotKeySection(shown, setting.keys),
            keys && section('Keys',
                keys.length > 0 ? personalKeyTable(keys, subjectAllows(shown, 'keys')) : nothingYet('No keys.')),
            grantSections(shown, setting?.owner))];
    }
};

/* The account of a trust rule is among the users. */
function subjectRoute({kind, name}) {
    return `${{group: 'groups', robot: 'robots'}[kind] ?? 'users'}/${part(name)}`;
}

/* Groups and anonymous are no accounts, so the trail has only their changes. */
function subjectTrailLink({kind, name}) {
    const filter = ['group', 'anonymous'].includes(kind) ? 'object' : 'account';

    return link(address('audit', '', {[filter]: name}), `Audit trail of ${name}`);
}

function subjectFacts({kind, account}, setting) {
    return facts(
        ['Kind', kind === 'trust' ? 'account of a trust rule' : kind,
            account?.disabled && [' ', mark('bad', 'disabled')]],
        setting && ['Owner', owningTeam(setting)],
        kind === 'robot' && ['Responsible user', responsibleUser(setting)],
        account?.groups.length > 0 && ['Groups', account.groups.join(', ')],
        kind === 'user' && ['Last web login', lastLogin(account)],
        kind !== 'group' && ['Last used', lastUse(setting ?? account)]);
}

function subjectButtons(shown, setting) {
    const {name, kind} = shown, route = atRevision(shown, subjectRoute(shown));
    const effect = kind === 'group' ? 'Its grants and deny rules no longer apply to its members.'
        : `${name} can no longer log in, and loses all permissions.`;

    return [
        subjectControl(shown, 'password', passwordButton(name, atRevision(shown, `${subjectRoute(shown)}/password`))),
        kind === 'robot' && subjectControl(shown, 'person', buttonWithDialog('Change the responsible user', {
            title: `Change who is responsible for ${name}`,
            fields: [responsibleUserField(setting.person)],
            verb: 'Set the user',
            action: (fields) => act('PATCH', route, fields)
        })),
        setting && subjectControl(shown, 'owner', buttonWithDialog('Change the owner', {
            title: `Change the owner of ${name}`,
            preview: () => h('p', {}, `Whoever has admin on all of the pattern can then manage ${name}.`,
                kind === 'robot' && setting.owner && ' A robot that leaves its team loses its keys.'),
            fields: [owningTeamField(setting.owner)],
            verb: 'Set the owner',
            action: ({owner}) => act(kind === 'robot' ? 'PATCH' : 'PUT', route, {owner: owner.trim()})
        })),
        subjectControl(shown, 'remove', removalButton(`Remove ${name}`, `Remove ${name}?`,
            `${effect} This cannot be undone.`, ['DELETE', route], '#/people'))
    ];
}
