#include "node/registry/registry.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/cached.h"
#include "node/registry/elsewhere.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* Manifests whose subject is a digest, as an image index. Always 200, with an empty list for an
 * unknown repository or digest. Pages end at about a megabyte, since annotations can be large; the
 * next page starts after the digest in the Link's "last". */

constexpr unsigned PAGE_BYTES = 1024 * 1024;
constexpr unsigned BODY_MAX = PAGE_BYTES + 1024u * 1024;
#define INDEX_TYPE "application/vnd.oci.image.index.v1+json"

/* If a page has to examine more referrers than this, it is read again in the background. */
constexpr unsigned LOOP_REFERRERS_MAX = 1000;

struct referrers {
    struct exchange *exchange;
    struct buffer body;
    bool has_last, has_more;
    struct digest subject;
    struct digest after; /* Last digest of the previous page. Algorithm 0: there is none. */
    struct digest last;  /* At first the same, then the last digest of this page. */
    size_t n;
};

/* The catalog's order: packed bytes. */
static int digest_order(const struct digest *a, const struct digest *b)
{
    uint8_t packed_a[DIGEST_RAW_MAX + 1], packed_b[DIGEST_RAW_MAX + 1];
    size_t size_a = digest_pack(a, packed_a), size_b = digest_pack(b, packed_b);

    return bytes_compare(bytes_of(packed_a, size_a), bytes_of(packed_b, size_b));
}

/* Does it match one of the artifactType parameters? An unescaped '+' arrives as a space. */
static bool is_wanted(const struct exchange *exchange, struct bytes artifact_type)
{
    struct bytes wanted;
    size_t i, j;

    for (i = 0; exchange_query(exchange, "artifactType", i, &wanted); i++) {
        if (wanted.size != artifact_type.size) {
            continue;
        }
        for (j = 0; j < wanted.size; j++) {
            if (artifact_type.data[j] != wanted.data[j] &&
                (wanted.data[j] != ' ' || artifact_type.data[j] != '+')) {
                break;
            }
        }
        if (j == wanted.size) {
            return true;
        }
    }
    return i == 0;
}

/* Add a referrer if it belongs on this page. False: the page is full. */
static bool add_referrer(struct referrers *list, const struct digest *digest,
                         const struct manifest_record *manifest)
{
    struct buffer *body = &list->body;
    char text[DIGEST_TEXT_MAX];

    if ((list->has_last && digest_order(digest, &list->last) <= 0) ||
        !is_wanted(list->exchange, manifest->artifact_type)) {
        return true;
    }
    if (body->size > PAGE_BYTES) {
        list->has_more = true;
        return false;
    }
    digest_format(digest, text);
    buffer_append_string(body, list->n++ > 0 ? ",{\"mediaType\":" : "{\"mediaType\":");
    json_escape(body, manifest->media_type);
    buffer_print(body, ",\"digest\":\"%s\",\"size\":%llu", text,
                 (unsigned long long)manifest->size);
    if (manifest->artifact_type.size > 0) {
        buffer_append_string(body, ",\"artifactType\":");
        json_escape(body, manifest->artifact_type);
    }
    if (manifest->annotations.size > 0) {
        buffer_append_string(body, ",\"annotations\":");
        buffer_append(body, manifest->annotations);
    }
    buffer_append_byte(body, '}');
    list->last = *digest;
    list->has_last = true;
    return true;
}

static void set_link(struct referrers *list)
{
    struct exchange *exchange = list->exchange;
    char text[DIGEST_TEXT_MAX];
    struct buffer types;
    struct bytes wanted;
    size_t i;

    digest_format(&list->last, text);
    buffer_init(&types, 64 * 1024);
    for (i = 0; exchange_query(exchange, "artifactType", i, &wanted); i++) {
        buffer_append_string(&types, "&artifactType=");
        escape_append(&types, wanted);
    }
    exchange_append_ns(exchange, &types);
    exchange_set_header(exchange, "Link", "<" BYTES_FMT "?last=%s%s>; rel=\"next\"",
                        BYTES_ARG(exchange_path(exchange)), text, buffer_string(&types));
    buffer_release(&types);
}

static void list_begin(struct referrers *list)
{
    list->last = list->after;
    list->has_last = list->last.algorithm != 0;
    list->n = 0;
    buffer_init(&list->body, BODY_MAX);
    buffer_append_string(&list->body,
                         "{\"schemaVersion\":2,\"mediaType\":\"" INDEX_TYPE "\",\"manifests\":[");
}

/* False: an invalid digest in the request was answered. */
static bool list_open(struct exchange *exchange, struct referrers *list)
{
    struct bytes value;

    *list = (struct referrers){.exchange = exchange};
    if (digest_parse(exchange_parameter(exchange, "digest"), &list->subject) != OK ||
        (exchange_query(exchange, "last", 0, &value) && digest_parse(value, &list->after) != OK)) {
        exchange_fail_as(exchange, 400, "DIGEST_INVALID", NULL,
                         "not a sha256 or sha512 digest in lower-case hex");
        return false;
    }
    list_begin(list);
    return true;
}

