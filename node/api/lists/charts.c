#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text/version.h"
#include "node/access/decision.h"
#include "node/api/lists/chart_version.h"
#include "node/api/lists/versions.h"
#include "node/api/operation.h"
#include "node/http/anonymous.h"
#include "node/http/challenge.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/remote_name.h"
#include "node/http/virtual_name.h"
#include "node/registry/virtual_owner.h"
#include "node/remotes/known.h"
#include "node/remotes/lists.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/names.h"
#include "store/catalog/virtuals/virtuals.h"

#include <jansson.h>
#include <stdatomic.h>
#include <stdio.h>

/* The index is written as JSON, which is also YAML. All details of a chart come from the
 * annotations that `helm push` adds to the manifest. It has only what the catalog knows: of a
 * remote the cached charts. Helm sorts the versions itself. */

constexpr unsigned CHARTS_MAX = 20000;
constexpr size_t INDEX_MAX = 8 * 1024 * 1024;
#define ANNOTATION "org.opencontainers.image."

/* The catalog has no index of charts, and most repositories have none. This cache has a hash of the
 * name and the stamp of such repositories, so that the next index skips those that are unchanged.
 */
constexpr unsigned CHARTLESS_SLOTS = 65536;
static _Atomic uint64_t chartless[CHARTLESS_SLOTS];

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct access_view access;
    struct bytes folder; /* Empty: all repositories. */
    /* The name of the virtual repository that the folder is in, if any. */
    struct bytes virtual_name;
    size_t n;           /* Number of charts. */
    json_t *found;      /* Name of a chart -> path of a repository -> [version, ...] */
    json_t *of_remotes; /* Only in a virtual repository: path -> [version, ...] */
    json_t *reserved;   /* Likewise: the names of local charts, listed or not, as keys. */
    json_t *unsure;     /* Likewise: [name, ...] with charts whose member is undecided. */
    bool may_ask;       /* If a name is unsure, the index is built after asking the remotes. */
    bool must_be_whole; /* The caller may have a login that it sends only after a 401. */
    bool needs_login;   /* Only with must_be_whole: the caller may not pull some of the charts. */
    /* The current repository. */
    struct bytes repository;
    struct bytes named;  /* Its name in the index, which may be in a virtual repository. */
    struct bytes remote; /* Empty: it belongs to none. */
    bool has_unlisted;
};

static struct bytes last_part(struct bytes repository)
{
    size_t start = repository.size;

    while (start > 0 && repository.data[start - 1] != '/') {
        start--;
    }
    return bytes_slice(repository, start, repository.size);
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
    struct bytes repository = listing->named;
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

/* Helm allows no '/' in a chart's name. Such a title could pass for the path of another chart. */
static struct bytes name_of(const struct listing *listing, const json_t *notes)
{
    struct bytes title = json_member_bytes(notes, ANNOTATION "title");

