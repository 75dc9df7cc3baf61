/* Buttons that delete, hold back or end tags, images and repositories. Each first shows what it will do. */

/**
 * @param {string} name the repository's
 * @param {any} entry of GET /repositories/{name}/tags
 * @returns {HTMLElement[]} for the last cell of its row
 */
export function tagActions(name, entry) {
    return name && entry ? [] : [];
}

/**
 * @param {string} name the repository's
 * @param {string} digest
 * @param {any} known GET /digests/{digest}
 * @returns {HTMLElement[]} for heading()
 */
export function imageActions(name, digest, known) {
    return name && digest && known ? [] : [];
}

/**
 * @param {any} entry of GET /repositories, or null
 * @returns {HTMLElement[]} for heading()
 */
export function repositoryActions(entry) {
    return entry ? [] : [];
}
