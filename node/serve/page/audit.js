/* The audit trail, newest first. Readers without the right to see all of it see the entries that concern them. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {namesOf, plain} from './changes.js';
import {field, folded, form} from './controls.js';
import {facts, h, table} from './elements.js';
import {code, moment, short} from './formats.js';

/** @type {import('./views.js').View} */
export const audit = {
    follows: ['promotions', 'access', 'holds', 'members', 'pipelines'],
    load: ({query: {before, actor, object, digest}}) => get('activity', {n: 50, before, actor, object, digest}),
    draw({entries, last}, place) {
        const names = new Map(entries.filter((one) => one.promotion && one.details?.items)
            .map((one) => [one.promotion, promotedText(one.details)]));

        return [
            h('h1', {}, 'Audit trail'),
            form('audit', 'Show', (fields) => { location.hash = address('audit', '', fields); },
                h('div', {class: 'row'},
                    field('Who', {name: 'actor', value: place.query.actor}),
                    field('User, group, tag, promotion or other object', {name: 'object', value: place.query.object}),
                    field('Digest', {name: 'digest', value: place.query.digest}))),
            entries.length > 0 ? table(['when', 'who', 'what', 'object', 'details'],
                entries.map((one) => auditRow(one, names))) : h('p', {}, last > 0 ? 'Nothing lately.'
                : 'Nothing that you may see.'),
            last > 0 && h('p', {class: 'after'},
                link(address('audit', '', {...place.query, before: last}), 'Earlier'))
        ];
    }
};

/* "web 1.4.2 to prod" */
function promotedText({items, stage: to}) {
    const names = items.map(({from, digest, tags}) => ({repo: from, digest, tags: Object.keys(tags ?? {})}));

    return `${namesOf(names)} to ${to}`;
}

/* names: the contents of promotions, as far as other entries on the page have them. */
function auditRow({time, actor, from, action, object, promotion: id, before, after, details}, names) {
    const shown = [['before', before], ['after', after], ['details', details]]
        .filter(([, value]) => value && Object.keys(value).length > 0);
    const words = details?.comment || details?.reason;

    return [
        moment(time),
        [actor, from && h('div', {}, h('small', {}, `from ${from}`))],
        action,
        [id ? link(address('promotion', id), names.get(id) ?? object) : object || checkText(details ?? {}),
            words && h('div', {class: 'soft'}, String(words))],
        shown.length > 0 && folded('Show', facts(...shown.map(([name, value]) => [name, code(plain(value))])))];
}

/* A status report about an image. */
function checkText({context, state, digest}) {
    return context && [`${context}: ${state}, `, link(address('search', '', {q: digest}), code(short(digest), digest))];
}
