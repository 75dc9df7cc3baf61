/* The list of repositories. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {filterField} from './controls.js';
import {h, heading, nextPage, table} from './elements.js';
import {ago, bytes, moment} from './formats.js';
import {versionLines} from './versions.js';

/** @type {import('./views.js').View} */
export const images = {
    follows: ['tags', 'pipelines', 'holds', 'access'],
    async load({query}) {
        const [{repositories, last}, {read_only: readOnly}] = await Promise.all([
            get('repositories', {q: query.q, order: 'newest', n: 50, last: query.last}), get('read-only')]);

        return {repositories, last, readOnly};
    },
    draw({repositories, last, readOnly}, place) {
        return [
            heading('Images', link('#/scans', 'Scans')),
            readOnly.map(readOnlyNote),
            filterField(place, 'Part of a name'),
            repositories.length > 0
                ? table(['repository', 'newest', 'updated', 'size', 'stage'], repositories.map(repositoryRow))
                : h('p', {}, place.query.q ? 'No repository that you may see has this in its name.'
                    : 'There is no repository that you may see.'),
            nextPage(place, last)
        ];
    }
};

/* A note about repositories that refuse pushes. */
export function readOnlyNote({repositories, text, since, by}) {
    return h('p', {class: 'wait'}, repositories === '**' ? 'All repositories are' : `${repositories} is`,
        ' read-only since ', moment(since), `, by ${by}`, text && `: ${text}`);
}

function repositoryRow({name, newest, bytes: size, pipeline, stage: stageName}) {
    return [
        link(address('repository', name), name),
        newest && versionLines(name, newest),
        newest && [ago(newest.since), ' ago by ', newest.by],
        bytes(size),
        stageName && link(address('stage', `${pipeline}/${stageName}`), `${pipeline} / ${stageName}`)
    ];
}
