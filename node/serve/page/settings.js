/* The settings, a tab for each kind. The server says which of them the reader may see and change. */

import {address, link} from './addresses.js';
import {get} from './calls.js';
import {button} from './controls.js';
import {currentTab, empty, h, heading, table, tabs} from './elements.js';
import {ago, code, moment} from './formats.js';
import {icon} from './icons.js';
import {SETTING_KINDS} from './setting_kinds.js';
import {foldedAnswer, settingCells, settingYaml, waitingSettingLines} from './setting_parts.js';

/** @type {[string, string[]][]} The settings without a form: titles, and their lists in GET /config. */
const OTHER_SETTINGS = [
    ['Replication', ['copies']],
    ['Garbage collection', ['leases', 'untagged', 'history']],
    ['Bucket', ['buckets']],
    ['Sites', ['sites']],
    ['Signing keys', ['signing-keys']]
];

/** @type {import('./views.js').View} */
export const settings = {
    follows: ['quotas', 'access'],
    every: 3000, /* How remotes and webhooks fare is not in the log, so no events report it. */
    async load(place) {
        const general = await get('config/abilities');
        const noun = currentTab(place, settingTabs(general));

        if (!Object.hasOwn(SETTING_KINDS, noun)) {
            return {noun, abilities: general, backup: noun === 'backup' && (await get('cluster')).last_backup};
        }
        const [abilities, {entries, waiting}] =
            await Promise.all([get('config/abilities', {kind: noun}), SETTING_KINDS[noun].load()]);

        return {noun, abilities, entries, waiting: waiting ?? abilities.waiting};
    },
    draw({noun, abilities, entries, backup, waiting}, place) {
        const kind = SETTING_KINDS[noun];
        const begin = () => { location.hash = address('setting', noun); };

        return [
            heading('Settings',
                abilities.kinds[noun]?.may_create && button([icon('plus'), `New ${kind.one}`], begin, 'main')),
            tabs(place, settingTabs(abilities)),
            kind && waitingSettingLines(kind.one, waiting),
            h('div', {class: 'settings'}, kind ? settingList(noun, entries, abilities)
                : noun === 'backup' ? backupFacts(backup) : otherSettings())
        ];
    }
};

function settingTabs({kinds, reviews_all: reviewsAll}) {
    return [
        ...Object.entries(SETTING_KINDS).filter(([noun]) => noun in kinds).map(([noun, {title}]) => [noun, title]),
        ['backup', 'Backups'],
        ...reviewsAll ? [['other', 'Others']] : []
    ];
}

function settingList(noun, entries, abilities) {
    const {title, one, purpose, below} = SETTING_KINDS[noun];
    const {may_create: mayCreate, may_review: mayReview} = abilities.kinds[noun] ?? {};

    if (entries.length === 0) {
        return empty(`There is no ${one}${abilities.reviews_all ? '' : ' that you may see'}`, purpose,
            mayCreate && [` To create one, choose “New ${one}” or see `, code(`caisson ${noun} --help`), '.']);
    }
    return [
        h('p', {class: 'soft'}, purpose),
        settingTable(noun, entries, new Map(abilities.settings.map((each) => [each.name, each]))),
        below?.(entries),
        mayReview && foldedAnswer(`${title} as YAML`, async () =>
            settingYaml((await get('config', {kind: noun})).yaml.join('---\n'), `caisson config export --kind ${noun}`))
    ];
}

/* reviewed: by name, the abilities for the settings that the reader can open. */
function settingTable(noun, entries, reviewed) {
    const {heads, row, control} = SETTING_KINDS[noun];
    const hasOwners = entries.some(({owner}) => owner);
    const hasControls = control && [...reviewed.values()].some(({manages}) => manages);

    return table([...heads, ...hasOwners ? ['owner'] : [], ...hasControls ? ['action'] : []], entries.map((entry) => [
        reviewed.has(entry.name) ? link(address('setting', `${noun}/${entry.name}`), entry.name) : entry.name,
        ...row(entry),
        ...hasOwners ? [entry.owner ? code(entry.owner) : 'the cluster'] : [],
        ...hasControls ? [reviewed.get(entry.name)?.manages && control(entry.name)] : []]));
}

function backupFacts(time) {
    const help = code('caisson backup create --help');

    return time ? [
        h('p', {class: 'lead'}, 'The last complete backup finished ', ago(time), ' ago, at ', moment(time), '.'),
        h('p', {class: 'soft'}, 'You create backups from another machine. See ', help, '.')
    ] : empty('No backup has been completed',
        'Replication does not protect you if all nodes are lost. To create a backup, see ', help, '.');
}

/* They are loaded on demand, because an export of all settings is costly. */
function otherSettings() {
    const values = (object) =>
        Object.entries(settingCells(object)).map(([label, text]) => `${label}: ${text}`).join('; ');
    const load = async (lists) => {
        const all = (await get('config')).settings;
        const lines = lists.flatMap((list) => all[list]).map(values).filter(Boolean);

        return [lines.length > 0 ? h('ul', {}, lines.map((line) => h('li', {}, line))) : h('p', {}, 'Nothing is set.')];
    };

    return [
        h('p', {class: 'soft'}, 'Administrators change these settings with the command line.'),
        OTHER_SETTINGS.map(([title, lists]) => foldedAnswer(title, () => load(lists)))
    ];
}
