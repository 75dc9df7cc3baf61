/* Edits a pipeline as the YAML that `caisson apply` takes: #/edit/NAME, and #/edit for a new one. */

import {address, link} from './addresses.js';
import {waitingChange} from './board.js';
import {call, get, Refusal} from './calls.js';
import {button} from './controls.js';
import {act, say, sentence} from './decisions.js';
import {confirmAction} from './dialog.js';
import {h, heading, mark, path, section} from './elements.js';
import {keep} from './keep.js';
import {briefTextDifference} from './pipeline_difference.js';
import {PipelineDraft} from './pipeline_draft.js';
import {editedStages, missingVotes, pipelineConsequences} from './pipeline_preview.js';
import {look, visit} from './visit.js';

/** @type {Map<string, PipelineDraft>} by name. They outlast redraws and visits to other views. */
const pipelineDrafts = new Map();

/** @type {import('./views.js').View} */
export const pipelineEditor = {
    menu: 'board',
    follows: ['pipelines', 'access', 'promotions', 'holds'],
    async load({rest}) {
        const {pipelines, may_create: mayCreate} = await get('pipelines', {yaml: rest});
        const stored = pipelines.find((one) => one.name === rest) ?? null, draft = pipelineDrafts.get(rest);

        if (rest && !stored && !draft?.isEdited) {
            throw new Refusal(404, {message: `there is no pipeline ${rest}`});
        }
        if (draft?.editor.element.isConnected) {
            draft.checkSoon(); /* Promotions change the preview, but need no redraw of the text. */
        }
        return {stored, mayEdit: stored ? stored.may_change : mayCreate};
    },
    draw({stored, mayEdit}, {rest: name}) {
        return [
            name !== '' && path(link(address('board', name), name), link(address('pipeline', name), 'Rules')),
            heading(name ? `Edit ${name}` : 'New pipeline'),
            mayEdit || pipelineDrafts.get(name)?.isEdited ? drawDraft(draftOf(name, stored), stored)
                : h('p', {}, whyNoEditor(name, stored))
        ];
    }
};

function whyNoEditor(name, stored) {
    if (stored?.why_not) {
        return `${sentence(stored.why_not)}.`;
    }
    return name ? `You can read the rules of ${name}, but you may not change them.`
        : 'Only an administrator can create a pipeline. Ask one to create it with your team as its owner.';
}

/* A text that the reader has not changed follows the stored pipeline. */
function draftOf(name, stored) {
    const draft = pipelineDrafts.get(name) ?? new PipelineDraft(name, showCheck);

    pipelineDrafts.set(name, draft);
    if (!draft.isEdited || draft.editor.text === stored?.yaml) {
        draft.startFrom(stored);
    }
    draft.checkSoon();
    return draft;
}

function drawDraft(draft, stored) {
    const isOutdated = draft.origin?.base !== stored?.base;
    const discard = () => confirmAction({title: 'Discard your changes?', verb: 'Discard', isDestructive: true,
        action: async () => {
            draft.startFrom(stored);
            return redrawEditor();
        }});

    return [
        isOutdated && changedMeanwhile(draft, stored),
        stored?.change_waits && waitingChange(draft.name),
        h('div', {class: 'editor'},
            h('div', {}, draft.newField(),
                h('p', {class: 'after soft'}, 'This is the file that ', h('code', {}, 'caisson apply'),
                    ' takes. Comments and the order of keys are not stored.')),
            h('div', {class: 'editor-side'},
                h('div', {id: 'findings', role: 'status'}, draftFindings(draft)),
                h('p', {class: 'actions'}, button('Review and save', () => reviewDraft(draft), 'main'),
                    button('Discard changes', discard)))),
        h('div', {id: 'preview'}, draftPreview(draft))
    ];
}

/* Returns true, which closes a dialog. */
function redrawEditor() {
    visit.shown = '';
    look(visit);
    return true;
}

