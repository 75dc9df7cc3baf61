/* Sends the reader's decisions, and says what came of them. */

import {call, Refusal} from './calls.js';
import {button, copyable, formNamed} from './controls.js';
import {h, showControls, the} from './elements.js';
import {look, main, me, visit} from './visit.js';

export const notice = the('#notice');
let isActing = false;

/**
 * Puts a text into the line above the view; an empty one hides it. kind: good, wait or bad.
 * @param {string} text
 * @param {string} [kind]
 */
export function say(text, kind = '') {
    notice.textContent = showControls(text);
    notice.className = kind;
}

/**
 * Capitalizes a sentence from the server, unless it starts with a name. A name is the reader's own, has a character
 * that ordinary words lack, or is followed by what the account must or may do.
 * @param {string} text
 */
export function sentence(text) {
    const startsWithName = [me?.name, me?.person].some((name) => name && text.startsWith(`${name} `)) ||
        /^(\S*[\d/@_]|(?!(you|it|this|they|someone|somebody|nobody) )\S+ (has to|must|may not) )/.test(text);

    return startsWithName ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * The warnings in the answer of a dry run.
 * @param {{warnings?: string[], destroys?: boolean}} trial
 */
export function warningLines({warnings = [], destroys}) {
    return warnings.map((text) => h('p', {class: destroys ? 'bad' : 'wait'}, sentence(text)));
}

/**
 * Carries out a reader's decision: sends one request, never repeats it automatically, and shows the result. Returns the
 * response's document; undefined if nothing was done.
 * @param {string} method
 * @param {string} path
 * @param {any} [body]
 */
export async function act(method, path, body) {
    let answer;

    if (isActing) {
        return undefined;
    }
    isActing = true;
    main.setAttribute('aria-busy', 'true');
    try {
        const notes = [];

        answer = await call(method, path, body, notes) ?? {};
        const done = answer.summary ? sentence(answer.summary) : 'Done.';

        say([done, ...notes.map(({message}) => message.replace(/[^?]$/, '$&.'))].join(' '),
            answer.state === 'blocked' || notes.some(({warning}) => warning) ? 'wait' : 'good');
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

/**
 * The sentences for a failed request.
 * @param {any} error
 */
export function whyNot(error) {
    return error instanceof Refusal
        ? [error.message, error.hint].filter(Boolean).map(sentence).join('. ')
        : 'The registry did not respond. Check whether the change was applied before you try again.';
}

/**
 * For a trial whose refusal must not replace the view: resolves to its result, or to {problem} with the reason.
 * @param {Promise<any>} trial
 */
export async function orRefusal(trial) {
    try {
        return await trial;
    } catch (error) {
        if (error instanceof Refusal && error.status < 500 && ![401, 429].includes(error.status)) {
            return {problem: whyNot(error)};
        }
        throw error;
    }
}

/**
 * Says why a request failed.
 * @param {any} error
 */
export function sayWhyNot(error) {
    say(whyNot(error), 'bad');
}

/**
 * After the request of a form: empties it, or shows why the request was refused.
 * @param {string} name
 * @param {any} isDone
 */
export function endForm(name, isDone) {
    const sent = formNamed(name); /* The view may have been redrawn or left meanwhile. */

    if (!sent) {
        return;
    }
    if (isDone) {
        sent.reset();
    }
    the('.refusal', sent).textContent = notice.className === 'bad' ? notice.textContent : '';
    if (notice.className === 'bad') {
        say('');
    }
}

/**
 * Keys are shown only once, since the registry keeps just their hashes. The box stays until the reader closes it.
 * @param {string} name
 * @param {string} secret
 */
export function showSecret(name, secret) {
    const box = h('div', {class: 'secret', role: 'status'},
        `This is the key for ${name}. Save it now, because it cannot be shown again:`,
        copyable(secret), button('I have saved it', () => box.remove()));

    main.before(box);
    scrollTo(0, 0);
}
