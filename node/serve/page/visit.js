/* The current view, its reader, and its updates. */

import {placeOf} from './addresses.js';
import {follow, get, optional, Refusal, Silence} from './calls.js';
import {formNamed} from './controls.js';
import {say, sentence} from './decisions.js';
import {closeDialogs} from './dialog.js';
import {h, heading, onlyThere, the} from './elements.js';
import {keep} from './keep.js';
import {hasPublicImages, logIn} from './login.js';
import {drawTop} from './menu.js';
import {sayCurrent, sayOutdated} from './outdated.js';
import {findRepository, splitReference} from './references.js';
import {checkSession, suspectSession, takeSessionEnd} from './session.js';
import {VIEWS} from './views.js';

export const main = the('#main');

/** @type {any} */
export let me = null;                     /* GET /session, or VISITOR; null: not known, or nobody. */
/** @type {any} */
export let visit = {stop() {}};           /* Of the address in the browser's bar; see openView(). */
let drawn = '';                    /* The view that main shows. */
/** @type {(() => void) | null | undefined} */
let redrawOutdated = null;         /* Draws that view anew, if it has a form for data that is out of date. */
let pressedUntil = 0;              /* performance.now(); a button of the mouse may be down. */

/* A reader without a login, who sees public images and where to get the command line. */
const VISITOR = {name: 'anonymous', groups: [], administrator: false, isVisitor: true};

/** Opens the view at the current address. */
export function openView() {
    visit.stop();
    formNamed('login')?.remove();
    closeDialogs();
    visit = {place: placeOf(location.hash), shown: null, isLooking: false, isOutdated: false, stop() {}};
    drawTop();
    attend(visit);
}

/** Until the next login, the page knows no reader. */
export function forgetReader() {
    me = null;
    drawn = '';
    redrawOutdated = null;
    sayCurrent();
}

/* --- keeping a view up to date ------------------------------------------------------------------------------------ */

const NEWS_MS = 150;    /* The first event loads the view. Without one, it loads after this time. */
const EVERY_MS = 30000; /* Some data changes with time alone, and a connection may die silently. */
const RETRY_MS = 2000;
const LATE_MS = 4000;   /* A node that hangs or has no quorum lets a load wait much longer before it fails. */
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
    let hasLooked = false;
    const lookAgain = () => {
        hasLooked = true;
        look(visiting);
    };
    const unfollow = me.isVisitor ? null : follow(view.follows, view.about?.(visiting.place) ?? {}, lookAgain);
    const first = setTimeout(() => !hasLooked && !visiting.isLooking && lookAgain(), unfollow ? NEWS_MS : 0);
    const timer = setInterval(lookAgain, view.every ?? EVERY_MS);

    visiting.stop = () => {
        unfollow?.();
        clearTimeout(first);
        clearInterval(timer);
    };
}

/* Finds out who the reader is. */
async function meet(visiting) {
    try {
        const reader = await get('session').catch(asVisitor);

        if (formNamed('login') && !reader.expires) {
            return; /* The reader wants to log in although it is not necessary: see logInInstead(). */
        }
        takeSessionEnd();
        me = reader;
        if (me.isVisitor && !location.hash) {
            history.replaceState(null, '', '#/images');
            openView();
            return;
        }
        drawTop();
        if (visiting === visit) {
            attend(visiting);
        }
    } catch (error) {
        explain(visiting, error);
    }
}

/* A reader whose session has just ended gets the login form, not the public images. */
async function asVisitor(error) {
    if (error.status === 401 && !takeSessionEnd() && (visit.place.view === 'cli' || await hasPublicImages())) {
        return VISITOR;
    }
    throw error;
}

/* Views of images answer without a login too, with the public ones only. A visitor who follows a link to another one,
 * and a reader whose session has ended, must get the login form instead of "there is no such image". */
async function checkReader(place) {
    const view = VIEWS[place.view];
    const isOfImages = (view.menu ?? place.view) === 'images';
    const name = place.view !== 'images' && splitReference(place.rest)[0];

    if (!me?.isVisitor) {
        return checkSession();
    }
    if (place.view === 'cli') {
        return true;
    }
    if (!isOfImages || (name && !await optional(findRepository(name)))) {
        throw new Refusal(401, {message: 'log in to see this'});
    }
    return true;
}

/**
 * Loads the view, and redraws it if anything differs. One load at a time; changes meanwhile cause another one.
 * @param {any} visiting
 */
export async function look(visiting) {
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
        rest = Math.min(VIEWS[visiting.place.view].every ?? REST_MOST_MS, REST * (performance.now() - began));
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
    const began = performance.now();
    const late = setTimeout(() => visiting === visit && showSilence(), LATE_MS);
    const checked = checkReader(visiting.place);
    const [data] = await Promise.all([view.load(visiting.place).finally(() => checked), checked])
        .finally(() => clearTimeout(late));
    const whyOutdated = view.whyOutdated?.(data);
    const text = JSON.stringify(data);

    while (performance.now() < pressedUntil) { /* A button that is replaced between press and release gets no click. */
        await new Promise((done) => { setTimeout(done, 50); });
    }
    if (visiting !== visit || me === null) {
        return;
    }
    if (whyOutdated) {
        sayOutdated(whyOutdated);
    } else {
        sayCurrent(began);
    }
    if (text !== visiting.shown) {
        visiting.shown = text;
        drawMain(visiting.place, view.draw(data, visiting.place));
        redrawOutdated = view.drawOutdated && (() => drawMain(visiting.place, view.drawOutdated?.(data)));
    }
}

/* main may still show the view that the reader has left. */
function showSilence() {
    sayOutdated('The registry is not responding.');
    if (redrawOutdated) {
        redrawOutdated();
        visit.shown = '';
    }
}

function drawMain(place, elements) {
    const isSame = drawn === `${place.view}/${place.rest}`;
    const putBack = isSame && keep(main);

    drawn = `${place.view}/${place.rest}`;
    redrawOutdated = null;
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
        sayCurrent(performance.now());
        drawMain(visiting.place, [heading(sentence(error.message)), h('p', {class: 'soft'}, sentence(error.hint))]);
    } else if (error instanceof Refusal || error instanceof Silence) {
        showSilence();
        if (me?.administrator && !main.querySelector(':scope > :not(.login), form')) { /* There is nothing to see. */
            main.replaceChildren(h('p', {}, h('a', {href: '#/cluster'}, 'See what this node knows about the cluster')));
        }
        visiting.stop();
        const retry = setTimeout(() => attend(visiting), RETRY_MS);
        visiting.stop = () => clearTimeout(retry);
    } else {
        say(`The web UI has an internal error: ${error.message}`, 'bad');
        throw error;
    }
}

document.addEventListener('visibilitychange', () => {
    if (!document.hidden) {
        suspectSession();
    }
    attend(visit);
});
document.addEventListener('pointerdown', () => { pressedUntil = performance.now() + PRESS_MOST_MS; });
for (const end of ['pointerup', 'pointercancel']) {
    document.addEventListener(end, () => setTimeout(() => { pressedUntil = 0; })); /* The click comes before. */
}
