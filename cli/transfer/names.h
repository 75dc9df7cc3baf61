#ifndef CLI_TRANSFER_NAMES_H
#define CLI_TRANSFER_NAMES_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/cli.h"
#include "cli/transfer/pinned.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/name.h"

/* Selects the repositories and images to import, and maps their names. Pure. */

struct names_rule {
    bool is_nameless; /* For a layout's images without a name. */
    struct repository_pattern from, to;
    const char *text; /* FROM=TO, as given. */
};

struct names {
    const struct cli_list *only;
    struct names_rule rules[CLI_LIST_MAX];
    size_t n_rules;
    char into[NAME_MAX_SIZE + 1]; /* "dev/old"; "": none. */
    /* The caller may set these after names_read(). */
    const char *repository; /* The only one, so that the source need not list any; NULL: none. */
    struct pinned pinned;   /* To be copied besides the others. */
    bool is_tagged_only;    /* Untagged images are copied only if they are named. */
};

/* map: texts FROM=TO, with at most one '*' or '**' on each side; only: patterns of source names,
 * each with an optional ":TAG", which is a pattern, too, or "@DIGEST"; empty for all; into: prefix
 * of the new names, may be NULL. Borrows the lists. ERROR_INVALID. */
enum error names_read(const struct cli_list *map, const struct cli_list *only, const char *into,
                      struct names *out, struct reason *why);
/* Does FROM match this name of a source's repository? */
bool names_rule_matches(const struct names_rule *rule, const char *source);
/* The new name of a source's repository: by the first matching rule, or else unchanged, and below
 * into. ERROR_NOT_FOUND: it is not imported; ERROR_INVALID: the result is not a repository name. */
enum error names_find(const struct names *names, const char *source, char out[NAME_MAX_SIZE + 1],
                      struct reason *why);

/* Remove the registry's host from an image's name, by the same rule as Docker and containerd. */
struct bytes names_without_host(struct bytes name);

/* In the following, source is the name of a repository at the source. */

/* Does this pattern of `only` match the repository, and the tag unless that is NULL? */
bool names_only_matches(const struct names *names, size_t i, const char *source, const char *tag);
bool names_only_has_tag(const struct names *names, size_t i);
/* Is the whole repository chosen, and not just some of its images? */
bool names_want_all(const struct names *names, const char *source);
/* tag: NULL asks whether anything of the repository is chosen. */
bool names_want_tag(const struct names *names, const char *source, const char *tag);
/* Visit the tags, or the digests, that were asked for without a wildcard in either name. */
void names_each_tag(const struct names *names, const char *source,
                    void (*visit)(void *data, const char *tag), void *data);
void names_each_digest(const struct names *names, const char *source,
                       void (*visit)(void *data, const struct digest *digest), void *data);

#endif
