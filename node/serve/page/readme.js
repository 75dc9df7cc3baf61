/* A repository's README. The node has parsed it (node/api/lists/markdown.h); here its tree becomes elements. */

import {link} from './addresses.js';
import {get, part} from './calls.js';
import {copyable, folded} from './controls.js';
import {empty, fillElement, h} from './elements.js';
import {short} from './formats.js';
import {PLAIN_HTTP} from './pull_commands.js';
import {imageAddress} from './references.js';

const README_ELEMENTS = new Set(['p', 'blockquote', 'ul', 'ol', 'li', 'hr', 'br', 'pre', 'code', 'em', 'strong', 's',
    'table', 'thead', 'tbody', 'tr', 'th', 'td']);

/**
 * @param {string} name the repository's
 * @param {any} found GET /repositories/{name}/readme, or null
 * @param {string} [attachTo] the digest of an image to which the reader may attach one
 */
export function readmePart(name, found, attachTo) {
    const attach = attachTo && copyable(
        `oras attach --artifact-type text/markdown ${location.host}/${name}@${attachTo} README.md${PLAIN_HTTP}`);
    const problem = [
        found?.attachment_problem && `A README cannot be shown: ${found.attachment_problem}.`,
        found?.chart_problem && `The README inside the chart could not be read: ${found.chart_problem}.`,
        found?.markdown_problem && `This README is shown as plain text: ${found.markdown_problem}.`
    ].map((text) => text && h('p', {class: 'wait'}, text));

    if (!found?.source) {
        return empty('No README to show', problem,
            attach && [h('p', {}, 'You can attach a README to an image of this repository:'), attach]);
    }
    const {source: {tag, digest, attachment, is_packed: isPacked}, tree, is_cut: isCut} = found;
    const origin = isPacked ? 'This README is packed in '
        : attachment ? 'This README is attached to ' : 'This is the description of ';

    return [
        problem,
        h('article', {class: 'readme'}, readmeNodes(tree, [])),
        h('p', {class: 'after soft'}, isCut && 'The text is too long to show in full. ',
            origin, link(imageAddress(name, digest), tag ?? short(digest)), '.'),
        !attachment && !isPacked && attach && folded('Attach a README', attach)
    ];
}

/**
 * Resolves to the README of this image alone.
 * @param {{repository: string, digest: string}} found
 */
export function loadImageReadme({repository: name, digest}) {
    return get(`repositories/${part(name)}/readme`, {digest});
}

/** @param {{repository: string, readme: any}} found an image, with the result of loadImageReadme() */
export function imageReadmeTab({repository: name, readme}) {
    return h('div', {class: 'after'}, readmePart(name, readme));
}

/* open: the levels of the headings that this place is under. */
function readmeNodes(nodes, open) {
    return nodes.map((node) => (typeof node === 'string' ? node : readmeElement(node, open)));
}

function readmeElement({element, children, level, href, start}, open) {
    const content = readmeNodes(children, open);
    const hasText = content.flat(Infinity).some((one) => (one.textContent ?? one).trim());

    if (element === 'heading' && hasText) { /* Below the view's h1, and without gaps, for screen readers. */
        while (open.at(-1) >= level) {
            open.pop();
        }
        return fillElement(document.createElement(`h${Math.min(open.push(level) + 1, 6)}`), {}, content);
    }
    if (element === 'a' && hasText && /^(https?|mailto):/i.test(href)) {
        return h('a', {href, title: href, rel: 'noopener noreferrer nofollow', target: '_blank'}, content);
    }
    if (element === 'th' && !hasText) {
        return h('td', {});
    }
    return README_ELEMENTS.has(element) ? h(element, {start}, content) : content;
}
