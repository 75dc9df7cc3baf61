/* A repository with its tags, its channels and its README. */

import {repositoryActions} from './actions.js';
import {address, link} from './addresses.js';
import {get, optional, part} from './calls.js';
import {channelsPart, loadChannels} from './channels.js';
import {copyable, filterField} from './controls.js';
import {currentTab, empty, h, heading, nextPage, tabs} from './elements.js';
import {breakable, code} from './formats.js';
import {loadFilledPage} from './paging.js';
import {pullCommands} from './pull_commands.js';
import {readmePart} from './readme.js';
import {findRepository, imageAddress, repositoryPath} from './references.js';
import {tagTable} from './tag_table.js';

const REPOSITORY_TABS = [['tags', 'Tags'], ['channels', 'Channels'], ['readme', 'README']];
const TAG_ORDERS = [['newest', 'Newest'], ['version', 'Version'], ['name', 'Name']];
export const DESCRIPTION_LABEL = 'org.opencontainers.image.description';

/** @type {import('./views.js').View} */
export const repository = {
    menu: 'images',
    follows: ['tags', 'promotions', 'pipelines', 'evidence', 'scans', 'holds', 'access'],
    about: ({rest}) => ({repository: rest}),
    async load(place) {
        const {rest, query: {q, order}} = place, tagsPath = `repositories/${part(rest)}/tags`;
        const entry = findRepository(rest);
        const tab = currentTab(place, repositoryTabs(place.query.tab === 'channels' && await entry));
        const loadTags = (last) => get(tagsPath, {q, order, group: 'image', n: 50, last, vulnerabilities: 'counts'});
        const [{name, featured}, about, list, channels, readme] = await Promise.all([
            loadFeatured(tagsPath), entry,
            tab === 'tags' && loadFilledPage(place, loadTags, ({tags}) => tags.length === 0),
            tab === 'channels' && loadChannels(place),
            tab === 'readme' && optional(get(`repositories/${part(rest)}/readme`))]);

        return {name, featured, about, list, channels, readme};
    },
    draw({name, featured, about, list, channels, readme}, place) {
        const description = about?.description || featured?.config?.labels?.[DESCRIPTION_LABEL];

        return [
            repositoryPath(name, false),
            heading(breakable(name), about?.pipeline && pipelineLink(about), repositoryActions(about)),
            description && h('p', {class: 'lead'}, description),
            h('div', {class: 'pulling'}, featured?.is_quarantined
                ? h('p', {class: 'bad'}, link(imageAddress(name, featured.digest), featured.tag), ' is in quarantine.')
                : featured && pullCommands(featured, featured.tag)),
            tabs(place, repositoryTabs(about)),
            h('div', {class: 'after'}, list ? tagsPart(name, list, about, place)
                : channels ? channelsPart(name, channels, place)
                    : readmePart(name, readme, about?.may_push ? featured?.digest : undefined))
        ];
    }
};

function repositoryTabs(about) {
    return REPOSITORY_TABS.filter(([id]) => id !== 'channels' || about?.stage);
}

/* The tag that stands for the repository, with its image. The view does not fail for want of the image's details. */
async function loadFeatured(tagsPath) {
    const {name, tags: [entry]} = await get(tagsPath, {featured: true, n: 1});
    const found = entry && await get(`repositories/${part(name)}/images/${entry.digest}`).catch(() => null);

    return {name, featured: entry && {...entry, ...found, repository: name}};
}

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

function tagsPart(name, {tags, last}, about, place) {
    const {q, order = 'newest'} = place.query;

    if (tags.length === 0 && !q && !last) {
        return noTags(name, about);
    }
    return [
        h('div', {class: 'tag-tools'}, filterField(place, 'Filter by tag'),
            h('p', {class: 'choices soft'}, 'Sort by', TAG_ORDERS.map(([id, label]) => h('a', {
                href: address(place.view, place.rest, {q, order: id}), 'aria-current': id === order && 'true'
            }, label)))),
        tagTable(name, tags, about, Boolean(q)),
        nextPage(place, last)
    ];
}
