/* Logging in and out. */

import {call, get, ROOT} from './calls.js';
import {field, form, formNamed} from './controls.js';
import {say, sayWhyNot, sentence} from './decisions.js';
import {closeDialogs} from './dialog.js';
import {h} from './elements.js';
import {code} from './formats.js';
import {brandMark, icon} from './icons.js';
import {drawTop} from './menu.js';
import {leaveSession} from './session.js';
import {forgetReader, main, openView, visit} from './visit.js';

/** The login form replaces the view, which comes back after it. */
export async function logIn() {
    const before = visit;

    forgetReader();
    drawTop();
    if (formNamed('login')) {
        return; /* The reader may be typing. */
    }
    closeDialogs();
    document.querySelectorAll('.secret').forEach((one) => one.remove());
    const [{sources, can_log_in: canLogIn = true}, isPublic] = await Promise.all([
        get('access/sources').catch(() => ({sources: []})), hasPublicImages()]);
    if (visit !== before || formNamed('login')) {
        return;
    }
    main.replaceChildren(h('div', {class: 'login card'}, brandMark(48), h('h1', {}, 'Log in'),
        canLogIn ? loginForm(sources) : httpsNotice(),
        isPublic && linkWithoutLogin('#/images', 'Browse public images'),
        linkWithoutLogin('#/cli', 'Get the command line')));
    main.querySelector('input')?.focus();
    document.title = 'Log in · Caisson';
}

function loginForm(sources) {
    return [
        form('login', 'Log in', enter,
            field('Username', {name: 'name', autocomplete: 'username', required: true}),
            field('Password', {name: 'password', type: 'password', autocomplete: 'current-password', required: true})),
        sources.map(({name}) => h('p', {}, h('a', {
            class: 'button', href: `${ROOT}api/v1/access/start?${new URLSearchParams({source: name})}`,
            onclick: rememberPlace
        }, `Log in with ${name}`)))
    ];
}

/* Stands in place of the form, so that no password is sent. */
function httpsNotice() {
    return h('div', {class: 'note'}, h('p', {}, h('b', {}, icon('lock'), 'HTTPS is required to log in')),
        location.protocol === 'https:'
            ? h('p', {}, 'A proxy terminates TLS in front of the registry. Configure the proxy to send ',
                code('X-Forwarded-Proto: https'), '.')
            : [h('p', {}, 'Over plain HTTP, others on the network could read your password.'),
                h('p', {}, 'An administrator can configure a certificate for the nodes. See “TLS” in the manual. ',
                    'Until then, open the web UI at ', code('localhost'), ' on a node, or through an SSH tunnel.')]);
}

/** Whether a caller without a login sees any repository. If the node is busy, the view will say so. */
export function hasPublicImages() {
    return get('repositories', {n: 1}).then(({repositories}) => repositories.length > 0, ({status}) => status === 429);
}

function linkWithoutLogin(href, text) {
    const onclick = () => {
        if (location.hash === href) {
            openView(); /* The address does not change. */
        }
    };

    return h('p', {class: 'after'}, h('a', {href, onclick}, text));
}

/**
 * For readers without a session: they see public images, the registry needs no login, or the browser sends a stored
 * password.
 */
export function logInInstead() {
    visit.stop();
    logIn();
}

async function enter({name, password}) {
    try {
        await call('POST', 'session', {name, password});
        say('');
        openView();
        main.focus(); /* The form is gone. */
    } catch (error) {
        sayWhyNot(error);
        formNamed('login')?.password.select();
    }
}

/* Single sign-on returns to the root, or to #refused. The reader's place in the page never leaves the browser. */
function rememberPlace() {
    sessionStorage.setItem('place', location.hash);
}

/** Opens the view that the reader left for single sign-on. */
export function returnToPlace() {
    const hash = sessionStorage.getItem('place');

    sessionStorage.removeItem('place');
    if (location.hash === '#refused') {
        history.replaceState(null, '', hash || '#/board');
        sayRefusal();
    } else if (hash && !location.hash) {
        history.replaceState(null, '', hash);
    }
}

/* The registry tells the reason only to this browser, and only once. */
async function sayRefusal() {
    const {refused} = await get('access/sources').catch(() => ({}));

    say(refused ? sentence(refused) : 'The login failed. Try again.', 'bad');
}

/** Ends the session, and clears the page. */
export async function logOut() {
    try {
        await call('DELETE', 'session');
    } catch (error) {
        sayWhyNot(error);
        return;
    }
    leaveSession();
}
