#include "node/api/lists/sbom.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/api/image_digest.h"
#include "node/api/operation.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "promotion/record/image_walk.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/scans/scans.h"

constexpr int CHOICES_MAX = 300; /* Bytes of names in a message. */

/* The search for the one platform, and then for the one scanner, that a request means. */
struct choice {
    struct bytes wanted; /* Empty: any. */
    struct buffer names; /* All candidates, for a message. */
    size_t n;            /* The candidates that match. */
    struct digest digest;
};

static void choice_begin(struct choice *choice, const struct api_call *call, const char *key)
{
    *choice = (struct choice){.wanted = api_query(call, key)};
    buffer_init(&choice->names, CHOICES_MAX);
}

static void choice_offer(struct choice *choice, struct bytes name, const struct digest *digest)
{
    buffer_print(&choice->names, "%s" BYTES_FMT, choice->names.size > 0 ? ", " : "",
                 BYTES_ARG(name));
    if (choice->wanted.size == 0 || bytes_equal(choice->wanted, name)) {
        choice->n++;
        choice->digest = *digest;
    }
}

static void offer_platform(void *data, const struct image_manifest *manifest)
{
    struct choice *choice = data;

    /* An index may list one image twice. */
    if (!manifest->is_index && !image_is_attestation(manifest) &&
        !digest_equal(manifest->digest, &choice->digest)) {
        choice_offer(choice, bytes_of_string(manifest->platform), manifest->digest);
    }
}

/* Replaces the digest of an index by that of the wanted platform. */
static enum error find_platform(struct api_call *call, struct bytes repository,
                                struct digest *image)
{
    struct choice choice;
    enum error error = OK;

    choice_begin(&choice, call, "platform");
    if (!image_walk_present(call->txn, repository, image, offer_platform, &choice)) {
        error = fail(call->why, ERROR_NOT_FOUND,
                     "the repository does not have this image, or all of it");
    } else if (choice.n > 1) {
        error = fail(call->why, ERROR_INVALID,
                     "the index has several images (%s): specify one with --platform, or by its "
                     "digest",
                     buffer_string(&choice.names));
    } else if (choice.n == 0 && choice.names.size == 0) {
        error = fail(call->why, ERROR_NOT_FOUND,
                     "this is not an index with platforms to choose from: omit --platform");
    } else if (choice.n == 0) {
        error = fail(call->why, ERROR_NOT_FOUND, "the image does not have this platform; it has %s",
                     buffer_string(&choice.names));
    }
    *image = choice.digest;
    buffer_release(&choice.names);
    return error;
}

/* The scanners without a list count, too: the result must not depend on which was faster. */
static enum error find_list(struct api_call *call, const struct digest *image, struct digest *list)
{
    static const struct digest none;
    struct scan_record row;
    struct choice choice;
    enum error error = OK;

    choice_begin(&choice, call, "scanner");
    SCAN_FOR_EACH(row, call->txn, image)
    {
        choice_offer(&choice, row.scanner, row.has_result ? &row.result.package_list : &none);
    }
    if (choice.n > 1) {
        error = fail(call->why, ERROR_INVALID,
                     "several scanners have scanned the image (%s): specify one with --scanner",
                     buffer_string(&choice.names));
    } else if (choice.n == 0 && choice.names.size > 0) {
        error = fail(call->why, ERROR_NOT_FOUND,
                     "this scanner has not scanned the image, unlike %s",
                     buffer_string(&choice.names));
    }
    *list = choice.digest;
    buffer_release(&choice.names);
    return error;
}

static bool is_needed(struct background_read *read)
{
    return !exchange_is_abandoned(((struct api_call *)read->data)->exchange);
}

static void take_list(struct background_read *read, struct buffer *content)
{
    struct api_call *call = read->data;

    call->content_type = "application/gzip";
    call->content = *content;
    *content = (struct buffer){};
}

static void loaded_cb(struct background_read *read, enum error error)
{
    struct api_call *call = read->data;
    struct sbom_state *state = call->state;

    if (error == ERROR_BUSY) {
        exchange_fail_busy(call->exchange);
    }
    state->is_loaded = true; /* Without content, the view tells the client to try again. */
    api_resume_view(call);
}

/* blob_serve() would let clients cache the list for ever, but a new scan replaces it. */
static void load_list(struct api_call *call)
{
    struct sbom_state *state = call->state;

    state->read = (struct background_read){.data = call,
                                           .client = exchange_background_client(call->exchange),
                                           .is_required = true,
                                           .growth = 2, /* The response has a copy. */
                                           .is_needed = is_needed,
                                           .run = take_list,
                                           .done = loaded_cb};
    background_read_start(call->worker, &state->read, &state->list, SCAN_REPORT_MAX);
}

enum error sbom_get(struct api_call *call)
{
    struct exchange *exchange = call->exchange;
    struct bytes repository = exchange_parameter(exchange, "name");
    struct sbom_state *state = call->state;
    struct digest image;
    enum error error;

    if (state->is_loaded) {
        return call->content_type != NULL
                   ? OK
                   : fail(call->why, ERROR_UNAVAILABLE,
                          "no node can provide the package list now: try again, or replace it with "
                          "`caisson scan run`");
    }
    error =
        image_digest_find(call->txn, repository, exchange_parameter(exchange, "digest"), &image);
    error = error != OK ? error : find_platform(call, repository, &image);
    error = error != OK ? error : find_list(call, &image, &state->list);
    if (error == OK && state->list.algorithm == 0) {
        return fail(call->why, ERROR_NOT_FOUND,
                    "no package list is stored for this image: scan it with `caisson scan run`");
    }
    call->wait = error == OK ? load_list : NULL;
    return error;
}
