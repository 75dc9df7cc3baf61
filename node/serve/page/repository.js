/* A repository and its tags. */

import {repositoryActions} from './actions.js';
import {address, link} from './addresses.js';
import {get, optional, part} from './calls.js';
import {copyable, filterField, folded} from './controls.js';
import {currentTab, empty, h, heading, nextPage, tabs} from './elements.js';
import {breakable, code} from './formats.js';
import {PLAIN_HTTP, readmePart} from './readme.js';
import {CHART_TYPE, findRepository, lastName, repositoryPath, splitReference} from './references.js';
import {tagTable} from './tag_table.js';

const REPOSITORY_TABS = [['tags', 'Tags'], ['readme', 'README']];
const TAG_ORDERS = [['newest', 'Newest'], ['version', 'Version'], ['name', 'Name']];
export const DESCRIPTION_LABEL = 'org.opencontainers.image.description';

/**
 * The lines that fetch it, for the clients of its type.
 * @param {string} reference HOST/REPOSITORY:TAG or HOST/REPOSITORY@DIGEST
 * @param {string | null} [type] "image", or the artifact's type
 */
export function pullCommands(reference, type = 'image') {
    if (type === CHART_TYPE) {
        return helmCommands(reference);
    }
    if (type !== 'image') {
        return [copyable(`oras pull ${reference}${PLAIN_HTTP}`)];
    }
    return [
        copyable(`docker pull ${reference}`),
        folded('For Podman, Kubernetes or a Dockerfile',
            [`podman pull ${reference}`, `image: ${reference}`, `FROM ${reference}`].map((line) => copyable(line)))
    ];
}

/* Helm writes the "+" of a version as "_" in the tag. */
function helmCommands(reference) {
    const [name, tag] = splitReference(reference);
    const chart = reference.includes('@') ? reference : `${name} --version ${tag.replaceAll('_', '+')}`;
    const from = `oci://${chart}${PLAIN_HTTP}`;

    return [
        copyable(`helm install ${lastName(name)} ${from}`),
        folded('Download it or show its values', copyable(`helm pull ${from}`), copyable(`helm show values ${from}`))
    ];
}

/** @type {import('./views.js').View} */
export const repository = {
    menu: 'images',
    follows: ['tags', 'pipelines', 'evidence', 'scans', 'access'],
    about: ({rest}) => ({repository: rest}),
    async load(place) {
        const {rest, query: {q, order, last}} = place;
        const isReadme = currentTab(place, REPOSITORY_TABS) === 'readme';
        const tagsPath = `repositories/${part(rest)}/tags`;
        const [first, list, about, readme] = await Promise.all([
            get(tagsPath, {n: 1}),
            !isReadme && get(tagsPath, {q, order, group: 'image', n: 50, last, vulnerabilities: 'counts'}),
            findRepository(rest),
            isReadme && optional(get(`repositories/${part(rest)}/readme`))]);
        const {name, tags: [newest]} = first;
        const description = about?.description || await labelOf(name, newest);

        return {name, newest, description, list, about, readme};
    },
    draw({name, newest, description, list, about, readme}, place) {
        return [
            repositoryPath(name, false),
            heading(breakable(name), about?.pipeline && pipelineLink(about), repositoryActions(about)),
            description && h('p', {class: 'lead'}, description),
            h('div', {class: 'pulling'}, newest && pullCommands(`${location.host}/${name}:${newest.tag}`, newest.type)),
            tabs(place, REPOSITORY_TABS),
            h('div', {class: 'after'},
                list ? tagsPart(name, list, about, place) : readmePart(name, readme, about?.may_push, newest?.tag))
        ];
    }
};

/* A repository of receipts belongs to a pipeline, but to none of its stages. */
function pipelineLink({pipeline, stage: name}) {
    return name ? link(address('stage', `${pipeline}/${name}`), `Stage ${name} of ${pipeline}`)
        : link(address('board', pipeline), `Receipts of ${pipeline}`);
}

/* The list of tags leaves out those of attachments, but the repository's count includes them. */
function noTags(name, about) {
    if (about?.pipeline && !about.stage) {
        return empty('This repository stores receipts',
            `The pipeline ${about.pipeline} writes a receipt here for each promotion. You cannot push to it. To read `,
            'a receipt, run ', code('caisson promotion receipt ID'), '.');
    }
    return empty(about?.tags > 0 ? 'No tagged images' : 'No tags',
        about?.tags > 0 && h('p', {}, 'Tags of signatures and other attachments are not listed here.'),
        about?.may_push && copyable(`docker push ${location.host}/${name}:TAG`));
}

/* The description in the labels of an image, which only its config has. The view does not fail for want of it. */
function labelOf(name, entry) {
    return entry?.type === 'image' && get(`repositories/${part(name)}/images/${entry.digest}`)
        .then(({config}) => config?.labels?.[DESCRIPTION_LABEL], () => null);
}

function tagsPart(name, {tags, last}, about, place) {
    const {q, order = 'newest'} = place.query;

    if (tags.length === 0 && !q) {
        return noTags(name, about);
    }
    return [
        h('div', {class: 'tag-tools'}, filterField(place, 'Filter by tag'),
            h('p', {class: 'choices soft'}, 'Sort by', TAG_ORDERS.map(([id, label]) => h('a', {
                href: address(place.view, place.rest, {q, order: id}), 'aria-current': id === order && 'true'
            }, label)))),
        tags.length > 0 ? tagTable(name, tags, about, Boolean(q)) : h('p', {}, 'No tag matches this filter.'),
        nextPage(place, last)
    ];
}
