#ifndef NODE_CORE_YAML_TREE_H
#define NODE_CORE_YAML_TREE_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The only parser of YAML: for the configuration (config.h), and for all files that become JSON
 * (node/core/yaml_json.h). Types are those of the core schema of YAML 1.2, and merge keys (<<) are
 * resolved. A value also has its line and its original text, since "007" may be a number or a name:
 * the caller decides. */

enum yaml_kind {
    YAML_KIND_NULL,    /* null, ~, or nothing. */
    YAML_KIND_BOOL,    /* true, True, TRUE, false, ... */
    YAML_KIND_INTEGER, /* 12, -1, +1, 0o17, 0x1F. */
    YAML_KIND_REAL,    /* 0.8, 1e3, .inf, .nan. */
    YAML_KIND_TEXT,
    YAML_KIND_LIST,
    YAML_KIND_MAP,
};

/* Limits of a document, as if each alias were written out. A long text may have more values:
 * one for every four bytes. */
constexpr int YAML_VALUES_MAX = 200000;
constexpr size_t YAML_TEXT_MAX = 16 * 1024 * 1024;

struct yaml_cost {
    size_t values; /* Keys included. */
    size_t text;   /* Bytes of all scalars. */
};

struct yaml_node {
    enum yaml_kind kind;
    size_t line; /* From 1. */
    /* A scalar's text, without quotes. It is followed by a NUL that size does not count. */
    char *text;
    size_t size;
    struct yaml_item *items; /* The items of a list or map, in order. Keys may be repeated. */
    /* Private. */
    char *anchor;
    struct yaml_cost cost;
    struct yaml_node *older;
};

/* An alias (*a) refers to the same node again; no node contains itself. */
struct yaml_item {
    const struct yaml_node *key; /* NULL in a list. */
    const struct yaml_node *value;
    struct yaml_item *next;
};

struct yaml_tree {
    const struct yaml_node *root; /* NULL: the file has no value, at most comments. */
    size_t line;                  /* The line of the error; 0: unknown. */
    bool names_line;              /* The reason of the error begins with that line already. */
    /* Private. */
    struct yaml_node *newest;
};

/* Read the only document of a file, after plain_text_decode(); a second one is refused unless it is
 * empty. ERROR_INVALID with a sentence, for out->line; ERROR_TOO_LARGE beyond the limits. Release
 * *out in any case. */
enum error yaml_tree_read(struct bytes text, struct yaml_tree *out, struct reason *why);
/* The same for a file with any number of documents: the root lists those that are not empty. */
enum error yaml_tree_read_all(struct bytes text, struct yaml_tree *out, struct reason *why);
/* The same for a file that may belong to another program. Its own tags, such as GitLab's
 * !reference, are ignored. */
enum error yaml_tree_read_foreign(struct bytes text, struct yaml_tree *out, struct reason *why);
void yaml_tree_release(struct yaml_tree *tree);
/* The number of a YAML_KIND_INTEGER; false: it does not fit into 64 bits. */
bool yaml_node_integer(const struct yaml_node *node, int64_t *out);

#endif
