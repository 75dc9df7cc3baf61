#include "node/content/content.h"

#include "base/list.h"
#include "node/content/forget.h"
#include "node/content/last_manifest.h"
#include "node/content/manifest_load.h"
#include "node/content/open_blobs.h"

void content_open(struct content *content, uv_loop_t *loop, unsigned open_max)
{
    list_init(&content->held.waiting);
    content->manifests = manifest_cache_open();
    content->last_manifest = last_manifest_open();
    content->forgets = forgets_open(loop);
    if (open_max > 0) {
        content->open_blobs = open_blobs_open(loop, open_max);
    }
}

void content_close(struct content *content)
{
    if (content->open_blobs != NULL) {
        open_blobs_close(content->open_blobs);
    }
    manifest_cache_close(content->manifests);
    last_manifest_close(content->last_manifest);
    forgets_close(content->forgets);
}
