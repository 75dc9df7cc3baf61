/* Shows what saving or deleting a setting would change, and then changes exactly that. */

import {address, link} from './addresses.js';
import {call, Refusal} from './calls.js';
import {act, say, warningLines} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, table} from './elements.js';
import {dropSettingDraft} from './setting_drafts.js';
import {settingLabel} from './setting_form.js';
import {SETTING_KINDS} from './setting_kinds.js';
import {retentionPreview, settingCells} from './setting_parts.js';
import {look, visit} from './visit.js';

/**
 * Opens the dialog. The server refuses the change if the setting no longer has the version that was opened.
 * @param {import('./setting.js').OpenedSetting} opened
 * @param {string} name
 * @param {Object<string, any>} [wanted] as the API takes it; without it, the setting is deleted
 */
export function reviewSetting({noun, list, version}, name, wanted) {
    const verb = !wanted ? 'Delete' : version ? 'Save' : 'Create';
    const request = {
        ...wanted ? {settings: {[list]: [wanted]}} : {settings: {}, remove: {[list]: [name]}},
        expect: {[list]: {[name]: version}}
    };
    let confirmed;

    confirmAction({
        title: `${verb} the ${SETTING_KINDS[noun].one} ${name}?`,
        verb,
        isDestructive: !wanted,
        async preview() {
            const {changes, revision, digest, patterns = []} = await planSetting(request);

            confirmed = {...request, revision, digest};
            const trial = await call('POST', 'dry-run/config', confirmed), {waits} = trial;

            return [
                changes.map((change) => settingDifference(change, changes.length > 1)),
                noun === 'retention' && await retentionPreview(wanted ? {} : {without: name}, wanted),
                patterns.map(({message}) => h('p', {class: 'wait'}, message)),
                warningLines(trial),
                waits && h('p', {class: 'wait'}, 'This change needs approval in the pipeline ',
                    link(address('pipeline', waits.pipeline), waits.pipeline), '.')
            ];
        },
        action: () => applySetting(noun, confirmed)
    });
}

async function planSetting(request) {
    const plan = await call('POST', 'config?as=documents', request).catch((error) => {
        look(visit); /* After a conflict, the view offers the new values. */
        throw error;
    });

    if (plan.changes.length === 0) {
        throw new Refusal(400, {message: 'nothing would change'});
    }
    return plan;
}

async function applySetting(noun, request) {
    const {place} = visit;
    const answer = await act('POST', 'config', request);
    const waits = answer?.changes.find((one) => one.waits)?.waits;

    if (answer) {
        dropSettingDraft(place);
        /* After the listener of main.js, which empties the notice. */
        addEventListener('hashchange', () => say(waits
            ? `The change is not in effect yet. It has ${waits.agreed} of the ${waits.wanted} approvals that it needs.`
            : 'Done.', waits ? 'wait' : 'good'), {once: true});
        location.hash = address('settings', '', {tab: noun});
    }
    return answer;
}

function settingDifference({kind, name, action, before, after}, isOneOfSeveral) {
    if (action === 'withdraw') {
        return h('p', {}, `This withdraws your change of ${name}, which is waiting for approval.`);
    }
    const sides = [before, after].filter(Boolean).map(settingCells);
    const labels = Object.keys(Object.assign({}, ...sides))
        .filter((label) => sides.length === 1 || sides[0][label] !== sides[1][label]);

    return [
        isOneOfSeveral && h('p', {}, h('b', {}, `${settingLabel(kind)}: ${name}`)),
        table(['setting', before && 'now', after && 'new'].filter(Boolean), labels.map((label) =>
            [label, ...sides.map((side) => side[label] ?? h('span', {class: 'soft'}, 'not set'))]), 'difference')
    ];
}
