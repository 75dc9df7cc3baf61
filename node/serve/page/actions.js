/* Buttons that delete or end tags, images and repositories. Each first shows what it will do.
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
import {askToDeleteTag} from './tag_deletion.js';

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
 * @param {any} [about] the repository's entry of GET /repositories; without it, there is no button
 */
export function deleteImageButton(name, digest, about) {
    return about?.may_delete && button('Delete image', () => askToDeleteImage(name, digest), 'danger');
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
