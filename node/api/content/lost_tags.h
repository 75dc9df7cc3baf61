#ifndef NODE_API_CONTENT_LOST_TAGS_H
#define NODE_API_CONTENT_LOST_TAGS_H

#include "node/core/route.h"

/* What a take-over has cost.
 *
 *   POST /api/v1/lost/claim/{node}   the node stops counting as a holder of files that it lacks,
 *                                    and records its files of content that counts as lost
 *   GET  /api/v1/lost/tags           the tags whose content no running node has, each with the
 *                                    newest image in its history that is whole */

extern const struct route routes_lost_tags[];

#endif
