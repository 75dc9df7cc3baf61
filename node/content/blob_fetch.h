#ifndef NODE_CONTENT_BLOB_FETCH_H
#define NODE_CONTENT_BLOB_FETCH_H

/* Serves a blob that this node does not have: streams it from a holder to one client. This is for
 * ranges, and for other requests that cannot share a download (node/download/from_holders.h). */

struct blob_answer;

/* Takes answer, and frees it when it is done. */
void blob_fetch_start(struct blob_answer *answer);

#endif
