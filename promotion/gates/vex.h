#ifndef PROMOTION_GATES_VEX_H
#define PROMOTION_GATES_VEX_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* The OpenVEX documents (promotion/evidence/vex.h) that count for one image. vex_claims.h applies
 * them to findings. Private to the gate "vulnerabilities". All of this runs in apply, so a change
 * needs a feature level. */

struct evidence_case;
struct findings;
struct promotion_item;

/* The documents about one digest. */
struct vex_list {
    json_t *documents; /* [{"vex", "blob", "source", "signer", "attached"}], the newest versions. */
    json_t *newest;    /* The highest version of each document, by its source: signer and id. */
    bool is_too_much;  /* Some statements were not read, and could say that it is affected. */
    char why[512];     /* A message: why a document does not count. It may be empty. */
    char excess[512];  /* From LEVEL_12 on, a message that explains is_too_much. */
};

/* All zero: nothing was loaded, and nothing is excused. */
struct vex {
    const struct promotion_item *item; /* The image of of_root. */
    struct vex_list of_root, of_image; /* of_image: empty for the root. */
    const char *platform;              /* "linux/arm64"; "": unknown. */
    bool is_of_index;                  /* The root is an index. */
    size_t n_former_steps;             /* For migrations/former_vex.h. */
};

/* Read the statements of these signers (ids of the pipeline's keys) about the case's subject,
 * replacing those about the last one. Statements about the promoted image, which may be an index
 * with the subject, are read once for all its cases; of_root has its attached evidence. Like other
 * bad evidence, statements that it is affected count even after they were deleted. */
void vex_load(struct vex *vex, const struct evidence_case *one, const json_t *signers,
              const struct findings *of_root);
void vex_release(struct vex *vex);

/* The part of a question that vex_claims_open() reads, which the caller owns. NULL: nothing can be
 * excused. */
json_t *vex_question(const struct vex *vex);
/* A message: why no document counts, or else why one does not. "": all do, or there is none. */
const char *vex_why(const struct vex *vex);

/* Is there a later version of this document? newest: that of a list. source may be NULL. */
bool vex_is_outdone(const json_t *newest, const char *source, int64_t version);
/* Is a platform such as "linux/arm64" of the architecture that a statement names? */
bool vex_platform_has_arch(const char *platform, const char *arch);
/* Compare an image's architecture with a distribution's name for it. */
bool vex_is_same_arch(const char *image, const char *package);

#endif
