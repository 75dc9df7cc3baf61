#ifndef PROMOTION_GATES_MIGRATIONS_FORMER_VEX_H
#define PROMOTION_GATES_MIGRATIONS_FORMER_VEX_H

#include "promotion/reports/scan_match.h"

#include <jansson.h>

/* How former_judge.h applies OpenVEX, whose packages have the form of
 * promotion/evidence/migrations/former_packages.h. None of its results may change. */

struct catalog_txn;
struct vex;

/* The statements about one digest. */
struct former_claims {
    /* By id in capitals: lists of {time, excuses, arch, packages, module, source, version, origin}.
     */
    json_t *claims;
    json_t *newest; /* These two are those of struct vex_list. */
    bool is_too_much;
};

struct former_vex {
    struct former_claims of_root, of_image;
    const char *platform;
    bool knows_spellings; /* From LEVEL_7 on: the different spellings of a platform. */
    bool has_modules;     /* From LEVEL_11 on: statements about modules. */
    bool is_of_index;
    size_t n_steps;
    /* After VERDICT_EXEMPT: {signer, document, status} of the statement that decided. Borrowed. */
    json_t *origin;
};

struct former_package {
    const char *name;      /* "": unknown. */
    const char *version;   /* NULL: unknown, or several. */
    const char *arch;      /* "amd64"; NULL: unknown. */
    const json_t *modules; /* Those that contain it; NULL: unknown. */
};

/* The result borrows from loaded. Closing it notes the work there, because all reports of an image
 * share one limit. */
void former_vex_open(struct catalog_txn *txn, const struct vex *loaded, struct former_vex *out);
void former_vex_close(struct former_vex *vex, struct vex *loaded);

/* All that the answers depend on, as JSON that the caller owns; null if there are no statements. */
json_t *former_vex_json(const struct former_vex *vex);
/* The reverse, for any thread. The result borrows from the JSON, and is not closed. */
struct former_vex former_vex_of_json(const json_t *json);

bool former_vex_is_empty(const struct former_vex *vex);
/* The newest statement about a vulnerability under any of its ids (in capitals). */
enum scan_verdict former_vex_ask(struct former_vex *vex, const json_t *ids,
                                 const struct former_package *package);

/* The version without an epoch or a "v". Borrowed from the text. */
const char *former_version(const char *text);

#endif
