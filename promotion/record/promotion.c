#include "promotion/record/promotion.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/record/closure.h"
#include "promotion/record/revisions.h"
#include "promotion/record/syncs.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/command.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <stdlib.h>

/* TABLE_PROMOTIONS: "p" id -> record, and "o" id -> "" for open ones. Other keys belong to
 * revisions.c, kept_scans.c, kept_checks.c and syncs.c. */

constexpr int RECORD_VERSION = 3;
constexpr int RECORD_FIELDS =
    26; /* Then needs_right, linked and the rollback, as far as they are set. */
constexpr int ITEM_FIELDS = 7;

const char *promotion_state_name(enum promotion_state state)
{
    switch (state) {
#define X(id, number, name)                                                                        \
    case id:                                                                                       \
        return name;
        PROMOTION_STATE_LIST(X)
#undef X
    }
    IMPOSSIBLE("no such state");
}

const char *promotion_kind_name(enum promotion_kind kind)
{
    static const char *const names[KIND_N] = {[KIND_PROMOTE] = "promote",
                                              [KIND_ROLLBACK] = "rollback",
                                              [KIND_SYNC] = "sync",
                                              [KIND_AUTOMATIC] = "automatic",
                                              [KIND_IMPORT] = "import"};

    PRE(kind < KIND_N);
    return names[kind];
}

bool promotion_is(const struct promotion *promotion, enum promotion_kind kind)
{
    return bytes_equal_string(promotion->kind, promotion_kind_name(kind));
}

bool promotion_is_release(const struct promotion *promotion)
{
    return promotion_is(promotion, KIND_PROMOTE) || promotion_is(promotion, KIND_AUTOMATIC);
}

size_t promotion_size(const struct promotion *promotion)
{
    return promotion->n_items + promotion->n_leaving;
}

bool promotion_begins_target(const struct promotion *promotion, size_t index)
{
    size_t first = 0;

    while (!bytes_equal(promotion->items[first].target, promotion->items[index].target)) {
        first++;
    }
    return first == index;
}

bool promotion_withdraws(const struct promotion *promotion, struct bytes repository,
                         const struct digest *digest)
{
    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!item->keeps_release && digest_equal(&item->root, digest) &&
            bytes_equal(item->target, repository)) {
            return true;
        }
    }
    return false;
}

bool rollback_has_terms(const struct rollback_terms *terms)
{
    return terms->preview_index != 0 || terms->revision != 0 ||
           terms->hold != ROLLBACK_HOLDS_STAGE || terms->is_retirement;
}

void rollback_terms_pack(struct buffer *out, const struct rollback_terms *terms)
{
    pack_array(out, terms->is_chosen ? 6 : 5);
    pack_uint(out, terms->preview_index);
    pack_uint(out, terms->revision);
    pack_uint(out, terms->restores_ms);
    pack_uint(out, terms->hold);
    pack_bool(out, terms->is_retirement);
    if (terms->is_chosen) {
        pack_bool(out, true);
    }
}

void rollback_terms_unpack(struct unpacker *in, struct rollback_terms *out)
{
    size_t n = unpack_array(in);

    out->preview_index = unpack_uint(in);
    out->revision = unpack_uint(in);
    out->restores_ms = unpack_uint(in);
    out->hold = unpack_uint8(in);
    out->is_retirement = unpack_bool(in);
    out->is_chosen = n > 5 && unpack_bool(in);
}

/* The rights are those that a request takes, without others that its auth context happened to have.
 */
bool promotion_has_rules_of(struct catalog_txn *txn, const struct promotion *promotion,
                            unsigned level)
{
    /* A promotion that is only planned has no time yet. */
    return catalog_level(txn) >= level &&
           (promotion->created_ms == 0 || promotion->created_ms >= catalog_level_since(txn, level));
}

bool promotion_has_lapsed(struct catalog_txn *txn, const struct promotion *promotion)
{
    unsigned actions = ACTION_PROMOTE;
    struct buffer rights;
    bool lasts;

    if (!promotion->needs_right) {
        return false;
    }
    if (promotion_is(promotion, KIND_ROLLBACK)) {
        actions |= ACTION_APPROVE;
    }
    buffer_init(&rights, AUTH_CONTEXT_RIGHTS_MAX);
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        auth_context_add_right(&rights, actions, promotion->items[i].source);
        if (i >= promotion->n_items && promotion->items[i].n_tags > 0) {
            auth_context_add_right(&rights, ACTION_DELETE, promotion->items[i].source);
        }
    }
    CHECK(buffer_status(&rights) == OK);
    lasts = auth_context_rights_last(txn, promotion->requester, promotion->created_ms,
                                     buffer_view(&rights));
    buffer_release(&rights);
    return !lasts;
}

