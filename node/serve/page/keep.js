/* Views are redrawn when their data changes. This keeps typed text, choices and opened parts. */

function fieldsOf(element) {
    return [...element.querySelectorAll('input, textarea, select')];
}

function isTick(field) {
    return field.type === 'radio' || field.type === 'checkbox';
}

/* A field called "name" hides the form's own property. */
function formName(field) {
    return field.form?.getAttribute('name');
}

function isSameField(a, b) {
    return a.name === b.name && a.type === b.type && formName(a) === formName(b) && (!isTick(a) || a.value === b.value);
}

function isUntouched(field) {
    if (field.type === 'search' && field !== document.activeElement) {
        return true; /* A filter is also in the address, which counts once the reader has stopped typing. */
    }
    if (field.options) {
        return field.value === ([...field.options].find((option) => option.defaultSelected) ?? field.options[0]).value;
    }
    return isTick(field) ? field.checked === field.defaultChecked : field.value === field.defaultValue;
}

function putBack(field, before) {
    if (isTick(field)) {
        field.checked = before.checked;
    } else {
        field.value = before.value;
    }
}

/* The text of an element, or of its row, since each row may have a button with the same name. */
function textAround(element) {
    return (element.closest('tr, .copy') ?? element).textContent;
}

function isSameElement(a, b) {
    return a.textContent === b.textContent && (a.href ? a.href === b.href : textAround(a) === textAround(b));
}

/* Restores the focus among the new elements: finds a field by its name, others by their text. If it is gone, as a
 * button is after an approval, the keyboard goes on from the top of the view, and not of the page. */
function focusAgain(element, before) {
    const candidates = [...element.querySelectorAll(before.tagName)];
    const found = candidates.find((one) => (before.name ? isSameField(one, before) : isSameElement(one, before)));

    (found ?? element).focus({preventScroll: true});
    if (found && typeof before.selectionStart === 'number') {
        found.setSelectionRange(before.selectionStart, before.selectionEnd);
    }
}

/* The refusals shown in forms, with the forms' names. */
function refusalsIn(element) {
    return [...element.querySelectorAll('form .refusal')].filter((one) => one.textContent)
        .map((one) => [one.closest('form').getAttribute('name'), one.textContent]);
}

/**
 * Whether the reader has changed a field in element.
 * @param {HTMLElement} element
 */
export function isEdited(element) {
    return !fieldsOf(element).every(isUntouched);
}

/**
 * Remembers the changed fields of element. Returns a function that restores them in any element.
 * @param {HTMLElement} element
 * @returns {(target: HTMLElement) => void}
 */
export function keepFields(element) {
    const touched = fieldsOf(element).filter((field) => !isUntouched(field));

    return (target) => {
        for (const field of fieldsOf(target)) {
            const before = touched.find((one) => isSameField(one, field));

            if (before) {
                putBack(field, before);
            }
        }
    };
}

/**
 * Remembers the state of the contents of element. Returns a function that restores it in the new contents.
 * @param {HTMLElement} element
 */
export function keep(element) {
    const restoreFields = keepFields(element);
    const refusals = refusalsIn(element);
    const opened = [...element.querySelectorAll('details[open] > summary')].map(textAround);
    const focused = element.contains(document.activeElement) && element !== document.activeElement
        ? document.activeElement : null;

    return () => {
        restoreFields(element);
        for (const [name, text] of refusals) {
            element.querySelector(`form[name="${name}"] .refusal`)?.append(text);
        }
        for (const details of element.querySelectorAll('details')) {
            details.open ||= opened.includes(textAround(details.firstElementChild));
        }
        if (focused) {
            focusAgain(element, focused);
        }
    };
}
