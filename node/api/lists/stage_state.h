#ifndef NODE_API_LISTS_STAGE_STATE_H
#define NODE_API_LISTS_STAGE_STATE_H

#include "base/digest.h"
#include "base/error.h"
#include "promotion/reports/severity.h"
#include "store/catalog/name.h"

#include <jansson.h>
#include <stdint.h>

/* Walks over the current images of a stage, by repository and digest, and finds the state of each
 * (stage_state_image.h). These are the current releases (promotion/releases/releases.h), the
 * highest version that is not withdrawn, and the images with a channel or a lease. The walk works
 * in short steps, each with its own transaction, and loads blobs of findings between them. */

struct access_view;
struct api_call;
struct catalog_txn;
struct image_question;
struct image_state;
struct pipeline;
struct scan_reader;
struct stage;
struct worker;

/* Numbers of images. An image can be counted in several of them. */
struct stage_totals {
    uint64_t images, failing, unknown, unreadable;
    uint64_t warned;           /* Images that fail a gate which only warns. */
    uint64_t with[SEVERITIES]; /* Images with at least one finding of this severity. */
    uint64_t not_checked;      /* Other tagged images, if the walk counts_others. */
    /* Repositories whose list of releases is incomplete. All their tagged images are visited. */
    uint64_t incomplete;
    bool has_hidden; /* The walk skipped a repository that the caller may not pull. */
};

/* The current images of one repository, sorted. They may repeat. */
struct current_images {
    char repository[NAME_MAX_SIZE + 1];
    struct digest *digests;
    size_t n, room;
    bool is_incomplete;
};

/* Start with all zeros, and set the options. */
struct stage_walk {
    struct scan_reader *reader; /* First, for scan_reader_wait(). */
    bool is_all;                /* Also visit every other image that has a tag. */
    bool counts_others;         /* Or only count them. */
    size_t n_listed;            /* See struct image_question. */
    /* Called for each image; may be NULL. Return false to end the walk after this image. */
    bool (*visit)(struct stage_walk *walk, const struct image_question *question,
                  const struct image_state *state);
    /* If it is set, it replaces visit(), and no states or totals are computed. Return false to end
     * the step before this image. */
    bool (*examine)(struct stage_walk *walk, const struct image_question *question);
    /* The position. The walk continues after this image, or after the whole repository if the
     * digest has the algorithm 0. An empty name is the start. */
    char repository[NAME_MAX_SIZE + 1];
    struct digest digest;
    struct stage_totals totals;
    unsigned n_ahead; /* The next repositories for which the reader has read ahead. */
    /* Private. They are read once for each repository, however many steps it takes. */
    struct current_images current;
};

/* The arguments of one step. */
struct stage_step {
    struct worker *worker;
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    const struct stage *stage;
    const struct access_view *access; /* NULL: all repositories are visited. */
};

enum stage_progress {
    STAGE_PAUSED,  /* Call scan_reader_load() with the walk's reader, and then take another step. */
    STAGE_STOPPED, /* visit() or examine() returned false. */
    STAGE_DONE,
};

enum stage_progress stage_walk_step(struct stage_walk *walk, const struct stage_step *step);
/* Not during a load. */
void stage_walk_release(struct stage_walk *walk);

/* --- GET /environments/{stage}/images --------------------------------------------------------- */

struct stage_listing {
    struct stage_walk walk; /* First, for scan_reader_wait(). */
    bool is_failing, is_summary;
    uint64_t n, deadline_ms;
    uint64_t n_severe,
        n_unrated; /* With the requested severity; otherwise with unrated findings. */
    size_t size;   /* The size of the images as JSON, in bytes. */
    json_t *images;
    const struct access_view *access; /* The caller's permissions during the current step. */
};

/* The view. Its state is a struct stage_listing, for stage_images_release(). */
enum error stage_images_get(struct api_call *call);
void stage_images_release(void *state);

#endif