    return title.size > 0 && bytes_find(title, '/') < 0 ? title : last_part(listing->named);
}

static bool is_local_member(const struct listing *listing)
{
    return listing->virtual_name.size > 0 && listing->remote.size == 0;
}

static void add_chart(struct listing *listing, struct bytes tag, uint64_t since_ms,
                      const json_t *notes)
{
    struct bytes name = name_of(listing, notes);
    json_t *chart = json_pack("{s:s, s:o, s:o}", "apiVersion", "v2", "version",
                              chart_version_of_tag(tag), "created",
                              stamp_json(listing->txn, since_ms));
    json_t *paths = listing->of_remotes;

    json_object_set_new(chart, "name", json_of_text(name));
    json_object_set_new(
        chart, "urls",
        json_pack("[o]", json_sprintf("oci://" BYTES_FMT "/" BYTES_FMT ":" BYTES_FMT,
                                      BYTES_ARG(exchange_host(listing->exchange)),
                                      BYTES_ARG(listing->named), BYTES_ARG(tag))));
    copy_text(chart, "description", notes, ANNOTATION "description");
    copy_text(chart, "home", notes, ANNOTATION "url");
    /* Anybody can publish a chart with any title upstream. It must not get a name that belongs to
     * another member of the virtual repository. */
    if (listing->virtual_name.size == 0 || listing->remote.size == 0) {
        paths = member_of(listing->found, name, json_object);
    }
    json_array_append_new(member_of(paths, path_of(listing), json_array), chart);
    listing->n++;
}

/* Has the current repository's remote blocked the chart or a part of it? */
static bool is_blocked(const struct listing *listing, const struct pullable *chart)
{
    struct reference part;

    if (listing->remote.size == 0) {
        return false;
    }
    REFERENCE_FOR_EACH (part, &chart->manifest) {
        if (catalog_remote_blocks(listing->txn, listing->remote, &part.digest, NULL)) {
            return true;
        }
    }
    return catalog_remote_blocks(listing->txn, listing->remote, &chart->digest, NULL);
}

/* False: the tag is no version of a chart. Helm warns of other versions in an index, and would
 * choose one that cannot be pulled. A local chart keeps its name even while it is not offered. */
static bool add_tag(struct listing *listing, struct bytes name, bool is_offered)
{
    struct manifest_record manifest;
    struct pullable chart;
    struct version version;
    struct tag_record tag;
    json_t *notes;

    if (!version_parse_chart(name, &version) ||
        catalog_tag(listing->txn, listing->repository, name, &tag) != OK ||
        catalog_manifest(listing->txn, listing->repository, &tag.digest, &manifest) != OK ||
        !bytes_equal_string(manifest.artifact_type, ARTIFACT_CHART)) {
        return false;
    }
    notes = json_loadb((const char *)manifest.annotations.data, manifest.annotations.size, 0, NULL);
    if (is_local_member(listing)) {
        (void)member_of(listing->reserved, name_of(listing, notes), json_true);
    }
    if (is_offered && chart_version_is_own(name, &version, notes) &&
        !(listing->has_unlisted && tag_is_unlisted(listing->txn, listing->repository, name)) &&
        pullable_find(exchange_worker(listing->exchange), listing->txn, listing->repository,
                      PULLABLE_MANIFEST, &tag.digest, &chart, NULL) == OK &&
        !is_blocked(listing, &chart)) {
        add_chart(listing, name, tag.time_ms, notes);
    }
    json_decref(notes);
    return true;
}

static bool may_have_charts(struct catalog_txn *txn, struct bytes repository)
{
    struct tags_stamp stamp = {};
    bool has_stamp = tags_stamp_read(txn, repository, &stamp);
    uint64_t name = hash_bytes(0, repository);
    uint64_t state = hash_bytes(name, bytes_of(&stamp, sizeof stamp));
    struct manifest_record manifest;
    struct digest digest;

    if (has_stamp && atomic_load(&chartless[name % CHARTLESS_SLOTS]) == state) {
        return false;
    }
    MANIFEST_FOR_EACH (digest, manifest, txn, repository) {
        if (bytes_equal_string(manifest.artifact_type, ARTIFACT_CHART)) {
            return true;
        }
    }
    if (has_stamp) {
        atomic_store(&chartless[name % CHARTLESS_SLOTS], state);
    }
    return false;
}

static bool waits_for_remotes(const struct listing *listing)
{
    return listing->may_ask && json_array_size(listing->unsure) > 0;
}

/* Add the charts that the caller can pull from the repository, under the name `named`. is_unsure:
 * a remote may own that name, so it is only noted. */
static void add_repository(struct listing *listing, struct bytes named, struct bytes repository,
                           bool is_unsure)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct known_remote remote = {.settings = NULL};
    bool may_pull = access_view_may(&listing->access, ACTION_PULL, repository);
    bool is_offered = may_pull && !is_unsure;
    size_t n_before = listing->n;
    struct newest_place place;
    struct reason why;

