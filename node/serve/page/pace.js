/* How often a pipeline releases, how long that takes, and at which gates versions wait. */

import {h, sectionWithActions} from './elements.js';
import {count, duration} from './formats.js';
import {drawPlots, periodChoice, rankingCard, sumOf} from './plot.js';

const WAITS_SHOWN = 8;

/**
 * @param {string} name of the pipeline
 * @param {import('./plot.js').Statistics} statistics
 * @param {import('./addresses.js').Place} place
 */
export function drawPace(name, statistics, place) {
    const {releases, rollbacks, lead_seconds: lead} = statistics.series;
    const released = sumOf(releases);
    const seconds = sumOf(releases.map((n, i) => Number(n) * Number(lead[i])));

    return sectionWithActions('Releases over time', periodChoice(place), drawPlots(name, statistics, [
        {title: 'Releases to a final stage', series: [['releases', 'Releases'], ['rollbacks', 'Rollbacks']],
            figure: [released.toLocaleString(), ' ', h('small', {}, `and ${count(sumOf(rollbacks), 'rollback')}`)]},
        {title: 'Time from the first stage to the last', series: [['lead_seconds', 'Time to release']], unit: 'seconds',
            figure: released === 0 ? '–' : [duration(seconds / released), ' ', h('small', {}, 'on average')]}
    ], waitsCard(statistics.waits ?? [])));
}

function waitsCard(waits) {
    const longest = waits.toSorted((a, b) => b.seconds - a.seconds).slice(0, WAITS_SHOWN), [first] = longest;

    return rankingCard('Total time that promotions waited at gates',
        first && [first.gate, ' ', h('small', {}, `is the gate with the longest wait (stage ${first.stage})`)],
        longest.map((one) => [`${one.stage} / ${one.gate}`, one.seconds]), 'seconds');
}
