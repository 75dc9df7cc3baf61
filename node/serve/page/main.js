/* The current view, its reader, and its updates.
 *
 * The part of the address after # selects the view: #/repository/dev/shop/web?q=1.4 is the view "repository" of
 * "dev/shop/web". A view is an object:
 *
 *   load(place)   asks the API and returns what draw needs; place is {view, rest, query}
 *   draw(data, place)   returns elements, an h1 among them
 *   follows       kinds of changes (GET /events) after which it loads again
 *   about(place)  the one repository whose tags count, as {repository}; may be left out
 *   every         ms after which it loads again anyway; may be left out */

const VIEWS = {board, pipeline, promotion, ask, rollback, stage, images, repository, image, search, cluster, people,
    person, account, audit};
const main = document.getElementById('main');
const notice = document.getElementById('notice');

let me = null;                     /* GET /session; null: not known, or nobody. */
let visit = {stop() {}};           /* Of the address in the browser's bar; see open(). */
let drawn = '';                    /* The view that main shows, or showed before the login. */
let putBackAfterLogin = null;      /* See keep(). */
let isActing = false;
let pressedUntil = 0;              /* performance.now(); a button of the mouse may be down. */

function say(text, kind = '') {
    notice.textContent = showControls(text);
    notice.className = kind;
}

/* --- addresses ------------------------------------------------------------------------------------------------- */

function decoded(text) {
    try {
        return decodeURIComponent(text);
    } catch {
        return text; /* Typed by hand. */
    }
}