/* The registry refuses the text until the reader has seen what it would replace. */
function changedMeanwhile(draft, stored) {
    const {name, origin} = draft, differs = stored && origin?.yaml !== stored.yaml;
    const what = differs ? `${name} was changed while you were editing it:`
        : `A proposal for ${name} was made or has ended while you were editing.`;
    const goOn = () => {
        draft.origin = stored;
        redrawEditor();
    };

    return h('div', {class: 'note', role: 'alert'},
        h('p', {}, stored ? what : `${name} was deleted while you were editing it.`),
        differs && [briefTextDifference(origin?.yaml ?? '', stored.yaml),
            h('p', {}, 'Copy what you want to keep into your text, since saving it replaces the whole pipeline.')],
        h('p', {class: 'actions'}, button('Continue with my text', goOn)));
}

/* --- what the registry says about the text ------------------------------------------------------------------------ */

function marksOf({problem, trial}) {
    return problem ? [{...problem, kind: 'bad'}] : (trial?.findings ?? []).map((one) => ({...one, kind: 'wait'}));
}

function draftFindings(draft) {
    const marks = marksOf(draft);
    const item = ({line, kind, message}) => h('li', {},
        mark(kind, kind === 'bad' ? 'Error' : 'Warning'),
        h('div', {}, line && [button(`Line ${line}`, () => draft.editor.goTo(line), 'quiet'), ' '],
            message.replace(/^line \d+: /i, '')));

    if (marks.length > 0) {
        return h('ul', {class: 'list'}, marks.map(item));
    }
    return h('p', {}, draft.trial ? mark('good', 'No errors or warnings') : 'Checking…');
}

/* While the text has an error, the last graph stays, so that the page does not jump at each key. */
function draftPreview({trial, problem, origin}) {
    return trial && [
        editedStages(trial.document),
        problem ? h('p', {class: 'after soft'}, 'This shows the last version of your text that had no error.')
            : section('What would change', trial.yaml === origin?.yaml
                ? h('p', {class: 'soft'}, 'Nothing. The text says the same as the stored pipeline.')
                : pipelineConsequences(trial, origin))
    ];
}

/* Leaves equal content alone, so that a screen reader does not repeat it. */
function refill(id, content) {
    const place = document.getElementById(id), fresh = h('div', {}, content);

    if (place && place.innerHTML !== fresh.innerHTML) {
        const putBack = keep(place);

        place.replaceChildren(...fresh.childNodes);
        putBack();
    }
}

function showCheck(draft) {
    draft.editor.mark(marksOf(draft));
    if (draft.editor.element.isConnected) {
        refill('findings', draftFindings(draft));
        refill('preview', draftPreview(draft));
    }
}

/* --- saving ------------------------------------------------------------------------------------------------------- */

function reviewDraft(draft) {
    const {name, origin} = draft, request = draft.request();
    const preview = async () => {
        const trial = await call('POST', 'dry-run/pipelines', request);

        if (trial.yaml === origin?.yaml) {
            throw new Refusal(400, {message: 'the text says the same as the stored pipeline'});
        }
        return [trial.findings.map(({message}) => h('p', {class: 'wait'}, sentence(message))),
            pipelineConsequences(trial, origin)];
    };

    return confirmAction({title: origin ? `Save this change to ${name}?` : 'Create this pipeline?', verb: 'Save',
        preview,
        action: async () => {
            const saved = await act('POST', 'pipelines', request);

            if (saved) {
                leaveEditor(draft, saved);
            }
            return saved;
        }});
}

function leaveEditor({name, origin}, saved) {
    const tell = () => (saved.state === 'waiting'
        ? say(`The change is not in effect yet. It waits for ${missingVotes(saved, origin)}.`, 'wait')
        : say(`Version ${saved.number} of ${saved.name} is now in effect.`, 'good'));

    pipelineDrafts.delete(name);
    addEventListener('hashchange', tell, {once: true}); /* A new view begins by clearing the notice. */
    location.hash = address('pipeline', saved.name);
}

/* At the end of a session, the page is emptied first, so that this does not keep it open. */
addEventListener('beforeunload', (event) => {
    if (document.getElementById('main') && [...pipelineDrafts.values()].some((draft) => draft.isEdited)) {
        event.preventDefault();
    }
});
