/* Freezes and quarantines: how they read, and the dialogs that set and lift them. */

import {someNames, tagsFact, usesOf} from './actions.js';
import {get} from './calls.js';
import {button, choice, field} from './controls.js';
import {act} from './decisions.js';
import {confirmAction} from './dialog.js';
import {facts, h} from './elements.js';
import {code, moment, short} from './formats.js';
import {releasedBy} from './released.js';
import {me} from './visit.js';
import {promotionNames} from './withdrawals.js';

/* --- showing ------------------------------------------------------------------------------------------------------ */

/**
 * A hold that stops promotions to a stage or some of its repositories; after a rollback, only the automatic ones.
 * @param {string} name of the stage
 * @param {any} freeze
 */
export function frozen(name, {kind, repositories, reason, by, since, until, scheduled}) {
    const what = kind === 'automatic' ? `Automatic promotions to ${repositories || name} were paused by`
        : `${repositories || name} ${scheduled ? 'will be' : 'is'} frozen by`;

    return h('p', {class: scheduled ? 'wait' : 'bad'}, `${what} ${by}: ${reason}`,
        scheduled && [', from ', moment(since)], until && [', until ', moment(until)]);
}

/**
 * The freezes of a pipeline. One that names repositories reads the same for each stage, so it is shown once.
 * @param {any[]} stages of GET /board
 */
export function pipelineFreezes(stages) {
    const lines = new Map(stages.flatMap(({name, freezes}) =>
        freezes.map((freeze) => [`${freeze.id} ${freeze.repositories || name}`, frozen(name, freeze)])));

    return [...lines.values()];
}

/** @param {any} quarantine */
export function quarantined({repositories, by, reason}) {
    return h('p', {class: 'bad'}, `Quarantined${repositories ? ` in ${repositories}` : ''} by ${by}: ${reason}`);
}

/* --- setting and lifting ------------------------------------------------------------------------------------------ */

/**
 * Asks for a hold's reason and duration, and then sets it.
 * @param {Object} hold
 * @param {string} hold.title
 * @param {() => any} hold.preview
 * @param {string} hold.verb
 * @param {string} hold.route
 * @param {Object} hold.scope the members of the request that say what is held
 * @param {string} hold.usualTime '' for no end
 * @param {any[]} [hold.fields] for further members of the request
 */
function askToHold({title, preview, verb, route, scope, usualTime, fields = []}) {
    confirmAction({title, preview, verb,
        fields: [
            field('Reason (shown to every user who is blocked)', {name: 'reason', required: true, maxlength: 500}),
            fields,
            choice('Duration', 'for', [['1h', 'an hour'], ['4h', '4 hours'], ['24h', 'a day'], ['7d', 'a week'],
                ['', 'until it is lifted']], usualTime)],
        action: ({for: time, repositories, ...given}) => act('POST', route,
            {...scope, ...given, ...(time && {for: time}), ...(repositories && {repositories})})});
}

/**
 * @param {string} pipeline
 * @param {any} stage its situation, which says what the reader may freeze
 */
export function freezeButton(pipeline, {name, may_freeze: mayFreezeAll, may_freeze_in: patterns}) {
    const preview = async () => {
        const {promotions, last} = await get('promotions', {pipeline, state: 'open', n: 1000});
        const waiting = promotions.filter((one) => one.to === name).map(promotionNames);

        return [
            h('p', {}, `Nothing is promoted or imported into ${name} while it is frozen. Pulls still work.`),
            facts(['Open promotions', someNames(waiting),
                last ? 'and possibly more' : waiting.length === 0 && 'none'])];
    };
    const scopes = [...mayFreezeAll ? [['', 'the whole stage']] : [], ...patterns];

    return scopes.length > 0 && button('Freeze', () => askToHold({title: `Freeze ${name}?`, preview,
        verb: `Freeze ${name}`, route: 'holds', scope: {pipeline, stage: name}, usualTime: '4h',
        fields: me.administrator ? [] : [choice('Repositories', 'repositories', scopes)]}));
}

/** @param {{repository: string, digest: string}} image */
export function askToQuarantine({repository: name, digest}) {
    const preview = async () => {
        const {tags, runsIn, gap} = usesOf(await get(`digests/${digest}`));

        return [
            h('p', {}, 'The quarantine applies to ', code(`${name}@${short(digest)}`, digest),
                me.administrator ? ' in every repository' : ' in the repositories that you administer',
                ', and to every image that contains it. They can no longer be pulled or promoted. Nothing is deleted.'),
            facts(me.administrator ? tagsFact('Tags', tags)
                : tagsFact('Its tags here', tags.filter((one) => one.repository === name)), runsIn), gap];
    };

    askToHold({title: 'Quarantine this image?', preview, verb: 'Quarantine', route: 'quarantines',
        scope: {digest, mode: 'block-pull'}, usualTime: ''});
}

function holdScope({digest, pipeline, stage: name}) {
    return digest ? code(short(digest), digest)
        : `${name ? `the stage ${name}` : 'all stages'} of ${pipeline || 'all pipelines'}`;
}

/**
 * @param {any} hold of GET /holds
 */
export function liftButton(hold) {
    const what = hold.kind === 'quarantine' ? 'quarantine' : `${hold.scheduled ? 'scheduled ' : ''}freeze`;
    const preview = async () => [
        h('p', {}, hold.scheduled ? `This ${what} will not start.`
            : `This ${what} will no longer block ${hold.mode === 'block-pull' ? 'pulls and ' : ''}promotions.`),
        !hold.scheduled && await releasedBy(hold.id),
        facts(['Applies to', holdScope(hold), hold.repositories && `, in ${hold.repositories}`],
            ['Reason', hold.reason], [hold.scheduled ? 'Starts' : 'Set', moment(hold.since), ' by ', hold.by])];

    return button(`Lift the ${what}`, () => confirmAction({title: `Lift the ${what}?`, preview, verb: 'Lift',
        fields: [field('Reason (recorded in the audit trail)', {name: 'reason', maxlength: 500})],
        action: (given) => act('DELETE', `holds/${hold.id}?${new URLSearchParams(given)}`)}));
}
