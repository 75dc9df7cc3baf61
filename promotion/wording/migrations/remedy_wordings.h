#ifndef PROMOTION_WORDING_MIGRATIONS_REMEDY_WORDINGS_H
#define PROMOTION_WORDING_MIGRATIONS_REMEDY_WORDINGS_H

/* The tables of promotion/wording/migrations/remedy.h, from the stored wording of a text to the one
 * that users see. The tables are frozen: add no row, and remove none, because old logs and receipts
 * need them. A new text in the replicated state is a code with values, which is worded when it is
 * shown.
 *
 * A stored wording is a pattern. It must match from the start of the text to its end, or to a "; ",
 * after which the rest is reworded in the same way. The first row that matches is used. A text that
 * no row matches is shown as it is, including everything after a "; ".
 *
 *   %w  one word that does not end in ':', such as a name, a digest or a duration
 *   %l  the shortest text that fits and contains no ": ", such as a list of names
 *   %s  the longest text that fits; use it for everything that users wrote
 *   %r  the rest of the text, which is reworded too; never use it for what users wrote
 *   |   matches nothing, and marks where the source joins two strings (for the unit test)
 *
 * $1 to $9 in the new wording insert what the placeholders matched. Comments and reasons follow a
 * ": " or a "(", so a row that starts with words, %w or %l cannot match inside them. No row may
 * start with %s, %r or "%w: ". */

struct wording {
    const char *stored, *shown;
};

/* Each table ends with a row of NULLs. */

/* For the "detail" of a gate. */
extern const struct wording remedy_details[];
/* For the "fix" of a gate. */
extern const struct wording remedy_fixes[];
/* For errors. Gates can quote them, so this table is also searched after each of the others. */
extern const struct wording remedy_errors[];

#endif
