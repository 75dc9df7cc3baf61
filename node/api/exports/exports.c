#include "node/api/exports/exports.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/exports/signing_keys.h"
#include "node/api/operation.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/envelope.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/remote_name.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/transfers.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

struct image {
    struct bytes repository, tag; /* tag: may be empty. */
    struct digest digest;
};

static enum error image_read(const json_t *object, struct image *out, struct reason *why)
{
    static const char *const members[] = {"repository", "tag", "digest", NULL};
    struct bytes digest = BYTES_NONE;
    enum error error = document_check_members(object, "an image", members, NULL, why);

    *out = (struct image){.repository = BYTES_NONE};
    if (error == OK) {
        error = document_text(object, "an image", "repository", &out->repository, why);
    }
    if (error == OK) {
        error = document_text(object, "an image", "tag", &out->tag, why);
    }
    if (error == OK) {
        error = document_text(object, "an image", "digest", &digest, why);
    }
    if (error == OK && (!repository_name_is_valid(out->repository) ||
                        (out->tag.size > 0 && !tag_is_valid(out->tag)) ||
                        digest_parse(digest, &out->digest) != OK)) {
        error = fail(why, ERROR_INVALID,
                     "each image needs a repository, a digest and, if it is tagged, a tag");
    }
    return error;
}

static enum error check_body(const json_t *body, struct reason *why)
{
    static const char *const members[] = {"images", "platforms", NULL};
    const json_t *images = json_object_get(body, "images"), *object, *platforms;
    enum error error = document_check_members(body, "the export", members, NULL, why);
    struct image image;
    size_t i;

    if (error == OK &&
        (json_array_size(images) == 0 || json_array_size(images) > EXPORT_IMAGES_MAX)) {
        error =
            fail(why, ERROR_INVALID, "images must be a list of 1 to %d images", EXPORT_IMAGES_MAX);
    }
    if (error == OK) {
        error = document_list(body, "the export", "platforms", "platforms", &platforms, why);
    }
    json_array_foreach(images, i, object)
    {
        error = error == OK ? image_read(object, &image, why) : error;
    }
    return error;
}

/* Does the image exist under this name, and may the caller pull it? */
static enum error image_check(struct exchange *exchange, struct catalog_txn *txn,
                              const struct image *image, struct reason *why)
{
    struct bytes repository = exchange_repository(exchange, image->repository);
    enum error error = ERROR_MANIFEST_UNKNOWN;
    struct pullable found;
    struct tag_record tag;

    if (exchange_may_in(exchange, txn, ACTION_PULL, repository) &&
        remote_lets_pull(txn, repository)) {
        error = pullable_find(exchange_worker(exchange), txn, repository, PULLABLE_MANIFEST,
                              &image->digest, &found, why);
    }
    if (error != OK && error != ERROR_DENIED) {
        return fail(why, ERROR_MANIFEST_UNKNOWN,
                    "repository " BYTES_FMT " has no such image, or you may not pull from it",
                    BYTES_ARG(image->repository));
    }
    if (image->tag.size > 0 && (catalog_tag(txn, repository, image->tag, &tag) != OK ||
                                !digest_equal(&tag.digest, &image->digest))) {
        return fail(why, ERROR_CONFLICT, BYTES_FMT ":" BYTES_FMT " now points to another image",
                    BYTES_ARG(image->repository), BYTES_ARG(image->tag));
    }
    return error;
}

/* The tag's place among the newest, for an import to keep. NULL: it has none, or it is unknown. */
static json_t *annotations_of(const struct api_call *call, const struct image *image)
{
    struct bytes repository = exchange_repository(call->exchange, image->repository);
    struct tag_record tag;
    uint64_t time_ms;

    if (catalog_tag(call->txn, repository, image->tag, &tag) != OK) {
        return NULL;
    }
    time_ms = catalog_tag_rank(call->txn, repository, image->tag, &tag).earliest_ms;
    return time_ms == TAG_DATE_UNKNOWN
               ? NULL
               : json_pack("{s:o}", "pushed", stamp_json(call->txn, time_ms));
}

