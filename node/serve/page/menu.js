/* The top and the foot of the page. */

import {address} from './addresses.js';
import {hasManual, ROOT} from './calls.js';
import {button} from './controls.js';
import {h, onlyThere, the} from './elements.js';
import {brandMark, icon} from './icons.js';
import {logInInstead, logOut} from './login.js';
import {VIEWS} from './views.js';
import {me, visit} from './visit.js';

/** @type {[string, string, string, boolean?][]} view, name, icon, and whether only reviewers of accounts see it */
const MENU = [
    ['board', 'Releases', 'releases'],
    ['images', 'Images', 'image'],
    ['usage', 'Usage', 'usage'],
    ['cluster', 'Cluster', 'cluster'],
    ['settings', 'Settings', 'settings'],
    ['people', 'Users', 'person', true],
    ['audit', 'Audit trail', 'history']
];

/** Draws the mark, and for a known reader the menu, the search, their name and the footer. */
export function drawTop() {
    const current = VIEWS[visit.place.view].menu ?? visit.place.view;
    const items = MENU.filter(([view, , , isForReviewers]) =>
        (me?.isVisitor ? view === 'images' : !isForReviewers || me?.accounts?.reads !== 'own'));

    the('#foot').hidden = !me;
    the('#top').replaceChildren(...onlyThere([
        h('a', {class: 'brand', href: me?.isVisitor ? '#/images' : '#/board'}, brandMark(28),
            h('span', {}, 'Caisson')),
        me && [
            h('nav', {'aria-label': 'Main'}, items.map(([view, name, drawing]) =>
                h('a', {href: `#/${view}`, 'aria-current': view === current && 'page'}, icon(drawing), name))),
            !me.isVisitor && searchForm(),
            h('span', {class: 'who'}, me.expires
                ? [h('a', {href: '#/account', 'aria-current': current === 'account' && 'page'}, me.name),
                    button('Log out', logOut, 'quiet')]
                : [!me.isVisitor && h('span', {}, me.name), button('Log in', logInInstead, 'quiet')])]]));
}

export async function linkToManual() {
    the('#manual').setAttribute('href', `${ROOT}manual/`);
    the('#manual').hidden = !await hasManual();
}

function searchForm() {
    const onsubmit = (event) => {
        event.preventDefault();
        location.hash = address('search', '', {q: event.target.elements.q.value.trim()});
    };

    return h('form', {role: 'search', onsubmit}, icon('search'), h('input', {
        type: 'search', name: 'q', required: true, minlength: 2, 'aria-label': 'Find an image',
        placeholder: 'Name, digest, CVE…', title: 'Name, tag, digest, commit, CVE or package',
        value: visit.place.view === 'search' && visit.place.query.q
    }));
}
