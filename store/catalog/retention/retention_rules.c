/* Retention rules: keep-rule.put and keep-rule.delete.
 *
 *   TABLE_RETENTION_RULES: name -> [repositories, tags, stages, all, newest, versions, within,
 *                                   pulled, undo, changed_ms, actor, (kinds, counts_images)]
 *
 * Records and commands have the last two only if the rule uses one of them. */

#include "store/catalog/retention/retention_rules.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned TEXTS_SIZE = KEEP_PATTERNS_MAX * (NAME_MAX_SIZE + 8u) +
                                8u; /* With length headers. */
constexpr unsigned RULE_SIZE = 4u * TEXTS_SIZE + 1024u;

/* --- records ---------------------------------------------------------------------------------- */

static void texts_pack(struct buffer *out, struct bytes packed)
{
    if (packed.size > 0) {
        buffer_append(out, packed);
    } else {
        pack_array(out, 0);
    }
}

/* The nine values that commands and records have in common. */
static void fields_pack(struct buffer *out, const struct retention_rule *rule)
{
    texts_pack(out, rule->repositories);
    texts_pack(out, rule->tags);
    texts_pack(out, rule->stages);
    pack_bool(out, rule->keeps_all);
    pack_uint(out, rule->newest);
    pack_uint(out, rule->versions);
    pack_uint(out, rule->within_ms);
    pack_uint(out, rule->pulled_ms);
    pack_uint(out, rule->undo_ms);
}

static void fields_unpack(struct unpacker *in, struct retention_rule *out)
{
    out->repositories = unpack_raw(in);
    out->tags = unpack_raw(in);
    out->stages = unpack_raw(in);
    out->keeps_all = unpack_bool(in);
    out->newest = unpack_uint(in);
    out->versions = unpack_uint(in);
    out->within_ms = unpack_uint(in);
    out->pulled_ms = unpack_uint(in);
    out->undo_ms = unpack_uint(in);
}

static bool has_additions(const struct retention_rule *rule)
{
    return rule->kinds.size > 0 || rule->counts_images;
}

static void additions_pack(struct buffer *out, const struct retention_rule *rule)
{
    if (has_additions(rule)) {
        texts_pack(out, rule->kinds);
        pack_bool(out, rule->counts_images);
    }
}

static void additions_unpack(struct unpacker *in, struct retention_rule *out)
{
    struct bytes kinds = unpack_raw(in);
    struct unpacker list;

    unpack_start(&list, kinds);
    out->kinds = unpack_array(&list) == 0 && unpack_end(&list) == OK ? BYTES_NONE : kinds;
    out->counts_images = unpack_bool(in);
}

void retention_rule_unpack(struct bytes name, struct bytes value, struct retention_rule *out)
{
    struct unpacker in;
    size_t n;

    *out = (struct retention_rule){.name = name};
    unpack_start(&in, value);
    n = unpack_array(&in);
    fields_unpack(&in, out);
    out->changed_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    if (n > 11) {
        additions_unpack(&in, out);
    }
    record_check(&in, TABLE_RETENTION_RULES);
}

/* Below LEVEL_12, a rule without "undo" was stored with the default of that time. */
static void follow_default_undo(struct catalog_txn *txn, struct retention_rule *rule)
{
    if (rule->undo_ms == UNDO_PERIOD_11_MS && retention_rule_is_old(txn, rule)) {
        rule->undo_ms = UNDO_PERIOD_MS;
    }
}

