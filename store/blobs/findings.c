#include "store/blobs/findings.h"

#include "store/blobs/blob_store.h"
#include "store/blobs/private.h"

#include <string.h>

/* Damaged and missing blobs that reads found, kept until repair takes them. */

void blob_note(struct blob_store *store, const struct digest *digest, bool is_missing)
{
    uv_mutex_lock(&store->findings_lock);
    if (store->n_findings < BLOB_FINDINGS_MAX) {
        store->findings[store->n_findings++] = (struct blob_finding){*digest, is_missing};
    }
    uv_mutex_unlock(&store->findings_lock);
}

void blob_store_note_missing(struct blob_store *store, const struct digest *digest)
{
    blob_note(store, digest, true);
}

size_t blob_store_findings(struct blob_store *store, struct blob_finding out[BLOB_FINDINGS_MAX])
{
    size_t n;

    uv_mutex_lock(&store->findings_lock);
    n = store->n_findings;
    memcpy(out, store->findings, n * sizeof out[0]);
    store->n_findings = 0;
    uv_mutex_unlock(&store->findings_lock);
    return n;
}
