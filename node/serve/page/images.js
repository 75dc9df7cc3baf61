/* Images: all repositories, one of them, one image, and the search. */

/* --- references ------------------------------------------------------------------------------------------------ */

/* Splits "dev/shop/web@sha256:.." or "dev/shop/web:1.4" into its two parts; without a tag, the second is empty. */
function splitReference(text) {
    const at = text.indexOf('@') >= 0 ? text.indexOf('@') : text.indexOf(':', text.lastIndexOf('/'));

    return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

function imageAddress(repository, digest, query) {
    return address('image', `${repository}@${digest}`, query);
}

/* The image's short name: the last part of its repository's. */
function lastName(repository) {
    return repository.split('/').pop();
}

function isOfEvidence(tag) {
    return /^sha256-[0-9a-f]{64}/.test(tag);
}

/* The repository's entry in the list, with its pipeline and stage; null if there is none. The list starts just before
 * it, since many other names may contain this one. */
async function findRepository(name) {
    const {repositories} = await get('repositories', {q: name, last: name.slice(0, -1), n: 10});

    return repositories.find((one) => one.name === name) ?? null;
}

/* --- all repositories ------------------------------------------------------------------------------------------ */

const images = {
    follows: ['tags', 'pipelines', 'holds', 'access'],
    async load({query}) {
        const [{repositories, last}, {read_only: readOnly}] = await Promise.all([
            get('repositories', {q: query.q, order: 'newest', n: 50, last: query.last}), get('read-only')]);

        return {repositories, last, readOnly};
    },
    draw({repositories, last, readOnly}, place) {
        return [
            h('h1', {}, 'Images'),
            readOnly.map(readOnlyNote),
            filterField(place, 'Part of a name'),
            repositories.length > 0
                ? table(['repository', 'newest', 'updated', 'size', 'stage'], repositories.map(repositoryRow))
                : h('p', {}, place.query.q ? 'No repository that you may see has this in its name.'
                    : 'There is no repository that you may see.'),
            nextPage(place, last)
        ];
    }
};

/* A note about repositories that refuse pushes. */
function readOnlyNote({repositories, text, since, by}) {
    return h('p', {class: 'wait'}, repositories === '**' ? 'All repositories are' : `${repositories} is`,
        ' read-only since ', moment(since), `, by ${by}`, text && `: ${text}`);
}

function repositoryRow({name, newest, bytes: size, pipeline, stage: stageName}) {
    return [
        link(address('repository', name), name),
        newest && versionLines(name, newest),
        newest && [ago(newest.since), ' ago by ', newest.by],
        bytes(size),
        stageName && link(address('stage', `${pipeline}/${stageName}`), `${pipeline} / ${stageName}`)
    ];
}

/* --- one repository -------------------------------------------------------------------------------------------- */

/* The line to pull an image, for each client. */
const CLIENTS = {
    docker: (reference) => `docker pull ${reference}`,
    podman: (reference) => `podman pull ${reference}`,
    Kubernetes: (reference) => `image: ${reference}`,
    Dockerfile: (reference) => `FROM ${reference}`
};

function pullCommands(reference) {
    const {docker, ...others} = CLIENTS;

    return [
        copyable(docker(reference)),
        folded('For podman, Kubernetes, a Dockerfile', Object.values(others).map((line) => copyable(line(reference))))
    ];
}

const repository = {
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

/* --- one image ------------------------------------------------------------------------------------------------- */

const image = {
    follows: ['tags', 'promotions', 'holds', 'statuses', 'evidence', 'scans', 'leases', 'access'],
    async load({rest, query}) {
        const [name, reference] = splitReference(rest);
        const {platform, compare} = query;
        const asked = get(`repositories/${part(name)}/images/${part(reference || 'latest')}`,
            {platform, compare, vulnerabilities: 'list'});
        const found = await (platform || compare ? asked : optional(asked)); /* Perhaps only these are not there. */

        if (found === null) {
            return {missing: name};
        }
        const [known, about, {pipelines}] = await Promise.all([get(`digests/${found.digest}`), findRepository(name),
            get('pipelines')]);
        const holders = [...new Set((known.leases ?? []).map((one) => one.holder))];
        const waiting = await openPromotions(known.promotions);
        const next = stagesAfter(pipelines, about).filter(({pipeline, stage: to}) =>
            !waiting.some((one) => one.pipeline === pipeline && one.to === to && one.state !== 'superseded'));

        return {found, known, holders, waiting, next};
    },
    draw({missing, found, known, holders, waiting, next}, place) {
        if (missing) {
            return [
                path(link(address('repository', missing), missing)),
                h('h1', {}, 'There is no such image'),
                h('p', {}, 'It was never pushed, was removed, or you may not see it.')];
        }
        const name = found.repository;
        const tag = found.tags.includes(found.version) ? found.version : found.tags.find((one) => !isOfEvidence(one));

        return [
            path(link(address('repository', name), name)),
            h('h1', {}, lastName(name), ' ', found.version ?? tag ?? short(found.digest)),
            known.holds.map((hold) => h('p', {class: 'bad'}, `Quarantined by ${hold.actor}: ${hold.reason}`)),
            waiting.map(promotionLine),
            pullCommands(`${location.host}/${name}@${found.digest}`),
            tag && next.length > 0 && h('p', {class: 'after'}, next.map(({pipeline, stage: to}) =>
                link(address('ask', `${pipeline}/${to}/${name}:${tag}`), `Promote to ${to}`))),
            scanSection(found.vulnerabilities),
            found.differences && section('What is different', h('p', {}, 'From ', referenceLink(found.differences)),
                differences(found.differences)),
            section('Where it is, and was', stays(known.residence), tag && stayButton(name, tag),
                holders.length > 0 && h('p', {class: 'after'}, 'Runs in ', holders.map((one) => mark('place', one)))),
            h('div', {class: 'columns'},
                section('What is in it', contents(found, place)),
                section('What is known about it', knowledge(known)))
        ];
    }
};

const PROMOTIONS_SHOWN = 10;

/* The open ones among the promotions of a digest, each with its state and the first reason for that. */
async function openPromotions(promotions) {
    const all = await Promise.all(promotions.filter((one) => one.state === 'open').slice(-PROMOTIONS_SHOWN)
        .map(({id}) => optional(get(`promotions/${id}`))));

    return all.filter((one) => one?.you).map(briefly);
}

function promotionLine({id, kind, to, state, short: why}) {
    const [markKind, headline] = HEADLINES[state] ?? ['wait', state];

    return h('p', {class: 'lead'}, mark(markKind, h('b', {}, headline)), ' ',
        link(address('promotion', id), `${kind === 'rollback' ? 'rollback of' : 'promotion to'} ${to}`),
        why && `: ${why}`);
}

/* The stages for which the reader may request promotions from a repository. */
function stagesAfter(pipelines, about) {
    const policy = about?.may_promote && pipelines.find((one) => one.name === about.pipeline)?.document;

    return (policy ? policy.stages : []).filter((one) => one.from === about.stage && one.write === 'promotion-only')
        .map((one) => ({pipeline: about.pipeline, stage: one.name}));
}

function referenceLink({repository: name, digest}) {
    return link(imageAddress(name, digest), `${name}@${short(digest)}`);
}

const STAYS_SHOWN = 100;

/* Each tag as a bar, from the time when it was set to the time when it moved on. */
function stays(residence) {
    const all = residence.filter((stay) => !isOfEvidence(stay.tag)).sort((a, b) => a.from.localeCompare(b.from));
    const begin = Date.parse(all[0]?.from), whole = Math.max(1, Date.now() - begin);
    const at = (time) => (time === null ? 1 : (Date.parse(time) - begin) / whole);

    if (all.length === 0) {
        return h('p', {}, 'No tag ever named it.');
    }
    return table(['repository', 'tag', 'time', 'since', 'by'], all.slice(-STAYS_SHOWN).map((stay) => [
        link(address('repository', stay.repository), stay.repository),
        code(stay.tag),
        bar(at(stay.from), at(stay.to), stay.to && 'over'),
        stay.to ? ['until ', moment(stay.to)] : [ago(stay.from), ' ago'],
        stay.promotion ? link(address('promotion', stay.promotion), stay.by) : stay.by]));
}

/* Shows how long retention keeps a tag. The API may have to read all tags of the repository for it, so it is asked only
 * on request. */
function stayButton(repositoryName, tag) {
    const find = async () => {
        try {
            const {stays: isKept, why, until} = await get('retention-why', {repository: repositoryName, tag});

            say(`${tag} ${isKept ? 'stays' : 'will be removed'}: ${why}` +
                (until ? `, until ${minute(until)}` : ''));
        } catch (error) {
            sayWhyNot(error);
        }
    };

    return h('p', {class: 'after'}, button(`How long does ${tag} stay?`, find));
}

const OCI = 'org.opencontainers.image.';

function contents(found, place) {
    const {[`${OCI}revision`]: revision, ...labels} = {...found.config?.labels, ...found.annotations};
    const source = labels[`${OCI}source`];
    const names = found.platforms.filter((one) => one.platform !== null);

    return [
        names.length > 1 && h('nav', {class: 'choices', 'aria-label': 'Platforms'}, names.map((one) =>
            h('a', {'aria-current': one.platform === found.platform && 'true',
                href: address('image', place.rest, {...place.query, platform: one.platform})},
            one.platform, ' ', h('small', {}, bytes(one.bytes))))),
        found.layers.length > 0 && table(['made by', 'size', 'layer'], found.layers.map((layer) =>
            [code(layer.command ?? 'unknown'), bytes(layer.bytes), code(short(layer.digest), layer.digest)])),
        facts(
            (found.commit ?? revision) && ['Commit', commitLink(source, found.commit ?? revision)],
            found.config?.created && ['Built', moment(found.config.created)],
            found.config?.user && ['User', found.config.user],
            found.config?.entrypoint && ['Entrypoint', code(found.config.entrypoint.join(' '))],
            found.config?.command && ['Command', code(found.config.command.join(' '))],
            found.config?.ports.length > 0 && ['Ports', found.config.ports.join(', ')],
            ...Object.entries(labels).map(([key, value]) =>
                [key.replace(OCI, ''), outside(value, value)]))
    ];
}

/* Most source code hosts show a commit at this address. */
function commitLink(source, commit) {
    return outside(source && `${String(source).replace(/\.git$/, '')}/commit/${encodeURIComponent(commit)}`,
        code(short(commit), commit));
}

const SCAN = 'scan for vulnerabilities';
const EVIDENCE = {vuln: SCAN, vulns: SCAN, vulnerabilities: SCAN, spdx: 'SBOM', bom: 'SBOM', provenance: 'provenance'};
const VERDICTS = {PASSED: 'good', pass: 'good', WARNED: 'wait'}; /* Of tests and reviews; all others are bad. */
const CHECKS = {success: 'good', pending: 'wait', failure: 'bad', error: 'bad'};

/* "https://cosign.sigstore.dev/attestation/vuln/v1" is a scan. */
function kindOfEvidence(type) {
    const word = type.split('/').filter((one) => !/^v\d/.test(one)).pop();

    return EVIDENCE[word] ?? word;
}

/* The mark of verified evidence is that of its content: a good signature makes no bad report good. */
function markOfEvidence({state, type, result, vulnerabilities: counts}) {
    if (state !== 'verified') {
        return mark('bad', state);
    }
    if (kindOfEvidence(type) === SCAN) {
        const [worst] = counts ? severitiesIn(counts) : [];

        return worst ? mark(SEVERITIES[worst], worst) : mark(counts ? 'good' : 'wait', counts ? state : 'no result');
    }
    return result ? mark(VERDICTS[result] ?? 'bad', result.toLowerCase()) : mark('good', state);
}

function knowledge({evidence, statuses, origins}) {
    const known = [
        ...evidence.map((one) => h('li', {}, markOfEvidence(one),
            h('div', {}, h('b', {}, kindOfEvidence(one.type ?? 'attachment')), one.signer && ` by ${one.signer}`,
                one.vulnerabilities && h('p', {}, severityMarks(one.vulnerabilities)),
                one.detail && h('p', {class: 'soft'}, one.detail)))),
        ...statuses.map((one) => h('li', {}, mark(CHECKS[one.state], one.state),
            h('div', {}, h('b', {}, outside(one.url, one.context)), ` by ${one.reporter} `, ago(one.time), ' ago'))),
        ...origins.map((one) => h('li', {}, mark('good', 'pushed'),
            h('div', {}, 'by a job of ', h('b', {}, one.repository ?? one.issuer ?? one.rule),
                one.ref && ` at ${one.ref}`, one.person && `, started by ${one.person}`)))];

    return known.length > 0 ? h('ul', {class: 'list'}, known)
        : h('p', {class: 'soft'}, 'Nobody signed, scanned or checked it.');
}

/* --- search ---------------------------------------------------------------------------------------------------- */

const PACKAGE_MOST = 90; /* Bytes that reports keep of a name. */

const search = {
    follows: ['tags', 'access'],
    async load({query: {q, last}}) {
        const isShort = new Blob([q]).size <= PACKAGE_MOST;
        const [found, inPackage] = await Promise.all([get('search', {q, n: 50}),
            isShort ? allFindings({package: q, last}) : {findings: []}]);
        /* A cut list may lack the most urgent ones. */
        const byId = found.is_cut && isShort && await allFindings({cve: q});

        if (byId && (byId.findings.length > 0 || found.vulnerabilities.length > 0)) {
            return {...found, vulnerabilities: byId.findings, is_cut: byId.last !== null, inPackage};
        }
        return {...found, inPackage};
    },
    draw({repositories, tags, images: found, vulnerabilities, inPackage, is_cut: isCut}, place) {
        const parts = [
            repositories.length > 0 && section('Repositories', h('ul', {}, repositories.map((name) =>
                h('li', {}, link(address('repository', name), name))))),
            tags.length > 0 && section('Tags', table(['image', 'digest', 'updated'], tags.map((one) =>
                [link(imageAddress(one.repository, one.digest), `${one.repository}:${one.tag}`),
                    code(short(one.digest), one.digest), [ago(one.since), ' ago']]))),
            found.length > 0 && section('Images', table(['image', 'tags', 'commit'], found.map((one) =>
                [referenceLink(one), one.tags.join(', '), one.commit && code(short(one.commit), one.commit)]))),
            vulnerabilities.length > 0 && section('Vulnerabilities', findings(vulnerabilities)),
            inPackage.findings.length > 0 && section('Vulnerabilities of this package', findings(inPackage.findings))
        ].filter(Boolean);

        return [
            h('h1', {}, `Search for “${place.query.q}”`),
            parts.length > 0 ? parts
                : h('p', {}, 'Nothing that you may see has this name, tag, digest, commit, CVE or vulnerable package.'),
            inPackage.last && h('p', {class: 'after'}, link(address('search', '', {...place.query,
                last: inPackage.last}), 'Look for this package in further scan reports')),
            isCut && h('p', {class: 'after soft'}, vulnerabilities.length > 0
                ? ['There is more: ', code('caisson image list --cve'), ' lists it all.']
                : 'There is more: type a longer part.')
        ];
    }
};
