#include "cli/promotion/rollback_request.h"

#include "base/json.h"
#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "promotion/record/promotion.h"

#include <stdio.h>
#include <string.h>

/* For the items and expectations of one request. The API accepts 256 KiB with the other members. */
constexpr size_t PART_BYTES_MAX = 240 * 1024;

/* --- the plan --------------------------------------------------------------------------------- */

int cli_rollback_open(const struct cli_args *args, const char *reason, const char *wait,
                      const char *key, struct cli_rollback *out)
{
    struct reason why = {""};

    *out = (struct cli_rollback){
        .args = args,
        .body = json_pack("{s:s, s:s}", "kind", "rollback", "reason", reason != NULL ? reason : ""),
        .key = key,
        .entries = json_object(),
        .open = json_object(),
        .expect = json_object()};
    if (wait != NULL && duration_parse(bytes_of_string(wait), &out->wait_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "--wait: %s", why.text);
    }
    return CLI_OK;
}

void cli_rollback_close(struct cli_rollback *rollback)
{
    json_decref(rollback->body);
    json_decref(rollback->entries);
    json_decref(rollback->open);
    json_decref(rollback->expect);
}

/* The image's entry with this list of tags, created if there is none with room. An entry
 * has a limited number of tags, so an image can have several. Adds the tag unless it is NULL. */
static json_t *entry_of(struct cli_rollback *rollback, const char *repository, const char *digest,
                        const char *list, const char *tag)
{
    const char *name = CLI_TEXT_OF("%s %s@%s", list, repository, digest);
    json_t *entry = json_object_get(rollback->open, name);

    if (entry == NULL ||
        (tag != NULL && json_array_size(json_object_get(entry, list)) == PROMOTION_TAGS_MAX)) {
        entry = json_pack("{s:s, s:s, s:[]}", "repo", repository, "digest", digest, list);
        if (json_object_get(rollback->entries, repository) == NULL) {
            json_object_set_new(rollback->entries, repository, json_array());
        }
        json_array_append_new(json_object_get(rollback->entries, repository), entry);
        json_object_set(rollback->open, name, entry);
    }
    if (tag != NULL) {
        json_array_append_new(json_object_get(entry, list), json_string(tag));
    }
    return entry;
}

void cli_rollback_restore(struct cli_rollback *rollback, const char *repository, const char *digest,
                          const char *tag, json_t *expect)
{
    (void)entry_of(rollback, repository, digest, "tags", tag);
    if (tag != NULL) {
        json_object_set(rollback->expect, CLI_TEXT_OF("%s:%s", repository, tag), expect);
    }
}

void cli_rollback_withdraw(struct cli_rollback *rollback, const char *repository,
                           const char *digest, const char *release)
{
    json_object_update_new(entry_of(rollback, repository, digest, "delete_tags", NULL),
                           json_pack("{s:b, s:s*}", "keep_release", false, "release", release));
}

void cli_rollback_delete_tag(struct cli_rollback *rollback, const char *repository,
                             const char *digest, const char *tag)
{
    json_t *entry = entry_of(rollback, repository, digest, "delete_tags", tag);

    if (json_object_get(entry, "keep_release") == NULL) {
        json_object_set_new(entry, "keep_release", json_true());
    }
}

bool cli_rollback_is_empty(const struct cli_rollback *rollback)
{
    return json_object_size(rollback->entries) == 0;
}

/* --- the promotions --------------------------------------------------------------------------- */

/* Copy the expectations about the item's tags into the object. */
static void add_expectations(const struct cli_rollback *rollback, const json_t *item,
                             json_t *expect)
{
    const json_t *tags = json_object_get(item, "tags");

    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *name = CLI_TEXT_OF("%s:%s", cli_text(item, "repo"),
                                       json_string_value(json_array_get(tags, i)));

        json_object_set(expect, name, json_object_get(rollback->expect, name));
    }
}

static bool is_same_repository(const json_t *items, size_t i, size_t k)
{
    return json_equal(json_object_get(json_array_get(items, i), "repo"),
                      json_object_get(json_array_get(items, k), "repo"));
}

static bool is_restored(const json_t *entry)
{
    return json_object_get(entry, "tags") != NULL;
}

