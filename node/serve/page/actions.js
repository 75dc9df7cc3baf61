/* Buttons that delete, end or quarantine tags, images and repositories. Each first shows what it will do.
 *
 * "about" is the repository's entry of GET /repositories, which says what the reader may do there. */

import {address, link} from './addresses.js';
import {get, part, Refusal} from './calls.js';
import {button, choice, field} from './controls.js';
import {act, notice, say} from './decisions.js';
import {confirmAction} from './dialog.js';
import {facts, h, mark, onlyThere} from './elements.js';
import {bytes, code, minute, moment, short} from './formats.js';
import {findRepository, isOfEvidence} from './references.js';
import {releasedBy} from './released.js';
import {askToDeleteTag} from './tag_deletion.js';
import {me} from './visit.js';

/**
 * @param {string} name the repository's
 * @param {any} entry its tag and digest, and when it ends
 * @param {any} [about] the repository's entry of GET /repositories; without it, there are no buttons
 * @returns {any[]} for the end of its line
 */
export function tagActions(name, entry, about) {
    const named = (verb, onclick, kind) => h('button',
        {type: 'button', class: kind, 'aria-label': `${verb} ${entry.tag}`, onclick}, verb);

    return onlyThere([
        about?.may_push && named('Expire', () => askToExpire(name, entry), 'quiet'),
        about?.may_delete && named('Delete', () => askToDeleteTag(name, entry), 'quiet danger')]);
}

/**
 * @param {string} name the repository's
 * @param {string} digest
 * @param {any} known GET /digests/{digest}; null for a reader without a login
 * @param {any} [about] the repository's entry of GET /repositories; without it, there is no "Delete"
 * @returns {any[]} for heading()
 */
export function imageActions(name, digest, known, about) {
    const holds = known?.holds ?? [];

    return onlyThere([
        holds.filter((hold) => hold.may_lift).map((hold) => liftButton(
            {...hold, digest, by: hold.actor, since: hold.time, mode: hold.blocks_pull && 'block-pull'})),
        (me?.administrator || about?.may_administer) &&
            !holds.some((hold) => hold.blocks_pull && !hold.repositories) &&
            button('Quarantine', () => askToQuarantine(name, digest)),
        about?.may_delete && button('Delete image', () => askToDeleteImage(name, digest), 'danger')]);
}

/**
 * @param {any} about the repository's entry of GET /repositories, or null
 * @returns {any[]} for heading()
 */
export function repositoryActions(about) {
    return onlyThere([
        about?.may_push && link(address('deleted', about.name), 'Deleted tags'),
        about?.may_delete && button('Delete repository', () => askToDeleteRepository(about), 'danger')]);
}

/* --- parts of previews -------------------------------------------------------------------------------------------- */

const NAMES_SHOWN = 12;

/**
 * Labels for the first of many names.
 * @param {string[]} names
 */
export function someNames(names) {
    return [names.slice(0, NAMES_SHOWN).map((one) => mark('place', one)),
        names.length > NAMES_SHOWN && `and ${(names.length - NAMES_SHOWN).toLocaleString()} more`];
}

/* Ends a preview with the API's reason, if it would refuse the deletion. */
async function checkDeletion(reference) {
    const {allowed, because, way_out: hint} = await get('access/explain', {action: 'delete', repository: reference});

    if (!allowed) {
        throw new Refusal(403, {message: because, detail: {hint}});
    }
}

/**
 * The tags that name an image now, and where it runs.
 * @param {any} known GET /digests/{digest}
 */
export function usesOf(known) {
    const holders = [...new Set((known.leases ?? []).map((one) => one.holder))];

    return {
        tags: known.residence.filter((one) => one.to === null && !isOfEvidence(one.tag)),
        runsIn: holders.length > 0 && ['Runs in', someNames(holders)],
        gap: known.is_complete === false && h('p', {class: 'wait'}, 'The image has more tags than are listed here.')
    };
}

/**
 * A row for facts(); false if there are no tags.
 * @param {string} label
 * @param {any[]} stays the tags of usesOf()
 */
export function tagsFact(label, stays) {
    return stays.length > 0 && [label, someNames(stays.map((one) => `${one.repository}:${one.tag}`))];
}

/* Says what was done, in place of "Done.". */
function announce(answer, text) {
    if (answer) {
        say(text, 'good');
    }
    return answer;
}

/* --- tags --------------------------------------------------------------------------------------------------------- */

const EXPIRIES = [['1h', 'an hour'], ['24h', 'a day'], ['7d', 'a week'], ['14d', '2 weeks'], ['30d', '30 days'],
    ['90d', '90 days'], ['365d', 'a year']];

