/* The repositories, in folders or in one list. #/images/dev/shop is the folder dev/shop. */

import {address, link} from './addresses.js';
import {get, part} from './calls.js';
import {copyable, filterField} from './controls.js';
import {empty, h, heading, nextPage, path, showControls, sortedHead, table, tabs} from './elements.js';
import {ago, bytes, count, moment} from './formats.js';
import {icon} from './icons.js';
import {loadFilledPage} from './paging.js';
import {KIND_NAMES} from './references.js';
import {DESCRIPTION_LABEL} from './repository.js';
import {versionLines} from './versions.js';
import {me} from './visit.js';

export const DRILL_REPOSITORY = 'caisson/drill'; /* A search, or the address of its folder, still finds it. */
const BROWSE_TABS = [['folders', 'Folders'], ['all', 'All repositories']];
const REPOSITORY_KINDS = [['', 'Any kind'], ['image', 'Images'], ['chart', 'Helm charts'], ['model', 'Models'],
    ['artifact', 'Other artifacts']];

/* What is typed in the filter is looked for at any depth. */
function isFlat({query}) {
    return query.tab === 'all' || Boolean(query.q);
}

function defaultOrder({query}) {
    return query.tab === 'all' ? 'newest' : 'name';
}

/** @type {import('./views.js').View} */
export const images = {
    follows: ['tags', 'pipelines', 'holds', 'access'],
    async load(place) {
        const {q, kind, order = defaultOrder(place), reverse} = place.query;
        const [pipeline, stageName] = place.query.stage?.split('/') ?? [];
        const folder = folderOf(place);
        const within = isFlat(place) ? {repositories: folder && `${folder}/**`} : {folder: folder || '/'};
        const getList = (list) => (me.isVisitor ? {read_only: [], pipelines: []} : get(list));
        const loadPage = (last) => get('repositories', {...within, q, kind, pipeline, stage: stageName, order, reverse,
            n: 50, last, without: q || folder ? null : DRILL_REPOSITORY});
        const [found, {read_only: readOnly}, {pipelines}] = await Promise.all([
            loadFilledPage(place, loadPage, (page) => page.repositories.length === 0 && !page.folders?.length),
            getList('read-only'), getList('pipelines')]);

        return {...found, readOnly,
            stages: pipelines.flatMap((one) => one.document.stages.map(({name}) => `${one.name}/${name}`))};
    },
    draw({repositories, folders = [], last, readOnly, stages}, place) {
        const steps = folderOf(place).split('/').filter(Boolean);
        const rows = [...folders.map((one) => folderRow(one, place)),
            ...repositories.map((one) => repositoryRow(one, place))];

        return [
            steps.length > 0 && path(link(folderAddress('', place), 'Images'), steps.slice(0, -1).map((step, i) =>
                link(folderAddress(steps.slice(0, i + 1).join('/'), place), step)), steps.at(-1)),
            heading(steps.join('/') || 'Images', !me.isVisitor && steps.length === 0 &&
                [link('#/scans', 'Scans'), link('#/deleted', 'Deleted')]),
            readOnly.map(readOnlyNote),
            tabs(place, BROWSE_TABS),
            h('div', {class: 'browse-filters'}, filterField(place, 'Filter by name'),
                queryChoice(place, 'Kind', 'kind', REPOSITORY_KINDS),
                stages.length > 0 && queryChoice(place, 'Stage', 'stage',
                    [['', 'Any stage'], ...stages.map((one) => [one, one.replace('/', ' / ')])])),
            rows.length > 0 ? table(repositoryHeads(place), rows, 'browse') : noRepositories(place),
            nextPage(place, last)
        ];
    }
};

function folderOf({rest}) {
    return rest.replace(/\/+$/, '');
}

/* The order and the filters go along. */
function folderAddress(folder, {query}) {
    return address('images', folder, {...query, last: null});
}

/* A filter that applies as soon as it is chosen. */
function queryChoice(place, label, key, options) {
    const onchange = (event) => {
        location.hash = address(place.view, place.rest, {...place.query, [key]: event.target.value, last: null});
    };

    return h('select', {'aria-label': label, name: key, onchange}, options.map(([value, text]) =>
        h('option', {value, selected: value === place.query[key]}, text)));
}

