#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/lists/artifact_files.h"
#include "node/api/lists/chart_files.h"
#include "node/api/lists/featured.h"
#include "node/api/lists/markdown.h"
#include "node/api/lists/page.h"
#include "node/api/lists/readme_cache.h"
#include "node/api/lists/tagged.h"
#include "node/content/background_read.h"
#include "node/content/manifest_load.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/response.h"
#include "promotion/record/attachment.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* GET /repositories/{name}/readme: the text that is attached to the featured image (featured.h), or
 * else packed in it if it is a Helm chart or another artifact. Otherwise the text attached to the
 * newest image that has one, so that a push without it does not hide it, or else the featured
 * image's description. With ?digest=, only that image is asked. */

constexpr unsigned IMAGES_MAX = 100;    /* The newest tags, whose images are asked. */
constexpr unsigned EXAMINED_MAX = 5000; /* Tags and referrers. */

/* Decoding may remove bytes, so a description keeps a few more than can be shown. */
constexpr size_t DESCRIPTION_MAX = MARKDOWN_TEXT_MAX + 1024;
constexpr unsigned GROWTH = 2; /* The parser has its own limit, and the cached result is small. */

/* From worst to best. */
enum format { FORMAT_NONE, FORMAT_PLAIN, FORMAT_MARKDOWN };

struct request {
    struct exchange *exchange;
    json_t *source;                   /* NULL: nothing was found. */
    struct pullable file;             /* The file of an attached README. */
    enum format format;               /* The file's format; FORMAT_NONE: there is no file. */
    struct buffer text;               /* The description. */
    struct reason attachment_problem; /* Why a README was passed over; empty if none was. */
    /* What is packed in the first image is tried before the file and the text above. */
    json_t *packed_source;  /* NULL: there is nothing to try, or no longer. */
    struct pullable packed; /* A chart's archive, or else the artifact's manifest. */
    bool is_chart;
    struct manifest_load load;
    struct reason chart_problem; /* Why its README could not be read; empty if there is none. */
    /* The content that is being read. */
    struct digest digest;
    enum readme_kind kind;
    struct background_read read;
    bool is_cached;
    struct readme readme;
};

static void request_free(void *data)
{
    struct request *request = data;

    json_decref(request->source);
    json_decref(request->packed_source);
    buffer_release(&request->text);
    buffer_release(&request->readme.json);
    free(request);
}

/* --- finding it ------------------------------------------------------------------------------- */

struct search {
    struct request *request;
    struct catalog_txn *txn;
    struct bytes repository;
    unsigned n_examined, n_images;
};

static bool may_pull(const struct search *search, enum pullable_kind kind,
                     const struct digest *digest, struct pullable *out)
{
    return pullable_find(exchange_worker(search->request->exchange), search->txn,
                         search->repository, kind, digest, out, NULL) == OK;
}

static enum format format_of(struct bytes type)
{
    if (text_contains(type, BYTES_LITERAL("markdown")) ||
        text_contains(type, BYTES_LITERAL("readme"))) {
        return FORMAT_MARKDOWN;
    }
    return bytes_equal_string(type, "text/plain") ? FORMAT_PLAIN : FORMAT_NONE;
}

/* An attachment's first layer. */
static bool find_file(const struct search *search, const struct digest *attachment,
                      struct pullable *out)
{
    struct pullable found;
    struct reference reference;

    if (!may_pull(search, PULLABLE_MANIFEST, attachment, &found)) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &found.manifest) {
        if (reference.kind == REFERENCE_LAYER) {
            return may_pull(search, PULLABLE_BLOB, &reference.digest, out);
        }
    }
    return false;
}

static json_t *source_json(struct bytes tag, const struct digest *image,
                           const struct digest *attachment)
{
    return json_pack("{s:o, s:o, s:o}", "tag", json_of_text_or_null(tag), "digest",
                     json_of_digest(image), "attachment",
                     attachment != NULL ? json_of_digest(attachment) : json_null());
}

static void set_source(struct request *request, struct bytes tag, const struct digest *image,
                       const struct digest *attachment)
{
    json_decref(request->source);
    request->source = source_json(tag, image, attachment);
}

struct rank {
    enum format format;
    uint64_t since_ms;
};

static bool is_better(struct rank a, struct rank b)
{
    return a.format != b.format ? a.format > b.format : a.since_ms > b.since_ms;
}

/* If several READMEs are attached, take the newest one in the best format. */
static void find_attached(struct search *search, struct bytes tag, const struct digest *image)
{
    struct request *request = search->request;
    struct rank best = {FORMAT_NONE, 0}, too_large = best;
    struct manifest_record manifest;
    struct digest digest;

    REFERRER_FOR_EACH (digest, manifest, search->txn, search->repository, image) {
        struct rank rank = {format_of(manifest.artifact_type), manifest.since_ms};
        struct pullable file;

        if (++search->n_examined > EXAMINED_MAX) {
            break;
        }
        if (rank.format == FORMAT_NONE || !is_better(rank, best) ||
            !find_file(search, &digest, &file)) {
            continue;
        }
        if (file.blob.size > README_FILE_MAX) {
            too_large = is_better(rank, too_large) ? rank : too_large;
        } else {
            best = rank;
            request->file = file;
            request->format = rank.format;
            set_source(request, tag, image, &digest);
        }
    }
    if (is_better(too_large, best) && request->attachment_problem.text[0] == '\0') {
        reason_set(
            &request->attachment_problem,
            "the README that is attached to " BYTES_FMT " is larger than the limit of %zu MiB",
            BYTES_ARG(tag.size > 0 ? tag : BYTES_LITERAL("this image")), README_FILE_MAX >> 20);
    }
}

