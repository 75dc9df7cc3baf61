#include "node/registry/request.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/error.h"
#include "node/http/exchange.h"
#include "node/http/handler/naming.h"
#include "node/http/handler/write_rule.h"
#include "node/http/response.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* Shared by the handlers of manifests: the reference in the path, and refused writes. */

constexpr int MISSING_MAX = 100;     /* Some clients read no more than 64 KiB of an error. */
constexpr int SEARCHED_MAX = 200000; /* Manifests and references to search for a digest. */

static void answer_missing(struct exchange *exchange, const struct command_result *result)
{
    json_t *errors = json_array();
    struct unpacker in;
    size_t n, i;

    unpack_start(&in, result->body);
    n = unpack_array(&in);
    for (i = 0; i < n && i < MISSING_MAX; i++) {
        char text[DIGEST_TEXT_MAX];
        struct digest digest;

        unpack_digest(&in, &digest);
        if (unpack_status(&in) != OK) {
            break;
        }
        digest_format(&digest, text);
        json_array_append_new(errors,
                              json_pack("{s:s, s:s, s:{s:s, s:s}}", "code", "MANIFEST_BLOB_UNKNOWN",
                                        "message", result->why.text, "detail", "digest", text,
                                        "hint", oci_error_hint("MANIFEST_BLOB_UNKNOWN")));
        oci_error_add_reason(json_array_get(errors, i), REASON_MANIFEST_BLOB_UNKNOWN);
    }
    exchange_answer_json(exchange, 400, json_pack("{s:o}", "errors", errors));
}

void exchange_fail_referred(struct exchange *exchange, const struct digest *digest,
                            const struct command_result *result)
{
    struct bytes repository = exchange_parameter(exchange, "name");
    struct digest found = {};
    struct naming naming = {.digest = digest, .left = SEARCHED_MAX};
    struct manifest_record manifest;
    struct digest each;
    struct bytes name;
    char text[DIGEST_TEXT_MAX], tag[TAG_MAX_SIZE + 16] = "";
    char message[1024];
    struct catalog_txn txn;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    NAMING_FOR_EACH (each, manifest, &txn, repository, &naming) {
        found = each;
        break;
    }
    if (found.algorithm != 0) {
        TAG_OF_FOR_EACH (name, &txn, repository, &found) {
            snprintf(tag, sizeof tag, " (tag " BYTES_FMT ")", BYTES_ARG(name));
            break;
        }
    }
    catalog_read_end(&txn);
    exchange_set_header(exchange, "Allow", "GET, HEAD");
    if (found.algorithm == 0) {
        exchange_fail_as(exchange, 405, "DENIED", NULL, "%s", result->why.text);
        return;
    }
    digest_format(&found, text);
    snprintf(message, sizeof message,
             "manifest %s%s in " BYTES_FMT " refers to it: delete that first", text, tag,
             BYTES_ARG(repository));
    exchange_fail_with(exchange, &(struct oci_error){405, "DENIED", REASON_REFERENCED},
                       json_pack("{s:s}", "hint", "delete the manifests that refer to it first"),
                       message);
}

void exchange_fail_write(struct exchange *exchange, const struct command_result *result)
{
    PRE(result->error != OK);
    if (result->error == ERROR_PROMOTION_ONLY) {
        write_rule_refuse(exchange, result->why.text);
    } else if (result->error == ERROR_MANIFEST_BLOB_UNKNOWN && result->body.size > 0) {
        answer_missing(exchange, result);
    } else {
        exchange_fail(exchange, result->error, &result->why);
    }
}

bool reference_read(struct exchange *exchange, struct reference_name *out)
{
    struct bytes text = exchange_parameter(exchange, "reference");
    bool is_write = (exchange_method(exchange) & (HTTP_GET_ | HTTP_HEAD_)) == 0;

    *out = (struct reference_name){.is_tag = bytes_find(text, ':') < 0, .tag = text};
    if (!out->is_tag) {
        if (digest_parse(text, &out->digest) == OK) {
            return true;
        }
        exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL,
                         "not a sha256 or sha512 digest in lower-case hex");
        return false;
    }
    if (tag_is_valid(text)) {
        return true;
    }
    if (is_write) {
        exchange_fail_as(exchange, 400, "NAME_INVALID", NULL,
                         "not a valid tag: use at most %d letters, digits, '_', '.' and '-', and "
                         "do not start with '.' or '-'",
                         TAG_MAX_SIZE);
    } else {
        exchange_fail(exchange, ERROR_MANIFEST_UNKNOWN, NULL);
    }
    return false;
}

bool if_match_read(struct exchange *exchange, struct digest *out)
{
    struct bytes text = exchange_header(exchange, "If-Match");

    *out = (struct digest){};
    if (text.data == NULL) {
        return true;
    }
    if (text.size > 2 && text.data[0] == '"' && text.data[text.size - 1] == '"') {
        text = bytes_slice(text, 1, text.size - 2);
    }
    return digest_parse(text, out) == OK;
}
