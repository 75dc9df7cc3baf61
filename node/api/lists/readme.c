#include "node/api/lists/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/pool.h"
#include "node/api/lists/chart_readme.h"
#include "node/api/lists/markdown.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/content/manifest_load.h"
#include "node/core/worker.h"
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

/* GET /repositories/{name}/readme: the text attached to the newest image that has one, so that a
 * push without it does not hide it; otherwise the newest image's description. If the newest image
 * is a Helm chart without such an attachment, the README that is packed in it comes first. */

#define FILE_MAX     ((size_t)1024 * 1024)
#define IMAGES_MAX   100u  /* The newest tags, whose images are asked. */
#define EXAMINED_MAX 5000u /* Tags and referrers. */

/* From worst to best. */
enum format { FORMAT_NONE, FORMAT_PLAIN, FORMAT_MARKDOWN };

struct request {
    struct exchange *exchange;
    json_t *source;       /* NULL: nothing was found. */
    struct pullable file; /* Of an attachment. */
    enum format format;   /* Of the file; FORMAT_NONE: there is none. */
    struct buffer text;
    /* The archive of the newest chart is tried before the file and the text above. */
    json_t *chart_source; /* NULL: there is no archive to try. */
    struct pullable chart;
    struct buffer archive;
    struct reason chart_problem; /* Why its README could not be read; empty if there is none. */
    json_t *document;
    struct manifest_load load;
    struct pool_work work;
};

static void request_free(void *data)
{
    struct request *request = data;

    json_decref(request->source);
    json_decref(request->chart_source);
    buffer_release(&request->text);
    buffer_release(&request->archive);
    free(request);
}

/* --- finding it ------------------------------------------------------------------------------- */

struct search {
    struct request *request;
    struct catalog_txn *txn;
    struct bytes repository;
    unsigned n_examined;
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
            return may_pull(search, PULLABLE_BLOB, &reference.digest, out) &&
                   out->blob.size <= FILE_MAX;
        }
    }
    return false;
}

static json_t *source_json(struct bytes tag, const struct digest *image,
                           const struct digest *attachment)
{
    return json_pack("{s:o, s:o, s:o}", "tag", json_of_text(tag), "digest", json_of_digest(image),
                     "attachment", attachment != NULL ? json_of_digest(attachment) : json_null());
}

static void set_source(struct request *request, struct bytes tag, const struct digest *image,
                       const struct digest *attachment)
{
    json_decref(request->source);
    request->source = source_json(tag, image, attachment);
}

/* Of several, take the newest of the best format. */
static void find_attached(struct search *search, struct bytes tag, const struct digest *image)
{
    struct request *request = search->request;
    struct manifest_record manifest;
    struct digest digest;
    uint64_t since_ms = 0;

    REFERRER_FOR_EACH (digest, manifest, search->txn, search->repository, image) {
        enum format format = format_of(manifest.artifact_type);
        bool is_better = format != request->format ? format > request->format
                                                   : manifest.since_ms > since_ms;
        struct pullable file;

        if (++search->n_examined > EXAMINED_MAX) {
            return;
        }
        if (format != FORMAT_NONE && is_better && find_file(search, &digest, &file)) {
            request->file = file;
            request->format = format;
            since_ms = manifest.since_ms;
            set_source(request, tag, image, &digest);
        }
    }
}

static void find_description(struct search *search, struct bytes tag, const struct digest *image)
{
    json_t *description = image_description(search->txn, search->repository, image, SIZE_MAX);

    if (description != NULL) {
        buffer_append(&search->request->text, json_bytes(description));
        set_source(search->request, tag, image, NULL);
        json_decref(description);
    }
}

/* A chart's provenance file may come before its archive. Manifests that an early release stored
 * have no note on the archive, so the first layer is used for them. */
static bool find_archive(const struct manifest_record *chart, struct digest *out)
{
    uint64_t note = artifact_type_note(BYTES_LITERAL(ARTIFACT_CHART));
    struct reference reference;
    bool is_found = false;

    REFERENCE_FOR_EACH (reference, chart) {
        if (reference.kind == REFERENCE_LAYER && (!is_found || reference.note == note)) {
            *out = reference.digest;
            is_found = true;
        }
    }
    return is_found;
}

static void find_chart(struct search *search, struct bytes tag, const struct pullable *image)
{
    struct request *request = search->request;
    struct digest archive;

    if (!bytes_equal_string(image->manifest.artifact_type, ARTIFACT_CHART) ||
        !find_archive(&image->manifest, &archive)) {
        return;
    }
    if (!may_pull(search, PULLABLE_BLOB, &archive, &request->chart)) {
        (void)fail(&request->chart_problem, ERROR_NOT_FOUND,
                   "the archive of the chart is quarantined or is not stored in this repository");
    } else if (request->chart.blob.size > CHART_ARCHIVE_MAX) {
        (void)fail(&request->chart_problem, ERROR_INVALID, "the chart is larger than %zu MiB",
                   CHART_ARCHIVE_MAX >> 20);
    } else {
        request->chart_source = source_json(tag, &image->digest, NULL);
        json_object_set_new(request->chart_source, "is_packed", json_true());
    }
}

