/* What the gates of a pipeline's document require, in a few words (docs/reference/gates.md). */

import {count} from './formats.js';

/** @type {Object<string, string | ((gate: any) => string)>} */
const DEMANDS = {
    age: 'image age',
    annotations: 'annotations',
    any: ({gates}) => gates.map(gateDemand).join(' or '),
    approvals: ({rules}) => rules.map(({min = 1}) => count(min, 'approval')).join(' and '),
    attestation: 'attestation',
    'base-image': 'approved base image',
    'chart-images': 'images of charts',
    checklist: 'checklist',
    drill: 'recent drill',
    'human-review': 'signed review',
    origin: 'trusted CI job',
    provenance: 'provenance',
    replicated: 'copies on nodes',
    sbom: 'SBOM',
    shape: 'platforms and layers',
    signature: 'signature',
    size: 'size limit',
    soak: ({min}) => `${min} in the previous stage`,
    status: ({contexts}) => (contexts.length > 2 ? count(contexts.length, 'check')
        : `${contexts.map((one) => one.name).join(' and ')} check${contexts.length > 1 ? 's' : ''}`),
    'test-result': 'signed test result',
    version: 'higher version',
    vsa: 'verification summary',
    vulnerabilities: 'vulnerability scan',
    webhook: 'external service',
    window: 'time window'
};

/**
 * "2 approvals", "vulnerability scan for images". A type that this page does not know stands for itself.
 * @param {{type: string, appliesTo?: string[], allowIncomplete?: string[]}} gate as in the document
 * @returns {string}
 */
export function gateDemand(gate) {
    const words = DEMANDS[gate.type] ?? gate.type;
    const kinds = gate.appliesTo?.map((kind) => (kind.includes('/') ? kind : `${kind}s`)).join(' and ');
    const gaps = gate.allowIncomplete?.map((gap) => gap.replaceAll('_', ' ')).join(', ');

    return (typeof words === 'string' ? words : words(gate)) + (kinds ? ` for ${kinds}` : '') +
        (gaps ? ` (may be incomplete: ${gaps})` : '');
}

/**
 * False for gates that only warn or report.
 * @param {{mode?: string}} gate
 */
export function isEnforced({mode = 'enforce'}) {
    return mode === 'enforce';
}

/**
 * The stages of a pipeline's document, with an omitted `write` and `from` filled in as in
 * promotion/policy/stage_sources.h.
 * @param {{stages: any[]} | undefined} rules
 */
export function stagesOf(rules) {
    return (rules?.stages ?? []).map((stage, i, all) => {
        const write = stage.write ?? (i > 0 || stage.from ? 'promotion-only' : 'open');

        return {...stage, write, from: stage.from ?? (write === 'promotion-only' ? all[i - 1]?.name : undefined)};
    });
}

/**
 * The stages that an image must be in before it enters this one. Images are copied from the first.
 * @param {{from?: string | string[]}} rules the stage, from stagesOf()
 * @returns {string[]}
 */
export function sourcesOf({from = []}) {
    return typeof from === 'string' ? [from] : from;
}

/**
 * How images get into a stage: "Gates: signature, 2 approvals".
 * @param {{write?: string, from?: string | string[], gates?: any[]}} rules the stage, from stagesOf()
 */
export function stageDemands({write, from, gates = []}) {
    const demands = [...new Set(gates.filter(isEnforced).map(gateDemand))];
    const sources = sourcesOf({from});

    if (demands.length > 0) {
        return `Gates: ${sources.length > 1 ? `in ${sources.join(' and ')}, ` : ''}${demands.join(', ')}`;
    }
    return {open: 'Open to pushes', remote: 'Cache of another registry'}[write ?? ''] ??
        (from ? `Promoted from ${sources.join(' and ')}` : 'Closed to pushes');
}
