#include "node/api/mirrors/followed.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "node/core/peers/url_place.h"
#include "node/http/exchange.h"
#include "node/remotes/mirrors/receipt.h"
#include "store/catalog/access/known_keys.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/mirrors/receipts.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>
#include <string.h>

constexpr int RECEIPTS_MAX =
    100; /* Examined for one image, since each signature must be checked. */

/* The prefix of all names there: "team/" if the remote is "https://host/team". */
static bool read_prefix(struct catalog_txn *txn, struct bytes remote, char *out, size_t size)
{
    struct remote_settings settings;
    struct remote_record record;
    struct reason why;
    const char *path;

    if (catalog_remote(txn, remote, &record) != OK ||
        remote_settings_read(record.settings, &settings, &why) != OK) {
        return false;
    }
    path = strchr(url_without_scheme(settings.upstream), '/');
    snprintf(out, size, "%s%s", path != NULL ? path + 1 : "", path != NULL ? "/" : "");
    remote_settings_release(&settings);
    return true;
}

/* May the caller pull all images in the receipt? Their names here begin with the remote's name
 * instead of the prefix there. Nobody may pull images that the remote does not have. */
static bool is_visible(struct exchange *exchange, struct catalog_txn *txn, struct bytes remote,
                       const struct read_receipt *content)
{
    const json_t *subjects = json_object_get(content->statement, "subject"), *subject;
    char name[REMOTE_NAME_MAX + NAME_MAX_SIZE + 2], text[REMOTE_TEXT_MAX + 2];
    struct bytes prefix;
    size_t i;

    if (!read_prefix(txn, remote, text, sizeof text)) {
        return false;
    }
    prefix = bytes_of_string(text);
    json_array_foreach(subjects, i, subject)
    {
        struct bytes theirs = json_member_bytes(subject, "name");

        if (theirs.size > NAME_MAX_SIZE || !bytes_starts_with(theirs, prefix)) {
            return false;
        }
        theirs = bytes_slice(theirs, prefix.size, theirs.size);
        snprintf(name, sizeof name, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(remote), BYTES_ARG(theirs));
        if (!exchange_may_in(exchange, txn, ACTION_PULL, bytes_of_string(name))) {
            return false;
        }
    }
    return json_array_size(subjects) > 0;
}

enum error followed_receipt_get(struct api_call *call)
{
    struct read_receipt content = {.statement = NULL};
    struct receipt receipt;
    enum error error = OK;

    if (catalog_receipt(call->txn, call->name, &receipt) != OK ||
        receipt_read(receipt.envelope, &content, call->why) != OK) {
        error = fail(call->why, ERROR_NOT_FOUND,
                     "there is no promotion with this id, or it was deleted");
    } else if (!is_visible(call->exchange, call->txn, receipt.remote, &content)) {
        error = fail(call->why, ERROR_DENIED,
                     "the receipt names images of " BYTES_FMT " that you may not see",
                     BYTES_ARG(receipt.remote));
    } else {
        call->content_type = "application/json";
        buffer_init(&call->content, receipt.envelope.size);
        buffer_append(&call->content, receipt.envelope);
    }
    json_decref(content.statement);
    return error;
}

/* --- contents --------------------------------------------------------------------------------- */

/* A copy of a member, or null. */
static json_t *member(const json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);

    return value != NULL ? json_incref(value) : json_null();
}

static json_t *approvals_of(const json_t *promotion)
{
    const json_t *list = json_object_get(promotion, "approvals"), *one;
    json_t *approvals = json_array();
    size_t i;

    json_array_foreach(list, i, one)
    {
        json_array_append_new(approvals,
                              json_pack("{s:o, s:o, s:o, s:o}", "actor", member(one, "actor"),
                                        "decision", member(one, "decision"), "comment",
                                        member(one, "comment"), "time", member(one, "time")));
    }
    return approvals;
}

static json_t *known_name(struct catalog_txn *txn, const char *text)
{
    uint8_t key[KNOWN_KEY_SIZE];
    struct known_key known;

    if (hex_parse(bytes_of_string(text), key, sizeof key)) {
        KNOWN_KEY_FOR_EACH (known, txn) {
            if (bytes_equal(known.key, bytes_of(key, sizeof key))) {
                return json_of_text(known.name);
            }
        }
    }
    return json_null();
}

static json_t *receipt_json(struct catalog_txn *txn, const struct receipt *receipt,
                            const struct read_receipt *content)
{
    const json_t *promotion = content->promotion;

    return json_pack("{s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "promotion",
                     json_of_text(receipt->id), "remote", json_of_text(receipt->remote), "cluster",
                     member(promotion, "cluster"), "key", content->key, "known_key",
                     known_name(txn, content->key), "pipeline", member(promotion, "pipeline"), "to",
                     member(promotion, "to"), "requester", member(promotion, "requester"), "reason",
                     member(promotion, "reason"), "committed", member(promotion, "committed"),
                     "approvals", approvals_of(promotion));
}

json_t *followed_promotions(struct exchange *exchange, struct catalog_txn *txn,
                            const struct digest *image)
{
    json_t *list = json_array();
    struct read_receipt content;
    struct receipt receipt;
    struct reason why;
    size_t n = 0;

    RECEIPT_FOR_EACH (receipt, txn, image) {
        if (++n > RECEIPTS_MAX) {
            break;
        }
        if (receipt_read(receipt.envelope, &content, &why) == OK) {
            if (is_visible(exchange, txn, receipt.remote, &content)) {
                json_array_append_new(list, receipt_json(txn, &receipt, &content));
            }
            json_decref(content.statement);
        }
    }
    return list;
}