static json_t *subject_of(const struct api_call *call, const struct image *image)
{
    char text[DIGEST_TEXT_MAX];
    json_t *name;

    digest_format(&image->digest, text);
    name = image->tag.size > 0 ? json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(image->repository),
                                              BYTES_ARG(image->tag))
                               : json_sprintf(BYTES_FMT "@%s", BYTES_ARG(image->repository), text);
    return json_pack("{s:o, s:{s:s}, s:o*}", "name", name, "digest",
                     digest_algorithm_name(image->digest.algorithm), strchr(text, ':') + 1,
                     "annotations", annotations_of(call, image));
}

static json_t *statement_of(struct exchange *exchange, json_t *subjects, json_t *platforms)
{
    return json_pack(
        "{s:s, s:o, s:s, s:{s:s, s:o, s:o, s:O*}}", "_type", "https://in-toto.io/Statement/v1",
        "subject", subjects, "predicateType", EXPORT_PREDICATE, "predicate", "cluster",
        exchange_worker(exchange)->self->cluster, "exported", json_of_time(clock_wall_ms()), "by",
        json_of_text(exchange_actor(exchange)), "platforms", platforms);
}

static_assert(EXPORT_IMAGES_MAX <= TRANSFER_ITEMS_MAX, "one record has all images");

static struct bytes repository_of(struct exchange *exchange, const json_t *image)
{
    return exchange_repository(exchange, json_member_bytes(image, "repository"));
}

/* Nobody gets a signed list that is not in the audit trail. */
static void record(struct api_call *call, const json_t *images)
{
    struct exchange *exchange = call->exchange;
    struct bytes names[EXPORT_IMAGES_MAX];
    const struct transfer_note note = {.kind = TRANSFER_EXPORT,
                                       .object = repository_of(exchange, json_array_get(images, 0)),
                                       .items = names,
                                       .n = json_array_size(images)};
    json_t *texts = json_array();

    for (size_t i = 0; i < note.n; i++) {
        const json_t *image = json_array_get(images, i);
        struct bytes repository = repository_of(exchange, image),
                     tag = json_member_bytes(image, "tag");
        json_t *text = json_sprintf(
            BYTES_FMT "%s" BYTES_FMT "@%s", BYTES_ARG(repository), tag.size > 0 ? ":" : "",
            BYTES_ARG(tag.size > 0 ? tag : BYTES_LITERAL("")), json_member_string(image, "digest"));

        CHECK(json_array_append_new(texts, text) == 0);
        names[i] = bytes_of_string(json_string_value(text));
    }
    command_transfer_note(call->command, call->id, call->actor, &note);
    json_decref(texts);
}

static enum error export_post(struct api_call *call)
{
    const json_t *images = json_object_get(call->body, "images");
    enum error error = check_body(call->body, call->why);
    json_t *subjects = json_array();
    struct signing_key key;

    for (size_t i = 0; i < json_array_size(images) && error == OK; i++) {
        struct image image;

        error = image_read(json_array_get(images, i), &image, call->why);
        error = error != OK ? error : image_check(call->exchange, call->txn, &image, call->why);
        if (error == OK) {
            json_array_append_new(subjects, subject_of(call, &image));
        }
    }
    if (error != OK || !signing_key_need(call, &key)) {
        json_decref(subjects);
        return error;
    }
    call->answer = envelope_sign(
        statement_of(call->exchange, subjects, json_object_get(call->body, "platforms")), &key);
    if (call->answer == NULL) {
        return ERROR_TOO_LARGE;
    }
    record(call, images);
    return OK;
}

const struct route routes_exports[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/exports", ACCESS_LOGIN, .body = API_BODY_JSON,
              .change = export_post, .reads_first = true, .conflict_status = 412),
    {},
};
