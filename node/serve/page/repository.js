/* A repository and its tags. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {copyable, filterField, folded} from './controls.js';
import {h, mark, nextPage, path, section, table} from './elements.js';
import {ago, bytes, code, short} from './formats.js';
import {findRepository, imageAddress, splitReference} from './references.js';
import {scanSummary} from './vulnerabilities.js';

/* The line to pull an image, for each client. */
const CLIENTS = {
    docker: (reference) => `docker pull ${reference}`,
    podman: (reference) => `podman pull ${reference}`,
    Kubernetes: (reference) => `image: ${reference}`,
    Dockerfile: (reference) => `FROM ${reference}`
};

export function pullCommands(reference) {
    const {docker, ...others} = CLIENTS;

    return [
        copyable(docker(reference)),
        folded('For podman, Kubernetes, a Dockerfile', Object.values(others).map((line) => copyable(line(reference))))
    ];
}

/** @type {import('./views.js').View} */
export const repository = {
    follows: ['tags', 'pipelines', 'evidence', 'scans', 'access'],
    about: ({rest}) => ({repository: rest}),
    async load({rest, query}) {
        const [list, about] = await Promise.all([
            get(`repositories/${part(rest)}/tags`, {q: query.q, n: 50, last: query.last, vulnerabilities: 'counts'}),
            findRepository(rest)]);

        return {list, about};
    },
    draw({list: {name, tags, last}, about}, place) {
        const newest = about?.newest?.tag ?? tags[0]?.tag;
        const heads = ['tag', 'also in', 'size', 'platforms', 'digest', 'updated'];

        if (tags.some((one) => one.vulnerabilities)) {
            heads.splice(1, 0, 'scan');
        }
        return [
            about?.pipeline
                ? path(link(address('board', about.pipeline), about.pipeline),
                    link(address('stage', `${about.pipeline}/${about.stage}`), about.stage))
                : path(link('#/images', 'Images')),
            h('h1', {}, name),
            newest && section('Pull it', pullCommands(`${location.host}/${name}:${newest}`)),
            section('Tags',
                filterField(place, 'Part of a tag'),
                tags.length > 0
                    ? table(heads, tags.map((tag) => tagRow(name, tag)))
                    : h('p', {}, place.query.q ? 'No tag has this in it.' : 'None.'),
                nextPage(place, last))
        ];
    }
};

const ALSO_SHOWN = 4;

function tagRow(name, {tag, digest, since, by, bytes: size, platforms, also_in: alsoIn, vulnerabilities: scan}) {
    return [
        link(imageAddress(name, digest), tag),
        ...(scan ? [scanSummary(scan)] : []),
        alsoIn.length > 0 && h('span', {title: alsoIn.join('\n')},
            alsoIn.slice(0, ALSO_SHOWN).map((other) =>
                mark('place', link(imageAddress(splitReference(other)[0], digest), nameBeside(name, other)))),
            alsoIn.length > ALSO_SHOWN && `and ${alsoIn.length - ALSO_SHOWN} more`),
        size !== null && bytes(size),
        platforms.join(', '),
        code(short(digest), digest),
        [ago(since), ' ago by ', by]
    ];
}

/* "REPOSITORY:TAG" for the view of a repository, whose own tags need no name in front. */
function nameBeside(name, reference) {
    const [repository, tag] = splitReference(reference);

    return repository === name ? tag : reference;
}
