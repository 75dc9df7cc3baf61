/* The states of releases, what promotions do to them, and the dialog that withdraws one. */

import {address, link} from './addresses.js';
import {sendRequest, TAGS_MOST, tryOut} from './ask.js';
import {gateList, namesOf} from './changes.js';
import {channelsAfter} from './channels.js';
import {field} from './controls.js';
import {orRefusal} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, mark, section} from './elements.js';
import {code, short} from './formats.js';
import {imageAddress} from './references.js';

/* --- states ---------------------------------------------------------------------------------------------------- */

const RELEASE_MARKS = {current: 'good', replaced: 'place', withdrawn: 'bad'};

/**
 * A line for each stage in which an image is or was a release.
 * @param {any[]} releases of GET /digests/{digest}
 */
export function releaseStates(releases) {
    return releases.length > 0 && section('Releases', h('ul', {class: 'list releases'}, releases.map(
        ({repository: name, state, summary, promotion: id, revision}) => h('li', {}, mark(RELEASE_MARKS[state], state),
            h('div', {}, h('b', {}, name), `: ${summary}`,
                revision && [' since ', link(address('promotion', id), `revision ${revision}`)])))));
}

/* --- promotions ------------------------------------------------------------------------------------------------ */

/**
 * Whether a promotion only takes something out of its stage.
 * @param {any} promotion
 */
export function isWithdrawal({items, withdrawn}) {
    return items.length === 0 && withdrawn !== undefined;
}

/**
 * The images that a promotion brings, or else those that it withdraws or whose tags it deletes.
 * @param {any} promotion
 */
export function promotionNames({items, withdrawn = [], deleted_tags: deleted = []}) {
    return namesOf(items.length > 0 ? items : (withdrawn.length > 0 ? withdrawn : deleted)
        .map(({repository: repo, digest, version, tag}) => ({repo, digest, version: version ?? tag, tags: []})));
}

/**
 * What a promotion or a dry run withdraws and deletes, and which releases are current afterwards.
 * @param {any} plan
 */
export function releaseEffects(plan) {
    const {releases = [], withdrawn = [], deleted_tags: deleted = [], kept_tags: kept = [], stops = []} = plan;
    const lines = [
        ...withdrawn.map(({repository: name, digest, version}) => h('li', {class: 'bad'}, 'Withdraws ', code(name), ' ',
            link(imageAddress(name, digest), version ?? short(digest)))),
        ...deleted.map(({repository: name, tag}) =>
            h('li', {class: 'bad'}, 'Deletes the tag ', code(`${name}:${tag}`))),
        ...releases.map(({repository: name, summary}) => h('li', {}, code(name), `: ${summary}`)),
        ...stops.map((id) => h('li', {class: 'wait'}, 'Stops ', link(address('promotion', id), 'an open promotion'),
            ' of a withdrawn release')),
        ...kept.map(({repository: name, tag, is_channel: isChannel}) => h('li', {class: 'wait'}, code(`${name}:${tag}`),
            isChannel ? ' still serves a withdrawn release' : ' stays on a withdrawn release'))];

    return lines.length > 0 && h('ul', {class: 'effects'}, lines);
}

/**
 * The same as a section; nothing if the plan has no such effects.
 * @param {any} plan
 * @param {string} stage
 */
export function releaseSection(plan, stage) {
    const effects = releaseEffects(plan);

    return effects && section(`Releases in ${stage}`, effects);
}

/* --- withdrawing ----------------------------------------------------------------------------------------------- */

/**
 * The entries of a request's "withdraw" for one image. It needs several if it has many tags.
 * @param {string} repo
 * @param {string} digest
 * @param {string[]} tags those to delete
 */
export function withdrawEntries(repo, digest, tags) {
    return Array.from({length: Math.max(1, Math.ceil(tags.length / TAGS_MOST))}, (_, i) =>
        ({repo, digest, delete_tags: tags.slice(i * TAGS_MOST, (i + 1) * TAGS_MOST)}));
}

/**
 * @param {import('./offers.js').Situation} situation
 * @param {string[]} tags those that the reader may delete with it
 */
export function askToWithdraw({repository: name, digest, pipeline, stage: to, state}, tags) {
    const isWithdrawn = state === 'withdrawn', result = h('div', {});
    const tick = h('input', {type: 'checkbox', name: 'delete_tags', checked: isWithdrawn, required: isWithdrawn});
    const request = () =>
        ({pipeline, to, kind: 'rollback', withdraw: withdrawEntries(name, digest, tick.checked ? tags : [])});
    const show = (plan) => result.replaceChildren(h('div', {},
        plan.problem ? h('p', {class: 'bad'}, plan.problem)
            : [channelsAfter(plan), releaseEffects(plan), gateList(plan.gates)]));
    /* An answer is dropped if the reader has changed the check box again meanwhile. */
    const onchange = async () => {
        const wasChecked = tick.checked, plan = await orRefusal(tryOut(request()));

        if (tick.checked === wasChecked) {
            show(plan);
        }
    };
    const preview = async () => {
        show(await tryOut(request()));
        return [!isWithdrawn && h('p', {}, 'Its channels go to their best remaining release, and it goes to no later ',
            'stage. Its tags leave the tag list, but can still be pulled.'), result];
    };

    confirmAction({
        title: isWithdrawn ? 'Delete the tags of this withdrawn release?' : `Withdraw this release from ${to}?`,
        preview,
        fields: [
            tags.length > 0 && [h('label', {class: 'tick', onchange}, tick, `Delete its tags: ${tags.join(', ')}`),
                h('p', {class: 'soft'}, 'Pods that name a deleted tag cannot pull it, and no other image can get a ',
                    'deleted version.')],
            field('Reason (shown to the approvers)', {name: 'reason', required: true, maxlength: 1000})],
        verb: isWithdrawn ? 'Delete the tags' : `Withdraw from ${to}`,
        isDestructive: true,
        action: ({reason}) => sendRequest({...request(), reason})
    });
}