static void list_answer(struct referrers *list)
{
    struct exchange *exchange = list->exchange;
    struct bytes value;

    buffer_append_string(&list->body, "]}");
    if (exchange_query(exchange, "artifactType", 0, &value)) {
        exchange_set_header(exchange, "OCI-Filters-Applied", "artifactType");
    }
    if (list->has_more) {
        set_link(list);
    }
    exchange_answer(exchange, 200, INDEX_TYPE, buffer_view(&list->body));
    buffer_release(&list->body);
}

/* Returns false, with an incomplete page, if it would have to examine more referrers than that. */
static bool list_fill(struct referrers *list, size_t n_examined_max)
{
    struct exchange *exchange = list->exchange;
    struct manifest_record manifest;
    struct catalog_txn txn;
    struct digest digest;
    size_t n = 0;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    REFERRER_FOR_EACH (digest, manifest, &txn, exchange_parameter(exchange, "name"),
                       &list->subject) {
        if (++n > n_examined_max || !add_referrer(list, &digest, &manifest)) {
            break;
        }
    }
    if (n <= n_examined_max) {
        catalog_set_index(exchange, &txn);
    }
    catalog_read_end(&txn);
    return n <= n_examined_max;
}

static void long_list_run(struct exchange *exchange)
{
    struct referrers *list = exchange_data(exchange);

    list_begin(list);
    (void)list_fill(list, SIZE_MAX);
}

static void list_finish(struct exchange *exchange)
{
    list_answer(exchange_data(exchange));
}

static void list_free(void *data)
{
    struct referrers *list = data;

    buffer_release(&list->body);
    free(list);
}

static void referrers_list(struct exchange *exchange)
{
    struct referrers *list = memory_zero(sizeof *list);

    exchange_set_data(exchange, list, list_free);
    if (!list_open(exchange, list)) {
        return;
    }
    if (list_fill(list, LOOP_REFERRERS_MAX)) {
        list_answer(list);
        return;
    }
    /* A page shows one state of the catalog, so it starts again. It holds no memory meanwhile. */
    buffer_release(&list->body);
    exchange_view_in_background(exchange, long_list_run, list_finish);
}

/* --- remotes ---------------------------------------------------------------------------------- */

/* Descriptors from another registry, in the order of our pages. */
struct descriptor {
    struct digest digest;
    const json_t *json;
};

static int compare_descriptors(const void *a, const void *b)
{
    return digest_order(&((const struct descriptor *)a)->digest,
                        &((const struct descriptor *)b)->digest);
}

/* Append the descriptor, without annotations if they are too large for an answer. */
static void append_descriptor(struct buffer *out, const json_t *descriptor)
{
    static const char *const kept[] = {"mediaType", "digest", "size", "artifactType"};
    struct buffer text;
    json_t *bare;

    buffer_init(&text, PAGE_BYTES / 2);
    json_write(&text, descriptor);
    if (buffer_status(&text) != OK) {
        bare = json_object();
        for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
            json_object_set(bare, kept[i], json_object_get(descriptor, kept[i]));
        }
        buffer_clear(&text);
        json_write(&text, bare);
        json_decref(bare);
    }
    buffer_append(out, buffer_view(&text));
    buffer_release(&text);
}

/* False: the page is full. */
static bool add_descriptor(struct referrers *list, const struct descriptor *descriptor)
{
    if ((list->has_last && digest_order(&descriptor->digest, &list->last) <= 0) ||
        !is_wanted(list->exchange, json_member_bytes(descriptor->json, "artifactType"))) {
        return true;
    }
    if (list->body.size > PAGE_BYTES) {
        list->has_more = true;
        return false;
    }
    if (list->n++ > 0) {
        buffer_append_byte(&list->body, ',');
    }
    append_descriptor(&list->body, descriptor->json);
    list->last = descriptor->digest;
    list->has_last = true;
    return true;
}

static void cached_referrers_list(struct exchange *exchange, const json_t *descriptors)
{
    size_t n = 0, i;
    struct descriptor *sorted;
    struct referrers list;
    json_t *one;

    if (!list_open(exchange, &list)) {
        return;
    }
    sorted = memory_alloc_array(json_array_size(descriptors) + 1, sizeof *sorted);
    json_array_foreach(descriptors, i, one)
    {
        if (digest_parse(json_member_bytes(one, "digest"), &sorted[n].digest) == OK) {
            sorted[n++].json = one;
        }
    }
    qsort(sorted, n, sizeof *sorted, compare_descriptors);
    for (i = 0; i < n && add_descriptor(&list, &sorted[i]); i++) {
    }
    free(sorted);
    list_answer(&list);
}

void referrers_handler(struct exchange *exchange)
{
    struct digest subject;

    /* An empty list would not show that another member has the image. */
    (void)content_find_elsewhere(exchange);
    if (exchange_remote(exchange) != REMOTE_NONE &&
        digest_parse(exchange_parameter(exchange, "digest"), &subject) == OK) {
        (void)cached_referrers_get(exchange, &subject, cached_referrers_list);
    } else {
        exchange_read_fresh(exchange, FRESH_LATEST, referrers_list);
    }
}
