/* How the pages about users, groups and robots show their facts. */

import {address, link} from './addresses.js';
import {h, mark} from './elements.js';
import {code, day, moment} from './formats.js';

/**
 * The name of a subject. Those of groups start with "group:".
 * @param {string} subject
 */
export function subjectName(subject) {
    return subject.replace(/^group:/, '');
}

/** @param {string} subject */
export function subjectLink(subject) {
    return link(address('person', subject), subjectName(subject));
}

/**
 * Stands for an empty list in a view that has several.
 * @param {...any} text
 */
export function nothingYet(...text) {
    return h('p', {class: 'card soft'}, text);
}

/** @param {{actions: string[], repositories: string, through?: string}} grant */
export function grantText({actions, repositories, through = ''}) {
    return `${actions.join(', ')} in ${repositories}${through ? ` (through ${through})` : ''}`;
}

/** @param {{owner?: string}} setting a group or a robot */
export function owningTeam({owner}) {
    return owner ? code(owner) : 'the cluster';
}

/** @param {{person: string, person_removed?: boolean}} robot */
export function responsibleUser({person: name, person_removed: isRemoved}) {
    return isRemoved ? mark('bad', `${name} (removed)`) : name;
}

/**
 * Only the day is shown, because uses are recorded at most twice a day.
 * @param {{last_used?: ?string, unused_since?: string}} used an account or a key
 */
export function lastUse({last_used: time, unused_since: since}) {
    if (time === undefined) {
        return 'not recorded';
    }
    if (time) {
        return day(time);
    }
    return since ? ['not since ', day(since)] : 'never';
}

/** @param {{last_login?: string}} account */
export function lastLogin({last_login: time}) {
    return time ? moment(time) : 'not recorded';
}

/** @param {{valid: boolean, expires: string, ends_soon?: boolean, pull_only?: boolean}} key */
export function keyEnd({valid, expires, ends_soon: endsSoon, pull_only: isPullOnly}) {
    if (!valid) {
        return 'no longer valid';
    }
    return [endsSoon ? mark('bad', moment(expires), ' (soon)') : moment(expires),
        isPullOnly && [' ', mark('bad', 'pull only')]];
}
