#include "node/cluster/fork_summary.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/digest.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/tls/seal.h"
#include "node/core/cluster_seal.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/recovery/old_nodes.h"

#define PURPOSE "fork summary"
/* A longer entry loses its documents, so that it does not displace many others. */
constexpr unsigned ENTRY_MAX = 2048;
/* More than fit into a summary. */
constexpr int ITEMS_MAX = 1024;
constexpr size_t WHOLE_MAX = 1 << 30;

static const char *const lists[] = {"audit", "tags", "images"};
constexpr size_t N_LISTS = sizeof lists / sizeof lists[0];

/* --- writing ---------------------------------------------------------------------------------- */

/* The depth counts, too: a summary that json_parse() refuses would be lost as a whole. */
static bool fits(const json_t *item)
{
    json_t *nested = json_pack("[[[[[[O]]]]]]", item), *parsed = NULL;
    struct buffer text;
    bool is_small;

    buffer_init(&text, ENTRY_MAX);
    json_write(&text, nested);
    is_small = buffer_status(&text) == OK &&
               json_parse(buffer_view(&text), ENTRY_MAX, &parsed, NULL) == OK;
    json_decref(parsed);
    json_decref(nested);
    buffer_release(&text);
    return is_small;
}

/* Keeps the members that `caisson audit list` prints. */
static json_t *short_entry(const json_t *entry)
{
    static const char *const keys[] = {"number",   "time",     "actor",  "action", "object",
                                       "pipeline", "sentence", "before", "after",  "details"};
    json_t *copy = json_object();

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        json_object_set(copy, keys[i], json_object_get(entry, keys[i]));
    }
    if (!fits(copy)) {
        json_object_set_new(copy, "before", json_null());
        json_object_set_new(copy, "after", json_null());
        json_object_set_new(copy, "details", json_pack("{s:b}", "truncated", 1));
    }
    return copy;
}

/* Takes the first n entries of each action, so that many promotions do not hide one revocation.
 * Tags and images have no action, and count as one kind each. */
static json_t *first_of_each(const json_t *list, int64_t n)
{
    json_t *taken = json_array(), *counts = json_object(), *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        const char *action = json_member_string(item, "action");
        const char *kind = action != NULL ? action : "";
        int64_t count = json_member_int(counts, kind, 0);

        if (count < n) {
            json_object_set_new(counts, kind, json_integer(count + 1));
            json_array_append_new(taken, action != NULL ? short_entry(item) : json_incref(item));
        }
    }
    json_decref(counts);
    return taken;
}

static void add_totals(const json_t *report, json_t *summary)
{
    json_t *counts = json_object();
    struct digest fingerprint;
    struct buffer text;

    buffer_init(&text, WHOLE_MAX);
    for (size_t i = 0; i < N_LISTS; i++) {
        const json_t *list = json_object_get(report, lists[i]);

        json_object_set_new(counts, lists[i], json_integer((json_int_t)json_array_size(list)));
        json_write(&text, list);
    }
    digest_of(DIGEST_SHA256, buffer_view(&text), &fingerprint);
    json_object_set_new(summary, "counts", counts);
    json_object_set_new(summary, "fingerprint", json_of_digest(&fingerprint));
    buffer_release(&text);
}

void fork_summary_write(const json_t *report, struct buffer *out)
{
    json_t *summary = json_copy((json_t *)(uintptr_t)report);
    bool is_done = false;

    json_object_del(summary, "damage");
    json_object_set_new(summary, "is_damaged",
                        json_boolean(json_member_string(report, "damage") != NULL));
    add_totals(report, summary);
    for (int64_t n = ITEMS_MAX; !is_done; n = n * 3 / 4) {
        struct buffer text;

        for (size_t i = 0; i < N_LISTS; i++) {
            json_object_set_new(summary, lists[i],
                                first_of_each(json_object_get(report, lists[i]), n));
        }
        buffer_init(&text, OLD_NODE_SUMMARY_MAX - 1);
        json_write(&text, summary);
        is_done = buffer_status(&text) == OK;
        CHECK(is_done || n > 0);
        if (is_done) {
            buffer_append(out, buffer_view(&text));
        }
        buffer_release(&text);
    }
    json_decref(summary);
}

/* --- reading ---------------------------------------------------------------------------------- */

static uint64_t number(const json_t *object, const char *key, bool *is_valid)
{
    int64_t value = json_member_int(object, key, -1);

    *is_valid &= value >= 0;
    return (uint64_t)value;
}

json_t *fork_summary_read(struct bytes summary, struct old_node *out)
{
    json_t *parsed = NULL;
    const json_t *log, *is_damaged;
    bool is_valid = true;

    if (json_parse(summary, OLD_NODE_SUMMARY_MAX, &parsed, NULL) != OK) {
        return NULL;
    }
    log = json_object_get(parsed, "log");
    is_damaged = json_object_get(parsed, "is_damaged");
    *out =
        (struct old_node){.name = json_member_bytes(parsed, "node"),
                          .state = json_is_false(is_damaged) ? OLD_NODE_REPORTED : OLD_NODE_DAMAGED,
                          .from = json_member_bytes(parsed, "from"),
                          .fingerprint = json_member_bytes(parsed, "fingerprint"),
                          .summary = summary};
    out->term = number(log, "term", &is_valid);
    out->index = number(log, "index", &is_valid);
    out->committed = number(log, "committed", &is_valid);
    for (size_t i = 0; i < N_LISTS; i++) {
        out->n_changes += number(json_object_get(parsed, "counts"), lists[i], &is_valid);
    }
    if (is_valid && out->name.size > 0 && out->from.size > 0 && out->fingerprint.size > 0 &&
        hex_parse_u64(json_member_bytes(parsed, "member"), &out->id)) {
        return parsed;
    }
    json_decref(parsed);
    return NULL;
}

/* --- sealing ---------------------------------------------------------------------------------- */

void fork_summary_seal(struct catalog_txn *txn, uint64_t stamp_ms, struct bytes summary,
                       struct buffer *out)
{
    struct seal_secret secret = {};
    struct bytes shared = BYTES_NONE;
    uint8_t key[SEAL_KEY_SIZE];
    struct buffer sealed;

    while (seal_secret_next(txn, &secret) && secret.replaced_ms > stamp_ms) {
        shared = secret.text;
    }
    if (shared.size == 0) {
        return; /* Without a cluster, there is nothing to report either. */
    }
    seal_key_make(shared, PURPOSE, key);
    buffer_init(&sealed, 2 * OLD_NODE_SUMMARY_MAX);
    seal_close(key, summary, &sealed);
    memory_wipe(key, sizeof key);
    base64_encode(buffer_view(&sealed), out);
    buffer_release(&sealed);
}

enum error fork_summary_open(struct catalog_txn *txn, struct bytes sealed, struct buffer *out)
{
    struct buffer raw;
    enum error error;

    buffer_init(&raw, OLD_NODE_SUMMARY_MAX + SEAL_EXTRA + 4);
    error = base64_decode(sealed, BASE64_STANDARD, &raw) == OK
                ? cluster_unseal_in(txn, PURPOSE, buffer_view(&raw), out)
                : ERROR_INVALID;
    buffer_release(&raw);
    return error;
}