struct kept_text {
    struct kept_text *next;
    uint8_t data[];
};

struct bytes promotion_keep(struct promotion *promotion, struct bytes text)
{
    struct kept_text *kept = memory_alloc(sizeof *kept + text.size);

    memcpy(kept->data, text.data, text.size);
    kept->next = promotion->texts;
    promotion->texts = kept;
    return bytes_of(kept->data, text.size);
}

struct promotion_item *promotion_add_item(struct promotion *rollback, struct bytes repository,
                                          const struct digest *digest, bool is_leaving)
{
    size_t size = promotion_size(rollback), at = is_leaving ? size : rollback->n_items;
    size_t *n = is_leaving ? &rollback->n_leaving : &rollback->n_items;
    const struct promotion_item item = {
        .source = repository, .target = repository, .root = *digest};

    if (*n == PROMOTION_ITEMS_MAX) {
        return NULL;
    }
    rollback->items = memory_resize_array(rollback->items, size + 2, sizeof item);
    memmove(&rollback->items[at + 1], &rollback->items[at], (size - at) * sizeof item);
    rollback->items[at] = item;
    ++*n;
    return &rollback->items[at];
}

void promotion_remove_item(struct promotion *promotion, size_t index)
{
    struct promotion_item *item = &promotion->items[index];

    closure_release(&item->closure);
    memmove(item, item + 1, (promotion_size(promotion) - index - 1) * sizeof *item);
    --*(index < promotion->n_items ? &promotion->n_items : &promotion->n_leaving);
}

void promotion_init(struct promotion *promotion, size_t n_items)
{
    PRE(n_items <= PROMOTION_SIZE_MAX);
    *promotion = (struct promotion){.kind = BYTES_LITERAL("promote")};
    promotion->items = memory_zero_array(n_items + 1, sizeof *promotion->items);
    promotion->n_items = n_items;
}

void promotion_destroy(struct promotion *promotion)
{
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        closure_release(&promotion->items[i].closure);
    }
    free(promotion->items);
    free(promotion->approvals);
    free(promotion->overrides);
    free(promotion->memory);
    free(promotion->targets);
    while (promotion->texts != NULL) {
        struct kept_text *next = promotion->texts->next;

        free(promotion->texts);
        promotion->texts = next;
    }
    *promotion = (struct promotion){};
}

static struct table_key key_of(const char *kind, struct bytes a, struct bytes b)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add(&key, bytes_of_string(kind));
    table_key_add(&key, a);
    if (b.size > 0) {
        table_key_add(&key, b);
    }
    return key;
}

static void pack_item(struct buffer *out, const struct promotion_item *item)
{
    size_t i;

    pack_array(out, ITEM_FIELDS + (item->notes.size > 0));
    pack_string(out, item->source);
    pack_string(out, item->target);
    pack_digest(out, &item->root);
    pack_digest(out, &item->closure_hash);
    pack_uint(out, item->closure_n);
    pack_uint(out, item->closure_bytes);
    pack_array(out, item->n_tags * 2);
    for (i = 0; i < item->n_tags; i++) {
        pack_string(out, item->tags[i].name);
        pack_digest(out, &item->tags[i].expect);
    }
    if (item->notes.size > 0) {
        pack_string(out, item->notes);
    }
}

static void pack_approval(struct buffer *out, const struct approval *approval)
{
    pack_array(out, 5);
    pack_string(out, approval->actor);
    pack_string(out, approval->comment);
    pack_bool(out, approval->is_approval);
    pack_digest(out, &approval->plan_hash);
    pack_uint(out, approval->time_ms);
}

static void pack_override(struct buffer *out, const struct override *override)
{
    pack_array(out, 6);
    pack_string(out, override->actor);
    pack_string(out, override->reason);
    pack_string(out, override->gates);
    pack_digest(out, &override->plan_hash);
    pack_uint(out, override->time_ms);
    pack_uint(out, override->until_ms);
}

/* [terms, [[item, keeps its release], ...]] */
static void pack_rollback(struct buffer *out, const struct promotion *p)
{
    pack_array(out, 2);
    rollback_terms_pack(out, &p->rollback);
    pack_array(out, p->n_leaving);
    for (size_t i = p->n_items; i < promotion_size(p); i++) {
        pack_array(out, 2);
        pack_item(out, &p->items[i]);
        pack_bool(out, p->items[i].keeps_release);
    }
}

