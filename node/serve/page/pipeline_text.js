/* A field for YAML, with line numbers and marked lines.
 *
 * A textarea can show neither. So it lies on top of an invisible copy of its text, which has an element for each line
 * and wraps in the same places. The copy also gives the field its height. */

import {h} from './elements.js';

export class NumberedText {
    /**
     * @param {string} label
     * @param {() => void} changed is called when the reader has typed
     */
    constructor(label, changed) {
        this.lines = h('div', {class: 'numbered-lines', 'aria-hidden': 'true'});
        this.field = h('textarea', {name: 'yaml', 'aria-label': label, spellcheck: 'false', autocapitalize: 'off',
            autocomplete: 'off', autocorrect: 'off',
            oninput: () => {
                this.#copyLines();
                changed();
            }});
        this.element = h('div', {class: 'numbered'}, this.lines, this.field);
    }

    get text() {
        return this.field.value;
    }

    set text(text) {
        this.field.value = text;
        this.#copyLines();
    }

    /* Reuses the elements, so that the marks do not flicker while the reader types. */
    #copyLines() {
        const texts = this.text.split('\n'), copies = [...this.lines.children];

        copies.slice(texts.length).forEach((copy) => copy.remove());
        texts.forEach((text, i) => {
            const copy = copies[i] ?? this.lines.appendChild(h('div', {}));

            if (copy.textContent !== text) {
                copy.textContent = text;
            }
        });
    }

    /**
     * Replaces the marks.
     * @param {{line?: number, kind: string}[]} marks kind: bad or wait
     */
    mark(marks) {
        const kinds = new Map(marks.map(({line, kind}) => [line, kind]));

        [...this.lines.children].forEach((copy, i) => { copy.className = kinds.get(i + 1) ?? ''; });
    }

    /**
     * Puts the cursor at the start of a line.
     * @param {number} line from 1
     */
    goTo(line) {
        const start = this.text.split('\n', line - 1).reduce((sum, text) => sum + text.length + 1, 0);

        this.field.focus({preventScroll: true});
        this.field.setSelectionRange(start, start);
        this.lines.children[line - 1]?.scrollIntoView({block: 'center'});
    }
}
