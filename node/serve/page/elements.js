/* HTML elements, and the formats of times, sizes and digests.
 *
 * Pushed and reported texts become text nodes or attributes, never markup: browsers refuse innerHTML on this page
 * (node/serve/page/policy.c). */

/* An element: h('a', {href: '#/board'}, 'Releases'). Attributes that start with "on" are event listeners. Attributes
 * and children that are null, undefined or false are left out. Children may be lists. */
function h(name, attributes, ...children) {
    const element = document.createElement(name);
    for (const [key, value] of Object.entries(attributes ?? {})) {
        if (value === null || value === undefined || value === false) {
            continue;
        }
        if (key.startsWith('on')) {
            element.addEventListener(key.slice(2), value);
        } else {
            element.setAttribute(key, value === true ? '' : key === 'title' ? showControls(value) : value);
        }
    }
    element.append(...onlyThere(children));
    return element;
}

function onlyThere(children) {
    return children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false)
        .map(showControls);
}

/* The control characters of base/controls.h, without newline, return and tab. */
const CONTROLS = /[\0-\b\v\f\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u206f\ufeff\ufffe\uffff]/g;

/* Shows them as \u202e: in a reason or a label, that one would reverse the text after it. Leaves all but text alone. */
function showControls(text) {
    return typeof text === 'string'
        ? text.replace(CONTROLS, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`) : text;
}

/* --- addresses ------------------------------------------------------------------------------------------------- */

/* The address of a view: address('repository', 'dev/shop/web', {q: '1.4'}) is "#/repository/dev/shop/web?q=1.4". */
function address(view, rest = '', query = {}) {
    const path = encodeURI(rest).replace(/[?#]/g, encodeURIComponent);
    const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');
    const text = new URLSearchParams(given).toString();

    return `#/${view}${path && '/' + path}${text && '?' + text}`;
}

function link(href, ...text) {
    return h('a', {href}, ...text);
}

/* A link to a pushed or reported address. Only http and https become links. */
function outside(url, text) {
    if (!/^https?:\/\//i.test(url ?? '')) {
        return text;
    }
    return h('a', {href: url, rel: 'noopener noreferrer', target: '_blank'}, text);
}

/* A sentence from the API, with links for the addresses in it, such as those of failed checks. */
function withLinks(text) {
    return text.split(/(https?:\/\/[^\s,;]+)/i).map((part, i) => (i % 2 === 1 ? outside(part, part) : part));
}

/* --- times, sizes, names --------------------------------------------------------------------------------------- */

/* These are the forms of the command line (cli/quantity.h). */

const UNITS = [[86400, 'd'], [3600, 'h'], [60, 'm'], [1, 's']];

/* "1h30m": the largest unit, and the next one unless that is zero. */
function duration(seconds, most = 2) {
    const first = UNITS.findIndex(([size]) => seconds >= size);
    const parts = (first < 0 ? [] : UNITS.slice(first, first + most)).map(([size, unit]) => {
        const n = Math.floor(seconds / size);

        seconds %= size;
        return n > 0 ? `${n}${unit}` : '';
    });

    return parts.join('') || '0s';
}

function timeSince(time) {
    return duration((Date.now() - Date.parse(time)) / 1000, 1);
}

/* "2026-12-26 05:11 UTC". */
function minute(time) {
    const date = new Date(time);

    return isNaN(date) ? '-' : `${date.toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

/* The title has the reader's own time. */
function timeAs(text, time, more) {
    return h('time', {...more, datetime: time, title: new Date(time).toLocaleString()}, text);
}

/* "3h". main.js keeps it up to date. */
function ago(time) {
    return timeAs(timeSince(time), time, {class: 'ago'});
}

function moment(time) {
    return timeAs(minute(time), time);
}

function day(time) {
    return timeAs(minute(time).slice(0, 10), time);
}

/* "9.6 GiB", rounded down. */
function bytes(n) {
    const names = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
    let step = 0;
    let rest = 0;

    for (n = Math.floor(n); n >= 1024 && step < names.length - 1; step++) {
        rest = n % 1024;
        n = Math.floor(n / 1024);
    }
    return step === 0 ? `${n} B` : `${n}.${Math.floor(rest * 10 / 1024)} ${names[step]}`;
}

function count(n, one, many = one + 's') {
    return `${n.toLocaleString()} ${n === 1 ? one : many}`;
}

/* The first digits of a digest or a commit. */
function short(digest) {
    return digest.replace(/^sha\d+:/, '').slice(0, 12);
}

function code(text, title) {
    return h('code', {title}, text);
}

/* --- parts of a view ------------------------------------------------------------------------------------------- */

/* A state in a word, with a sign that needs no colour: good is a disc, wait a ring, bad a square. */
function mark(kind, ...text) {
    return h('span', {class: 'mark ' + kind}, ...text);
}

function section(title, ...content) {
    return h('section', {}, h('h2', {}, title), ...content);
}

/* The path to this view: names and links; the last one is the current place. */
function path(...steps) {
    return h('p', {class: 'path'}, onlyThere(steps).flatMap((step, i) => (i > 0 ? [' / ', step] : [step])));
}

/* Names with their values: facts(['Size', '3 MB'], ['Commit', ...]). Rows that are false are left out. */
function facts(...rows) {
    return h('dl', {}, onlyThere([rows.map((row) => row && fact(...row))]));
}

function fact(name, ...value) {
    return h('div', {}, h('dt', {}, name), h('dd', {}, ...value));
}

/* heads: texts or links. rows: lists of cells, the first of which names the row. On a phone, each row is a block with
 * the heads beside the cells. */
function table(heads, rows, kind) {
    const names = heads.map((head) => head.textContent ?? head);
    const cell = (content, i) => (i === 0
        ? h('th', {scope: 'row', 'data-head': names[i]}, content)
        : h('td', {'data-head': names[i]}, content));

    return h('table', {class: kind},
        h('thead', {}, h('tr', {}, heads.map((head) => h('th', {scope: 'col'}, head)))),
        h('tbody', {}, rows.map((cells) => h('tr', {}, cells.map(cell)))));
}

/* A link to the rest of a list. last: the API's mark for continuing; null at the end. */
function nextPage(place, last) {
    return last !== null && last !== undefined &&
        h('p', {class: 'after'}, link(address(place.view, place.rest, {...place.query, last}), 'More'));
}

/* A bar for a part of a whole, from and to between 0 and 1. */
function bar(from, to, kind = '') {
    const inner = h('i', {class: kind});

    inner.style.marginInlineStart = `${from * 100}%`;
    inner.style.width = `${Math.max(0.005, to - from) * 100}%`;
    return h('span', {class: 'bar', 'aria-hidden': 'true'}, inner);
}

/* --- buttons and forms ----------------------------------------------------------------------------------------- */

function button(text, onclick, kind) {
    return h('button', {type: 'button', class: kind, onclick}, text);
}

/* For actions that cannot be undone: the first press asks, the second one acts. */
function buttonTwice(text, question, action) {
    const element = button(text, () => {
        if (element.textContent === question) {
            action();
            return;
        }
        element.textContent = question;
        setTimeout(() => { element.textContent = text; }, 5000);
    });

    return element;
}

/* A line to copy. Over plain HTTP, browsers give pages no clipboard, so the line is selected instead. */
function copyable(text) {
    const line = code(text);
    const copy = button('Copy', async () => {
        if (navigator.clipboard) {
            await navigator.clipboard.writeText(text);
            copy.textContent = 'Copied';
            setTimeout(() => { copy.textContent = 'Copy'; }, 1500);
        } else {
            getSelection().selectAllChildren(line);
        }
    }, 'quiet');

    return h('div', {class: 'copy'}, line, copy);
}

/* attributes: those of the input. name is required, so that typed text survives a redraw. */
function field(label, attributes) {
    return h('label', {}, label, h('input', attributes));
}

function choice(label, name, options, chosen) {
    return h('label', {}, label, h('select', {name}, options.map((option) => {
        const [value, text] = Array.isArray(option) ? option : [option, option];

        return h('option', {value, selected: value === chosen}, text);
    })));
}

/* A form with its submit button: action gets the fields' values by their names. If it returns a value, the request has
 * succeeded and the form is emptied. Otherwise it keeps the input and shows the refusal. name must be unique in the
 * view. */
function form(name, text, action, ...content) {
    const onsubmit = async (event) => {
        event.preventDefault();
        say('');
        const isDone = await action(Object.fromEntries(new FormData(event.target)));

        endForm(name, isDone);
    };

    return h('form', {name, onsubmit}, ...content, refusalLine(),
        h('p', {class: 'actions'}, h('button', {class: 'main'}, text)));
}

/* The line in which a form shows why a request was refused. */
function refusalLine() {
    return h('p', {class: 'refusal bad', role: 'alert'});
}

/* Rarely needed content, behind a line that opens. */
function folded(title, ...content) {
    return h('details', {}, h('summary', {}, title), ...content);
}

/* Filters the list of a view: its text becomes ?q= in the address, a moment after the last key. */
function filterField(place, label) {
    let timer;
    const oninput = (event) => {
        const q = event.target.value.trim();

        clearTimeout(timer);
        timer = setTimeout(() => {
            const now = placeOf(location.hash);

            if (now.view === place.view && now.rest === place.rest) { /* Otherwise the reader has left meanwhile. */
                location.replace(address(place.view, place.rest, {...place.query, q, last: undefined}));
            }
        }, 250);
    };

    return h('input', {type: 'search', name: 'q', class: 'filter', value: place.query.q, placeholder: label,
        'aria-label': label, oninput});
}