    if (!may_pull && listing->must_be_whole && !listing->needs_login) {
        listing->needs_login = may_have_charts(listing->txn, repository);
    }
    if (listing->needs_login || listing->n == CHARTS_MAX ||
        (!may_pull && listing->virtual_name.size == 0) ||
        (waits_for_remotes(listing) && !is_unsure) || !may_have_charts(listing->txn, repository)) {
        return;
    }
    if (remote_of_repository(listing->txn, repository, NULL) &&
        (!may_pull || known_remote(listing->txn, repository, &remote, &why) != OK ||
         !remote_lets_pull(listing->txn, repository))) {
        return;
    }
    listing->repository = repository;
    listing->named = named;
    listing->remote = remote.record.name;
    listing->has_unlisted = repository_has_unlisted_tags(listing->txn, repository);
    /* Helm may be the only client, so nobody else would notice that a version was withdrawn. */
    if (listing->remote.size > 0 && is_offered && catalog_level(listing->txn) >= LEVEL_12) {
        remote_tags_renew(exchange_worker(listing->exchange), repository);
    }
    NEWEST_TAG_FOR_EACH (place, listing->txn, repository, &start) {
        if (add_tag(listing, place.name, is_offered) && !is_offered) {
            if (may_pull) {
                json_array_append_new(listing->unsure, json_of_text(named));
            }
            return;
        }
        if (listing->n - n_before == CHART_VERSIONS_MAX || listing->n == CHARTS_MAX) {
            return;
        }
    }
}

/* --- virtual repositories --------------------------------------------------------------------- */

static void add_virtual_name(struct listing *listing, struct bytes named)
{
    struct name_resolution resolution;

    if (named.size <= NAME_MAX_SIZE && name_resolve(listing->txn, named, false, &resolution) &&
        (resolution.virtual_state == VIRTUAL_SETTLED ||
         resolution.virtual_state == VIRTUAL_UNSURE)) {
        add_repository(listing, named, bytes_of_string(resolution.repository),
                       resolution.virtual_state == VIRTUAL_UNSURE);
    }
}

static bool virtual_visit(void *data, struct bytes name, struct bytes repository)
{
    struct listing *listing = data;
    char named[VIRTUAL_NAME_MAX + NAME_MAX_SIZE + 2];

    (void)repository;
    snprintf(named, sizeof named, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(listing->virtual_name),
             BYTES_ARG(name));
    if (!bytes_starts_with(bytes_of_string(named), listing->folder) ||
        named[listing->folder.size] != '/') {
        return false;
    }
    add_virtual_name(listing, bytes_of_string(named));
    return listing->n < CHARTS_MAX;
}

/* Add the names in the folder, if it is a virtual repository or a part of one. */
static void add_virtual(struct listing *listing)
{
    struct bytes folder = listing->folder;
    ptrdiff_t slash = bytes_find(folder, '/');
    struct bytes first = slash < 0 ? folder : bytes_slice(folder, 0, (size_t)slash);
    struct virtual_record record;
    char start[NAME_MAX_SIZE + 2];

    if (folder.size == 0 || catalog_virtual(listing->txn, first, &record) != OK) {
        return;
    }
    listing->virtual_name = first;
    add_virtual_name(listing, folder);
    snprintf(start, sizeof start, BYTES_FMT "/", BYTES_ARG(folder));
    virtual_names_with_unsure(listing->txn, &record, bytes_of_string(start + first.size + 1),
                              virtual_visit, listing);
}

/* --- the index -------------------------------------------------------------------------------- */

/* Charts of different repositories are different charts, whatever they call themselves: where a
 * name is ambiguous, each is listed by its path. A remote's chart is left out if its path is the
 * name of a local one, which those who install that name expect. */
static json_t *entries_of(const struct listing *listing)
{
    json_t *entries = json_object(), *paths, *versions;
    const char *name;

    json_object_foreach(listing->found, name, paths)
    {
        if (json_object_size(paths) > 1) {
            json_object_update(entries, paths);
        } else if (json_object_get(entries, name) == NULL) {
            json_object_set(entries, name, json_object_iter_value(json_object_iter(paths)));
        }
    }
    json_object_foreach(listing->of_remotes, name, versions)
    {
        if (json_object_get(listing->reserved, name) == NULL &&
            json_object_get(entries, name) == NULL) {
            json_object_set(entries, name, versions);
        }
    }
    return entries;
}

/* Helm sends its login with the first request. Other programs may wait for a 401, and must not take
 * the public charts for the whole index. */