function askToExpire(name, {tag, ends}) {
    const which = {repository: name, tag};
    const preview = async () => {
        const {stays: isKept, why} = await get('retention-why', which);

        return [
            h('p', {}, 'When the tag expires, ', code(`${name}:${tag}`),
                ' is deleted. A promotion, a lease or a push that moves the tag cancels the expiration.'),
            facts(['Current expiration', ends ? moment(ends) : 'none'],
                ['Retention', `${isKept ? 'keeps' : 'removes'} the tag: ${why}`])];
    };
    const action = async (values) => {
        const time = values.in;
        const answer = await (time ? act('PUT', 'tag-ends', {...which, in: time})
            : act('DELETE', `tag-ends?${new URLSearchParams(which)}`));

        return announce(answer, `${name}:${tag} ${time ? `expires at ${minute(answer?.ends)}` : 'does not expire'}.`);
    };

    confirmAction({title: `Set an expiration for the tag ${tag}?`, preview, verb: 'Set expiration', action,
        fields: [choice('Expires in', 'in', ends ? [...EXPIRIES, ['', 'never']] : EXPIRIES, '14d')]});
}

/* --- images and repositories -------------------------------------------------------------------------------------- */

/* Shows what a deletion took, with the way back. */
function showDeleted({repository: name, since}) {
    location.hash = address('deleted', name, {since});
}

function askToDeleteImage(name, digest) {
    const preview = async () => {
        const [known] = await Promise.all([get(`digests/${digest}`), checkDeletion(`${name}@${digest}`)]);
        const {tags, runsIn, gap} = usesOf(known);

        return [
            h('p', {}, 'Pulls of ', code(`${name}@${short(digest)}`, digest), ' will fail, by tag and by digest.'),
            facts(tagsFact('Tags that are deleted', tags.filter((one) => one.repository === name)),
                tagsFact('Tags that are kept', tags.filter((one) => one.repository !== name)), runsIn), gap,
            h('p', {class: 'soft'}, 'You can restore it for seven days.')];
    };
    const action = async () => {
        const answer = await act('DELETE', `repositories/${part(name)}/images?digest=${digest}`);

        if (answer) {
            showDeleted(answer);
        }
        return answer;
    };

    confirmAction({title: 'Delete this image?', preview, verb: 'Delete image', isDestructive: true, action});
}

function askToDeleteRepository({name}) {
    const preview = async () => {
        const [about] = await Promise.all([findRepository(name), checkDeletion(name)]);

        return [
            h('p', {}, 'All its tags and images are deleted, and pulls from it will fail. ',
                'Nothing is deleted if one of its images has a lease.'),
            about && facts(['Tags', about.tags.toLocaleString()], ['Size', bytes(about.bytes)],
                about.newest && ['Newest tag', about.newest.tag]),
            h('p', {class: 'soft'}, 'You can restore it for seven days.')];
    };
    const action = async (values) => {
        let first, answer;

        if (values.typed.trim() !== name) {
            return say(`Type ${name} to delete it.`, 'bad');
        }
        do { /* Each request deletes for some seconds. */
            answer = await act('DELETE', `repositories/${part(name)}/content`);
            first ??= answer;
        } while (answer && !answer.is_done);
        if (answer) {
            showDeleted(first);
        } else if (first) {
            say(`${name} was only partly deleted. ${notice.textContent}`, 'bad');
        }
        return answer;
    };

    confirmAction({title: `Delete the repository ${name}?`, preview, verb: 'Delete repository', isDestructive: true,
        action, fields: [field('Type its name to confirm', {name: 'typed', required: true, autocomplete: 'off'})]});
}

/* --- freezes and quarantines -------------------------------------------------------------------------------------- */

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
export function askToHold({title, preview, verb, route, scope, usualTime, fields = []}) {
    confirmAction({title, preview, verb,
        fields: [
            field('Reason (shown to every user who is blocked)', {name: 'reason', required: true, maxlength: 500}),
            fields,
            choice('Duration', 'for', [['1h', 'an hour'], ['4h', '4 hours'], ['24h', 'a day'], ['7d', 'a week'],
                ['', 'until it is lifted']], usualTime)],
        action: ({for: time, repositories, ...given}) => act('POST', route,
            {...scope, ...given, ...(time && {for: time}), ...(repositories && {repositories})})});
}

function askToQuarantine(name, digest) {
    const preview = async () => {
        const {tags, runsIn, gap} = usesOf(await get(`digests/${digest}`));

        return [
            h('p', {}, 'The quarantine applies to ', code(`${name}@${short(digest)}`, digest),
                me.administrator ? ' in every repository' : ' in the repositories that you administer',
                ', and to every image that contains it. They can no longer be pulled or promoted. Nothing is deleted.'),
            facts(tagsFact('Tags', tags), runsIn), gap];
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
