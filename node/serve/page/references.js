/* Names of images, and where they lead. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {path} from './elements.js';
import {breakable, short} from './formats.js';

export const CHART_TYPE = 'application/vnd.cncf.helm.config.v1+json';
/** @type {Object<string, string>} */
export const KIND_NAMES = {chart: 'Helm chart', model: 'Model', artifact: 'Artifact'};

/**
 * Splits "dev/shop/web@sha256:.." or "dev/shop/web:1.4" into its two parts; without a tag, the second is empty.
 * @param {string} text
 */
export function splitReference(text) {
    const at = text.indexOf('@') >= 0 ? text.indexOf('@') : text.indexOf(':', text.lastIndexOf('/'));

    return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

/**
 * @param {string} repository
 * @param {string} digest
 * @param {Object<string, any>} [query]
 */
export function imageAddress(repository, digest, query) {
    return address('image', `${repository}@${digest}`, query);
}

/**
 * The path to a repository, through its folders.
 * @param {string} name
 * @param {boolean} [isLinked] whether the repository itself is a link
 */
export function repositoryPath(name, isLinked = true) {
    const folders = name.split('/').slice(0, -1).map((folder, i, all) =>
        link(address('images', all.slice(0, i + 1).join('/')), folder));

    return path(link('#/images', 'Images'), folders,
        isLinked ? link(address('repository', name), lastName(name)) : lastName(name));
}

/**
 * The image's short name: the last part of its repository's.
 * @param {string} repository
 */
export function lastName(repository) {
    return repository.split('/').pop();
}

/**
 * Whether it is a tag under which cosign attaches something.
 * @param {string} tag
 */
export function isOfEvidence(tag) {
    return /^sha256-[0-9a-f]{64}/.test(tag);
}

/**
 * The repository's entry in the list, with its pipeline and stage; null if there is none. The list starts just before
 * it, since many other names may contain this one.
 * @param {string} name
 */
export async function findRepository(name) {
    const {repositories} = await get('repositories', {q: name, last: name.slice(0, -1), n: 10});

    return repositories.find((one) => one.name === name) ?? null;
}

/**
 * A link to an image, named by repository and digest.
 * @param {{repository: string, digest: string}} image
 */
export function referenceLink({repository: name, digest}) {
    return link(imageAddress(name, digest), breakable(`${name}@${short(digest)}`));
}