/* The end of the longest run of items that fits in one request. */
static size_t part_end(const struct cli_rollback *rollback, const json_t *items, size_t from)
{
    size_t end = from, size = 0, n_restored = 0, n_withdrawn = 0;

    for (; end < json_array_size(items); end++) {
        size_t *n = is_restored(json_array_get(items, end)) ? &n_restored : &n_withdrawn;
        json_t *expect = json_object();

        add_expectations(rollback, json_array_get(items, end), expect);
        size += json_dumpb(json_array_get(items, end), NULL, 0, 0) + json_dumpb(expect, NULL, 0, 0);
        json_decref(expect);
        if (++*n > PROMOTION_ITEMS_MAX || (size > PART_BYTES_MAX && end > from)) {
            break;
        }
    }
    return end;
}

/* Split the items into lists that fit in a promotion, between repositories if possible. */
static json_t *parts_of(const struct cli_rollback *rollback, const json_t *items)
{
    json_t *parts = json_array();

    for (size_t from = 0, n = json_array_size(items); from < n;) {
        size_t end = part_end(rollback, items, from);
        json_t *part = json_array();

        if (!is_same_repository(items, from, end)) {
            while (is_same_repository(items, end - 1, end)) {
                end--;
            }
        }
        for (; from < end; from++) {
            json_array_append(part, json_array_get(items, from));
        }
        json_array_append_new(parts, part);
    }
    return parts;
}

/* All entries, by repository. The caller owns the list. */
static json_t *all_entries(const struct cli_rollback *rollback)
{
    json_t *all = json_array(), *entries;
    const char *repository;

    json_object_foreach(rollback->entries, repository, entries)
    {
        json_array_extend(all, entries);
    }
    return all;
}

/* The caller owns the result. */
static json_t *body_of(const struct cli_rollback *rollback, const json_t *part, bool is_dry_run)
{
    json_t *body = json_deep_copy(rollback->body), *expect = json_object();
    json_t *items = json_array(), *withdraw = json_array();

    for (size_t i = 0; i < json_array_size(part); i++) {
        json_t *entry = json_array_get(part, i);

        json_array_append(is_restored(entry) ? items : withdraw, entry);
        add_expectations(rollback, entry, expect);
    }
    json_object_update_new(body, json_pack("{s:b, s:o, s:o, s:O*}", "dry_run", is_dry_run, "items",
                                           items, "expect", expect, "withdraw",
                                           json_array_size(withdraw) > 0 ? withdraw : NULL));
    json_decref(withdraw);
    return body;
}

/* after: the number of parts that follow. Unlike the number of those before, it is the same when
 * the command is repeated after some were committed, so it tells their keys apart. */
static int request_part(const struct cli_rollback *rollback, const json_t *part, size_t after,
                        json_t *results)
{
    bool has_suffix = rollback->key != NULL && after > 0;
    char key[2 * PROMOTION_KEY_MAX];

    snprintf(key, sizeof key, "%s/%zu", has_suffix ? rollback->key : "", after);
    return cli_promotion_request(rollback->args->client,
                                 body_of(rollback, part, rollback->args->is_dry_run),
                                 has_suffix ? key : rollback->key, rollback->wait_ms, results);
}

static void note_split(const json_t *entries, size_t n_parts)
{
    size_t n_restored = 0, n;

    for (size_t i = 0; i < json_array_size(entries); i++) {
        n_restored += is_restored(json_array_get(entries, i));
    }
    n = json_array_size(entries) - n_restored;
    n = n > n_restored ? n : n_restored;
    if (n <= PROMOTION_ITEMS_MAX) {
        cli_note("the rollback has too many tags for one request, so it needs %zu promotions",
                 n_parts);
    } else {
        cli_note("the rollback has %zu images, and one promotion can contain at most %d, so it "
                 "needs %zu promotions",
                 n, PROMOTION_ITEMS_MAX, n_parts);
    }
}

/* The list for the documents of n parts, or NULL if each is printed by itself. */
static json_t *results_open(const struct cli_rollback *rollback, size_t n)
{
    return n > 1 && cli_wants_data() && !rollback->prints_each_part ? json_array() : NULL;
}

static void results_close(json_t *results)
{
    if (results != NULL) {
        json_t *all = json_pack("{s:o}", "promotions", results);

        cli_print_data(all);
        json_decref(all);
    }
}

