/* Dialogs that delete one tag or many. */

import {tagsFact, usesOf} from './actions.js';
import {call, get, part, Refusal} from './calls.js';
import {say, whyNot} from './decisions.js';
import {confirmAction} from './dialog.js';
import {facts, h, mark} from './elements.js';
import {code, count, short} from './formats.js';
import {look, visit} from './visit.js';

const DELETE_TRIES = 3, DELETE_PAUSE = 1000; /* For a request without a clear response; the pause is in ms. */

/* With the digest, the API refuses if the tag has moved since it was shown. So the request is safe to repeat, and its
 * answer tells whether an earlier one was carried out. Throws the last error. */
async function deleteTag(name, tag, digest, tries = DELETE_TRIES) {
    const tags = `repositories/${part(name)}/tags`;

    try {
        await call('DELETE', `${tags}?${new URLSearchParams({tag, digest})}`);
    } catch (error) {
        if (error.status === 404 && (await get(tags, {tag})).tags.length === 0) {
            return;
        }
        if (tries === 1 || (error instanceof Refusal && error.status < 500 && error.status !== 429)) {
            throw error;
        }
        await new Promise((resolve) => { setTimeout(resolve, DELETE_PAUSE); });
        await deleteTag(name, tag, digest, tries - 1);
    }
}

/* Makes the action of a dialog from a deletion that resolves to true, or says why it has stopped. */
function deletingAction(run) {
    let isRunning = false;

    return async () => {
        if (isRunning) {
            return false;
        }
        isRunning = true;
        const isDone = await run();

        isRunning = false;
        look(visit);
        return isDone;
    };
}

/**
 * @param {string} name the repository's
 * @param {{tag: string, digest: string}} entry
 */
export function askToDeleteTag(name, {tag, digest}) {
    const preview = async () => {
        const {tags, runsIn, gap} = usesOf(await get(`digests/${digest}`));
        const others = tags.filter((one) => one.repository === name && one.tag !== tag);

        return [
            h('p', {}, 'Pulls of ', code(`${name}:${tag}`), ' will fail. Its image is kept',
                others.length > 0 || gap ? '.' : ', without a tag.'),
            facts(['Image', code(short(digest), digest)], tagsFact('Its other tags', others), runsIn), gap,
            h('p', {class: 'soft'}, 'You can restore the tag under “Deleted tags” for at least seven days.')];
    };
    const run = async () => {
        try {
            await deleteTag(name, tag, digest);
        } catch (error) {
            return say(whyNot(error), 'bad');
        }
        say(`Deleted ${name}:${tag}.`, 'good');
        return true;
    };

    confirmAction({title: `Delete the tag ${tag}?`, preview, verb: 'Delete tag', isDestructive: true,
        action: deletingAction(run)});
}

/**
 * After a failure, another attempt continues with the tag that failed, or after it if it was refused. Closing the
 * dialog stops the deletion.
 * @param {string} name the repository's
 * @param {[string, string][]} tags pairs of tag and digest
 * @param {(tag: string) => void} settled is called for each tag that was deleted or refused
 */
export function askToDeleteTags(name, tags, settled) {
    const progress = h('p', {role: 'status'}), waiting = [...tags];
    let done = 0;
    const tally = () => `Deleted ${done.toLocaleString()} of ${count(tags.length, 'tag')}`;
    const preview = () => [
        h('p', {}, 'Pulls of these tags will fail. Their images are kept.'),
        h('p', {}, tags.map(([tag]) => [mark('place', tag), ' '])),
        h('p', {class: 'soft'}, 'You can restore a tag under “Deleted tags” for at least seven days.'), progress];
    const run = async () => {
        while (waiting.length > 0 && progress.isConnected) {
            const [tag, digest] = waiting[0];

            try {
                await deleteTag(name, tag, digest);
            } catch (error) {
                if ([403, 404, 409].includes(error.status)) {
                    waiting.shift();
                    settled(tag);
                }
                progress.textContent = '';
                return say(`${tally()}, and stopped at ${tag}. ${whyNot(error)}`, 'bad');
            }
            waiting.shift();
            settled(tag);
            done++;
            progress.textContent = `${tally()}…`;
        }
        if (done === tags.length) {
            say(`Deleted ${count(done, 'tag')} from ${name}.`, 'good');
        } else {
            say(`${tally()}.`, 'wait');
        }
        return true;
    };

    confirmAction({title: `Delete ${count(tags.length, 'tag')} from ${name}?`, preview, verb: 'Delete tags',
        isDestructive: true, action: deletingAction(run)});
}
