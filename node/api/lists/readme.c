#include "node/api/lists/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/pool.h"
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
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* GET /repositories/{name}/readme: the text attached to the newest image that has one, so that a
 * push without it does not hide it; otherwise the newest image's description. */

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
    json_t *document;
    struct manifest_load load;
    struct pool_work work;
};

static void request_free(void *data)
{
    struct request *request = data;

    json_decref(request->source);
    buffer_release(&request->text);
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

static void set_source(struct request *request, struct bytes tag, const struct digest *image,
                       const struct digest *attachment)
{
    json_decref(request->source);
    request->source = json_pack("{s:o, s:o, s:o}", "tag", json_of_text(tag), "digest",
                                json_of_digest(image), "attachment",
                                attachment != NULL ? json_of_digest(attachment) : json_null());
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
    if (request->format != FORMAT_NONE) {
        pullable_load_start(worker, &request->load, &request->file, FILE_MAX, loaded_cb);
    } else {
        parse(request);
    }
}

void readme_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
