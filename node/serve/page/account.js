/* The reader's own account: #/account?user=&action=&repository= */

import {address} from './addresses.js';
import {get, part} from './calls.js';
import {choice, field, form} from './controls.js';
import {h, heading, mark, section, sectionWithActions} from './elements.js';
import {passwordButton} from './password.js';
import {newPersonalKeyButton, personalKeyTable} from './personal_keys.js';
import {grantText, nothingYet} from './subject_texts.js';
import {me} from './visit.js';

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
            heading(me.name, me.has_password && passwordButton(me.name, `users/${part(me.name)}/password`)),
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
            sectionWithActions('Keys for programs', newPersonalKeyButton(), keys.length > 0
                ? personalKeyTable(keys, true)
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
