/* A repository and its tags. */

import {deleteSelectedButton, repositoryActions, tagActions, tagSelector} from './actions.js';
import {address, link} from './addresses.js';
import {get, optional, part} from './calls.js';
import {copyable, filterField, folded} from './controls.js';
import {currentTab, empty, h, heading, mark, nextPage, table, tabs} from './elements.js';
import {ago, bytes, code, moment, short} from './formats.js';
import {PLAIN_HTTP, readmePart} from './readme.js';
import {findRepository, imageAddress, lastName, repositoryPath, splitReference} from './references.js';
import {scanSummary} from './vulnerabilities.js';

const CHART_TYPE = 'application/vnd.cncf.helm.config.v1+json';
const REPOSITORY_TABS = [['tags', 'Tags'], ['readme', 'README']];
const TAG_ORDERS = [['newest', 'Newest'], ['version', 'Version'], ['name', 'Name']];
const ALSO_SHOWN = 4;
const CONFIGS_ASKED = 12; /* About a screen of tags. */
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
            !isReadme && get(tagsPath, {q, order, n: 50, last, vulnerabilities: 'counts'}),
            findRepository(rest),
            isReadme && optional(get(`repositories/${part(rest)}/readme`))]);
        const {name, tags: [newest]} = first;
        const configs = await configsOf(name, [...first.tags.filter(() => !about?.description),
            ...(list ? list.tags.filter((one) => one.platforms.length === 0) : [])]);
        const description = about?.description || configs.get(newest?.digest)?.labels?.[DESCRIPTION_LABEL];

        for (const one of list ? list.tags : []) {
            if (one.type === 'image' && one.platforms.length === 0) {
                one.platforms = [configs.get(one.digest)?.platform ?? 'single'];
            }
        }
        return {name, newest, description, list, about, readme};
    },
    draw({name, newest, description, list, about, readme}, place) {
        return [
            repositoryPath(name, false),
            heading(name, about?.pipeline && pipelineLink(about), repositoryActions(about)),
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

let knownConfigs = new Map(); /* Of the last load, by digest. */

/* Only an image's config has its labels and, without an index, its platform. The list does not fail for want of one. */
async function configsOf(name, tags) {
    const digests = [...new Set(tags.filter((one) => one.type === 'image').map((one) => one.digest))];
    const ask = (digest) => get(`repositories/${part(name)}/images/${digest}`).then(({config}) => config, () => null);
    const configs = new Map();

    await Promise.all(digests.slice(0, CONFIGS_ASKED).map(async (digest) => {
        configs.set(digest, knownConfigs.get(digest) ?? await ask(digest));
    }));
    knownConfigs = configs;
    return configs;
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
        tags.length > 0 ? tagTable(name, tags, about) : h('p', {}, 'No tag matches this filter.'),
        about?.may_delete && tags.length > 1 && h('p', {class: 'actions'}, deleteSelectedButton(name)),
        nextPage(place, last)
    ];
}

/* A column that is empty in every row is left out. */
function tagTable(name, tags, about) {
    const rows = tags.map((tag) => tagCells(name, tag, about, about?.may_delete && tags.length > 1));
    const heads = Object.keys(rows[0]).filter((head) => rows.some((row) => row[head]));

    return table(heads, rows.map((row) => heads.map((head) => row[head])), 'tags');
}

function tagCells(name, entry, about, isSelectable) {
    const {tag, digest, type, since, by, ends, bytes: size, platforms, also_in: alsoIn, vulnerabilities: scan} = entry;

    return {
        tag: [isSelectable && tagSelector(entry), link(imageAddress(name, digest), tag),
            ends && h('small', {}, 'expires ', moment(ends))],
        type: type !== 'image' && (type === CHART_TYPE ? 'Helm chart' : code(type ?? 'unknown')),
        scan: scan && type === 'image' && scanSummary(scan),
        'also in': alsoIn.length > 0 && h('span', {title: alsoIn.join('\n')},
            alsoIn.slice(0, ALSO_SHOWN).map((other) =>
                mark('place', link(imageAddress(splitReference(other)[0], digest), nameBeside(name, other)))),
            alsoIn.length > ALSO_SHOWN && `and ${alsoIn.length - ALSO_SHOWN} more`),
        size: size !== null && bytes(size),
        platforms: platforms.join(', '),
        digest: code(short(digest), digest),
        updated: [ago(since), '\u00a0ago', by && h('small', {}, `by ${by}`)],
        actions: h('div', {class: 'actions'}, link(address('history', `${name}:${tag}`), 'History'),
            tagActions(name, entry, about))
    };
}

/* "REPOSITORY:TAG" for the view of a repository, whose own tags need no name in front. */
function nameBeside(name, reference) {
    const [repository, tag] = splitReference(reference);

    return repository === name ? tag : reference;
}
