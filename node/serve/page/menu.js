/* The top of the page. */

import {address, link} from './addresses.js';
import {button} from './controls.js';
import {h, the} from './elements.js';
import {logInInstead, logOut} from './login.js';
import {VIEWS} from './views.js';
import {me, visit} from './visit.js';

export function drawTop() {
    const views = [['board', 'Releases'], ['images', 'Images'], ['cluster', 'Cluster'], ['audit', 'Audit trail']];
    const current = VIEWS[visit.place.view].menu ?? visit.place.view;
    const find = (event) => {
        event.preventDefault();
        location.hash = address('search', '', {q: event.target.elements.q.value.trim()});
    };

    if (me?.administrator) {
        views.push(['people', 'People']);
    }
    the('#top').replaceChildren(h('a', {class: 'brand', href: '#/board'}, 'Caisson'), ...(me ? [
        h('nav', {'aria-label': 'Main'}, views.map(([view, name]) =>
            h('a', {href: `#/${view}`, 'aria-current': view === current && 'page'}, name))),
        h('form', {role: 'search', onsubmit: find}, h('input', {type: 'search', name: 'q', required: true, minlength: 2,
            'aria-label': 'Find an image', placeholder: 'Name, tag, digest, commit, CVE, package',
            value: visit.place.view === 'search' && visit.place.query.q})),
        h('span', {class: 'who'}, me.expires
            ? [link('#/account', me.name), button('Log out', logOut, 'quiet')]
            : [me.name, button('Log in', logInInstead, 'quiet')])] : []));
}
