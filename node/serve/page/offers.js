/* Draws the situation of an image: its state, and what the reader can do with it. The server decides both (the schema
 * Situation of docs/openapi.yaml), so every page says the same. */

import {address, link} from './addresses.js';
import {button} from './controls.js';
import {sentence} from './decisions.js';
import {h, mark} from './elements.js';
import {ago} from './formats.js';
import {askToQuarantine} from './holds.js';
import {askToWithdraw} from './withdrawals.js';

/**
 * @typedef {Object} Action
 * @property {string} action
 * @property {string} [to]
 * @property {string} [code] it is absent if the action is available
 * @property {string} [why_not]
 * @property {string} [delay]
 * @property {string} [promotion]
 * @property {string} [release]
 * @property {{text: string}} [warning]
 * @property {any} [rejection]
 * @property {any} [withdrawal]
 *
 * @typedef {Object} Situation
 * @property {string} repository
 * @property {string} digest
 * @property {string} pipeline
 * @property {string} stage
 * @property {string} [tag]
 * @property {string} [state]
 * @property {any} [withdrawal]
 * @property {any[]} holds
 * @property {Action[]} actions
 */

/**
 * The actions of a kind, without those for which the reader lacks the permission, unless they carry a warning.
 * @param {?Situation | undefined} situation
 * @param {string} kind
 * @returns {Action[]}
 */
export function actionsOf(situation, kind) {
    return (situation?.actions ?? []).filter(({action, code, warning}) =>
        action === kind && (code !== 'DENIED' || warning));
}

/* --- states ---------------------------------------------------------------------------------------------------- */

/* "1.5.0 was rolled back in prod 2h ago by alice: the reason" */
function withdrawalText(name, stage, {promotion: id, is_by_name: isByName, time, requester, reason}) {
    return [link(address('promotion', id), `${name} was ${isByName ? 'withdrawn from' : 'rolled back in'} ${stage}`),
        ' ', ago(time), ` ago by ${requester}`, reason && `: ${reason}`];
}

/**
 * The withdrawal is null if it was cut from the history.
 * @param {Situation} situation
 */
export function withdrawnLine({state, stage, withdrawal}) {
    return state === 'withdrawn' && h('p', {class: 'bad'},
        withdrawal ? withdrawalText('This release', stage, withdrawal) : `This release is withdrawn from ${stage}.`);
}

/** @param {?Situation} [situation] */
export function quarantineMark(situation) {
    return Boolean(situation?.holds.length) && h('div', {}, mark('bad', 'quarantined'));
}

/* --- promotions ------------------------------------------------------------------------------------------------ */

/**
 * @param {Situation} situation
 * @param {Action} action
 */
function askAddress({pipeline, repository, tag}, {to}) {
    return address('ask', `${pipeline}/${to}/${repository}:${tag}`);
}

/**
 * @param {Situation} situation
 * @param {Action} action
 */
function obstacle({tag}, {to, code, why_not: why = '', promotion: id, withdrawal}) {
    if (withdrawal) {
        return h('small', {class: 'bad'}, withdrawalText(tag, to, withdrawal));
    }
    if (code === 'REQUESTED') {
        return h('small', {}, link(address('promotion', id), `Requested for ${to}`));
    }
    return h('small', {class: code !== 'ARRIVED' && 'wait'},
        code === 'ARRIVED' ? sentence(why) : `Cannot be promoted to ${to}: ${why}`);
}

/**
 * What the stage's record has against a promotion that is still possible.
 * @param {Situation} situation
 * @param {Action} action
 */
function objection({tag}, {warning, rejection}) {
    return warning && h('span', {class: 'warning wait'}, rejection ? link(address('promotion', rejection.id),
        `${tag} was rejected by ${rejection.by}`, rejection.reason && `: ${rejection.reason}`) : warning.text);
}

/**
 * The link that requests a promotion, or the reason why there is none.
 * @param {Situation} situation
 * @param {Action} action
 * @param {any} [text] of the link
 */
export function promotionOffer(situation, action, text = `Promote to ${action.to}`) {
    const isOpen = !action.code || action.code === 'DENIED';

    return h('div', {class: 'offer', 'data-to': action.to}, (isOpen ? objection : obstacle)(situation, action),
        !action.code && h('a', {class: 'ask', href: askAddress(situation, action)}, text));
}

/**
 * For the page of an image: each next stage, and why a promotion to it would wait.
 * @param {Situation} situation
 */
export function nextStages(situation) {
    const retags = actionsOf(situation, 'retag').filter(({code}) => !code);

    return actionsOf(situation, 'promote').map((action) => h('div', {class: 'next'},
        promotionOffer(situation, action),
        action.delay && !action.code && h('small', {class: 'wait'}, `It would wait: ${action.delay}`),
        retags.filter(({to}) => to === action.to).map((retag) =>
            link(askAddress(situation, retag), `Change its tags in ${retag.to}`))));
}

/* --- taking back ----------------------------------------------------------------------------------------------- */

/**
 * The link to a rollback, or the reason why there is none.
 * @param {Situation} situation
 */
export function rollbackOffer(situation) {
    const {pipeline, stage, repository} = situation;

    return actionsOf(situation, 'rollback').map(({code, why_not: why, release, promotion: id}) =>
        h('div', {class: 'offer back'}, code
            ? h('small', {}, id ? link(address('promotion', id), 'Its rollback is requested')
                : `Cannot be rolled back: ${why}`)
            : h('a', {class: 'ask', href: address('rollback', `${pipeline}/${stage}`, {repository, release})},
                'Roll back')));
}

function withdrawalsOf(situation) {
    return actionsOf(situation, situation.state === 'withdrawn' ? 'delete_tags' : 'withdraw');
}

/**
 * The buttons that withdraw and quarantine an image.
 * @param {Situation} situation
 * @param {string[]} tags its tags in the repository
 */
export function situationButtons(situation, tags) {
    const deletable = actionsOf(situation, 'delete_tags').some(({code}) => !code) ? tags : [];

    return [
        withdrawalsOf(situation).map(({action, code}) => !code &&
            button(action === 'withdraw' ? 'Withdraw' : 'Delete its tags', () => askToWithdraw(situation, deletable),
                'danger')),
        actionsOf(situation, 'quarantine').map(() => button('Quarantine', () => askToQuarantine(situation)))];
}

/**
 * Why situationButtons() has none that withdraws the image.
 * @param {Situation} situation
 */
export function withdrawalObstacle(situation) {
    return withdrawalsOf(situation).map(({action, why_not: why}) => why && h('div', {class: 'offer'},
        h('small', {}, `${action === 'withdraw' ? 'Cannot be withdrawn' : 'Its tags cannot be deleted'}: ${why}`)));
}