static void pack_record(struct buffer *out, const struct promotion *p)
{
    bool has_rollback = p->n_leaving > 0 || rollback_has_terms(&p->rollback);
    size_t n_optional = p->origin.size > 0   ? 4
                        : has_rollback       ? 3
                        : p->linked.size > 0 ? 2
                        : p->needs_right     ? 1
                                             : 0;
    size_t i;

    pack_array(out, RECORD_FIELDS + n_optional);
    pack_uint(out, RECORD_VERSION);
    pack_string(out, p->pipeline);
    pack_string(out, p->from);
    pack_string(out, p->to);
    pack_string(out, p->kind);
    pack_string(out, p->requester);
    pack_string(out, p->reason);
    pack_string(out, p->key);
    pack_uint(out, p->state);
    pack_string(out, p->code);
    pack_string(out, p->text);
    pack_uint(out, p->created_ms);
    pack_uint(out, p->updated_ms);
    pack_digest(out, &p->policy_revision);
    pack_digest(out, &p->plan_hash);
    pack_uint(out, p->plans);
    pack_array(out, p->n_items);
    for (i = 0; i < p->n_items; i++) {
        pack_item(out, &p->items[i]);
    }
    pack_array(out, p->n_approvals);
    for (i = 0; i < p->n_approvals; i++) {
        pack_approval(out, &p->approvals[i]);
    }
    pack_array(out, p->n_overrides);
    for (i = 0; i < p->n_overrides; i++) {
        pack_override(out, &p->overrides[i]);
    }
    pack_uint(out, p->stage_revision);
    pack_uint(out, p->commit_index);
    pack_uint(out, p->committed_ms);
    pack_string(out, p->committer);
    pack_string(out, p->gates);
    pack_string(out, p->answers);
    pack_digest(out, &p->candidate);
    if (n_optional > 0) {
        pack_bool(out, p->needs_right);
    }
    if (n_optional > 1) {
        pack_string(out, p->linked);
    }
    if (n_optional > 2) {
        pack_rollback(out, p);
    }
    if (n_optional > 3) {
        pack_bin(out, p->origin);
    }
}

static void unpack_item(struct unpacker *in, struct promotion_item *item)
{
    size_t n_fields = unpack_array(in), i, n;

    item->source = unpack_string(in, NAME_MAX_SIZE);
    item->target = unpack_string(in, NAME_MAX_SIZE);
    unpack_digest(in, &item->root);
    unpack_digest(in, &item->closure_hash);
    item->closure_n = unpack_uint(in);
    item->closure_bytes = unpack_uint(in);
    n = unpack_array(in);
    CHECK(n <= PROMOTION_TAGS_MAX * 2 && n % 2 == 0);
    for (i = 0; i < n / 2; i++) {
        item->tags[i].name = unpack_string(in, TAG_MAX_SIZE);
        unpack_digest(in, &item->tags[i].expect);
    }
    item->n_tags = n / 2;
    if (n_fields > ITEM_FIELDS) {
        item->notes = unpack_string(in, PROMOTION_RECORD_MAX);
    }
}

static void unpack_approval(struct unpacker *in, struct approval *approval)
{
    unpack_array_of(in, 5);
    approval->actor = unpack_string(in, ACTOR_MAX);
    approval->comment = unpack_string(in, PROMOTION_TEXT_MAX);
    approval->is_approval = unpack_bool(in);
    unpack_digest(in, &approval->plan_hash);
    approval->time_ms = unpack_uint(in);
}

static void unpack_override(struct unpacker *in, struct override *override)
{
    unpack_array_of(in, 6);
    override->actor = unpack_string(in, ACTOR_MAX);
    override->reason = unpack_string(in, PROMOTION_TEXT_MAX);
    override->gates = unpack_string(in, PROMOTION_RECORD_MAX);
    unpack_digest(in, &override->plan_hash);
    override->time_ms = unpack_uint(in);
    override->until_ms = unpack_uint(in);
}

static void unpack_head(struct unpacker *in, struct promotion *p)
{
    CHECK(unpack_uint(in) == RECORD_VERSION);
    p->pipeline = unpack_string(in, NAME_MAX_SIZE);
    p->from = unpack_string(in, NAME_MAX_SIZE);
    p->to = unpack_string(in, NAME_MAX_SIZE);
    p->kind = unpack_string(in, NAME_MAX_SIZE);
    p->requester = unpack_string(in, ACTOR_MAX);
    p->reason = unpack_string(in, PROMOTION_TEXT_MAX);
    p->key = unpack_string(in, PROMOTION_KEY_MAX);
    p->state = unpack_uint8(in);
    p->code = unpack_string(in, PROMOTION_TEXT_MAX);
    p->text = unpack_string(in, PROMOTION_REFUSAL_MAX);
    p->created_ms = unpack_uint(in);
    p->updated_ms = unpack_uint(in);
    unpack_digest(in, &p->policy_revision);
    unpack_digest(in, &p->plan_hash);
    p->plans = unpack_uint(in);
}

