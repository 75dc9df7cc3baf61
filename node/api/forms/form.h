#ifndef NODE_API_FORMS_FORM_H
#define NODE_API_FORMS_FORM_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

/* The form in which people write settings, and its translation to and from the objects of the API:
 *
 *   kind: group                        {"name": "web",
 *   name: web                           "bindings": [{"repositories": "lib/web",
 *   grants: ["pull,push:lib/web"]                     "actions": ["pull", "push"]}]}
 *
 * The API and the log keep their words, so a spelling never changes a pipeline's digest. Tables of
 * fields drive the translation, the check of a file and the JSON Schema. Keys that are the user's
 * data, such as claims and annotations, are in no table, and stay as they are. */

enum form_type {
    FORM_TEXT,  /* Outside of pipelines, a list with one text may stand for it. */
    FORM_TEXTS, /* A list. One text may stand for it. */
    FORM_NUMBER,
    FORM_BOOL,
    FORM_DURATION,
    FORM_NUMBER_OR_DURATION,
    FORM_SIZE,
    FORM_GRANTS,  /* A list of "ACTIONS:PATTERN", or of the API's objects. */
    FORM_OBJECT,  /* With `fields`. */
    FORM_OBJECTS, /* A list of such objects. */
    FORM_NAMED,   /* Such objects under names that the user chose. */
    FORM_ANY,     /* Only the server's parser knows. Its scalars are texts, unless is_typed. */
    FORM_SHOWN,   /* A GET adds it, and a PUT ignores it. */
};

/* What a file may leave empty. A key without a value is usually a mistake, such as a list whose
 * last entry was commented out, and the server may take it for an omitted key. */
enum form_empty {
    FORM_EMPTY_REFUSED,  /* It could widen a deletion, a permission or an exception. */
    FORM_EMPTY_EXPLICIT, /* The same, but [], {} and "" say what they mean, and exports have them.
                          */
    FORM_EMPTY_TEXT,     /* The same, but "" is a pattern that matches nothing. */
    FORM_EMPTY_HARMLESS,
};

/* What a setting means without a value in the field (node/api/removals.h). Outside of
 * pipelines, each list must state it. */
enum form_absent {
    FORM_ABSENT_UNSTATED,
    FORM_ABSENT_SAFE, /* It allows no more than with a value, or the field is required. */
    FORM_ABSENT_ALL,  /* It restricts or protects less, so a change may not just drop it. */
    FORM_ABSENT_KEPT, /* A change that omits the field keeps the stored value. */
};

/* Who accepts a field. */
enum form_reach {
    FORM_REACH_ALL,
    FORM_REACH_FILES, /* Files and /api/v1/config, but not the kind's own route. */
    FORM_REACH_LOCAL, /* It names a file, which the command line reads. No node accepts it. */
};

/* Properties of the repository patterns in a field (node/api/setting_patterns.h). */
enum {
    FORM_PROTECTS = 1,
    FORM_FOREIGN = 2, /* The names are not those of this registry's repositories. */
    /* A pattern of other names is harmless if the same list also has the real names. */
    FORM_MAY_BE_BACKED = 4,
};

struct form_patterns {
    const char *what; /* For sentences: "deny rule". NULL: the field has no patterns. */
    unsigned flags;
};

/* Tables end with a row of zeros, and are in the order of an export. */
struct form_field {
    const char *name;
    enum form_type type;
    const char *about;               /* For editors. */
    const struct form_field *fields; /* The fields of the objects that this field holds. */
    const char *api;                 /* Its name in the API; NULL: name. */
    const char *usual;               /* The default as JSON, which an export omits; NULL: none. */
    const char *unless;              /* Beside this member, the default is another. */
    const char *words; /* A text is one of these, a duration or an object may be: "a b". */
    enum form_empty empty;
    enum form_absent absent;
    const char *option; /* For FORM_ABSENT_ALL: the argument of --unset; NULL: name. */
    /* For a mapping of FORM_ABSENT_ALL, in which each entry is a restriction of its own: says how
     * to drop one on purpose. update: the command that changes the setting. ERROR_INVALID. */
    enum error (*refuse_entry)(const char *update, const char *entry, struct reason *why);
    enum form_reach reach;
    struct form_patterns patterns;
    /* No answer contains it. Alone it is not a difference: a node cannot compare it. */
    bool is_secret;
    /* A file that omits it states the default, even where a request would keep the stored value.
     * Otherwise a right that somebody added by hand would not count as a difference. */
    bool is_reset;
    /* In a pipeline: one text is stored as it is, since a list would change the digest. */
    bool keeps_one_text;
    bool is_typed; /* For FORM_ANY: its numbers and booleans keep their types. */
    /* A mapping whose texts are compared with JSON, in which True is spelled "true". */
    bool has_json_texts;
    /* Reads the other spellings of a value that its type does not cover; see form_value_read(). */
    json_t *(*read)(json_t *value);
};

