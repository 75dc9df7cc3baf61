/* The audit trail, newest first. Readers without the right to see all of it see the entries that concern them. */

import {address, link} from './addresses.js';
import {get, Refusal} from './calls.js';
import {plain} from './changes.js';
import {choice, field, folded, form} from './controls.js';
import {empty, facts, h, heading, table, the} from './elements.js';
import {exportButton} from './export.js';
import {code, count, fromLocalTime, localTime, moment, short} from './formats.js';

const AUDIT_COLUMNS = ['number', 'time', 'actor', 'from', 'action', 'object', 'promotion', 'before', 'after',
    'details'];
const AUDIT_EXPORT_MOST = 100000;

/** @type {import('./views.js').View} */
export const audit = {
    menu: 'audit',
    follows: ['promotions', 'access', 'holds', 'members', 'pipelines', 'tags'],
    load: ({query}) =>
        get('activity', {...auditFilters(query), n: 50, before: query.before, actions: true, sentences: true}),
    draw({entries, last, cut, scope, actions = []}, {query}) {
        const isFiltered = Object.values(auditFilters(query)).some(Boolean);

        return [
            heading(query.account ? `Audit trail of ${query.account}` : 'Audit trail',
                exportButton('audit.csv', AUDIT_COLUMNS, () => auditExport(auditFilters(query)))),
            scope !== 'all' && h('p', {class: 'soft'}, 'This list is partial. It has your own actions, ',
                scope === 'teams' && 'your teams’ settings, ',
                'and the promotions and deletions that you may see. The whole trail needs the permission ',
                code('audit:**'), '.'),
            auditForm(query, actions, isFiltered),
            entries.length > 0
                ? table(['time', 'user', 'what happened', 'details'], entries.map(auditRow), 'audit')
                : empty(last > 0 ? 'No recent entries' : isFiltered ? 'No entry matches' : 'No entries',
                    'Changes to users, settings and releases appear here if you have permission to see them.'),
            last > 0 ? h('p', {class: 'after'}, link(address('audit', '', {...query, before: last}), 'Earlier'))
                : cut && h('p', {class: 'after soft'}, 'Entries up to ', moment(cut.time), ' are no longer kept.')
        ];
    }
};

function auditFilters(query) {
    const {account, actor, action, object, digest, since, until} = query;

    return {account, actor, action, object, digest, since, until};
}

function auditForm(query, actions, isFiltered) {
    const apply = ({since, until, ...fields}) => {
        location.hash = address('audit', '', {...fields, since: fromLocalTime(since), until: fromLocalTime(until)});
    };
    const timeField = (label, name) => field(label, {type: 'datetime-local', name, value: localTime(query[name])});
    const filters = form('audit', 'Filter', apply, h('div', {class: 'row'},
        timeField('From (your time)', 'since'), timeField('Until', 'until'),
        field('Done by', {name: 'actor', value: query.actor}),
        field('Done by or to', {name: 'account', value: query.account}),
        choice('Action', 'action', [['', 'any'], ...actions], query.action),
        field('Object', {name: 'object', value: query.object, placeholder: 'alice, dev/web:1.0'}),
        field('Digest', {name: 'digest', value: query.digest, placeholder: 'sha256:…',
            pattern: 'sha\\d+:[0-9a-f]{64,128}'})));

    the('.actions', filters).append(...(isFiltered ? [link('#/audit', 'Show all')] : []));
    return filters;
}

/* The rows of all entries that match, not only of those that are shown. */
async function auditExport(filters) {
    const cell = (value) => (value && typeof value === 'object' ? JSON.stringify(value) : value);
    const rows = [];
    let page;

    do {
        page = await get('activity', {...filters, n: 1000, before: page?.last});
        rows.push(...page.entries.map((one) => AUDIT_COLUMNS.map((name) => cell(one[name]))));
        if (rows.length > AUDIT_EXPORT_MOST) {
            throw new Refusal(400, {message: `more than ${count(AUDIT_EXPORT_MOST, 'entry', 'entries')} match`,
                detail: {hint: 'choose a shorter time range, or use caisson audit list'}});
        }
    } while (page.last > 0);
    return rows;
}

/* An entry has no sentence if the reader may not see its promotion. */
function auditRow({time, actor, from, action, object, promotion: id, sentence: said, vote, readable, ...values}) {
    const {before, after, details} = values;
    const shown = [['before', before], ['after', after], ['details', details]]
        .filter(([, value]) => value && Object.keys(value).length > 0);
    const target = readable && (id ? address('promotion', id) : address('search', '', {q: details.digest}));
    /* The link replaces the id of the promotion. */
    const text = (said ?? `${action} ${object}`).replace(` (promotion ${id})`, target ? '' : '$&')
        .replace(/sha\d+:[0-9a-f]{64,}/g, short);
    const words = String(details?.comment || details?.reason || '');

    return [
        h('time', {datetime: time, title: new Date(time).toLocaleString()},
            `${time.slice(0, 19).replace('T', ' ')} UTC`),
        vote ? [vote.proposer, h('small', {}, ` with the last approval by ${actor}`, from && ` from ${from}`)]
            : [actor, from && h('small', {}, ` from ${from}`)],
        [target ? link(target, text) : text, !text.includes(words) && h('div', {class: 'soft'}, words)],
        folded('Show', facts(['action', code(action)], object && ['object', code(object)],
            ...shown.map(([name, value]) => [name, code(plain(value))])))];
}