static void find_description(struct search *search, struct bytes tag, const struct digest *image)
{
    json_t *description = image_description(search->txn, search->repository, image, SIZE_MAX);

    if (description != NULL) {
        buffer_append(&search->request->text,
                      bytes_slice(json_bytes(description), 0, DESCRIPTION_MAX));
        set_source(search->request, tag, image, NULL);
        json_decref(description);
    }
}

static void find_packed(struct search *search, struct bytes tag, const struct pullable *image)
{
    struct request *request = search->request;
    const char *kind = artifact_kind_name(search->txn, search->repository, &image->digest);

    request->is_chart = strcmp(kind, "chart") == 0;
    request->packed = *image;
    if (request->is_chart ? chart_archive_find(exchange_worker(request->exchange), search->txn,
                                               search->repository, &image->manifest,
                                               &request->packed, &request->chart_problem) == OK
                          : strcmp(kind, ARTIFACT_IMAGE) != 0) {
        request->packed_source = source_json(tag, &image->digest, NULL);
        json_object_set_new(request->packed_source, "is_packed", json_true());
    }
}

/* tag: empty if the image was requested by its digest. */
static void ask_image(struct search *search, struct bytes tag, const struct digest *digest)
{
    struct pullable image;

    if (!may_pull(search, PULLABLE_MANIFEST, digest, &image)) {
        return;
    }
    if (search->n_images++ == 0) {
        find_description(search, tag, digest);
    }
    find_attached(search, tag, digest);
    if (search->n_images == 1 && search->request->format == FORMAT_NONE) {
        find_packed(search, tag, &image);
    }
}

static void ask_tag(struct search *search, struct bytes name)
{
    struct tag_record tag;

    if (name.size > 0 && !attachment_tag_is(name) &&
        catalog_tag(search->txn, search->repository, name, &tag) == OK) {
        ask_image(search, name, &tag.digest);
    }
}

static void ask_repository(struct search *search)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct bytes featured =
        featured_tag(exchange_worker(search->request->exchange), search->txn, search->repository);
    struct newest_place place;

    ask_tag(search, featured);
    NEWEST_TAG_FOR_EACH (place, search->txn, search->repository, &start) {
        if (++search->n_examined > EXAMINED_MAX || search->n_images == IMAGES_MAX ||
            search->request->format != FORMAT_NONE) {
            return;
        }
        if (!bytes_equal(place.name, featured)) {
            ask_tag(search, place.name);
        }
    }
}

static enum error find(struct search *search, struct reason *why)
{
    struct manifest_record manifest;
    struct digest digest;
    struct bytes wanted;

    if (catalog_repository_exists(search->txn, search->repository) != OK) {
        return ERROR_REPOSITORY_UNKNOWN;
    }
    if (!exchange_query(search->request->exchange, "digest", 0, &wanted)) {
        ask_repository(search);
        return OK;
    }
    if (digest_parse(wanted, &digest) != OK) {
        return fail(why, ERROR_INVALID, "digest must be the whole digest of an image");
    }
    if (catalog_manifest(search->txn, search->repository, &digest, &manifest) != OK) {
        return ERROR_MANIFEST_UNKNOWN;
    }
    ask_image(search, BYTES_NONE, &digest);
    return OK;
}

/* --- reading it ------------------------------------------------------------------------------- */

static void write_problem(struct buffer *out, const char *key, const struct reason *problem)
{
    if (problem->text[0] != '\0') {
        buffer_print(out, "\"%s\":", key);
        json_escape(out, bytes_of_string(problem->text));
        buffer_append_byte(out, ',');
    }
}

/* Responds with the members of the JSON object `document`, and with those of this request. */
static void respond(const struct request *request, const json_t *source, struct bytes document)
{
    struct buffer body;

    buffer_init(&body, README_CACHE_BYTES);
    buffer_append_byte(&body, '{');
    write_problem(&body, "attachment_problem", &request->attachment_problem);
    write_problem(&body, "chart_problem", &request->chart_problem);
    buffer_append_string(&body, "\"source\":");
    json_write(&body, source);
    buffer_append_byte(&body, ',');
    buffer_append(&body, bytes_slice(document, 1, document.size));
    exchange_answer_json_text(request->exchange, 200, &body);
    buffer_release(&body);
    exchange_release(request->exchange);
}

static void read_found(struct request *request);

