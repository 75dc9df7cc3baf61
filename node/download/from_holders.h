#ifndef NODE_DOWNLOAD_FROM_HOLDERS_H
#define NODE_DOWNLOAD_FROM_HOLDERS_H

#include "node/download/origin.h"

/* Lets all clients of a blob that only other members hold share one download. Its file is deleted
 * soon after the last client has left, because the repair decides which copies this node keeps. */

struct blob_answer;

extern const struct origin holders_origin;

/* Takes the answer. If it cannot be shared, node/content/blob_fetch.h streams it. */
void from_holders_serve(struct blob_answer *answer);

#endif
