#ifndef NODE_ACCESS_BINDINGS_H
#define NODE_ACCESS_BINDINGS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Converts grants between two forms: JSON, as in the API,
 *   [{"repositories": "prod/shop/'*'", "actions": ["pull", "push"]}] (without those quotes),
 * and packed, as the catalog stores them (store/catalog/access/rights.h). A role such as
 * "developer" stands for a list of actions. */

struct grant;

constexpr int BINDINGS_MAX = 128;

/* Up to BINDINGS_MAX grants, and as many refusals. Texts are borrowed from the input. */
struct grant_list {
    struct {
        struct bytes glob;
        unsigned grant; /* Actions and marks. */
    } items[2 * BINDINGS_MAX];
    size_t n;
};

/* Append the grants of a member of body, if it has that member; mark: 0 or GRANT_DENIES.
 * ERROR_INVALID with the problem. */
enum error grants_read(const json_t *body, const char *member, unsigned mark,
                       struct grant_list *out, struct reason *why);
/* Append the grants (mark 0) or the refusals (GRANT_DENIES) of a packed list. */
void grants_unpack(struct bytes packed, unsigned mark, struct grant_list *out);
void grants_pack(const struct grant_list *list, struct buffer *out);
/* Add the entries of another list. ERROR_INVALID: too many entries. */
enum error grants_add(struct grant_list *list, const struct grant_list *more, struct reason *why);
/* Remove the entries of another list, whose patterns must be equal. ERROR_NOT_FOUND names a missing
 * entry. */
enum error grants_take(struct grant_list *list, const struct grant_list *less, struct reason *why);
/* The API's form of the grants (mark 0) or refusals (GRANT_DENIES). The caller owns it
 * (json_decref). */
json_t *grants_json(struct bytes packed, unsigned mark);
/* The action with this name ("pull", ...), or the actions of a role; 0: unknown name. */
unsigned action_of_name(struct bytes name);
/* The names of the actions in a list. The caller owns it. */
json_t *action_names(unsigned actions);
/* One grant or refusal, with its source. through: the group, or "anonymous", that has it; empty:
 * the subject itself. The caller owns the result. */
json_t *grant_with_source_json(const struct grant *grant, struct bytes through);

#endif
