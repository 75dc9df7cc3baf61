/* The text of a pipeline while somebody edits it, and what the registry says about that text. */

import {call} from './calls.js';
import {whyNot} from './decisions.js';
import {NumberedText} from './pipeline_text.js';

const TYPING_PAUSE_MS = 500;
const FIRST_STAGES = [
    'kind: pipeline',
    'name: my-app',
    'stages:',
    '- name: dev',
    '  repositories: dev/my-app/*',
    '- name: test',
    '  repositories: test/my-app/*',
    '- name: prod',
    '  repositories: prod/my-app/*',
    '  # To require an approval, name the approvers, and remove the # from these lines:',
    '  # gates:',
    '  # - id: review',
    '  #   type: approvals',
    '  #   rules: [{users: [alice, bob], min: 1}]',
    '',
].join('\n');

export class PipelineDraft {
    #timer = 0;
    #checks = 0;

    /**
     * @param {string} name empty for a new pipeline
     * @param {(draft: PipelineDraft) => void} checked is called when there is a new trial or problem
     */
    constructor(name, checked) {
        this.name = name;
        this.checked = checked;
        this.editor = this.#editorWith(FIRST_STAGES);
        /** @type {any} the entry of GET /pipelines that the text is a change of; null: it creates the pipeline */
        this.origin = null;
        /** @type {any} the answer of the last dry run that succeeded */
        this.trial = null;
        /** @type {?{message: string, line?: number}} why the last dry run failed */
        this.problem = null;
    }

    #editorWith(text) {
        const editor = new NumberedText('The pipeline as YAML', () => this.checkSoon(TYPING_PAUSE_MS));

        editor.text = text;
        return editor;
    }

    /** For a redraw. The old field must stay in the page until keep() has seen its focus and its cursor. */
    newField() {
        this.editor = this.#editorWith(this.editor.text);
        return this.editor.element;
    }

    get isEdited() {
        return this.editor.text !== (this.origin?.yaml ?? FIRST_STAGES);
    }

    /**
     * Discards the typed text.
     * @param {any} origin
     */
    startFrom(origin) {
        this.origin = origin;
        this.trial = this.problem = null;
        this.editor.text = origin?.yaml ?? FIRST_STAGES;
    }

    /** The body of POST /pipelines. */
    request() {
        return {yaml: this.editor.text, name: this.name || undefined, base: this.origin?.base};
    }

    /** @param {number} [ms] */
    checkSoon(ms = 0) {
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => this.#check(), ms);
    }

    async #check() {
        const number = ++this.#checks;
        const result = await call('POST', 'dry-run/pipelines', this.request()).then(
            (trial) => ({trial, problem: null}),
            (error) => ({problem: {line: error.detail?.line,
                message: error.status ? whyNot(error) : 'The registry did not respond, so the text is not checked.'}}));

        if (number === this.#checks) { /* Responses may overtake each other. */
            Object.assign(this, result);
            this.checked(this);
        }
    }
}
