/* Plots over time, of what GET /statistics answers. The drawing stretches to its box; its labels are HTML, and keep
 * their size. */

import {address} from './addresses.js';
import {get} from './calls.js';
import {folded} from './controls.js';
import {bar, fillElement, h, table} from './elements.js';
import {exportButton} from './export.js';
import {bytes, duration, minute} from './formats.js';
import {svg} from './icons.js';

/** @typedef {{step: string, times: string[], series: Object<string, (number|null)[]>, waits?: any[]}} Statistics */

/**
 * @typedef {Object} Plot
 * @property {string} title
 * @property {any} figure what it all comes to
 * @property {string[][]} series the name and the label of each; they are stacked
 * @property {keyof typeof PLOT_UNITS} [unit]
 * @property {boolean} [isLevel] an area instead of columns
 */

/* By ?period=. The present hour or day counts, too. */
const PERIODS = {
    day: {label: '24 hours', step: 'hour', since: '23h'},
    week: {label: '7 days', step: 'hour', since: '167h'},
    month: {label: '30 days', step: 'day', since: '29d'},
    year: {label: '1 year', step: 'day', since: '364d'}
};

/* How a value is written, and the sizes in which an axis can be round. */
const PLOT_UNITS = {
    number: {format: (n) => n.toLocaleString(), sizes: [1]},
    bytes: {format: bytes, sizes: [1, 2 ** 10, 2 ** 20, 2 ** 30, 2 ** 40]},
    seconds: {format: (n) => duration(n), sizes: [1, 60, 3600, 86400]}
};

function periodOf({query}) {
    return Object.hasOwn(PERIODS, query.period) ? PERIODS[query.period] : PERIODS.month;
}

/**
 * The statistics of the period in the address.
 * @param {import('./addresses.js').Place} place
 * @param {string} of cluster, remote or pipeline
 * @param {string} [name]
 * @returns {Promise<Statistics>}
 */
export function loadStatistics(place, of, name) {
    const {step, since} = periodOf(place);

    return get('statistics', {of, name, step, since});
}

/**
 * Links that choose the period.
 * @param {import('./addresses.js').Place} place
 */
export function periodChoice(place) {
    return h('nav', {class: 'choices', 'aria-label': 'Period'}, Object.entries(PERIODS).map(([period, one]) => h('a', {
        href: address(place.view, place.rest, {...place.query, period}),
        'aria-current': one === periodOf(place) && 'true'}, one.label)));
}

/** @param {(number|null)[]} values */
export function sumOf(values) {
    return values.map(Number).reduce((sum, value) => sum + value, 0);
}

/**
 * Plots side by side, and below them their numbers, for those who cannot see or want to compute.
 * @param {string} name of the exported file
 * @param {Statistics} statistics
 * @param {Plot[]} plots
 * @param {...any} others more cards
 */
export function drawPlots(name, statistics, plots, ...others) {
    const {times, series} = statistics;
    const columns = plots.flatMap((one) => one.series.map(([key, label]) => ({key, label, unit: one.unit})));
    const cells = (i) => columns.map(({key, unit}) => plotValue(series[key][i], unit));
    const rows = async () => times.map((time, i) => [time, ...columns.map(({key}) => series[key][i])]);

    return [
        h('div', {class: 'plots'}, plots.map((one) => drawPlot(statistics, one)), others),
        folded(`Data for ${name}`,
            h('p', {class: 'actions'}, exportButton(`${name}.csv`, ['time', ...columns.map(({key}) => key)], rows)),
            table(['Time', ...columns.map(({label}) => label)],
                times.map((_, i) => [plotTime(statistics, i), ...cells(i)]).reverse()))
    ];
}

/**
 * A card with bars that compare a few things.
 * @param {string} title
 * @param {any} figure
 * @param {[any, number][]} rows the name and the value of each, the largest first
 * @param {keyof typeof PLOT_UNITS} unit
 */
