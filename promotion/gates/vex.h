#ifndef PROMOTION_GATES_VEX_H
#define PROMOTION_GATES_VEX_H

#include <jansson.h>
#include <stddef.h>

/* The OpenVEX statements about the vulnerabilities of one image: promotion/evidence/vex.h. */

struct evidence_case;
struct findings;
struct promotion_item;

/* The statements about one digest. */
struct vex_list {
    /* By id in capitals: lists of {time, excuses, arch, packages, module, source, version, origin}.
     */
    json_t *claims;
    json_t *newest;   /* The highest version of each document, by its source: signer and id. */
    bool is_too_much; /* Some statements were not read, and could say that it is affected. */
    char why[400];    /* Why a document does not count; "": all do, or there is none. */
};

/* Private. All zero: nothing was loaded, and nothing is excused. */
struct vex {
    const struct promotion_item *item; /* The image of of_root. */
    struct vex_list of_root, of_image; /* of_image: empty for the root. */
    const char *platform;              /* "linux/arm64"; "": unknown. */
    /* The cluster has LEVEL_7, so it knows the different spellings of a platform. */
    bool knows_spellings;
    bool has_modules; /* The cluster has LEVEL_11, so it reads statements about modules. */
    bool is_of_index; /* The root is an index. */
    size_t n_steps;   /* Work so far, which is limited. */
    /* After VEX_EXCUSED: {signer, document, status} of the statement that decided. Borrowed. */
    json_t *origin;
};

enum vex_answer { VEX_SILENT, VEX_AFFECTED, VEX_EXCUSED };

/* A package with a vulnerability, as scanners name it. */
struct vex_package {
    const char *name;      /* "": unknown. */
    const char *version;   /* NULL: unknown, or several. */
    const char *arch;      /* "amd64"; NULL: unknown. */
    const json_t *modules; /* Those that contain it (scan_modules.h); NULL: unknown. */
};

/* Read the statements of these signers (ids of the pipeline's keys) about the case's subject,
 * replacing those about the last one. Statements about the promoted image, which may be an index
 * with the subject, are read once for all its cases; of_root has its attached evidence. Like other
 * bad evidence, statements that it is affected count even after they were deleted. */
void vex_load(struct vex *vex, const struct evidence_case *one, const json_t *signers,
              const struct findings *of_root);
void vex_release(struct vex *vex);

/* All that the answers depend on, as JSON that the caller owns; null if there are no statements. */
json_t *vex_to_json(const struct vex *vex);
/* The reverse, for any thread. The result borrows from the JSON, and is not released. */
struct vex vex_of_json(const json_t *json);

/* True if there are no statements. */
bool vex_is_empty(const struct vex *vex);
/* Why a document does not count; "": all do, or there is none. */
const char *vex_why(const struct vex *vex);

/* The newest statement about a vulnerability under any of its ids (in capitals). Of several with
 * the same time, one that does not excuse it wins. A package in several modules must be excused
 * in each of them. */
enum vex_answer vex_ask(struct vex *vex, const json_t *ids, const struct vex_package *package);

#endif