enum error catalog_retention_rule(struct catalog_txn *txn, struct bytes name,
                                  struct retention_rule *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > RETENTION_RULE_NAME_MAX ||
        table_get(txn, TABLE_RETENTION_RULES, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    retention_rule_unpack(name, value, out);
    follow_default_undo(txn, out);
    return OK;
}

bool retention_rule_next(struct table_cursor *cursor, struct retention_rule *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    retention_rule_unpack(cursor->key, cursor->value, out);
    follow_default_undo(cursor->txn, out);
    return true;
}

/* --- finding a tag's rule --------------------------------------------------------------------- */

/* A rule applies to the stages that it names, or if it names none, wherever people may push. */
static bool fits_stage(const struct retention_rule *rule, const struct write_rule *write)
{
    bool has_stages = false;
    struct bytes stage;

    NAME_FOR_EACH (stage, rule->stages) {
        if (bytes_equal(stage, write->stage)) {
            return true;
        }
        has_stages = true;
    }
    return !has_stages && write->mode == WRITE_OPEN;
}

bool retention_rule_keeps_everywhere(const struct retention_rule *rule)
{
    struct bytes stage;

    NAME_FOR_EACH (stage, rule->stages) {
        return false;
    }
    return rule->keeps_all;
}

static void scope_add(struct retention_scope *scope, const struct retention_rule *rule,
                      const struct write_rule *write)
{
    size_t size = 0, rank = 0;
    struct bytes glob;

    NAME_FOR_EACH (glob, rule->repositories) {
        if (repository_glob_match(glob, scope->repository)) {
            size = glob.size > size ? glob.size : size;
            rank = repository_glob_rank(glob) > rank ? repository_glob_rank(glob) : rank;
        }
    }
    if (rank == 0 || scope->n == RETENTION_RULES_MAX) {
        return;
    }
    if (!fits_stage(rule, write)) {
        if (scope->is_level_11 || !retention_rule_keeps_everywhere(rule)) {
            return;
        }
        size = 0;
    }
    NAME_FOR_EACH (glob, rule->tags) {
        CHECK(scope->n_globs < sizeof scope->globs / sizeof scope->globs[0]);
        scope->globs[scope->n_globs++] = glob;
    }
    scope->ends[scope->n] = scope->n_globs;
    scope->ranks[scope->n] = rank;
    scope->sizes[scope->n] = size;
    scope->rules[scope->n++] = *rule;
}

void keep_scope_read(struct catalog_txn *txn, struct bytes repository,
                     const struct retention_drafts *drafts, struct retention_scope *out)
{
    const size_t n_drafts = drafts != NULL ? drafts->n : 0;
    struct retention_rule rule;
    struct write_rule write;
    size_t next = 0;

    out->txn = txn;
    out->repository = repository;
    out->n = out->n_globs = 0;
    out->is_level_11 = catalog_level(txn) < LEVEL_12;
    catalog_write_rule(txn, repository, &write);
    if (write.mode == WRITE_REMOTE) {
        return;
    }
    RETENTION_RULE_FOR_EACH (rule, txn) {
        bool is_replaced = false;

        while (next < n_drafts && bytes_compare(drafts->rules[next].name, rule.name) <= 0) {
            is_replaced = bytes_equal(drafts->rules[next].name, rule.name);
            scope_add(out, &drafts->rules[next++], &write);
        }
        if (!is_replaced) {
            scope_add(out, &rule, &write);
        }
    }
    while (next < n_drafts) {
        scope_add(out, &drafts->rules[next++], &write);
    }
}

/* The size of the rule's longest pattern that matches the tag, or longest if no longer one does.
 * Tags have no slash, so '*' matches any part of them. */
static size_t longest_glob(const struct retention_scope *scope, size_t rule, struct bytes tag,
                           size_t longest)
{
    for (size_t i = rule > 0 ? scope->ends[rule - 1] : 0; i < scope->ends[rule]; i++) {
        if (scope->globs[i].size > longest && repository_glob_match(scope->globs[i], tag)) {
            longest = scope->globs[i].size;
        }
    }
    return longest;
}

static bool fits_kind(const struct retention_scope *scope, const struct retention_rule *rule,
                      const struct digest *digest)
{
    struct bytes kind;

    if (rule->kinds.size == 0) {
        return true;
    }
    NAME_FOR_EACH (kind, rule->kinds) {
        if (artifact_is_of_kind(scope->txn, scope->repository, digest, kind)) {
            return true;
        }
    }
    return false;
}

/* The choice below LEVEL_12. */
static const struct retention_rule *longest_rule(const struct retention_scope *scope,
                                                 struct bytes tag, const struct digest *digest)
{
    const struct retention_rule *best = NULL;
    size_t best_size = 0, best_tag_size = 0;

    for (size_t i = 0; i < scope->n; i++) {
        const struct retention_rule *rule = &scope->rules[i];
        bool wins_tie = best != NULL && best->kinds.size == 0 && rule->kinds.size > 0;
        size_t size = scope->sizes[i];
        size_t least = size > best_size ? 0 : best_tag_size - (wins_tie ? 1 : 0);
        size_t tag_size = size < best_size ? least : longest_glob(scope, i, tag, least);

        if (size > 0 && tag_size > least && fits_kind(scope, rule, digest)) {
            best = rule;
            best_size = size;
            best_tag_size = tag_size;
        }
    }
    return best;
}

/* How a rule matches a tag. */
struct match {
    const struct retention_rule *rule; /* NULL: it does not. */
    size_t rank;                       /* The highest one decides; 0 without a rule. */
    size_t tag_rank;                   /* The part of its pattern of tags in that. */
};

constexpr size_t RANK_KEEPS_ALL = SIZE_MAX;

static struct match match_of(const struct retention_scope *scope, size_t place, struct bytes tag,
                             const struct digest *digest)
{
    const struct retention_rule *rule = &scope->rules[place];
    size_t tag_rank = 0, rank;

    for (size_t i = place > 0 ? scope->ends[place - 1] : 0; i < scope->ends[place]; i++) {
        if (repository_glob_match(scope->globs[i], tag) &&
            repository_glob_rank(scope->globs[i]) > tag_rank) {
            tag_rank = repository_glob_rank(scope->globs[i]);
        }
    }
    if (tag_rank == 0 || !fits_kind(scope, rule, digest)) {
        return (struct match){};
    }
    rank = 2 * (scope->ranks[place] * (GLOB_RANK_EXACT + 1) + tag_rank) + (rule->kinds.size > 0);
    return (struct match){rule, rule->keeps_all ? RANK_KEEPS_ALL : rank, tag_rank};
}

static struct match best_match(const struct retention_scope *scope, struct bytes tag,
                               const struct digest *digest)
{
    struct match best = {};

    for (size_t i = 0; i < scope->n; i++) {
        struct match match = match_of(scope, i, tag, digest);

        best = match.rank > best.rank ? match : best;
    }
    return best;
}

const struct retention_rule *keep_scope_rule(const struct retention_scope *scope, struct bytes tag,
                                             const struct digest *digest)
{
    return scope->is_level_11 ? longest_rule(scope, tag, digest)
                              : best_match(scope, tag, digest).rule;
}

bool keep_scope_applies(const struct retention_scope *scope, const struct retention_rule *rule,
                        struct bytes tag, const struct digest *digest)
{
    struct match own, best;

    if (scope->is_level_11) {
        return longest_rule(scope, tag, digest) == rule;
    }
    own = match_of(scope, (size_t)(rule - scope->rules), tag, digest);
    if (own.rule == NULL) {
        return false;
    }
    best = best_match(scope, tag, digest);
    return own.rank == best.rank || (own.tag_rank > best.tag_rank && best.rank != RANK_KEEPS_ALL);
}

bool retention_rule_is_old(struct catalog_txn *txn, const struct retention_rule *rule)
{
    return rule->changed_ms != 0 && rule->changed_ms < catalog_level_since(txn, LEVEL_12);
}

/* Only the used parts of the arrays are copied, because they are mostly empty. */
static struct retention_scope *scope_copy(const struct retention_scope *scope)
{
    struct retention_scope *copy = memory_alloc(sizeof *copy);

    copy->n = scope->n;
    copy->is_level_11 = scope->is_level_11;
    copy->txn = scope->txn;
    copy->repository = scope->repository;
    copy->n_globs = scope->n_globs;
    memcpy(copy->rules, scope->rules, scope->n * sizeof *scope->rules);
    memcpy(copy->ranks, scope->ranks, scope->n * sizeof *scope->ranks);
    memcpy(copy->sizes, scope->sizes, scope->n * sizeof *scope->sizes);
    memcpy(copy->ends, scope->ends, scope->n * sizeof *scope->ends);
    memcpy(copy->globs, scope->globs, scope->n_globs * sizeof *scope->globs);
    return copy;
}

struct retention_scope *keep_scope_former(const struct retention_scope *scope)
{
    for (size_t i = 0; !scope->is_level_11 && scope->n > 1 && i < scope->n; i++) {
        if (retention_rule_is_old(scope->txn, &scope->rules[i])) {
            struct retention_scope *former = scope_copy(scope);

            former->is_level_11 = true;
            return former;
        }
    }
    return NULL;
}

/* --- a shorter undo period -------------------------------------------------------------------- */

struct shortening {
    struct catalog_txn *txn;
    struct bytes rule;
    struct retention_scope scope; /* The rules of the last repository. */
};

/* No record names the rule that removed a tag, so the one that applies to it now stands in. A
 * manifest keeps its time if it has lost no tag of the shortened rule, or one without a rule. */
static uint64_t undo_by_rules(void *data, struct bytes repository, const struct digest *digest)
{
    struct shortening *shortening = data;
    struct deleted_manifest deleted;
    bool is_affected = false;
    uint64_t undo_ms = 0;
    struct bytes tag;

    if (catalog_deleted_manifest(shortening->txn, repository, digest, &deleted) != OK) {
        return UINT64_MAX;
    }
    if (!bytes_equal(shortening->scope.repository, repository)) {
        keep_scope_read(shortening->txn, repository, NULL, &shortening->scope);
    }
    NAME_FOR_EACH (tag, deleted.tags) {
        const struct retention_rule *rule = keep_scope_rule(&shortening->scope, tag, digest);

        if (rule == NULL) {
            return UINT64_MAX;
        }
        is_affected = is_affected || bytes_equal(rule->name, shortening->rule);
        undo_ms = rule->undo_ms > undo_ms ? rule->undo_ms : undo_ms;
    }
    return is_affected ? undo_ms : UINT64_MAX;
}

/* Apply the stored rule's undo period to the images that are already waiting. */
static void shorten_undo(struct catalog_txn *txn, struct bytes rule)
{
    struct shortening *shortening = memory_zero(sizeof *shortening);

    shortening->txn = txn;
    shortening->rule = rule;
    undo_shorten(txn, undo_by_rules, shortening);
    free(shortening);
}

/* --- keep-rule.put: [name, the nine fields, (the last two)]; keep-rule.delete: name ---------- */

void command_retention_rule_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                                const struct retention_rule *rule)
{
    command_begin(out, COMMAND_RETENTION_RULE_PUT, id, actor);
    pack_array(out, has_additions(rule) ? 12 : 10);
    pack_string(out, rule->name);
    fields_pack(out, rule);
    additions_pack(out, rule);
}

