#ifndef CLI_DRILL_PROMOTIONS_H
#define CLI_DRILL_PROMOTIONS_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/drill/drill.h"

/* The promotions of a drill. A pipeline of its own, which exists only while it runs, leads from the
 * drill's repository to REPOSITORY/promoted. That stage accepts pushes, so that the drill can
 * delete its images again. All functions block, and are for the thread of drill_run(). */

struct drill_layers;

#define DRILL_PIPELINE "caisson-drill"
/* One before the first step, and one each during and after every step. */
constexpr size_t DRILL_PROMOTIONS_MAX = 1 + 2 * DRILL_STEPS_MAX;

struct drill_promotions {
    /* Why the cluster does not allow the drill to promote, as during a freeze; "" if it does. */
    struct reason refusal;
    size_t n_committed;
    size_t n_during_failures; /* Those among them that were requested while nodes were broken. */
    bool is_lost;             /* A node did not return the image of a committed promotion. */
    /* Private. */
    bool has_pipeline;
    struct digest images[DRILL_PROMOTIONS_MAX];
    size_t n_images; /* Also one whose promotion may not have committed. */
};

/* Creates the pipeline, and promotes a first image. promotions must be zero. A refusal is no error,
 * and the other functions then promote nothing. The errors are as for drill_promotions_prove(). */
enum error drill_promotions_start(struct drill_promotions *promotions, struct drill_http *http,
                                  struct drill_layers *layers, struct reason *why);
/* Pushes a new image, promotes it, and reads the tags of all promotions so far through each node.
 * except: the set of nodes to leave out (cli/drill/nodes.h). Requests are repeated for a limited
 * time. ERROR_IO names the node and its answer; ERROR_CANCELED: a signal. */
enum error drill_promotions_prove(struct drill_promotions *promotions, struct drill_http *http,
                                  struct drill_layers *layers, uint32_t except, struct reason *why);
/* Deletes the pipeline and the promoted images. Returns false if something is left. */
bool drill_promotions_clean(struct drill_promotions *promotions, struct drill_http *http);

#endif
