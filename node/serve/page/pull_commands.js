/* The commands that fetch an image, a chart or another artifact. Each must work as it is printed. */

import {copyable, folded} from './controls.js';
import {h} from './elements.js';
import {code} from './formats.js';
import {CHART_TYPE} from './references.js';

const IS_PLAIN_HTTP = location.protocol === 'http:';
/* For the end of a command of helm or oras, which would try HTTPS only. */
export const PLAIN_HTTP = IS_PLAIN_HTTP ? ' --plain-http' : '';
const RELEASE_NAME_MOST = 53; /* Characters that Helm accepts. */

/**
 * The usual command, and folded lines for other clients.
 * @param {any} found GET /repositories/{name}/images/{digest}
 * @param {string} [tag] without it, the commands name the digest
 */
export function pullCommands(found, tag) {
    const reference = `${location.host}/${found.repository}${tag ? `:${tag}` : `@${found.digest}`}`;

    if (found.type === CHART_TYPE) {
        const from = chartSource(found, Boolean(tag));

        return [
            copyable(`helm install ${helmReleaseName(found.repository)} ${from}`),
            folded('Download it or show its values',
                copyable(`helm pull ${from}`), copyable(`helm show values ${from}`))];
    }
    return found.type === 'image' ? engineCommands(reference, platformOption(found))
        : [copyable(`oras pull ${reference}${PLAIN_HTTP}`)];
}

/**
 * The usual command by the tag, if its client can use one, and then pullCommands() by the digest.
 * @param {any} found GET /repositories/{name}/images/{digest}
 * @param {string} [tag]
 */
export function pullCommandsByBoth(found, tag) {
    const isUsable = tag && (found.type !== CHART_TYPE || found.chart_version);

    return [isUsable && pullCommands(found, tag)[0], pullCommands(found)];
}

/**
 * The arguments by which Helm finds a chart. It accepts no tag such as "stable", so a chart that has no other tags is
 * named by its digest.
 * @param {{repository: string, digest: string, chart_version?: string}} found
 * @param {boolean} [wantsVersion]
 */
export function chartSource({repository: name, digest, chart_version: version}, wantsVersion = true) {
    return `oci://${location.host}/${name}${wantsVersion && version ? ` --version ${version}` : `@${digest}`}` +
        PLAIN_HTTP;
}

/* Helm refuses "_", and charts put the name into those of Services, which may have no dot either. */
function helmReleaseName(name) {
    return name.replace(/.*\//, '').replace(/[-._]+/g, '-').slice(0, RELEASE_NAME_MOST).replace(/-$/, '');
}

/* An engine refuses an image that lacks the platform of its machine. Whoever pushed the image has chosen the text, so
 * it gets into a command only if a shell reads it as one word. */
function platformOption({platforms = [], platform, config}) {
    const only = platforms.length <= 1 && (platform ?? config?.platform);

    return only && only !== 'linux/amd64' && /^\w[\w./-]*$/.test(only) ? ` --platform ${only}` : '';
}

function engineCommands(reference, platform) {
    const isLocal = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);

    return [
        copyable(`docker pull${platform} ${reference}`),
        IS_PLAIN_HTTP && !isLocal && h('p', {class: 'soft'}, 'This address has no TLS, so Docker needs it in the ',
            code('insecure-registries'), ' of its daemon.'),
        folded('For Podman, Kubernetes or a Dockerfile', [
            `podman pull${platform}${IS_PLAIN_HTTP ? ' --tls-verify=false' : ''} ${reference}`,
            `image: ${reference}`,
            `FROM${platform.replace('platform ', 'platform=')} ${reference}`].map((line) => copyable(line)))];
}
