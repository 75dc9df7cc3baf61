#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdio.h>

/* The index is written as JSON, which is also YAML. All details of a chart come from the
 * annotations that `helm push` adds to the manifest. */

#define VERSIONS_MAX 1000u /* Of a chart: the newest. */
#define CHARTS_MAX   20000u
#define INDEX_MAX    ((size_t)8 * 1024 * 1024)
#define ANNOTATION   "org.opencontainers.image."

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct bytes folder;     /* Empty: all repositories. */
    struct bytes repository; /* The current one. */
    size_t n;                /* Number of charts. */
    json_t *found;           /* Name of a chart -> path of a repository -> [version, ...] */
};

static struct bytes last_part(struct bytes repository)
{
    size_t start = repository.size;

    while (start > 0 && repository.data[start - 1] != '/') {
        start--;
    }
    return bytes_slice(repository, start, repository.size);
}

/* Versions with a '+' have a '_' in the tag. */
static json_t *version_json(struct bytes tag)
{
    char text[TAG_MAX_SIZE + 1] = "";

    for (size_t i = 0; i < tag.size; i++) {
        text[i] = tag.data[i] == '_' ? '+' : (char)tag.data[i];
    }
    return json_stringn(text, tag.size);
}

static void copy_text(json_t *chart, const char *key, const json_t *notes, const char *annotation)
{
    json_t *text = json_object_get(notes, annotation);

    if (json_is_string(text)) {
        json_object_set(chart, key, text);
    }
}

/* The current repository's name within the folder. */
static struct bytes path_of(const struct listing *listing)
{
    struct bytes repository = listing->repository;
    size_t skip = listing->folder.size > 0 ? listing->folder.size + 1 : 0;

    return skip < repository.size ? bytes_slice(repository, skip, repository.size)
                                  : last_part(repository);
}

/* The member of an object, which make() creates if it is missing. */
static json_t *member_of(json_t *object, struct bytes key, json_t *(*make)(void))
{
    if (json_object_getn(object, (const char *)key.data, key.size) == NULL) {
        json_object_setn_new(object, (const char *)key.data, key.size, make());
    }
    return json_object_getn(object, (const char *)key.data, key.size);
}

static void add_chart(struct listing *listing, struct bytes tag, uint64_t since_ms,
                      const struct manifest_record *manifest)
{
    json_t *notes =
        json_loadb((const char *)manifest->annotations.data, manifest->annotations.size, 0, NULL);
    struct bytes name = json_member_bytes(notes, ANNOTATION "title");
    json_t *chart = json_pack("{s:s, s:o, s:o}", "apiVersion", "v2", "version", version_json(tag),
                              "created", json_of_time(since_ms));
    json_t *paths;

    name = name.size > 0 ? name : last_part(listing->repository);
    json_object_set_new(chart, "name", json_of_text(name));
    json_object_set_new(
        chart, "urls",
        json_pack("[o]", json_sprintf("oci://" BYTES_FMT "/" BYTES_FMT ":" BYTES_FMT,
                                      BYTES_ARG(exchange_host(listing->exchange)),
                                      BYTES_ARG(listing->repository), BYTES_ARG(tag))));
    copy_text(chart, "description", notes, ANNOTATION "description");
    copy_text(chart, "home", notes, ANNOTATION "url");
    paths = member_of(listing->found, name, json_object);
    json_array_append_new(member_of(paths, path_of(listing), json_array), chart);
    json_decref(notes);
}

static void add_repository(struct listing *listing, struct bytes repository)
{
    static const struct newest_place start = {0, {NULL, 0}};
    size_t n_before = listing->n;
    struct newest_place place;

    listing->repository = repository;
    NEWEST_TAG_FOR_EACH (place, listing->txn, repository, &start) {
        struct manifest_record manifest;
        struct pullable chart;
        struct version version;
        struct tag_record tag;

        /* Helm refuses an index with other versions, and would choose one that cannot be pulled. */
        if (version_parse_as(VERSION_SEMVER, place.name, &version) &&
            catalog_tag(listing->txn, repository, place.name, &tag) == OK &&
            catalog_manifest(listing->txn, repository, &tag.digest, &manifest) == OK &&
            bytes_equal_string(manifest.artifact_type, ARTIFACT_CHART) &&
            pullable_find(exchange_worker(listing->exchange), listing->txn, repository,
                          PULLABLE_MANIFEST, &tag.digest, &chart, NULL) == OK) {
            add_chart(listing, place.name, tag.time_ms, &manifest);
            listing->n++;
        }
        if (listing->n - n_before == VERSIONS_MAX || listing->n == CHARTS_MAX) {
            return;
        }
    }
}

/* Charts of different repositories are different charts, whatever they call themselves: where a
 * name is ambiguous, each is listed by its path. */
static json_t *entries_of(json_t *found)
{
    json_t *entries = json_object(), *paths;
    const char *name;

    json_object_foreach(found, name, paths)
    {
        if (json_object_size(paths) > 1) {
            json_object_update(entries, paths);
        } else if (json_object_get(entries, name) == NULL) {
            json_object_set(entries, name, json_object_iter_value(json_object_iter(paths)));
        }
    }
    return entries;
}

/* folder empty: all repositories. */
static json_t *index_json(struct api_call *call, struct bytes folder)
{
    struct listing listing = {
        .exchange = call->exchange, .txn = call->txn, .folder = folder, .found = json_object()};
    struct access_view access;
    struct bytes name;
    json_t *entries;

    exchange_view_access(call->exchange, call->txn, &access);
    REPOSITORY_FOR_EACH_UNDER (name, call->txn, folder) {
        bool is_in = folder.size == 0 || name.size == folder.size || name.data[folder.size] == '/';

        if (is_in && access_view_may(&access, ACTION_PULL, name)) {
            add_repository(&listing, name);
        }
        if (listing.n == CHARTS_MAX) {
            break;
        }
    }
    entries = entries_of(listing.found);
    json_decref(listing.found);
    return json_pack("{s:s, s:o, s:o}", "apiVersion", "v1", "generated",
                     json_of_time(catalog_log_time(call->txn)), "entries", entries);
}

static enum error check_folder(struct api_call *call)
{
    char glob[NAME_MAX_SIZE + sizeof "/**"];

    snprintf(glob, sizeof glob, BYTES_FMT "/**", BYTES_ARG(call->name));
    return name_pattern_check(call->txn, bytes_of_string(glob), call->why);
}

enum error charts_get(struct api_call *call)
{
    enum error error = check_folder(call);
    struct buffer json;
    json_t *index;
    bool fits;

    if (error != OK) {
        return error;
    }
    index = index_json(call, call->name);
    buffer_init(&json, INDEX_MAX);
    json_write(&json, index);
    json_decref(index);
    call->content_type = "application/yaml";
    buffer_init(&call->content, INDEX_MAX);
    controls_escape(&call->content, buffer_view(&json)); /* JSON allows some that YAML does not. */
    fits = buffer_status(&json) == OK && buffer_status(&call->content) == OK;
    buffer_release(&json);
    return fits ? OK
                : fail(call->why, ERROR_INVALID,
                       "there are too many charts for one index: name a folder, as in "
                       "/helm/team/charts/index.yaml");
}
