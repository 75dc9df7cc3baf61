/* Where to get the command line: the static builds that this node serves. */

import {checksumOf, ROOT} from './calls.js';
import {copyable} from './controls.js';
import {empty, h, heading, section, table} from './elements.js';
import {code} from './formats.js';

const PROCESSORS = [['amd64', 'Intel and AMD (x86_64)'], ['arm64', 'ARM (aarch64)']];

/** @type {import('./views.js').View} */
export const commandLine = {
    follows: [],
    async load() {
        const builds = await Promise.all(PROCESSORS.map(async ([architecture, processor]) =>
            ({architecture, processor, checksum: await checksumOf(`cli/linux-${architecture}`)})));

        return builds.filter(({checksum}) => checksum !== null);
    },
    draw(builds) {
        return [heading('Command line'), builds.length > 0
            ? [h('p', {}, code('caisson'), ' is a single binary that runs on any Linux distribution.'),
                section('Install', location.protocol === 'https:' && privateCaNote(), copyable(installLine())),
                section('Log in', copyable(`caisson login '${registryUrl()}'`)),
                section('Download', table(['File', 'Processor', 'SHA-256'], builds.map(buildRow)))]
            : empty('This node does not offer the command line for download', h('p', {},
                'An administrator can install the package ', code('caisson-cli'),
                ' on each node, or build the files with ', code('scripts/static'), ' and put them into ',
                code('cli_dir'), '.'))];
    }
};

function buildRow({architecture, processor, checksum}) {
    const file = `${ROOT}cli/linux-${architecture}`;

    return [h('a', {href: file}, `linux-${architecture}`), processor,
        h('a', {href: `${file}.sha256`}, code(checksum))];
}

/* For use between single quotes. */
function registryUrl() {
    return `${location.origin}${ROOT.replaceAll("'", '%27')}`;
}

/* A browser may trust a certificate that programs do not. */
function privateCaNote() {
    return h('p', {class: 'soft'}, 'If the registry has a private CA, first export ', code('CURL_CA_BUNDLE'), ' and ',
        code('CAISSON_CA_FILE'), ' with the absolute path of its certificate.');
}

/* Always with `uname -m`: on a processor for which the node has no file, the line fails instead of installing the
 * wrong one. */
function installLine() {
    return `(cd "$(mktemp -d)" && url='${registryUrl()}cli/linux-'$(uname -m) && curl -fsSL -o caisson "$url" && ` +
        'curl -fsSL "$url.sha256" | sha256sum -c && sudo install caisson /usr/local/bin/)';
}