struct form_kind {
    const char *noun; /* The `kind`, and the noun of the command line. */
    const char *list; /* In /api/v1/config (node/api/config/kinds.h). */
    const char *about;
    const struct form_field *fields; /* The first is the name. */
    /* Rows with the same noun share their documents: these are the API's members of this row. */
    const char *const *part;
    /* The object that every cluster has, as JSON with its defaults; NULL: there is none. */
    const char *always;
    const char *one; /* For messages: "trust rule". NULL: the noun. */
    /* Members that the kind's own route accepts besides the fields; NULL: none. */
    const char *const *in_requests;
    bool is_single;     /* A cluster has at most one, so its commands and its route take no name. */
    bool may_lack_name; /* Then it is about the whole cluster. */
    bool is_verbatim;   /* Stored as written, and checked by its own parser. */
};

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

/* One row for each kind (docs/internals/settings.md), and then a row of zeros. Temporary states,
 * such as read-only mode, freezes and holds, are not settings. */
extern const struct form_kind form_kinds[];
#define FORM_KIND_FOR_EACH(kind)                                                                   \
    for (const struct form_kind *(kind) = form_kinds; (kind)->noun != NULL; (kind)++)

extern const struct form_field form_pipeline_fields[];
/* The fields of all gate types. gate_type_at() tells which fields belong to which type. */
extern const struct form_field form_gate_fields[];

/* The first row with this noun or list; NULL: none. */
const struct form_kind *form_kind_find(const char *word);
/* What messages call one setting of the kind: "trust rule". */
const char *form_kind_one(const struct form_kind *kind);
/* Can the API's objects of this kind have the field, which is one of kind->fields? */
bool form_kind_has(const struct form_kind *kind, const struct form_field *field);
/* The field with this name, in files or in the API; NULL: none. */
const struct form_field *form_field_find(const struct form_field *fields, const char *key);
const char *form_api_name(const struct form_field *field);
/* The field's default, which the caller owns; NULL: it has none. */
json_t *form_usual(const struct form_field *field);
/* Is the value the field's default? object: the one that has the value, or NULL. */
bool form_is_usual(const struct form_field *field, const json_t *object, const json_t *value);
/* Does a gate of this type have the field? True for all if there is no such type. */
bool form_gate_has(const char *type, const struct form_field *field);

/* written and typed are the two readings of a document (node/core/yaml_json.h). Puts the numbers
 * and booleans of typed into written, in the fields that take them. All other scalars stay texts.
 */
void form_convert_scalars(const struct form_field *fields, json_t *written, const json_t *typed);
/* Rewrites the dates in the periods of a window gate, which has the API's words, as full times. */
void form_gate_read_periods(json_t *gate);
/* The value as the API takes it, if a file has another spelling: "1y", "10Gi" or "no" (see
 * base/text/user_value.h), or one text and a list in place of each other. Otherwise it is the same
 * value. The caller owns a reference. */
json_t *form_value_read(const struct form_kind *kind, const struct form_field *field,
                        json_t *value);

/* Refuse the first gate without a known type, and suggest one. Call it before the other checks,
 * because the type decides which keys are valid. ERROR_INVALID with a sentence that begins with the
 * gate's place. */
enum error form_check_gate_types(const struct form_kind *kind, const json_t *document,
                                 struct reason *why);
/* Check the keys of a file's document and the types of its values. ERROR_INVALID with a sentence
 * that begins with the key: "stages[prod].gates[soak].mni: ...". */
enum error form_check(const struct form_kind *kind, const json_t *document, struct reason *why);
/* A value in a document. Both pointers are borrowed from it. */
struct form_place {
    const json_t *parent; /* An object or a list. */
    const char *key;      /* In an object; NULL in a list. */
    size_t index;         /* In a list. */
};
/* Refuse the first empty value or list entry that its field does not allow. It ignores unknown
 * keys. ERROR_INVALID with a sentence as above, and *at. */
enum error form_check_empty(const struct form_kind *kind, const json_t *document,
                            struct form_place *at, struct reason *why);
/* The API's object for a document, which the caller owns. What is unknown stays, for the server to
 * judge. It takes the API's names too, because the PUT of a pipeline accepts both. ERROR_INVALID: a
 * key is there in both spellings, or a grant is none. */
enum error form_read(const struct form_kind *kind, const json_t *document, json_t **out,
                     struct reason *why);
/* The reverse, without `kind` and without defaults. The caller owns it. */
json_t *form_write(const struct form_kind *kind, const json_t *object);
/* A field_spelling (base/text/field_name.h) for pipelines: maxAge is shown as max_age. */
const char *form_pipeline_spelling(const char *key);

/* For editors: [{"name", "api", "type", "about", and maybe "default", "words", "fields"}], without
 * what is only shown. Not for pipelines, whose fields contain themselves. The caller owns it. */
json_t *form_describe(const struct form_field *fields);

/* "pull,push:dev/web" as the API takes it; the caller owns that. NULL: it has not this form. */
json_t *form_grant_read(struct bytes grant);

#endif
