/* How often a pipeline releases, how long that takes, and at which gates versions wait. */

import {bar, empty, h, section} from './elements.js';
import {count, duration} from './formats.js';
import {drawPlots, periodChoice, plotCard, sumOf} from './plot.js';

const WAITS_SHOWN = 8;

/**
 * @param {string} name of the pipeline
 * @param {import('./plot.js').Statistics|null} statistics
 * @param {import('./addresses.js').Place} place
 */
export function drawPace(name, statistics, place) {
    if (!statistics) {
        return section('Releases over time', empty('You may not see the statistics of this pipeline',
            'Ask an administrator.'));
    }
    const {releases, rollbacks, lead_seconds: lead} = statistics.series;
    const timed = sumOf(releases.filter((_, i) => lead[i] !== null));
    const seconds = sumOf(releases.map((n, i) => Number(n) * Number(lead[i])));

    return section('Releases over time', periodChoice(place), drawPlots(name, statistics, [
        {title: 'Releases into a last stage', series: [['releases', 'Releases'], ['rollbacks', 'Rollbacks']],
            figure: [sumOf(releases).toLocaleString(), ' ', h('small', {}, count(sumOf(rollbacks), 'rollback'))]},
        {title: 'From the first stage to the last', series: [['lead_seconds', 'Time to release']], unit: 'seconds',
            figure: timed === 0 ? '–' : [duration(seconds / timed), ' ', h('small', {}, 'on average')]}
    ], waitsCard(statistics.waits ?? [])));
}

function waitsCard(waits) {
    const longest = waits.filter((one) => one.seconds > 0).sort((a, b) => b.seconds - a.seconds).slice(0, WAITS_SHOWN);
    const [first] = longest;

    return plotCard('Longest wait at a gate', first ? [first.gate, ' ', h('small', {}, `before ${first.stage}`)] : '–',
        first ? h('dl', {}, longest.map((one) => h('div', {}, h('dt', {}, `${one.stage} / ${one.gate}`),
            h('dd', {}, bar(0, one.seconds / first.seconds)), h('dd', {}, duration(one.seconds)))))
            : h('p', {class: 'plot-none soft'}, 'Nothing waited in this period'));
}