export function rankingCard(title, figure, rows, unit) {
    const shown = rows.filter(([, value]) => value > 0);

    return plotCard(title, figure, shown.length === 0 ? h('p', {class: 'plot-none soft'}, 'No data yet')
        : h('dl', {}, shown.map(([name, value]) => h('div', {}, h('dt', {}, name),
            h('dd', {}, bar(0, value / shown[0][1])), h('dd', {}, plotValue(value, unit))))));
}

function plotCard(title, figure, ...content) {
    return h('figure', {class: 'plot'}, h('figcaption', {}, title, figure && h('b', {}, figure)), content);
}

function plotValue(value, unit = 'number') {
    return value === null ? '–' : PLOT_UNITS[unit].format(value);
}

function plotTime({step, times}, i) {
    return minute(times[i]).slice(0, step === 'day' ? 10 : undefined);
}

/* The least value from most on whose half is round, too. */
function axisTop(most, unit = 'number') {
    const size = PLOT_UNITS[unit].sizes.findLast((one) => one <= most) ?? 1;
    const power = 10 ** Math.max(0, Math.floor(Math.log10(most / size)));
    const factors = power > 1 ? [1, 1.2, 1.6, 2, 3, 4, 6, 8, 10] : [2, 4, 6, 8, 10];

    return (factors.find((one) => one * power * size >= most) ?? 10) * power * size;
}

/**
 * @param {Statistics} statistics
 * @param {Plot} plot
 */
function drawPlot(statistics, {title, figure, series, unit, isLevel}) {
    const n = statistics.times.length, values = series.map(([key]) => statistics.series[key]);
    const stacked = (layers, i) => sumOf(values.slice(0, layers).map((one) => one[i]));
    const most = Math.max(0, ...statistics.times.map((_, i) => stacked(values.length, i))), top = axisTop(most, unit);
    const isDrawn = (value) => value > 0 || (value === 0 && unit === 'seconds'); /* No time at all is a time, too. */
    const width = isLevel ? 1 : 0.76;
    const column = (layer, i) => `M${i + (1 - width) / 2} ${100 - 100 * stacked(layer, i) / top}` +
        `v${-Math.max(1, 100 * Number(values[layer][i]) / top)}h${width}V${100 - 100 * stacked(layer, i) / top}z`;
    const legend = h('p', {class: 'plot-legend'}), cursor = svg('rect', {class: 'plot-cursor', height: 100});
    const point = (i) => { /* At a time, or with null at none. */
        legend.replaceChildren(...series.map(([, label], k) => h('span', {}, h('i', {class: `plot-${k}`}), label,
            i !== null && ` ${plotValue(values[k][i], unit)}`)), i === null ? '' : plotTime(statistics, i));
        fillElement(cursor, {x: i ?? 0, width: i === null ? 0 : 1}, []);
    };
    const onpointermove = ({clientX, currentTarget}) => {
        const box = currentTarget.getBoundingClientRect();

        point(Math.max(0, Math.min(n - 1, Math.floor((clientX - box.left) / box.width * n))));
    };

    if (!values.flat().some(isDrawn)) {
        return plotCard(title, figure, h('p', {class: 'plot-none soft'}, 'No data in this period'));
    }
    point(null);
    return plotCard(title, figure, h('div', {class: 'plot-area'},
        h('div', {class: 'plot-y'}, [top, top / 2, 0].map((value) => h('span', {}, value && plotValue(value, unit)))),
        svg('svg', {viewBox: `0 0 ${n} 100`, preserveAspectRatio: 'none', role: 'img', onpointermove,
            onpointerleave: () => point(null),
            'aria-label': `${title} by ${statistics.step}, at most ${plotValue(most, unit)}`},
        cursor, svg('path', {class: 'plot-grid', d: `M0 0H${n}M0 50H${n}M0 100H${n}`}),
        values.map((one, layer) => svg('path', {class: `plot-${layer}${isLevel ? ' plot-level' : ''}`,
            d: one.map((value, i) => (isDrawn(value) ? column(layer, i) : '')).join('')}))),
        h('div', {class: 'plot-x'}, [0, n - 1].map((i) => h('span', {}, plotTime(statistics, i))))), legend);
}
