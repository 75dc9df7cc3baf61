/* What the registry stores and serves, over time: #/usage */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {h, heading, section} from './elements.js';
import {bytes, count} from './formats.js';
import {drawPlots, loadStatistics, periodChoice, rankingCard, sumOf} from './plot.js';
import {DRILL_REPOSITORY} from './repositories.js';
import {me} from './visit.js';

const TOP_REPOSITORIES = 5;

/** @type {import('./views.js').View} */
export const usage = {
    follows: ['access'],
    async load(place) {
        const [total, pulled, largest, {remotes}] = await Promise.all([
            me.sees_totals ? loadStatistics(place, 'cluster') : null,
            topRepositories('pulls', 'pulls'), topRepositories('size', 'bytes'),
            me.sees_totals ? get('remotes') : {remotes: []}]);
        const names = remotes.map((one) => one.name);
        const remote = names.includes(place.query.remote) ? place.query.remote : names[0];

        return {total, pulled, largest, names, remote,
            cached: remote && await loadStatistics(place, 'remote', remote)};
    },
    draw({total, pulled, largest, names, remote, cached}, place) {
        const linked = (rows) => rows.map(([name, value]) => [link(address('repository', name), name), value]);

        return [
            heading('Usage', total && periodChoice(place)),
            total && drawPlots('the registry', total, trafficPlots(total.series)),
            section('Repositories that you can pull from', h('div', {class: 'plots'},
                rankingCard('Most pulls of all time', null, linked(pulled), 'number'),
                rankingCard('Largest', null, linked(largest), 'bytes'))),
            cached && section(`Cache of ${remote}`,
                names.length > 1 && h('nav', {class: 'choices', 'aria-label': 'Remotes'}, names.map((one) => h('a', {
                    href: address('usage', '', {...place.query, remote: one}),
                    'aria-current': one === remote && 'true'}, one))),
                drawPlots(remote, cached, [cachePlot(cached.series)])),
            h('p', {class: 'after soft'}, total ? 'Days are in UTC. Nodes report their counts once a minute.'
                : 'The totals of the whole registry require the permission audit:**.')
        ];
    }
};

async function topRepositories(order, figure) {
    const {repositories} = await get('repositories', {order, n: TOP_REPOSITORIES, without: DRILL_REPOSITORY});

    return repositories.map((one) => [one.name, one[figure]]);
}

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

    return {title: 'Served from the cache', series: [['hits', 'Hits'], ['misses', 'Misses']],
        figure: all === 0 ? '–'
            : [`${Math.floor(100 * sumOf(hits) / all)}% `, h('small', {}, `of ${count(all, 'request')}`)]};
}
