/* Logging in and out. */

import {call, get, ROOT} from './calls.js';
import {field, form, formNamed} from './controls.js';
import {say, sayWhyNot, sentence} from './decisions.js';
import {h, the} from './elements.js';
import {drawTop} from './menu.js';
import {forgetReader, main, openView, setViewAside, visit} from './visit.js';

/* The login form replaces the view, which comes back after it. */
export async function logIn() {
    const before = visit;

    forgetReader();
    drawTop();
    if (formNamed('login')) {
        return; /* The reader may be typing. */
    }
    setViewAside();
    const {sources} = await get('access/sources').catch(() => ({sources: []}));
    if (visit !== before || formNamed('login')) {
        return;
    }
    main.replaceChildren(h('div', {class: 'login'}, h('h1', {}, 'Log in'),
        form('login', 'Log in', enter,
            field('Name', {name: 'name', autocomplete: 'username', required: true}),
            field('Password', {name: 'password', type: 'password', autocomplete: 'current-password', required: true})),
        sources.map(({name}) => h('p', {}, h('a', {
            href: `${ROOT}api/v1/access/start?${new URLSearchParams({source: name})}`, onclick: rememberPlace
        }, `Log in with ${name}`)))));
    the('input', main).focus();
    document.title = 'Log in · Caisson';
}

/* For readers without a session: the registry needs no login, or the browser sends a stored password. */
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

    say(refused ? sentence(refused) : 'The login did not work. Try again.', 'bad');
}

export async function logOut() {
    try {
        await call('DELETE', 'session');
    } catch (error) {
        sayWhyNot(error);
        return;
    }
    main.replaceChildren(); /* The next person must not read it. */
    document.querySelectorAll('.secret').forEach((box) => box.remove());
    say('');
    forgetReader();
    openView();
}
