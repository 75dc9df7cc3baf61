/* What the registry stores and serves, over time: #/usage */

import {address} from './addresses.js';
import {get} from './calls.js';
import {empty, h, heading, section} from './elements.js';
import {bytes, count} from './formats.js';
import {drawPlots, loadStatistics, periodChoice, sumOf} from './plot.js';
import {me} from './visit.js';

/** @type {import('./views.js').View} */
export const usage = {
    follows: ['access'],
    async load(place) {
        const [total, {remotes}] = await Promise.all([loadStatistics(place, 'cluster'),
            me.administrator ? get('remotes') : {remotes: []}]);
        const names = remotes.map((one) => one.name);
        const remote = names.includes(place.query.remote) ? place.query.remote : names[0];

        return {total, names, remote, cached: remote && await loadStatistics(place, 'remote', remote)};
    },
    draw({total, names, remote, cached}, place) {
        if (!total) {
            return [heading('Usage'), empty('You may not see the usage of this registry', 'Ask an administrator.')];
        }
        return [
            heading('Usage', periodChoice(place)),
            drawPlots('the registry', total, trafficPlots(total.series)),
            cached && section(`Cache of ${remote}`,
                names.length > 1 && h('nav', {class: 'choices', 'aria-label': 'Remotes'}, names.map((one) => h('a', {
                    href: address('usage', '', {...place.query, remote: one}),
                    'aria-current': one === remote && 'true'}, one))),
                drawPlots(remote, cached, [cachePlot(cached.series)])),
            h('p', {class: 'after soft'}, 'Days are in UTC. The latest minutes may not be counted yet.')
        ];
    }
};

/** @returns {import('./plot.js').Plot[]} */
function trafficPlots({stored_bytes: stored, pulls, pushes}) {
    const known = stored.filter((one) => one !== null), growth = known.at(-1) - known[0];

    return [
        {title: 'Pulls', figure: sumOf(pulls).toLocaleString(), series: [['pulls', 'Pulls']]},
        {title: 'Pushes', figure: sumOf(pushes).toLocaleString(), series: [['pushes', 'Pushes']]},
        {title: 'Storage', series: [['stored_bytes', 'Stored']], unit: 'bytes', isLevel: true,
            figure: known.length === 0 ? '–' : [bytes(known.at(-1)), ' ', growth !== 0 &&
                h('small', {}, `${bytes(Math.abs(growth))} ${growth > 0 ? 'more' : 'less'} in this period`)]}
    ];
}

function cachePlot({hits, misses}) {
    const all = sumOf(hits) + sumOf(misses);

    return {title: 'Answered from the cache', series: [['hits', 'Hits'], ['misses', 'Misses']],
        figure: all === 0 ? '–'
            : [`${Math.floor(100 * sumOf(hits) / all)}% `, h('small', {}, `of ${count(all, 'request')}`)]};
}