function noRepositories(place) {
    const {q, kind, stage: stageName} = place.query;

    if (q || kind || stageName) {
        return empty('No repository matches', link(address('images', place.rest), 'Clear the filters'));
    }
    if (place.rest) {
        return empty('This folder has no repositories that you can see', link('#/images', 'Show all folders'));
    }
    return empty('No images yet',
        h('p', {}, 'A repository appears here after its first push, if you have permission to pull from it.'),
        copyable(`docker push ${location.host}/team/app:1.0`));
}

/**
 * A note about repositories that refuse pushes.
 * @param {any} entry of GET /read-only
 */
export function readOnlyNote({repositories, text, since, by}) {
    return h('p', {class: 'note wait'}, repositories === '**' ? 'All repositories are' : `${repositories} is`,
        ' read-only since ', moment(since), `, set by ${by}`, text && `: ${text}`);
}

function repositoryHeads(place) {
    const head = (label, order) =>
        sortedHead(place, label, order, {isDefault: order === defaultOrder(place), isDescending: order !== 'name'});

    return [head('Name', 'name'), 'Newest', head('Tags', 'tags'), head('Size', 'size'), head('Last push', 'newest'),
        head('Pulls', 'pulls'), head('Last pull', 'pulled')];
}

function nameInFolder(name, place) {
    return isFlat(place) || !place.rest ? name : name.slice(folderOf(place).length + 1);
}

function amountCells({tags, bytes: size, pulls, pulled}, pushed, by) {
    return [tags.toLocaleString(), bytes(size), pushed && [ago(pushed), ' ago', by && h('small', {}, ` by ${by}`)],
        pulls?.toLocaleString(), pulled && [ago(pulled), ' ago']];
}

/* It leads past folders that hold nothing but one other. */
function folderRow(folder, place) {
    return [
        [icon('folder'), link(folderAddress(folder.common, place), `${nameInFolder(folder.common, place)}/`),
            h('small', {class: 'about'}, count(folder.repositories, 'repository', 'repositories'))],
        null,
        ...amountCells(folder, folder.pushed)
    ];
}

const LABEL_SHOWN = 200; /* Characters. */
const LABELS_KEPT = 1000;
const labelsByImage = new Map();

/* A LABEL of a Dockerfile is in the image's config, which the list does not read. It takes a request for each image, so
 * it is loaded only when the row becomes visible. If the request fails, the row has no description. */
function labelDescription(name, digest) {
    const key = `${name}@${digest}`, line = h('small', {class: 'about'}, labelsByImage.get(key));
    const observer = new IntersectionObserver(async (entries) => {
        if (!entries.some((one) => one.isIntersecting)) {
            return;
        }
        observer.disconnect();
        const found = await get(`repositories/${part(name)}/images/${digest}`).catch(() => null);
        const text = String(found?.config?.labels?.[DESCRIPTION_LABEL] ?? '');

        line.textContent = showControls(text.length > LABEL_SHOWN ? `${text.slice(0, LABEL_SHOWN)}...` : text);
        if (labelsByImage.size >= LABELS_KEPT) {
            labelsByImage.clear();
        }
        if (found) {
            labelsByImage.set(key, line.textContent);
        }
    });

    if (!labelsByImage.has(key)) {
        observer.observe(line);
    }
    return line;
}

function repositoryRow(entry, place) {
    const {name, kind, description, newest, pipeline, stage: stageName} = entry;
    const about = [KIND_NAMES[kind], description].filter(Boolean);

    return [
        [icon({chart: 'chart', artifact: 'file'}[kind] ?? 'image'),
            link(address('repository', name), nameInFolder(name, place)),
            about.length > 0 ? h('small', {class: 'about'}, about.join(' · '))
                : newest && labelDescription(name, newest.digest)],
        [newest && versionLines(name, newest), stageName && h('small', {}, 'in ',
            link(address('stage', `${pipeline}/${stageName}`), `${pipeline} / ${stageName}`))],
        ...amountCells(entry, newest?.since, newest?.by)
    ];
}