function placeOf(hash) {
    const [, view, rest, query] = hash.match(/^#\/(\w+)\/?([^?]*)\??(.*)$/) ?? [];

    return {
        view: Object.hasOwn(VIEWS, view) ? view : 'board',
        rest: decoded(rest ?? ''),
        query: Object.fromEntries(new URLSearchParams(query))
    };
}

/* Opens the view at the current address. */
function open() {
    visit.stop();
    document.forms.login?.remove();
    visit = {place: placeOf(location.hash), shown: null, isLooking: false, isOutdated: false, stop() {}};
    drawTop();
    attend(visit);
}

/* --- keeping a view up to date --------------------------------------------------------------------------------- */

const NEWS_MS = 150;    /* The first event loads the view. Without one, it loads after this time. */
const EVERY_MS = 30000; /* Some data changes with time alone, and a connection may die silently. */
const RETRY_MS = 2000;
const REST = 3;         /* Rest three times as long as the last load took, however much changes. */
const REST_MOST_MS = 10000;
const PRESS_MOST_MS = 2000; /* Menus and windows may swallow the release event. */

/* Follows a view while it is visible. A browser has six connections to a node for all tabs together, so hidden ones
 * must not hold any. */
function attend(visiting) {
    visiting.stop();
    if (document.hidden) {
        return;
    }
    if (me === null) {
        meet(visiting);
        return;
    }
    const view = VIEWS[visiting.place.view];
    const lookAgain = () => look(visiting);
    const unfollow = follow(view.follows, view.about?.(visiting.place) ?? {}, lookAgain);
    const first = setTimeout(() => visiting.shown === null && !visiting.isLooking && lookAgain(), NEWS_MS);
    const timer = setInterval(lookAgain, view.every ?? EVERY_MS);

    visiting.stop = () => {
        unfollow();
        clearTimeout(first);
        clearInterval(timer);
    };
}

/* Finds out who the reader is. */
async function meet(visiting) {
    try {
        const reader = await get('session');

        if (document.forms.login && !reader.expires) {
            return; /* The reader wants to log in although it is not necessary: see logInInstead(). */
        }
        me = reader;
        drawTop();
        if (visiting === visit) {
            attend(visiting);
        }
    } catch (error) {
        explain(visiting, error);
    }
}

/* Loads the view, and redraws it if anything differs. One load at a time; changes meanwhile cause another one. */
async function look(visiting) {
    const began = performance.now();
    let rest = 0;

    if (visiting.isLooking) {
        visiting.isOutdated = true;
        return;
    }
    visiting.isLooking = true;
    visiting.isOutdated = false;
    try {
        await show(visiting);
        rest = Math.min(REST_MOST_MS, REST * (performance.now() - began));
    } catch (error) {
        explain(visiting, error);
    } finally {
        setTimeout(() => {
            visiting.isLooking = false;
            if (visiting.isOutdated && visiting === visit && !document.hidden) {
                look(visiting);
            }
        }, rest);
    }
}

async function show(visiting) {
    const view = VIEWS[visiting.place.view];
    const data = await view.load(visiting.place);
    const text = JSON.stringify(data);

    while (performance.now() < pressedUntil) { /* A button that is replaced between press and release gets no click. */
        await new Promise((done) => { setTimeout(done, 50); });
    }
    if (visiting !== visit || me === null) {
        return;
    }
    if (notice.className === 'gone') {
        say('');
    }
    if (text !== visiting.shown) {
        visiting.shown = text;
        drawMain(visiting.place, view.draw(data, visiting.place));
    }
}

function drawMain(place, elements) {
    const isSame = drawn === `${place.view}/${place.rest}`;
    const putBack = isSame && (putBackAfterLogin ?? keep(main));

    drawn = `${place.view}/${place.rest}`;
    putBackAfterLogin = null;
    main.replaceChildren(...onlyThere([elements]));
    if (putBack) {
        putBack();
    }
    document.title = `${main.querySelector('h1')?.textContent ?? 'Releases'} · Caisson`;
}

/* Shows why a view cannot be loaded or updated. */
function explain(visiting, error) {
    const isRefused = error instanceof Refusal && error.status < 500 && error.status !== 429;

    if (visiting !== visit) {
        return;
    }
    if (error.status === 401) {
        visiting.stop();
        logIn();
    } else if (isRefused) {
        visiting.shown = '';
        drawMain(visiting.place, [h('h1', {}, sentence(error.message)), h('p', {class: 'soft'}, sentence(error.hint))]);
    } else if (error instanceof Refusal || error instanceof Silence) {
        say('No answer. What you see may be old; trying again.', 'gone');
        visiting.stop();
        const retry = setTimeout(() => attend(visiting), RETRY_MS);
        visiting.stop = () => clearTimeout(retry);
    } else {
        say(`This page has a mistake: ${error.message}`, 'bad');
        throw error;
    }
}

/* --- decisions ------------------------------------------------------------------------------------------------- */

/* Remedies of gates keep the commands that they were released with: cli/respell.h. */
const SPELLINGS = {
    'status-check': 'check create', 'freeze lift': 'hold delete', 'quarantine lift': 'hold delete',
    'verify-copies': 'image verify', 'drill handover': 'drill run handover', 'drill --help': 'drill run --help',
    'pipeline apply': 'apply', env: 'stage history'
};

/* Capitalises a sentence of the server, unless it starts with the reader's name. */
function sentence(said) {
    const text = Object.entries(SPELLINGS).reduce(
        (rest, [released, today]) => rest.replaceAll(`caisson ${released}`, `caisson ${today}`), said);

    return me && text.startsWith(`${me.name} `) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

/* Carries out a reader's decision: sends one request, never repeats it automatically, and shows the result. Returns the
 * response's document; undefined if nothing was done. */
async function act(method, path, body) {
    let answer;

    if (isActing) {
        return undefined;
    }
    isActing = true;
    main.setAttribute('aria-busy', 'true');
    try {
        answer = await call(method, path, body) ?? {};
        say(answer.summary ? sentence(answer.summary) : 'Done.', 'good');
    } catch (error) {
        sayWhyNot(error);
        if (path === 'promotions') {
            answer = error.detail?.id ? error.detail : undefined; /* A gate stopped it, but it exists. */
        }
    }
    main.removeAttribute('aria-busy');
    isActing = false;
    look(visit);
    return answer;
}

function sayWhyNot(error) {
    if (error instanceof Refusal) {
        say([error.message, error.hint].filter(Boolean).map(sentence).join('. '), 'bad');
    } else {
        say('No answer. Check whether it was done before you try again.', 'bad');
    }
}

/* After the request of a form: empties it, or shows why the request was refused. */
function endForm(name, isDone) {
    const sent = document.forms[name]; /* The view may have been redrawn or left meanwhile. */

    if (!sent) {
        return;
    }
    if (isDone) {
        sent.reset();
    }
    sent.querySelector('.refusal').textContent = notice.className === 'bad' ? notice.textContent : '';
    if (notice.className === 'bad') {
        say('');
    }
}

/* Keys are shown only once, since the registry keeps just their hashes. The box stays until the reader closes it. */
function showSecret(name, secret) {
    const box = h('div', {class: 'secret', role: 'status'},
        `The key of ${name}. Save it now, it cannot be shown again:`,
        copyable(secret), button('I have saved it', () => box.remove()));

    main.before(box);
    scrollTo(0, 0);
}

/* --- the reader ------------------------------------------------------------------------------------------------ */

/* The login form replaces the view, which comes back after it. */
async function logIn() {
    const before = visit;

    me = null;
    drawTop();
    if (document.forms.login) {
        return; /* The reader may be typing. */
    }
    main.querySelectorAll('.refusal').forEach((line) => line.replaceChildren()); /* They were about the login. */
    putBackAfterLogin ??= keep(main);
    const {sources} = await get('access/sources').catch(() => ({sources: []}));
    if (visit !== before || document.forms.login) {
        return;
    }
    main.replaceChildren(h('div', {class: 'login'}, h('h1', {}, 'Log in'),
        form('login', 'Log in', enter,
            field('Name', {name: 'name', autocomplete: 'username', required: true}),
            field('Password', {name: 'password', type: 'password', autocomplete: 'current-password', required: true})),
        sources.map(({name}) => h('p', {}, h('a', {
            href: `${ROOT}api/v1/access/start?${new URLSearchParams({source: name})}`, onclick: rememberPlace
        }, `Log in with ${name}`)))));
    main.querySelector('input').focus();
    document.title = 'Log in · Caisson';
}

/* For readers without a session: the registry needs no login, or the browser sends a stored password. */
function logInInstead() {
    visit.stop();
    logIn();
}

async function enter({name, password}) {
    try {
        await call('POST', 'session', {name, password});
        say('');
        open();
        main.focus(); /* The form is gone. */
    } catch (error) {
        sayWhyNot(error);
        main.querySelector('[name=password]')?.select();
    }
}

/* Single sign-on returns to the root, or to #refused. The reader's place in the page never leaves the browser. */
function rememberPlace() {
    sessionStorage.setItem('place', location.hash);
}

function returnToPlace() {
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

async function logOut() {
    try {
        await call('DELETE', 'session');
    } catch (error) {
        sayWhyNot(error);
        return;
    }
    main.replaceChildren(); /* The next person must not read it. */
    document.querySelectorAll('.secret').forEach((box) => box.remove());
    say('');
    me = null;
    open();
}

/* --- the top of the page --------------------------------------------------------------------------------------- */

function drawTop() {
    const views = [['board', 'Releases'], ['images', 'Images'], ['cluster', 'Cluster'], ['audit', 'Audit trail']];
    const find = (event) => {
        event.preventDefault();
        location.hash = address('search', '', {q: event.target.elements.q.value.trim()});
    };

    if (me?.administrator) {
        views.push(['people', 'People']);
    }
    document.getElementById('top').replaceChildren(h('a', {class: 'brand', href: '#/board'}, 'Caisson'), ...(me ? [
        h('nav', {'aria-label': 'Main'}, views.map(([view, name]) =>
            h('a', {href: `#/${view}`, 'aria-current': view === visit.place.view && 'page'}, name))),
        h('form', {role: 'search', onsubmit: find}, h('input', {type: 'search', name: 'q', required: true, minlength: 2,
            'aria-label': 'Find an image', placeholder: 'Name, tag, digest, commit, CVE, package',
            value: visit.place.view === 'search' && visit.place.query.q})),
        h('span', {class: 'who'}, me.expires
            ? [link('#/account', me.name), button('Log out', logOut, 'quiet')]
            : [me.name, button('Log in', logInInstead, 'quiet')])] : []));
}

/* --- events ---------------------------------------------------------------------------------------------------- */

/* True for another view, or another page of a list: the reader then starts at the top. False for a changed filter. */
function beginsAnew(before, now) {
    return before.view !== now.view || before.rest !== now.rest ||
        ['last', 'after', 'before'].some((key) => now.query[key] && now.query[key] !== before.query[key]);
}

document.addEventListener('visibilitychange', () => attend(visit));
document.addEventListener('pointerdown', () => { pressedUntil = performance.now() + PRESS_MOST_MS; });
for (const end of ['pointerup', 'pointercancel']) {
    document.addEventListener(end, () => setTimeout(() => { pressedUntil = 0; })); /* The click comes before. */
}
document.querySelector('.skip').addEventListener('click', (event) => {
    event.preventDefault(); /* The browser would take it for the address of a view. */
    main.focus();
});
addEventListener('hashchange', (event) => {
    const before = placeOf(new URL(event.oldURL).hash), now = placeOf(location.hash);

    open();
    if (beginsAnew(before, now) || document.activeElement === document.body) { /* The search field is drawn anew. */
        say('');
        main.focus();
        scrollTo(0, 0);
    }
});
setInterval(() => {
    for (const time of document.hidden ? [] : document.querySelectorAll('time.ago')) {
        time.textContent = timeSince(time.dateTime);
    }
}, 10000);
returnToPlace();
open();
