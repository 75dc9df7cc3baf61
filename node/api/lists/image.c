#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/api/image_digest.h"
#include "node/api/lists/artifact_files.h"
#include "node/api/lists/image_differences.h"
#include "node/api/lists/image_view.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/content/manifest_load.h"
#include "node/content/memory_claim.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* GET /repositories/{name}/images/{digest}: the catalog's facts, then the config of the image and
 * of the one it is compared with, and for an artifact the names of its files. What no node can
 * provide now is left out. At last the vulnerabilities, whose blobs may have to be loaded. */

struct request {
    struct exchange *exchange;
    struct image_view images[2]; /* The image, and the one it is compared with. */
    struct pullable configs[2];  /* Theirs; algorithm 0: none to show. */
    size_t n, next;
    bool wants_files; /* The first one is an artifact whose manifest was not loaded yet. */
    struct manifest_load load;
    struct digest digest;       /* The digest of the first image. */
    struct scan_reader *reader; /* NULL: its vulnerabilities were not asked for. */
    struct buffer text;         /* The answer with vulnerabilities. */
    bool is_stale;              /* It asks for a page of other reports. */
};

static void request_free(void *data)
{
    struct request *request = data;

    for (size_t i = 0; i < request->n; i++) {
        image_view_release(&request->images[i]);
    }
    scan_reader_close(request->reader);
    buffer_release(&request->text);
    free(request);
}

/* --- finding the image ------------------------------------------------------------------------ */

/* The config is shown only if the image and the config could be pulled. */
static void find_config(struct request *request, struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest)
{
    struct worker *worker = exchange_worker(request->exchange);
    const struct digest *config = &request->images[request->n].config;
    struct pullable found;

    if (config->algorithm != 0 &&
        pullable_find(worker, txn, repository, PULLABLE_MANIFEST, digest, &found, NULL) == OK &&
        pullable_find(worker, txn, repository, PULLABLE_BLOB, config, &found, NULL) == OK) {
        request->configs[request->n] = found;
    }
}

/* The platform requested by the client; for the previous image, the platform shown of the current
 * one. */
static struct bytes wanted_platform(const struct request *request)
{
    struct bytes platform;

    if (request->n > 0) {
        return json_member_bytes(request->images[0].document, "platform");
    }
    return exchange_query(request->exchange, "platform", 0, &platform) ? platform : BYTES_NONE;
}

static enum error add_image(struct request *request, struct catalog_txn *txn,
                            struct bytes repository, struct bytes name, struct reason *why)
{
    struct image_view *view = &request->images[request->n];
    struct bytes platform = wanted_platform(request);
    struct access_view access;
    struct digest digest;
    enum error error = image_digest_find(txn, repository, name, &digest);

    if (error == OK) {
        error = image_view_make(txn, repository, &digest, platform, view, why);
    }
    if (error == ERROR_NOT_FOUND &&
        request->n > 0) { /* Not for this platform: compare its first one. */
        error = image_view_make(txn, repository, &digest, BYTES_NONE, view, why);
    }
    if (error == OK) {
        find_config(request, txn, repository, &digest);
        exchange_view_access(request->exchange, txn, &access);
        json_object_set_new(
            view->document, "version",
            image_version_json(&(struct tags_view){txn, &access, repository}, &digest));
        if (request->n == 0) {
            request->digest = digest;
            request->wants_files =
                strcmp(json_member_string(view->document, "kind"), ARTIFACT_IMAGE) != 0;
        }
        request->n++;
    }
    return error;
}

/* The image named by ?compare=: a digest or a tag of this repository, or REPOSITORY@DIGEST. */
struct before {
    struct bytes repository, name; /* name empty: no comparison. */
};

/* Call before the transaction is opened: resolving repository names uses another one. */
static struct before read_before(struct exchange *exchange)
{
    struct before before = {exchange_parameter(exchange, "name"), BYTES_NONE};
    ptrdiff_t at;

    if (!exchange_query(exchange, "compare", 0, &before.name)) {
        before.name = BYTES_NONE;
        return before;
    }
    at = bytes_find(before.name, '@');
    if (at >= 0) {
        before.repository = exchange_repository(exchange, bytes_slice(before.name, 0, (size_t)at));
        before.name = bytes_slice(before.name, (size_t)at + 1, before.name.size);
    }
    return before;
}

static enum error add_before(struct request *request, struct catalog_txn *txn,
                             const struct before *before, struct reason *why)
{
    if (before->name.size == 0) {
        return OK;
    }
    if (!exchange_may_in(request->exchange, txn, ACTION_PULL, before->repository)) {
        return ERROR_REPOSITORY_UNKNOWN; /* Same answer as for an unknown repository. */
    }
    return add_image(request, txn, before->repository, before->name, why);
}

/* --- the answer ------------------------------------------------------------------------------- */

