#ifndef NODE_API_SETTING_H
#define NODE_API_SETTING_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/api/forms/form.h"
#include "node/api/operation.h"
#include "store/catalog/config/owners.h"

#include <jansson.h>

/* What the routes of all kinds of settings share with files of settings. */

/* The code that stores one kind. Its route names it (`setting` in struct api_operation), and
 * `caisson apply` calls the same steps without an exchange (node/api/config/kinds.h). */
struct setting_handler {
    const struct form_kind *kind;
    /* All objects in the form of a PUT, without secrets, as a new list. */
    json_t *(*list)(struct catalog_txn *txn);
    /* Write the command that creates or changes an object; the call has its body and name.
     * The same object and view always give the same bytes, except for secrets. The command must be
     * one that a bundle can carry (store/catalog/config/bundle.c). */
    api_step put;
    /* Write the command that removes an object, or nothing if it stays. NULL: these objects cannot
     * be removed. */
    api_step remove;
    /* Removing an object may take several commands; NULL: one is enough. */
    bool (*has_more)(const struct command_result *result);
    /* A new object that list() omits because nobody set it, or NULL. The function may be NULL. */
    json_t *(*hidden)(struct catalog_txn *txn, struct bytes name);
    /* For members that are secret in part: once put() has written its command, turn the object
     * into what answers may show. NULL: there are none. */
    void (*conceal)(struct catalog_txn *txn, struct bytes name, json_t *object);
    enum owned_kind owned; /* OWNED_NONE: its settings have no owner. See node/api/owned.h. */
    /* Only for kinds with owners: a new object as in list(), or NULL if there is none. Neither
     * function adds the owner, and put() ignores it. */
    json_t *(*find)(struct catalog_txn *txn, struct bytes name);
};

/* These return ERROR_INVALID with a sentence that begins with place, such as "the quota". */

/* Refuse a body with a member that the kind's own route does not accept. */
enum error setting_check_members(enum kind_id id, const json_t *body, const char *place,
                                 struct reason *why);
/* The same for a step, whose call may come from a file. */
enum error setting_check_call(enum kind_id id, struct api_call *call, const char *place);
/* The same for the object that body has under key, which must be a field of FORM_OBJECT. */
enum error setting_check_inner(enum kind_id id, const json_t *body, const char *key,
                               const char *place, struct reason *why);
/* Like setting_check_members(), but also refuse texts and durations that are not strings. */
enum error setting_check_texts(enum kind_id id, const json_t *body, const char *place,
                               struct reason *why);

/* Find the setting that a request replaces in the list of its kind. name: from the request's path;
 * if it is empty, the body's pattern is the name. Borrowed from the list; NULL: there is none. */
const json_t *setting_find(const struct form_kind *kind, const json_t *list, struct bytes name,
                           const json_t *body);

#endif
