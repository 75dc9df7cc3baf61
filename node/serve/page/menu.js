/* The top of the page. */

import {address, link} from './addresses.js';
import {button} from './controls.js';
import {h, the} from './elements.js';
import {brandMark, icon} from './icons.js';
import {logInInstead, logOut} from './login.js';
import {VIEWS} from './views.js';
import {me, visit} from './visit.js';

/* View, name, icon, and whether only administrators see it. */
/** @type {[string, string, string, boolean?][]} */
const MENU = [
    ['board', 'Releases', 'releases'],
    ['images', 'Images', 'image'],
    ['usage', 'Usage', 'usage'],
    ['cluster', 'Cluster', 'cluster'],
    ['settings', 'Settings', 'settings', true],
    ['people', 'People', 'person', true],
    ['audit', 'Audit trail', 'history']
];

/** Draws the mark, and for a known reader the menu, the search and their name. */
export function drawTop() {
    const current = VIEWS[visit.place.view].menu ?? visit.place.view;
    const items = MENU.filter(([view, , , isForAdministrators]) =>
        view in VIEWS && (me?.administrator || !isForAdministrators));
    const find = (event) => {
        event.preventDefault();
        location.hash = address('search', '', {q: event.target.elements.q.value.trim()});
    };

    the('#top').replaceChildren(h('a', {class: 'brand', href: '#/board'}, brandMark(28), 'Caisson'), ...(me ? [
        h('nav', {'aria-label': 'Main'}, items.map(([view, name, drawing]) =>
            h('a', {href: `#/${view}`, 'aria-current': view === current && 'page'}, icon(drawing), name))),
        h('form', {role: 'search', onsubmit: find}, icon('search'), h('input', {
            type: 'search', name: 'q', required: true, minlength: 2,
            'aria-label': 'Find an image', placeholder: 'Name, tag, digest, commit, CVE, package',
            value: visit.place.view === 'search' && visit.place.query.q})),
        h('span', {class: 'who'}, me.expires
            ? [link('#/account', me.name), button('Log out', logOut, 'quiet')]
            : [me.name, button('Log in', logInInstead, 'quiet')])] : []));
}