/* Each list gets room for one more element, for the caller to add. */
static void unpack_lists(struct unpacker *in, struct promotion *out)
{
    size_t n = unpack_array(in), i;

    CHECK(n <= PROMOTION_ITEMS_MAX);
    out->items = memory_resize_array(out->items, n + 1, sizeof *out->items);
    memset(out->items, 0, (n + 1) * sizeof *out->items);
    for (out->n_items = 0; out->n_items < n; out->n_items++) {
        unpack_item(in, &out->items[out->n_items]);
    }
    n = unpack_array(in);
    CHECK(n <= APPROVALS_MAX);
    out->approvals = memory_resize_array(out->approvals, n + 1, sizeof *out->approvals);
    for (i = 0; i < n; i++) {
        unpack_approval(in, &out->approvals[i]);
    }
    out->n_approvals = n;
    n = unpack_array(in);
    CHECK(n <= OVERRIDES_MAX);
    out->overrides = memory_resize_array(out->overrides, n + 1, sizeof *out->overrides);
    for (i = 0; i < n; i++) {
        unpack_override(in, &out->overrides[i]);
    }
    out->n_overrides = n;
}

static void unpack_rollback(struct unpacker *in, struct promotion *out)
{
    unpack_array_of(in, 2);
    rollback_terms_unpack(in, &out->rollback);
    out->n_leaving = unpack_array(in);
    CHECK(out->n_leaving <= PROMOTION_ITEMS_MAX);
    out->items = memory_resize_array(out->items, promotion_size(out) + 1, sizeof *out->items);
    for (size_t i = out->n_items; i < promotion_size(out); i++) {
        out->items[i] = (struct promotion_item){.n_tags = 0};
        unpack_array_of(in, 2);
        unpack_item(in, &out->items[i]);
        out->items[i].keeps_release = unpack_bool(in);
    }
}

static enum error find_record(struct catalog_txn *txn, struct bytes id, struct bytes *value)
{
    struct table_key key;

    if (id.size != PROMOTION_ID_SIZE || bytes_find(id, 0) >= 0) {
        return ERROR_NOT_FOUND;
    }
    key = key_of(PROMOTION_RECORDS, id, BYTES_NONE);
    return table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), value);
}

bool promotion_leads_to(struct catalog_txn *txn, struct bytes id, struct bytes pipeline,
                        struct bytes stage)
{
    struct unpacker in;
    struct bytes value;

    if (find_record(txn, id, &value) != OK) {
        return false;
    }
    unpack_start(&in, value);
    (void)unpack_array(&in);
    CHECK(unpack_uint(&in) == RECORD_VERSION);
    if (!bytes_equal(unpack_string(&in, NAME_MAX_SIZE), pipeline)) {
        return false;
    }
    (void)unpack_string(&in, NAME_MAX_SIZE); /* The stage that it comes from. */
    return bytes_equal(unpack_string(&in, NAME_MAX_SIZE), stage);
}

/* Fills only the first fields of head, which borrow from the transaction. */
static enum error read_head(struct catalog_txn *txn, struct bytes id, struct promotion *head)
{
    struct unpacker in;
    struct bytes value;