static json_t *take_document(struct request *request)
{
    json_t *document = request->images[0].document;

    if (request->n == 2) {
        json_object_set_new(document, "differences",
                            image_differences(request->images[1].document, document));
    }
    request->images[0].document = NULL;
    return document;
}

constexpr int TREE_PER_BYTE =
    16; /* Roughly, for the findings and the answer that was made of them. */

/* This runs in the background, because an image can have tens of thousands of findings. */
static void add_vulnerabilities(struct exchange *exchange)
{
    struct request *request = exchange_data(exchange);
    struct catalog_txn txn;
    struct image_scan scan = {.txn = &txn,
                              .repository = exchange_parameter(exchange, "name"),
                              .source = scan_reader_source(request->reader),
                              .now_ms = agreed_time_ms(exchange_worker(exchange)),
                              .has_list = query_is(exchange, "vulnerabilities", "list"),
                              .doubts_unverified = true,
                              .is_paged = true,
                              .has_advisories = query_is(exchange, "advisories", "true")};
    struct pipeline *pipeline = NULL;

    if (!exchange_query(exchange, "last", 0, &scan.last)) {
        scan.last = BYTES_NONE;
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    (void)repository_stage(&txn, scan.repository, &pipeline);
    scan.pipeline = pipeline;
    json_object_set_new(request->images[0].document, "vulnerabilities",
                        image_scan_json(&scan, &request->digest));
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    request->is_stale = scan.is_stale;
    if (scan_reader_lacks(request->reader)) {
        /* The loop would otherwise free these rows if the client leaves. */
        json_object_del(request->images[0].document, "vulnerabilities");
    } else {
        response_write_json(exchange, take_document(request), &request->text);
        scan_reader_forget(request->reader);
        memory_give_back(request->text.size * TREE_PER_BYTE);
    }
}

static void start_vulnerabilities(void *data);

static void vulnerabilities_done(struct exchange *exchange)
{
    struct request *request = exchange_data(exchange);

    if (scan_reader_lacks(request->reader)) {
        exchange_hold(exchange);
        scan_reader_load(request->reader, start_vulnerabilities, request);
    } else if (request->is_stale) {
        struct reason why;

        exchange_fail(exchange,
                      fail(&why, ERROR_INVALID,
                           "last is not a position in the image's present findings, which may have "
                           "changed since the previous page: try again from the start"),
                      &why);
    } else {
        exchange_answer_json_text(exchange, 200, &request->text);
    }
}

/* Releases the exchange, which was held while blobs were loaded. */
static void start_vulnerabilities(void *data)
{
    struct exchange *exchange = ((struct request *)data)->exchange;

    exchange_in_background(exchange, add_vulnerabilities, vulnerabilities_done);
    exchange_release(exchange);
}

/* --- configs ---------------------------------------------------------------------------------- */

static void load_next(struct request *request);

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;

    if (error == OK) {
        image_view_add_config(&request->images[request->next], content);
    }
    request->next++;
    load_next(request);
}

static void manifest_loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;

    if (error == OK) {
        artifact_files_name(content, json_object_get(request->images[0].document, "layers"));
    }
    load_next(request);
}

static void load_next(struct request *request)
{
    struct exchange *exchange = request->exchange;

    request->load.data = request;
    if (request->wants_files) {
        request->wants_files = false;
        manifest_load_start(exchange_worker(exchange), &request->load,
                            exchange_parameter(exchange, "name"), &request->digest,
                            manifest_loaded_cb);
        return;
    }
    while (request->next < request->n && request->configs[request->next].digest.algorithm == 0) {
        request->next++;
    }
    if (request->next < request->n) {
        pullable_load_start(exchange_worker(exchange), &request->load,
                            &request->configs[request->next], IMAGE_CONFIG_MAX, loaded_cb);
        return;
    }
    /* Only on request, since it reads every report. */
    if (query_is(exchange, "vulnerabilities", "list") ||
        query_is(exchange, "vulnerabilities", "counts")) {
        request->reader = scan_reader_open(exchange_worker(exchange));
        scan_reader_serve(request->reader, exchange);
        start_vulnerabilities(request);
    } else {
        exchange_answer_json(exchange, 200, take_document(request));
        exchange_release(exchange);
    }
}

static void answer(struct exchange *exchange)
{
    struct request *request = memory_zero(sizeof *request);
    struct before before = read_before(exchange);
    struct reason why = {""};
    struct catalog_txn txn;
    enum error error;

    request->exchange = exchange;
    exchange_set_data(exchange, request, request_free);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = add_image(request, &txn, exchange_parameter(exchange, "name"),
                      exchange_parameter(exchange, "digest"), &why);
    if (error == OK) {
        error = add_before(request, &txn, &before, &why);
    }
    catalog_read_end(&txn);
    if (error != OK) {
        exchange_fail(exchange, error, why.text[0] != '\0' ? &why : NULL);
        return;
    }
    exchange_hold(exchange);
    load_next(request);
}

void image_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
