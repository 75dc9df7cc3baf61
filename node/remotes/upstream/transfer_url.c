#include "node/remotes/upstream/transfer_url.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/memory.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/transfer.h"

#include <string.h>

constexpr size_t URL_MAX = 4096;

/* For registries without the API, the referrers of "sha256:ab..." are at the tag "sha256-ab...",
 * with at most 32 and 64 characters of the two parts. */
static void fallback_tag(const char *digest, struct buffer *out)
{
    size_t n = strcspn(digest, ":");

    buffer_print(out, "%.*s-%.64s", n < 32 ? (int)n : 32, digest, digest + n + (digest[n] == ':'));
}

bool transfer_url_is_tag_of(const struct upstream_transfer *transfer, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];
    struct buffer tag;
    bool is_so;

    digest_format(digest, text);
    buffer_init(&tag, DIGEST_TEXT_MAX);
    fallback_tag(text, &tag);
    is_so = strcmp(transfer->reference, buffer_string(&tag)) == 0;
    buffer_release(&tag);
    return is_so;
}

/* The path after "/v2/". */
static void write_path(const struct upstream_transfer *transfer, struct buffer *url)
{
    const char *repository = transfer->repository, *reference = transfer->reference;
    const char *query = transfer->is_unsized ? "" : "?n=1000";

    switch (transfer->kind) {
    case UPSTREAM_TAG:
    case UPSTREAM_MANIFEST:
        buffer_print(url, "%s/manifests/%s", repository, reference);
        break;
    case UPSTREAM_BLOB:
        buffer_print(url, "%s/blobs/%s", repository, reference);
        break;
    case UPSTREAM_TAGS:
        buffer_print(url, "%s/tags/list%s", repository, query);
        break;
    case UPSTREAM_REFERRERS:
        buffer_print(url, "%s/%s/", repository, transfer->is_fallback ? "manifests" : "referrers");
        if (transfer->is_fallback) {
            fallback_tag(reference, url);
        } else {
            buffer_append_string(url, reference);
        }
        break;
    case UPSTREAM_REPOSITORIES:
    case UPSTREAM_DOCUMENT:
    case UPSTREAM_KINDS:
        break;
    }
}

char *transfer_url(const struct upstream_transfer *transfer)
{
    struct buffer url;
    char *text;

    if (transfer->page != NULL || transfer->start != NULL) {
        return memory_string(transfer->page != NULL ? transfer->page : transfer->start);
    }
    buffer_init(&url, URL_MAX);
    if (transfer->kind == UPSTREAM_DOCUMENT) {
        buffer_print(&url, "%s/%s", transfer->registry->origin, transfer->reference);
    } else {
        buffer_print(&url, "%s/v2/", transfer->registry->root);
        if (transfer->proof == PROOF_NONE) {
            write_path(transfer, &url);
        }
    }
    text = bytes_to_string(buffer_view(&url));
    buffer_release(&url);
    return text;
}