/* Is it an array of at most KEEP_PATTERNS_MAX texts, none of them empty? *n: their number. */
static bool texts_are_valid(struct bytes packed, size_t *n)
{
    struct unpacker in;

    unpack_start(&in, packed);
    *n = unpack_array(&in);
    for (size_t i = 0; i < *n && i <= KEEP_PATTERNS_MAX; i++) {
        struct bytes text = unpack_string(&in, NAME_MAX_SIZE);

        if (text.size == 0 || bytes_find(text, '\0') >= 0) {
            return false;
        }
    }
    return *n <= KEEP_PATTERNS_MAX && unpack_end(&in) == OK;
}

static bool name_is_valid(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];

        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (i > 0 && c == '-'))) {
            return false;
        }
    }
    return name.size > 0 && name.size <= RETENTION_RULE_NAME_MAX;
}

static enum error check_form(const struct retention_rule *rule, struct reason *why)
{
    size_t n_repositories, n_tags, n;

    if (!name_is_valid(rule->name)) {
        return fail(why, ERROR_INVALID,
                    "the name of a rule must have at most %u lower-case letters, digits and '-'",
                    RETENTION_RULE_NAME_MAX);
    }
    if (!texts_are_valid(rule->repositories, &n_repositories) || n_repositories == 0 ||
        !texts_are_valid(rule->tags, &n_tags) || n_tags == 0 ||
        !texts_are_valid(rule->stages, &n) ||
        (rule->kinds.size > 0 && !texts_are_valid(rule->kinds, &n))) {
        return fail(
            why, ERROR_INVALID,
            "a rule requires 1 to %u repository patterns, and can have as many tag patterns",
            KEEP_PATTERNS_MAX);
    }
    if (rule->newest > KEEP_COUNT_MAX || rule->versions > KEEP_COUNT_MAX ||
        rule->within_ms > LIFETIME_MAX_MS || rule->pulled_ms > LIFETIME_MAX_MS ||
        rule->undo_ms > LIFETIME_MAX_MS) {
        return fail(
            why, ERROR_INVALID,
            "a rule can keep at most %u tags by count, and its durations can be at most ten years",
            KEEP_COUNT_MAX);
    }
    if (!rule->keeps_all &&
        rule->newest + rule->versions + rule->within_ms + rule->pulled_ms == 0) {
        return fail(why, ERROR_INVALID, "the rule would remove everything: specify what it keeps");
    }
    return OK;
}

