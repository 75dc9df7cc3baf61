#ifndef NODE_API_FORMS_FORM_KINDS_H
#define NODE_API_FORMS_FORM_KINDS_H

#include "node/api/forms/form.h"

/* The kinds of settings. Each has one row in form_kinds[], and that row and its fields are all that
 * describes it: see docs/internals/settings.md. Temporary states, such as read-only mode, freezes
 * and holds, are not settings. */

/* Indexes of form_kinds[], in order of dependency: members of a group come before the group. */
enum kind_id {
    KIND_DIRECTORY,
    KIND_ISSUER,
    KIND_USER,
    KIND_LINK,
    KIND_ROBOT,
    KIND_TRUST,
    KIND_GROUP,
    KIND_EVERYBODY,
    KIND_REMOTE,
    KIND_VIRTUAL,
    KIND_SITE,
    KIND_PIPELINE,
    KIND_BUCKET,
    KIND_COPIES,
    KIND_QUOTA,
    KIND_GC_GRACE,
    KIND_GC_UNTAGGED,
    KIND_GC_HISTORY,
    KIND_CACHE,
    KIND_MIRROR,
    KIND_RETENTION,
    KIND_SCANNER,
    KIND_EXCEPTION,
    KIND_SIGNING_KEY,
    KIND_WEBHOOK,
    KINDS
};

/* What messages call one setting of the kind: "trust rule". */
const char *form_kind_one(const struct form_kind *kind);
/* Can the API's objects of this kind have the field, which is one of kind->fields? */
bool form_kind_has(const struct form_kind *kind, const struct form_field *field);

#endif
