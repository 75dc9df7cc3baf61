#ifndef CLI_TRANSFER_PLAN_H
#define CLI_TRANSFER_PLAN_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/transfer/names.h"
#include "cli/transfer/source.h"

#include <stddef.h>
#include <stdint.h>

/* The repositories and images of an import, and the result for each. */

/* Far above any real registry; stops endless lists before they fill the memory. */
constexpr unsigned PLAN_REPOSITORIES_MAX = 1000000;
constexpr unsigned PLAN_TAGS_MAX = 1000000; /* The limit is for one repository. */

enum plan_state {
    PLAN_FAILED, /* why has the reason. */
    PLAN_SAME,   /* Both sides have the same image. */
    PLAN_COPIED,
    PLAN_KEPT,    /* The source never had the image here, so it stays. */
    PLAN_GONE,    /* The source lists it, but has no image for it. */
    PLAN_WAITING, /* --as-release: it enters the stage once people have agreed. */
    PLAN_PART,    /* An untagged manifest that came with another image. */
    /* Only while its repository is being copied: */
    PLAN_DUE,
    PLAN_UNCHOSEN, /* Unless it turns out to be an attachment of a chosen image. */
    PLAN_STATES
};

/* A tag, or an untagged image. */
struct plan_tag {
    char *name;                /* NULL: untagged. */
    struct digest there, here; /* Algorithm 0: not known, or none. */
    enum plan_state state;
    bool is_named;      /* The user asked for just this one, so the source must have it. */
    bool was_copied;    /* In an earlier round; until it is compared, here is from then. */
    bool is_left_over;  /* Only the temporary repository lists it, so the source may lack it. */
    bool is_staged;     /* It has to pass through the temporary repository. */
    uint64_t pushed_ms; /* At the source; 0: unknown. */
    char *why;          /* What of it was left out, and why; NULL: nothing. */
};

struct plan_repository {
    char *source, *target;
    struct plan_tag *tags;     /* Sorted by name. */
    struct plan_tag *untagged; /* Sorted by digest. */
    size_t n_tags, n_untagged;
    bool hides_untagged;  /* The source cannot list them. */
    bool allows_sparse;   /* The cluster takes an index that lacks platforms. */
    char *untagged_limit; /* After which the cluster deletes untagged images; NULL: it does not. */
    char *refusal;        /* Why the cluster takes no image under this name now; otherwise NULL. */
    bool needs_release;   /* --as-release would overcome that. */
    /* For a promotion-only stage (cli/transfer/release.h); otherwise NULL and false. */
    char *staging; /* The temporary repository. */
    bool needs_vote;
    bool is_waiting; /* Its images wait for approval, as why says. */
    char *why;       /* Why its images cannot be listed, or are not in the stage; otherwise NULL. */
};

/* About something else than an item of the plan. */
struct plan_remark {
    char *repository; /* NULL: about the whole source. */
    char *why;
    bool is_failure;
};

struct plan {
    const struct names *names;
    struct plan_repository *items; /* Sorted by the source's name. */
    size_t n;
    struct plan_remark *remarks;
    size_t n_remarks;
};

/* List the source's repositories, and map their names; those without a valid name become remarks.
 * Borrows names. On errors, *out is empty. ERROR_NOT_FOUND: there is none, or none was chosen;
 * ERROR_CONFLICT: two repositories would get the same name; ERROR_INVALID: a rule matches none, or
 * no name is valid; ERROR_TOO_LARGE. */
enum error plan_imports(struct source *source, const struct names *names, struct plan *out,
                        struct reason *why);
void plan_release(struct plan *plan);
void plan_release_images(struct plan_repository *repository);
/* repository: may be NULL. Copies both texts. */
void plan_remark(struct plan *plan, const char *repository, const char *why, bool is_failure);
/* After the images were copied: remark on patterns of tags that chose nothing, and on a source that
 * had no image at all. */
void plan_check_found(struct plan *plan);

struct plan_repository *plan_find(const struct plan *plan, const char *source);
/* List the tags of one repository, sorted by name, with zeroed results. ERROR_TOO_LARGE: too many;
 * the list is then empty. */
enum error plan_list_tags(struct source *source, struct plan_repository *repository,
                          struct reason *why);
struct plan_tag *plan_find_tag(const struct plan_repository *repository, const char *name);
/* The tag of this name, which is inserted if it is new. */
struct plan_tag *plan_add_tag(struct plan_repository *repository, const char *name);
/* Is it PLAN_SAME or PLAN_COPIED? */
bool plan_is_here(const struct plan_tag *tag);

const char *plan_state_name(enum plan_state state);

#endif
