/* API calls (docs/openapi.yaml). The page gets all its data from them, and makes no decisions of its own. */

import {suspectSession} from './session.js';
import {me} from './visit.js';

/* The page is at the root of the registry, which may be below a path of a proxy. */
export const ROOT = location.pathname.replace(/\/?$/, '/');
const PATIENCE = 20000; /* ms; 503 comes after 10 s. */
const BUSY_TRIES = 3, BUSY_PAUSE = 1000; /* A read that gets 429 is repeated; the pause is in ms. */

let clockOffset = 0; /* ms by which the server's clock is ahead. */

/** The server's time, as Date.now() gives it. */
export function serverNow() {
    return Date.now() + clockOffset;
}

/* An error response. */
export class Refusal extends Error {
    /**
     * @param {number} status
     * @param {{code?: string, message: string, detail?: any}} error
     */
    constructor(status, {code, message, detail}) {
        super(message);
        this.status = status;
        this.code = code;
        this.detail = detail;
        this.hint = detail?.hint ?? '';
    }
}

/* No response: the node or the network is down. The request may have been carried out. */
export class Silence extends Error {}

/**
 * Returns the response's document; null if it has none. Throws a Refusal or a Silence.
 * @param {string} method
 * @param {string} path
 * @param {any} [body]
 * @param {any[]} [notes] gets what the server says about the repository patterns of a change
 */
export async function call(method, path, body, notes = []) {
    const {status, text, patterns} = await exchange(method, `api/v1/${path}`, body);

    if (status < 300) {
        notes.push(...JSON.parse(`[${patterns ?? ''}]`)); /* Browsers join repeated headers with commas. */
        return text ? JSON.parse(text) : null;
    }
    const error = errorOf(text) ?? {message: `the server responded with HTTP status ${status}`};

    if (status === 401 && path !== 'session') {
        suspectSession();
    }
    /* During an upgrade, a node may be older than the one that sent this page, and the next node may know the call. */
    if (status === 404 && error.detail?.reason === 'ROUTE_UNKNOWN') {
        throw new Silence(error.message);
    }
    throw new Refusal(status, error);
}

/**
 * The SHA-256 of a file that the node serves; null if it does not have the file. Throws a Silence.
 * @param {string} path below ROOT
 */
export async function checksumOf(path) {
    const {status, text} = await exchange('GET', `${path}.sha256`);
    const checksum = status === 200 ? text.match(/^[0-9a-f]{64}/)?.[0] : undefined;

    if (!checksum && status !== 404) {
        throw new Silence(`the server responded with HTTP status ${status}`);
    }
    return checksum ?? null;
}

/* Whether the node serves the manual. One that does not say so, or does not respond, has none to link to. */
export async function hasManual() {
    try {
        return JSON.parse((await exchange('GET', 'manual/')).text).is_installed === true;
    } catch {
        return false;
    }
}

async function exchange(method, path, body, tries = BUSY_TRIES) {
    try {
        const answer = await fetch(`${ROOT}${path}`, {
            method,
            /* Without the first, a 401 over plain HTTP would make the browser ask for a password. */
            headers: {'X-Requested-With': 'caisson-page', ...(body && {'Content-Type': 'application/json'})},
            body: body && JSON.stringify(body),
            cache: 'no-store', /* The browser's cache outlasts the session. */
            signal: AbortSignal.timeout(PATIENCE)
        });

        clockOffset = Date.parse(answer.headers.get('Date') ?? '') - Date.now() || 0;
        if (answer.status === 429 && method === 'GET' && tries > 0 && answer.headers.get('Retry-After') === '1') {
            await new Promise((resolve) => { setTimeout(resolve, BUSY_PAUSE); });
            return await exchange(method, path, body, tries - 1);
        }
        return {status: answer.status, text: await answer.text(), patterns: answer.headers.get('X-Pattern')};
    } catch (error) {
        throw new Silence(error.message);
    }
}

function errorOf(text) {
    try {
        return JSON.parse(text).errors[0];
    } catch {
        return null; /* Not the registry's: a proxy's page. */
    }
}

/**
 * get('board', {pipeline: 'shop', q: undefined}): undefined, null and empty values are left out.
 * @param {string} path
 * @param {Object<string, any>} [query]
 */
export function get(path, query = {}) {
    const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');

    return call('GET', given.length > 0 ? `${path}?${new URLSearchParams(given)}` : path);
}

/**
 * For optional parts of a view: null if the part does not exist, or the reader may not see it. An expired login or a
 * silent node still fails the whole view.
 * @param {Promise<any>} promise
 */
export async function optional(promise) {
    try {
        return await promise;
    } catch (error) {
        if (error.status === 403 || error.status === 404 || (error.status === 401 && me?.isVisitor)) {
            return null;
        }
        throw error;
    }
}

/**
 * Encodes a name for a path. Names of repositories keep their slashes.
 * @param {string} name
 */
export function part(name) {
    return encodeURIComponent(name).replaceAll('%2F', '/');
}

/* --- changes --------------------------------------------------------------------------------------------------- */

/**
 * Calls changed() after every change of these kinds (docs/openapi.yaml, /events), once at the start, and after each
 * break in the connection, since something may have changed meanwhile. Returns a function that ends it.
 * @param {string[]} kinds
 * @param {Object<string, any>} query
 * @param {() => void} changed
 */
export function follow(kinds, query, changed) {
    let stream, timer;

    function open() {
        stream = new EventSource(`${ROOT}api/v1/events?${new URLSearchParams(query)}`);
        stream.addEventListener('changed', (event) => {
            const news = JSON.parse(event.data).changed;

            if (news.length === 0 || news.some((kind) => kinds.includes(kind))) {
                changed();
            }
        });
        stream.addEventListener('end', () => again(1000));
        stream.addEventListener('error', () => {
            changed(); /* It will find the error and show it. */
            if (stream.readyState === EventSource.CLOSED) {
                again(4000);
            }
        });
    }

    /* If the response is not a stream, browsers do not try again. */
    function again(ms) {
        stream.close();
        clearTimeout(timer);
        timer = setTimeout(open, ms);
    }

    open();
    return () => {
        stream.close();
        clearTimeout(timer);
    };
}
