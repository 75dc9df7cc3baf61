#ifndef CLI_ANSWERS_H
#define CLI_ANSWERS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* What the client expects of the API's answers, and which of them come in pages. That belongs to
 * the route and not to the command, so that no command can take a wrong answer for an empty one, or
 * the first page for the whole list. */

struct paging {
    const char *parameter; /* The query parameter with the position after which a page begins. */
    const char *position;  /* The member of an answer with that of the next page; NULL: none. */
    unsigned n;            /* The most items that a page may be asked for. */
    /* That position as a string or a number, borrowed from the page; anything else: the end. */
    const json_t *(*next)(const json_t *page);
};

struct answer_form {
    const char *method, *path; /* path: a glob, without the query. */
    const char *member;        /* Every successful answer has it. */
    bool is_list;              /* The member is a list of objects. */
    const struct paging *paging;
    /* A list in each item, which the first item of the next page may continue under the same
     * "name"; NULL: items are whole. */
    const char *inner;
};

/* The form of the answers to a request; path may have a query. Never NULL: for a route without a
 * row, member is NULL. */
const struct answer_form *answer_form_of(const char *method, const char *path);
/* Is body a successful answer of this form? ERROR_INVALID with a sentence. */
enum error answer_check(const struct answer_form *form, const json_t *body, struct reason *why);
/* Append the position of the page after this one, encoded for a query. False: this is the last. */
bool answer_next(const struct answer_form *form, const json_t *page, struct buffer *out);
/* Add the items, the numbers in "coverage" and "totals", and the position of a later page to all,
 * whose other members stay those of the first page. Both have passed answer_check(). */
void answer_join(const struct answer_form *form, json_t *all, const json_t *page);

/* A text of an answer; "" or otherwise if it is missing. */
const char *cli_text(const json_t *object, const char *key);
const char *cli_text_or(const json_t *object, const char *key, const char *otherwise);
/* The first object of the list that has this text under the key, or NULL. It is borrowed. */
json_t *cli_find(const json_t *list, const char *key, const char *text);
/* Sort a list of objects by a text that each has, such as a time. Equal ones keep their order. */
enum cli_order { CLI_ASCENDING = 1, CLI_DESCENDING = -1 };
void cli_sort(json_t *list, const char *key, enum cli_order order);
/* Join the texts of a list, as far as they fit. */
void cli_join(const json_t *list, const char *separator, char *out, size_t size);

#endif
