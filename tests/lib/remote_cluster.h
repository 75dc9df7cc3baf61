#ifndef TESTS_LIB_REMOTE_CLUSTER_H
#define TESTS_LIB_REMOTE_CLUSTER_H

/* Three nodes (tests/lib/blob_cluster.h) with a remote "hub", whose registry is that of
 * tests/lib/fake_upstream.h. Clients reach its images under /cached/. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/remotes/blobs.h"
#include "node/remotes/internal.h"
#include "node/remotes/lists.h"
#include "node/remotes/manifests.h"
#include "node/remotes/remotes.h"
#include "node/remotes/tags.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/level.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "tests/lib/blob_client.h"
#include "tests/lib/fake_upstream.h"

#define WEB        "hub/library/web"
#define TAG_TARGET "/cached/" WEB "/manifests/1"
#define IMAGE_TYPE "application/vnd.oci.image.manifest.v1+json"
constexpr unsigned LAYER_SIZE = 3 * 1024 * 1024 + 17;
constexpr unsigned FRESH_MS = 1000; /* The minimum for a remote. */

/* --- the nodes -------------------------------------------------------------------------------- */

/* Create or replace the remote "hub". */
void put_settings(const struct remote_settings *settings);

/* fresh_ms: how long a cached tag is used; unused_ms: how long an image stays without a pull. */
void put_hub(uint64_t fresh_ms, uint64_t unused_ms);

/* As cluster_setup(), with "hub" and an empty registry behind it. */
int remotes_setup(void **state);

/* The disks have no space for cached content. */
int remotes_setup_full(void **state);

/* --- images ----------------------------------------------------------------------------------- */

struct image {
    uint8_t *data;
    struct bytes layer;
    char manifest[1024], digest[DIGEST_TEXT_MAX], layer_target[512];
};

/* Put an image into the registry, with a tag. */
void image_put(struct image *image, const char *tag, size_t size);

/* The node must answer a GET of the target with the image's manifest. */
void expect_manifest(unsigned node, const char *target, const struct image *image);

/* The tag must name the image on this node; with a Warning header unless is_confirmed. */
void expect_tag(unsigned node, const struct image *image, bool is_confirmed);

/* Drop the image from the cache of "hub", as an administrator would. */
void drop_image(const struct image *image);

#endif