static enum error check_cluster(struct catalog_txn *txn, const struct retention_rule *rule,
                                struct reason *why)
{
    const unsigned most = catalog_level(txn) >= LEVEL_12 ? RETENTION_RULES_MAX
                                                         : RETENTION_RULES_11_MAX;
    struct bytes present;

    if (has_additions(rule) && replays_below(txn, LEVEL_7)) {
        return fail(why, ERROR_UNSUPPORTED,
                    "a rule can select kinds and count images only after all nodes are upgraded");
    }
    if (table_get(txn, TABLE_RETENTION_RULES, rule->name, &present) != OK &&
        table_count(txn, TABLE_RETENTION_RULES) >= most) {
        return fail(why, ERROR_DENIED, "the limit of %u retention rules is reached", most);
    }
    return OK;
}

enum error retention_rule_check(struct catalog_txn *txn, const struct retention_rule *rule,
                                struct reason *why)
{
    enum error error = check_form(rule, why);

    return error != OK ? error : check_cluster(txn, rule, why);
}

bool retention_rule_put_read(struct unpacker *body, struct retention_rule *out,
                             struct outcome *outcome)
{
    size_t n = unpack_array(body);

    *out = (struct retention_rule){.name = unpack_string(body, NAME_MAX_SIZE)};
    fields_unpack(body, out);
    if (n > 10) {
        additions_unpack(body, out);
    }
    if (!body_check(body, outcome)) {
        return false;
    }
    outcome->error = n == (has_additions(out) ? 12u : 10u)
                         ? check_form(out, &outcome->why)
                         : fail(&outcome->why, ERROR_INVALID, "keep-rule.put: malformed command");
    return outcome->error == OK;
}