static void use_readme(struct request *request)
{
    struct bytes document = buffer_view(&request->readme.json);

    if (request->packed_source == NULL) {
        respond(request, request->source, document);
    } else if (document.size > 0) {
        respond(request, request->packed_source, document);
    } else {
        *(request->is_chart ? &request->chart_problem : &request->attachment_problem) =
            request->readme.problem;
        buffer_release(&request->readme.json);
        read_found(request);
    }
}

/* Another request may have read the same content while this one waited. */
static bool is_needed(struct background_read *read)
{
    struct request *request = read->data;

    request->is_cached = readme_cache_find(&request->digest, request->kind, &request->readme);
    return !request->is_cached && !exchange_is_gone(request->exchange);
}

static void read_run(struct background_read *read, struct buffer *content)
{
    struct request *request = read->data;

    readme_make(&request->digest, request->kind, buffer_view(content), &request->readme);
}

static void read_done(struct background_read *read, enum error error)
{
    struct request *request = read->data;

    if (error == OK || request->is_cached) {
        use_readme(request);
        return;
    }
    if (error == ERROR_BUSY) {
        exchange_fail_busy(request->exchange);
    } else if (error != ERROR_CANCELED) {
        exchange_fail(request->exchange, error, NULL);
    }
    exchange_release(request->exchange);
}

/* Reads the blob, or the description if blob is NULL. */
static void read_content(struct request *request, enum readme_kind kind,
                         const struct pullable *blob)
{
    struct worker *worker = exchange_worker(request->exchange);

    request->kind = kind;
    request->is_cached = false;
    if (blob != NULL) {
        request->digest = blob->digest;
    } else {
        digest_of(DIGEST_SHA256, buffer_view(&request->text), &request->digest);
    }
    if (readme_cache_find(&request->digest, kind, &request->readme)) {
        use_readme(request);
    } else if (blob != NULL) {
        background_read_start(worker, &request->read, &blob->digest,
                              kind == README_CHART ? CHART_ARCHIVE_MAX : README_FILE_MAX);
    } else {
        background_read_text(worker, &request->read, &request->text);
    }
}

static void read_found(struct request *request)
{
    json_decref(request->packed_source);
    request->packed_source = NULL;
    if (request->format != FORMAT_NONE) {
        read_content(request, request->format == FORMAT_PLAIN ? README_PLAIN : README_MARKDOWN,
                     &request->file);
    } else if (request->text.size > 0) {
        read_content(request, README_MARKDOWN, NULL);
    } else {
        respond(request, request->source,
                BYTES_LITERAL("{\"is_cut\":false,\"text\":\"\",\"tree\":[]}"));
    }
}

static bool find_layer(struct request *request, const struct digest *digest, struct pullable *out)
{
    struct catalog_txn txn;
    const struct search search = {request, &txn, exchange_parameter(request->exchange, "name")};
    bool is_found;

    catalog_read(exchange_worker(request->exchange)->catalog, &txn);
    is_found = may_pull(&search, PULLABLE_BLOB, digest, out);
    catalog_read_end(&txn);
    if (is_found && out->blob.size > README_FILE_MAX) {
        reason_set(&request->attachment_problem, "README.md is larger than the limit of %zu MiB",
                   README_FILE_MAX >> 20);
        return false;
    }
    return is_found;
}

static void manifest_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;
    struct pullable layer;
    struct digest digest;
    bool is_archive;

    if (error != OK) {
        exchange_fail(request->exchange, error, NULL);
        exchange_release(request->exchange);
    } else if (artifact_files_find_readme(content, &digest, &is_archive) &&
               find_layer(request, &digest, &layer)) {
        read_content(request, is_archive ? README_ARCHIVE : README_MARKDOWN, &layer);
    } else {
        read_found(request);
    }
}

static void answer(struct exchange *exchange)
{
    struct request *request = memory_zero(sizeof *request);
    struct worker *worker = exchange_worker(exchange);
    struct catalog_txn txn;
    struct search search = {request, &txn, exchange_parameter(exchange, "name")};
    struct reason why = {};
    enum error error;

    request->exchange = exchange;
    request->read = (struct background_read){.data = request,
                                             .client = exchange_background_client(exchange),
                                             .growth = GROWTH,
                                             .is_needed = is_needed,
                                             .run = read_run,
                                             .done = read_done};
    buffer_init(&request->text, DESCRIPTION_MAX);
    exchange_set_data(exchange, request, request_free);
    catalog_read(worker->catalog, &txn);
    error = find(&search, &why);
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail(exchange, error, why.text[0] != '\0' ? &why : NULL);
        return;
    }
    if (request->source == NULL) {
        request->source = json_null();
    }
    exchange_hold(exchange);
    if (request->packed_source == NULL) {
        read_found(request);
    } else if (request->is_chart) {
        read_content(request, README_CHART, &request->packed);
    } else {
        request->load.data = request;
        pullable_load_start(worker, &request->load, &request->packed, MANIFEST_SIZE_MAX,
                            manifest_loaded_cb);
    }
}

void readme_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