static bool may_hold_back_login(const struct exchange *exchange)
{
    return anonymous_is_visitor(exchange) &&
           !bytes_starts_with(exchange_header(exchange, "User-Agent"), BYTES_LITERAL("Helm/"));
}

/* folder empty: all repositories. Appends the names that only the remotes can settle to unsure. If
 * there are any and may_ask is set, this only collects them, and returns NULL. The index is
 * empty if the caller needs a login for it. */
static json_t *index_json(struct api_call *call, struct bytes folder, bool may_ask, json_t *unsure)
{
    struct listing listing = {.exchange = call->exchange,
                              .txn = call->txn,
                              .folder = folder,
                              .found = json_object(),
                              .of_remotes = json_object(),
                              .reserved = json_object(),
                              .unsure = unsure,
                              .may_ask = may_ask,
                              .must_be_whole = may_hold_back_login(call->exchange)};
    struct bytes name;
    json_t *entries;

    exchange_view_access(call->exchange, call->txn, &listing.access);
    add_virtual(&listing);
    REPOSITORY_FOR_EACH_UNDER (name, call->txn, folder) {
        bool is_in = folder.size == 0 || name.size == folder.size || name.data[folder.size] == '/';

        if (is_in) {
            add_repository(&listing, name, name, false);
        }
        if (listing.n == CHARTS_MAX || listing.needs_login) {
            break;
        }
    }
    entries = listing.needs_login           ? json_object()
              : waits_for_remotes(&listing) ? NULL
                                            : entries_of(&listing);
    json_decref(listing.found);
    json_decref(listing.of_remotes);
    json_decref(listing.reserved);
    if (entries == NULL) {
        return NULL;
    }
    return json_pack("{s:s, s:o, s:o}", "apiVersion", "v1", "generated",
                     stamp_json(call->txn, catalog_last_stamp(call->txn)), "entries", entries);
}

/* The route has resolved the folder as if it were a repository's name. That is right only for the
 * old name or the short name of a repository that exists. */
static struct bytes folder_of(const struct api_call *call)
{
    bool is_repository = call->name.size > 0 && exchange_virtual(call->exchange) == VIRTUAL_NONE &&
                         catalog_repository_exists(call->txn, call->name) == OK;

    return is_repository ? call->name : exchange_named(call->exchange);
}

static enum error write_index(struct api_call *call, const json_t *index)
{
    struct buffer json;
    bool fits;

    buffer_init(&json, INDEX_MAX);
    json_write(&json, index);
    call->content_type = "application/yaml";
    buffer_init(&call->content, INDEX_MAX);
    controls_escape(&call->content, buffer_view(&json)); /* JSON allows some that YAML does not. */
    fits = buffer_status(&json) == OK && buffer_status(&call->content) == OK;
    buffer_release(&json);
    return fits ? OK
                : fail(call->why, ERROR_INVALID,
                       "there are too many charts for one index: specify a folder, as in "
                       "/helm/team/charts/index.yaml");
}

static void settled_cb(void *call)
{
    api_resume_view(call);
}

static void ask_remotes(struct api_call *call)
{
    json_t **asked = call->state;

    names_settle_list(call->exchange, *asked, settled_cb, call);
}

/* Promotions and renames add names without asking the remotes, and Helm pulls no chart that is not
 * listed. So the index asks, once for each request, and leaves out what is undecided after that. */
enum error charts_get(struct api_call *call)
{
    json_t **asked = call->state, *unsure = json_array();
    json_t *index = index_json(call, folder_of(call), *asked == NULL, unsure);
    enum error error = OK;

    if (index == NULL) {
        *asked = json_incref(unsure);
        call->wait = ask_remotes;
    } else if (anonymous_is_visitor(call->exchange) &&
               json_object_size(json_object_get(index, "entries")) == 0) {
        /* The same answer for private and absent folders, so that it reveals no names. */
        error = fail(call->why, ERROR_UNAUTHORIZED,
                     "this index needs a login: log in, or specify a folder that has only public "
                     "charts, as in /helm/public/charts/index.yaml");
    } else {
        error = write_index(call, index);
    }
    json_decref(unsure);
    json_decref(index);
    return error;
}

void charts_release(void *state)
{
    json_decref(*(json_t **)state);
}