void apply_retention_rule_put(const struct command_context *context, struct unpacker *body,
                              struct outcome *outcome)
{
    struct retention_rule rule, before;
    struct buffer value;
    bool is_shorter;
    enum error error;

    if (!retention_rule_put_read(body, &rule, outcome)) {
        return;
    }
    error = check_cluster(context->txn, &rule, &outcome->why);
    if (error != OK) {
        /* Members of earlier versions cannot read such a rule, and all must refuse it alike. */
        outcome->error = error == ERROR_UNSUPPORTED ? ERROR_INVALID : error;
        return;
    }
    is_shorter = catalog_retention_rule(context->txn, rule.name, &before) == OK &&
                 rule.undo_ms < before.undo_ms;
    buffer_init(&value, RULE_SIZE);
    pack_array(&value, has_additions(&rule) ? 13 : 11);
    fields_pack(&value, &rule);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, context->actor);
    additions_pack(&value, &rule);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_RETENTION_RULES, rule.name, buffer_view(&value));
    buffer_release(&value);
    if (is_shorter && !replays_below(context->txn, LEVEL_10)) {
        shorten_undo(context->txn, rule.name);
    }
}

void command_retention_rule_delete(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, struct bytes name)
{
    command_begin(out, COMMAND_RETENTION_RULE_DELETE, id, actor);
    pack_string(out, name);
}

void apply_retention_rule_delete(const struct command_context *context, struct unpacker *body,
                                 struct outcome *outcome)
{
    struct bytes name = unpack_string(body, NAME_MAX_SIZE);

    if (!body_check(body, outcome)) {
        return;
    }
    if (name.size == 0 || table_delete(context->txn, TABLE_RETENTION_RULES, name) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no such retention rule");
    }
}