int cli_rollback_request(const struct cli_rollback *rollback)
{
    json_t *entries = all_entries(rollback), *parts = parts_of(rollback, entries);
    long long revision = json_member_int(rollback->body, "revision", 0);
    size_t n = json_array_size(parts);
    json_t *results = results_open(rollback, n);
    int code = CLI_OK;

    if (n > 1) {
        note_split(entries, n);
    }
    for (size_t i = 0; i < n && (code == CLI_OK || code == CLI_WAITING); i++) {
        int last = request_part(rollback, json_array_get(parts, i), n - 1 - i, results);

        code = last != CLI_OK ? last : code;
        /* Without the revision, the same command would undo the parts that have committed. */
        if (n > 1 && last != CLI_OK && last != CLI_WAITING) {
            cli_note("stopped at promotion %zu of %zu: run the same command again%s to continue",
                     i + 1, n,
                     revision > 0 ? CLI_TEXT_OF(" with --to-revision %lld", revision) : "");
        }
    }
    results_close(results);
    json_decref(parts);
    json_decref(entries);
    return code;
}

static int resume_part(const struct cli_rollback *rollback, const char *id, bool is_same,
                       json_t *results)
{
    const struct cli_call call = {
        .method = "GET", .path = CLI_PATH("/api/v1/promotions/%s", cli_is_id(id) ? id : "-")};
    json_t *promotion = NULL;
    int code = is_same ? cli_fetch(rollback->args->client, &call, &promotion) : CLI_OK;

    if (code != CLI_OK) {
        return code;
    }
    if (!is_same ||
        strcmp(cli_text(promotion, "reason"), cli_text(rollback->body, "reason")) != 0) {
        json_decref(promotion);
        return cli_fail(CLI_FAILED,
                        "the idempotency key was used for another request, which became promotion "
                        "%s: with a new key, name the bad release as REPOSITORY:TAG, so that you "
                        "do not undo an earlier rollback",
                        id);
    }
    cli_note("no new rollback was requested: the key %s was already used for this one",
             rollback->key);
    json_object_set_new(promotion, "is_repeat", json_true());
    return cli_promotion_resume(rollback->args->client, promotion, rollback->wait_ms, results);
}

int cli_rollback_resume(const struct cli_rollback *rollback, const json_t *ids, bool is_same)
{
    json_t *results = results_open(rollback, json_array_size(ids));
    int code = json_array_size(ids) > 0 ? CLI_OK : CLI_FAILED;

    for (size_t i = 0; i < json_array_size(ids) && (code == CLI_OK || code == CLI_WAITING); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        int last = resume_part(rollback, id != NULL ? id : "", is_same, results);

        code = last != CLI_OK ? last : code;
    }
    results_close(results);
    return code;
}

int cli_rollback_try(const struct cli_rollback *rollback, json_t *promotions)
{
    json_t *entries = all_entries(rollback), *parts = parts_of(rollback, entries);
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(parts) && code == CLI_OK; i++) {
        size_t before = json_array_size(promotions);

        code = cli_promotion_request(rollback->args->client,
                                     body_of(rollback, json_array_get(parts, i), true), NULL, 0,
                                     promotions);
        code = json_array_size(promotions) > before ? CLI_OK : code;
    }
    json_decref(parts);
    json_decref(entries);
    return code;
}

/* --- what users must know --------------------------------------------------------------------- */

int cli_rollback_check_gone(const struct cli_rollback *rollback, const char *repository,
                            const char *release)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/environments/"
                         "%s?pipeline=%s&rollback=true&choose=true&repository=%s&release=%s",
                         cli_text(rollback->body, "to"), cli_text(rollback->body, "pipeline"),
                         repository, release)};
    json_t *preview = NULL;
    int code = cli_fetch(rollback->args->client, &call, &preview);
    const json_t *served = json_object_get(json_object_get(preview, "choice"), "still_served");

    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(served); i++) {
        const char *channel = cli_text(json_array_get(served, i), "channel");
        const char *head = cli_text(json_array_get(served, i), "release");

        if (head[0] != '\0') {
            code = cli_fail(CLI_BLOCKED,
                            "%s%s%s still serves the image of %s, as the release %s: to take it "
                            "out, run caisson rollback %s%c%s",
                            repository, channel[0] != '\0' ? ":" : "", channel, release, head,
                            repository, strchr(head, ':') != NULL ? '@' : ':', head);
        } else {
            code = cli_fail(CLI_BLOCKED,
                            "%s:%s still serves the image of %s, because it has no earlier "
                            "release: promote another one with --tag %s, or add --delete-tags",
                            repository, channel, release, channel);
        }
    }
    json_decref(preview);
    return code;
}

void cli_rollback_note_stops(const json_t *ids)
{
    for (size_t i = 0; i < json_array_size(ids); i++) {
        cli_note("the open promotion %s has a release that is withdrawn, and will not commit",
                 json_string_value(json_array_get(ids, i)));
    }
}