    if (find_record(txn, id, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    (void)unpack_array(&in);
    unpack_head(&in, head);
    return OK;
}

bool promotion_is_in_pipeline(struct catalog_txn *txn, struct bytes id, struct bytes pipeline)
{
    struct promotion head;

    return read_head(txn, id, &head) == OK && bytes_equal(head.pipeline, pipeline);
}

enum error promotion_read_kind(struct catalog_txn *txn, struct bytes id, enum promotion_kind *out)
{
    struct promotion head;

    if (read_head(txn, id, &head) != OK) {
        return ERROR_NOT_FOUND;
    }
    for (*out = KIND_PROMOTE; !promotion_is(&head, *out);) {
        ++*out;
    }
    return OK;
}

enum error promotion_load(struct catalog_txn *txn, struct bytes id, struct promotion *out)
{
    struct unpacker in;
    struct bytes value, copy;
    uint8_t *memory;
    size_t n;

    if (find_record(txn, id, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    memory = memory_alloc(value.size + id.size);
    memcpy(memory, value.data, value.size);
    memcpy(memory + value.size, id.data, id.size);
    copy = bytes_of(memory, value.size);
    promotion_init(out, 0);
    out->memory = memory;
    out->id = bytes_of(memory + value.size, id.size);
    unpack_start(&in, copy);
    n = unpack_array(&in);
    unpack_head(&in, out);
    unpack_lists(&in, out);
    out->stage_revision = unpack_uint(&in);
    out->commit_index = unpack_uint(&in);
    out->committed_ms = unpack_uint(&in);
    out->committer = unpack_string(&in, ACTOR_MAX);
    out->gates = unpack_string(&in, PROMOTION_RECORD_MAX);
    out->answers = unpack_string(&in, ANSWERS_MAX);
    unpack_digest(&in, &out->candidate);
    out->needs_right = n > RECORD_FIELDS && unpack_bool(&in);
    out->linked = n > RECORD_FIELDS + 1 ? unpack_string(&in, PROMOTION_RECORD_MAX) : BYTES_NONE;
    if (n > RECORD_FIELDS + 2) {
        unpack_rollback(&in, out);
    }
    out->origin = n > RECORD_FIELDS + 3 ? unpack_bin(&in, ORIGIN_SIZE_MAX) : BYTES_NONE;
    CHECK(unpack_end(&in) == OK);
    return OK;
}

/* Keep the images of an open promotion in its source repositories, even if they lose their tags. */
static void lease_items(struct catalog_txn *txn, const struct promotion *promotion)
{
    char holder[sizeof LEASE_PROMOTION + PROMOTION_ID_SIZE];
    size_t i;

    snprintf(holder, sizeof holder, LEASE_PROMOTION BYTES_FMT, BYTES_ARG(promotion->id));
    for (i = 0; i < promotion_size(promotion); i++) {
        const struct lease lease = {.repository = promotion->items[i].source,
                                    .holder = bytes_of_string(holder),
                                    .digest = promotion->items[i].root,
                                    .time_ms = promotion->created_ms,
                                    .actor = promotion->requester};

        if (promotion->state == PROMOTION_OPEN) {
            catalog_lease_put(txn, &lease);
        } else {
            (void)catalog_lease_delete(txn, &lease);
        }
    }
}

void promotion_save(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct table_key key = key_of(PROMOTION_RECORDS, promotion->id, BYTES_NONE);
    struct table_key open = key_of("o", promotion->id, BYTES_NONE);
    struct buffer record;

    PRE(promotion->id.size == PROMOTION_ID_SIZE);
    buffer_init(&record, PROMOTION_RECORD_MAX);
    pack_record(&record, promotion);
    CHECK(buffer_status(&record) == OK);
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), buffer_view(&record));
    buffer_release(&record);
    if (promotion->state == PROMOTION_OPEN) {
        table_put(txn, TABLE_PROMOTIONS, table_key_view(&open), BYTES_LITERAL("1"));
        syncs_store(txn, promotion);
    } else {
        (void)table_delete(txn, TABLE_PROMOTIONS, table_key_view(&open));
        (void)table_delete(txn, TABLE_AWAITED, promotion->id); /* promotion/lifecycle/awaited.c */
        copies_end_reservations(txn, promotion->id);           /* promotion/evaluation/storage.h */
    }
    lease_items(txn, promotion);
}

void promotion_delete(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct table_key key = key_of(PROMOTION_RECORDS, promotion->id, BYTES_NONE);

    PRE(promotion->state != PROMOTION_OPEN);
    CHECK(table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key)) == OK);
    syncs_delete(txn, promotion);
    if (promotion->state == PROMOTION_COMMITTED) {
        revisions_delete(txn, promotion);
    }
}

struct table_cursor promotion_cursor(struct catalog_txn *txn, const struct promotion_range *range)
{
    const char *kind = range->is_open ? "o" : PROMOTION_RECORDS;
    const size_t prefix_size = 2; /* The kind and its NUL. */
    struct table_key last =
        key_of(kind, bytes_slice(range->last, 0, PROMOTION_ID_SIZE), BYTES_NONE);

    if (!range->is_newest_first) {
        return table_cursor_after(txn, TABLE_PROMOTIONS, table_key_view(&last), prefix_size);
    }
    if (range->last.size == 0) {
        last.data[last.size++] = 0xff; /* After all ids. */
    }
    return table_cursor_back(txn, TABLE_PROMOTIONS, table_key_view(&last), prefix_size);
}

bool promotion_id_next(struct table_cursor *cursor, struct bytes *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    *out = table_cursor_rest(cursor);
    return true;
}