static void find(struct search *search)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct newest_place place;
    unsigned n_images = 0;

    NEWEST_TAG_FOR_EACH (place, search->txn, search->repository, &start) {
        struct tag_record tag;
        struct pullable image;

        if (++search->n_examined > EXAMINED_MAX || n_images == IMAGES_MAX ||
            search->request->format != FORMAT_NONE) {
            return;
        }
        if (attachment_tag_is(place.name) ||
            catalog_tag(search->txn, search->repository, place.name, &tag) != OK ||
            !may_pull(search, PULLABLE_MANIFEST, &tag.digest, &image)) {
            continue;
        }
        if (n_images++ == 0) {
            find_description(search, place.name, &tag.digest);
        }
        find_attached(search, place.name, &tag.digest);
        if (n_images == 1 && search->request->format == FORMAT_NONE) {
            find_chart(search, place.name, &image);
        }
    }
}

/* --- reading it ------------------------------------------------------------------------------- */

static void parse_work(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);

    plain_text_decode(&request->text);
    request->document = markdown_json(buffer_view(&request->text), request->format == FORMAT_PLAIN);
}

static void parsed_cb(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);
    struct exchange *exchange = request->exchange;

    json_object_set(request->document, "source", request->source);
    if (request->chart_problem.text[0] != '\0') {
        json_object_set_new(request->document, "chart_problem",
                            json_of_text(bytes_of_string(request->chart_problem.text)));
    }
    exchange_answer_json(exchange, 200, request->document);
    exchange_release(exchange);
}

static void parse(struct request *request)
{
    pool_start(&exchange_worker(request->exchange)->loop, &request->work, parse_work, parsed_cb);
}

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;
    struct exchange *exchange = request->exchange;

    if (error != OK) {
        exchange_fail(exchange, error, NULL);
        exchange_release(exchange);
        return;
    }
    buffer_clear(&request->text);
    buffer_append(&request->text, content);
    parse(request);
}

static void read_found(struct request *request)
{
    if (request->format != FORMAT_NONE) {
        pullable_load_start(exchange_worker(request->exchange), &request->load, &request->file,
                            FILE_MAX, loaded_cb);
    } else {
        parse(request);
    }
}

/* Sets the document only if the archive has a README. */
static void unpack_work(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);
    struct buffer text;
    bool is_plain = false;

    buffer_init(&text, 2 * FILE_MAX);
    if (chart_readme_read(buffer_view(&request->archive), FILE_MAX, &text, &is_plain,
                          &request->chart_problem) == OK) {
        plain_text_decode(&text);
        request->document = markdown_json(buffer_view(&text), is_plain);
    }
    buffer_release(&text);
}

static void unpacked_cb(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);

    if (request->document == NULL) {
        read_found(request);
        return;
    }
    json_decref(request->source);
    request->source = json_incref(request->chart_source);
    parsed_cb(work);
}

static void chart_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;

    if (error != OK) {
        loaded_cb(load, error, content);
        return;
    }
    buffer_append(&request->archive, content);
    pool_start(&exchange_worker(request->exchange)->loop, &request->work, unpack_work, unpacked_cb);
}

static void answer(struct exchange *exchange)
{
    struct request *request = memory_zero(sizeof *request);
    struct worker *worker = exchange_worker(exchange);
    struct catalog_txn txn;
    struct search search = {request, &txn, exchange_parameter(exchange, "name"), 0};
    enum error error;

    request->exchange = exchange;
    request->load.data = request;
    buffer_init(&request->text, 2 * FILE_MAX); /* UTF-16 may grow as UTF-8. */
    buffer_init(&request->archive, CHART_ARCHIVE_MAX + 1);
    exchange_set_data(exchange, request, request_free);
    catalog_read(worker->catalog, &txn);
    error = catalog_repository_exists(&txn, search.repository);
    find(&search);
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail(exchange, ERROR_REPOSITORY_UNKNOWN, NULL);
        return;
    }
    if (request->source == NULL) {
        request->source = json_null();
    }
    exchange_hold(exchange);
    if (request->chart_source != NULL) {
        pullable_load_start(worker, &request->load, &request->chart, CHART_ARCHIVE_MAX,
                            chart_loaded_cb);
    } else {
        read_found(request);
    }
}

void readme_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
