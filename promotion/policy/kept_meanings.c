/* In TABLE_PIPELINES: "k" pipeline -> the raw digests of the settings, one after the other */

#include "promotion/policy/kept_meanings.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

static_assert(KEPT_MEANINGS_SIZE > (size_t)STAGES_MAX * GATES_MAX * GATE_PARTS_MAX * 32,
              "every gate and the vote fit into a list");

static struct table_key key_of(struct bytes pipeline)
{
    return key_of_names(BYTES_LITERAL("k"), pipeline);
}

static struct bytes find_list(struct catalog_txn *txn, struct bytes pipeline)
{
    struct table_key key = key_of(pipeline);
    struct bytes list;

    return table_get(txn, TABLE_PIPELINES, table_key_view(&key), &list) == OK ? list : BYTES_NONE;
}

/* Records store the result, so its input must never change. */
static struct digest digest_of_setting(const struct people_setting *setting)
{
    struct buffer packed;
    struct digest digest;

    buffer_init(&packed, 16 * (size_t)PIPELINE_SIZE_MAX);
    pack_text(&packed, setting->stage);
    pack_text(&packed, setting->gate);
    pack_bool(&packed, setting->is_stated);
    for (size_t i = 0; i < setting->n_rules; i++) {
        const json_t *users = setting->rules[i].users;

        pack_uint(&packed, setting->rules[i].min);
        for (size_t k = 0; k < json_array_size(users); k++) {
            pack_string(&packed, json_bytes(json_array_get(users, k)));
        }
    }
    CHECK(buffer_status(&packed) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&packed), &digest);
    buffer_release(&packed);
    return digest;
}

bool kept_meanings_have(struct catalog_txn *txn, const struct people_setting *setting)
{
    struct bytes list = find_list(txn, setting->rules[0].pipeline);
    struct digest digest;

    if (list.size == 0) {
        return false;
    }
    digest = digest_of_setting(setting);
    for (size_t at = 0; at < list.size; at += digest.size) {
        if (bytes_equal(bytes_slice(list, at, at + digest.size),
                        bytes_of(digest.raw, digest.size))) {
            return true;
        }
    }
    return false;
}

void kept_meanings_list(struct buffer *list, const struct people_setting *setting)
{
    struct digest digest = digest_of_setting(setting);

    buffer_append(list, bytes_of(digest.raw, digest.size));
    CHECK(buffer_status(list) == OK);
}

void kept_meanings_store(struct catalog_txn *txn, struct bytes pipeline, struct bytes list)
{
    struct table_key key = key_of(pipeline);

    if (list.size > 0) {
        table_put(txn, TABLE_PIPELINES, table_key_view(&key), list);
    } else if (find_list(txn, pipeline).size > 0) {
        (void)table_delete(txn, TABLE_PIPELINES, table_key_view(&key));
    }
}

void kept_meanings_add(struct catalog_txn *txn, const struct people_setting *setting)
{
    struct bytes pipeline = setting->rules[0].pipeline;
    struct buffer list;

    buffer_init(&list, KEPT_MEANINGS_SIZE);
    buffer_append(&list, find_list(txn, pipeline));
    kept_meanings_list(&list, setting);
    kept_meanings_store(txn, pipeline, buffer_view(&list));
    buffer_release(&list);
}
