#ifndef STORE_BLOBS_FINDINGS_H
#define STORE_BLOBS_FINDINGS_H

#include "store/blobs/blob_store.h"

/* Findings: damaged and missing blobs on this node, kept until repair takes them. */

struct blob_store;
struct digest;

/* Take the findings since the last call; returns their number. Beyond BLOB_FINDINGS_MAX between two
 * calls, findings appear only in the log. */
size_t blob_store_findings(struct blob_store *store, struct blob_finding out[BLOB_FINDINGS_MAX]);
/* Report a missing blob. Only the caller knows that it should be on this disk; the blob store
 * reports damaged copies itself. */
void blob_store_note_missing(struct blob_store *store, const struct digest *digest);

/* Add a finding, from any thread. */
void blob_note(struct blob_store *store, const struct digest *digest, bool is_missing);

#endif
