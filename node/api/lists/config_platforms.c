#include "node/api/lists/config_platforms.h"

#include "base/assert.h"
#include "base/cache.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/platform.h"
#include "node/api/lists/image_view.h"
#include "node/api/operation.h"
#include "node/content/background_read.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"

#include <stdlib.h>

/* Each config at a member that hangs takes a timeout. */
constexpr unsigned PATIENCE_MS = 3000;

/* The text of the platform by the config's digest; it is empty if the config names none. */
static struct cache_kind known = {.limit = 2 * CACHE_MIB, .n_buckets = 4096};

struct config_platforms {
    struct worker *worker;
    /* By the digests of configs. The cache may have no room for an answer. */
    json_t *lacking, *loaded;
    bool has_waited;
    /* The wait. */
    struct api_call *call;
    uint64_t deadline_ms;
    struct background_read read;
    void *next; /* The iterator of lacking for the config that is being read. */
    struct digest config;
};

struct config_platforms *config_platforms_open(struct worker *worker)
{
    struct config_platforms *platforms = memory_zero(sizeof *platforms);

    platforms->worker = worker;
    platforms->lacking = json_object();
    platforms->loaded = json_object();
    return platforms;
}

void config_platforms_close(struct config_platforms *platforms)
{
    if (platforms != NULL) {
        json_decref(platforms->lacking);
        json_decref(platforms->loaded);
        free(platforms);
    }
}

/* --- asking ----------------------------------------------------------------------------------- */

/* False unless the image has a config, and both may be pulled. */
static bool find_config(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                        const struct digest *image, struct pullable *config)
{
    struct reference reference;
    struct pullable found;

    if (pullable_find(worker, txn, repository, PULLABLE_MANIFEST, image, &found, NULL) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &found.manifest) {
        if (reference.kind == REFERENCE_CONFIG) {
            return pullable_find(worker, txn, repository, PULLABLE_BLOB, &reference.digest, config,
                                 NULL) == OK;
        }
    }
    return false;
}

void config_platforms_add(struct config_platforms *platforms, struct catalog_txn *txn,
                          struct bytes repository, const struct digest *image, json_t *list)
{
    char key[DIGEST_TEXT_MAX];
    struct pullable config;
    struct bytes platform;
    void *cached;

    if (!find_config(platforms->worker, txn, repository, image, &config)) {
        return;
    }
    digest_format(&config.digest, key);
    cached = cache_find(cache_shared(&known), cache_key_of_digest(&config.digest));
    platform = cached != NULL ? cache_value_bytes(cached)
                              : json_member_bytes(platforms->loaded, key);
    if (platform.size > 0) {
        json_array_append_new(list, json_of_text(platform));
    } else if (cached == NULL) {
        json_object_set_new(platforms->lacking, key, json_true());
    }
    cache_value_release(cached);
}

bool config_platforms_lack(const struct config_platforms *platforms)
{
    return !platforms->has_waited && json_object_size(platforms->lacking) > 0;
}

/* --- loading ---------------------------------------------------------------------------------- */

static void read_config(struct background_read *read, struct buffer *content)
{
    struct config_platforms *platforms = read->data;
    json_t *platform = image_config_platform(buffer_view(content));

    if (json_string_length(platform) > PLATFORM_TEXT_MAX) {
        json_string_set(platform, "");
    }
    cache_add_copy(cache_shared(&known), cache_key_of_digest(&platforms->config),
                   json_bytes(platform));
    json_object_set_new(platforms->loaded, json_object_iter_key(platforms->next), platform);
}

static void load_next(struct config_platforms *platforms)
{
    const char *key = json_object_iter_key(platforms->next);

    CHECK(digest_parse(bytes_of_string(key), &platforms->config) == OK);
    background_read_start(platforms->worker, &platforms->read, &platforms->config,
                          IMAGE_CONFIG_MAX);
}

static void loaded_cb(struct background_read *read, enum error error)
{
    struct config_platforms *platforms = read->data;

    (void)error; /* The list does not fail for want of a platform. */
    platforms->next = json_object_iter_next(platforms->lacking, platforms->next);
    if (platforms->next != NULL && clock_monotonic_ms() <= platforms->deadline_ms &&
        !exchange_is_gone(platforms->call->exchange)) {
        load_next(platforms);
    } else {
        api_resume_view(platforms->call);
    }
}

void config_platforms_wait(struct config_platforms *platforms, struct api_call *call)
{
    PRE(config_platforms_lack(platforms));
    platforms->has_waited = true;
    platforms->call = call;
    platforms->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    platforms->next = json_object_iter(platforms->lacking);
    platforms->read = (struct background_read){.data = platforms,
                                               .client = exchange_background_client(call->exchange),
                                               .growth = 1,
                                               .n_values = IMAGE_CONFIG_VALUES_MAX,
                                               .run = read_config,
                                               .done = loaded_cb};
    load_next(platforms);
}
