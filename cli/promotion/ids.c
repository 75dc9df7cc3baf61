#include "cli/promotion/ids.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/id_argument.h"
#include "cli/image_argument.h"
#include "cli/output.h"
#include "cli/promotion/linked.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/terminal.h"
#include "promotion/plans/linked.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr int PREFIX_MIN = 4;
constexpr int MATCHES_MAX = 11; /* One more than a message lists. */

bool cli_is_id(const char *text)
{
    size_t size = strspn(text, "0123456789ABCDEFGHJKMNPQRSTVWXYZ");

    return text[size] == '\0' &&
           (size == PROMOTION_ID_SIZE ||
            (size >= PREFIX_MIN && size < PROMOTION_ID_SIZE && strspn(text, "0123456789") < size));
}

/* Does no start of this size belong to two different values? */
static bool starts_differ(const json_t *list, const char *key, size_t size)
{
    json_t *seen = json_object();
    bool differ = true;

    for (size_t i = 0; i < json_array_size(list) && differ; i++) {
        json_t *value = json_object_get(json_array_get(list, i), key);

        if (json_string_length(value) >= size) {
            const json_t *other = json_object_getn(seen, json_string_value(value), size);

            differ = other == NULL || json_equal(other, value);
            json_object_setn(seen, json_string_value(value), size, value);
        }
    }
    json_decref(seen);
    return differ;
}

void cli_ids_shorten(const json_t *list, const char *key, size_t size)
{
    if (terminal_columns(STDOUT_FILENO) == 0 || cli_is_quiet() || !starts_differ(list, key, size)) {
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *object = json_array_get(list, i);
        const char *text = cli_text(object, key);

        if (strlen(text) > size) {
            json_object_set_new(object, key, json_stringn(text, size));
        }
    }
}

/* --- finding a promotion ---------------------------------------------------------------------- */

static int choose(const char *text, const json_t *matches, char id[CLI_ID_MAX])
{
    static const struct cli_id_kind kind = {
        "promotion", "promotion list", "id", {"image", "state", "requester"}};
    const char *first = cli_text(json_array_get(matches, 0), "id");
    int code;

    for (size_t i = 0; i < json_array_size(matches); i++) {
        json_t *promotion = json_array_get(matches, i);

        json_object_set_new(promotion, "image", json_string(CLI_PROMOTION_IMAGE(promotion)));
    }
    code = cli_id_check(&kind, text, matches);
    snprintf(id, CLI_ID_MAX, "%s", first);
    return code != CLI_OK || cli_is_id(first)
               ? code
               : cli_fail(CLI_FAILED, "the server's response has no id");
}

/* The list is in the order of the ids, so those with the prefix come right after it. */
static int find_by_prefix(const struct cli_client *client, const char *prefix, json_t **matches)
{
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/promotions", .after = prefix, .most = MATCHES_MAX};
    json_t *answer;
    int code = cli_fetch(client, &call, &answer);

    *matches = cli_id_matches(json_object_get(answer, "promotions"), "id", prefix);
    json_decref(answer);
    return code;
}

struct search {
    struct cli_image image;
    size_t most;
    json_t *matches;
    json_t *further;   /* Waiting rollbacks of the image in the next stage; NULL: not wanted. */
    bool has_rollback; /* The matches are waiting rollbacks, which hide all others. */
};

/* In its target a tag means the image that will get it, and not the one that has it now. */
static bool is_item_of(const json_t *item, const struct cli_image *image)
{
    const json_t *tags = json_object_get(item, "tags");

    if (image->tag[0] == '\0' || strcmp(cli_text(item, "target"), image->repository) != 0) {
        return strcmp(cli_text(item, "digest"), image->digest) == 0;
    }
    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (strcmp(cli_text(json_array_get(tags, i), "name"), image->tag) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_waiting_rollback(const json_t *promotion)
{
    return strcmp(cli_text(promotion, "kind"), "rollback") == 0 &&
           !cli_promotion_is_closed(promotion);
}

static bool lists(const json_t *list, const char *key, const char *value)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(cli_text(json_array_get(list, i), key), value) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_rollback_in(const json_t *rollback, const char *repository)
{
    return lists(json_object_get(rollback, "items"), "target", repository) ||
           lists(json_object_get(rollback, "withdrawn"), "repository", repository) ||
           lists(json_object_get(rollback, "deleted_tags"), "repository", repository);
}

/* People name a rollback by the bad release or by the good one, with any of their tags. */
static bool is_rollback_of(const json_t *rollback, const char *digest)
{
    const json_t *items = json_object_get(rollback, "items");

    if (digest[0] == '\0') {
        return false;
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (lists(json_object_get(json_array_get(items, i), "tags"), "expect", digest)) {
            return true;
        }
    }
    return lists(items, "digest", digest) ||
           lists(json_object_get(rollback, "withdrawn"), "digest", digest) ||
           lists(json_object_get(rollback, "deleted_tags"), "digest", digest);
}

static bool is_promotion_of(const json_t *promotion, const struct cli_image *image)
{
    const json_t *items = json_object_get(promotion, "items");

    for (size_t i = 0; i < json_array_size(items); i++) {
        if (is_item_of(json_array_get(items, i), image)) {
            return true;
        }
    }
    return is_waiting_rollback(promotion) && is_rollback_of(promotion, image->digest);
}

static bool search_page_cb(void *data, const json_t *page)
{
    struct search *search = data;
    json_t *promotion;
    size_t i;

    json_array_foreach(json_object_get(page, "promotions"), i, promotion)
    {
        bool is_rollback = is_waiting_rollback(promotion);

        if (!is_promotion_of(promotion, &search->image) || (search->has_rollback && !is_rollback)) {
            continue;
        }
        if (is_rollback && search->further != NULL &&
            !is_rollback_in(promotion, search->image.repository)) {
            json_array_append(search->further, promotion);
            continue;
        }
        if (is_rollback && !search->has_rollback) {
            json_array_clear(search->matches);
            search->has_rollback = true;
        }
        if (json_array_size(search->matches) < search->most) {
            json_array_append(search->matches, promotion);
        }
    }
    /* A waiting rollback may come after any number of other open promotions. */
    return search->further != NULL || json_array_size(search->matches) < search->most;
}

static int search_list(const struct cli_client *client, const char *query, struct search *search)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/promotions?%s&repository=%s", query, search->image.repository),
        .page_cb = search_page_cb,
        .data = search};

    return cli_fetch(client, &call, NULL);
}

static bool are_linked(const json_t *promotion, const json_t *other)
{
    const json_t *links = json_object_get(promotion, "linked");

    for (size_t i = 0; i < json_array_size(links); i++) {
        if (strcmp(cli_text(json_array_get(links, i), "id"), cli_text(other, "id")) == 0) {
            return true;
        }
    }
    return false;
}

/* If all matches are linked, keep only one. */
static void narrow_linked(json_t *matches, const char *verb)
{
    json_t *first = json_array_get(matches, 0), *chosen = first;

    for (size_t i = 1; i < json_array_size(matches); i++) {
        json_t *other = json_array_get(matches, i);

        if (!are_linked(first, other)) {
            return;
        }
        chosen = !cli_linked_may(chosen, verb) && cli_linked_may(other, verb) ? other : chosen;
    }
    json_incref(chosen);
    json_array_clear(matches);
    json_array_append_new(matches, chosen);
}

/* Only the server knows who the caller is, so it is asked with a dry run. */
static bool would_accept(const struct cli_client *client, const json_t *promotion, const char *verb)
{
    bool is_cancel = strcmp(verb, "cancel") == 0, is_accepted;
    const char *id = cli_text(promotion, "id");
    const struct cli_call call = {
        "POST",
        CLI_PATH("/api/v1/dry-run/promotions/%s/%s", cli_is_id(id) ? id : "-",
                 is_cancel ? "cancel" : "approvals"),
        json_pack("{s:s*}", "decision", is_cancel ? NULL : verb), .is_quiet = true};
    struct cli_reply reply;

    is_accepted = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200;
    cli_reply_release(&reply);
    return is_accepted;
}

/* The caller can decide no open promotion of the image, so look for one that the same decision has
 * ended. Only the image's latest request counts: an earlier one says nothing about it now. */
static int find_repeated(const struct cli_client *client, const char *verb, struct search *search)
{
    json_t *matches = search->matches, *open = json_array_get(matches, 0), *latest;
    int code;

    if (open != NULL && (json_array_size(matches) > 1 || json_object_get(open, "linked") == NULL ||
                         cli_linked_may(open, verb) || would_accept(client, open, verb))) {
        return CLI_OK;
    }
    search->matches = json_array();
    code = search_list(client, "order=newest", search);
    latest = open != NULL ? open : json_array_get(search->matches, 0);
    for (size_t i = 0; i < json_array_size(search->matches); i++) {
        json_t *other = json_array_get(search->matches, i);

        if ((other == latest || are_linked(latest, other)) && cli_promotion_is_closed(other) &&
            would_accept(client, other, verb)) {
            json_array_clear(matches);
            json_array_append(matches, other);
            break;
        }
    }
    json_decref(search->matches);
    search->matches = matches;
    return code;
}

/* Approvers know an image by its name in the source, and use that for its rollback too. */
static int search_open(const struct cli_client *client, struct search *search)
{
    int code;

    search->further = json_array();
    code = search_list(client, "state=open&rollbacks=next", search);
    if (json_array_size(search->matches) == 0) {
        json_array_extend(search->matches, search->further);
        search->has_rollback = json_array_size(search->matches) > 0;
    }
    json_decref(search->further);
    search->further = NULL;
    return code;
}

struct wanted {
    enum cli_pick pick;
    const char *verb; /* NULL, or with is_alone as for cli_promotion_find_decided(). */
    bool is_alone;
};

static int find_by_image(const struct cli_client *client, const char *text, struct wanted wanted,
                         json_t **out)
{
    json_t *matches = *out = json_array();
    struct search search = {.most = LINKED_MAX + 1, .matches = matches};
    int code = cli_image_try(client, text, &search.image);

    if (search.image.digest[0] != '\0' && strchr(text, '@') != NULL) {
        search.image.tag[0] = '\0'; /* REPOSITORY:TAG@DIGEST means this digest and no other. */
    }
    code = code != CLI_OK ? code : search_open(client, &search);
    if (code == CLI_OK && json_array_size(matches) == 0 && wanted.pick == CLI_PICK_LATEST) {
        search.most = 1;
        code = search_list(client, "order=newest", &search);
    }
    if (json_array_size(matches) > 0 && wanted.verb != NULL && !wanted.is_alone) {
        narrow_linked(matches, wanted.verb);
    }
    code = code != CLI_OK || wanted.verb == NULL || search.has_rollback
               ? code
               : find_repeated(client, wanted.verb, &search);
    return code == CLI_OK && json_array_size(matches) == 0
               ? cli_fail(CLI_FAILED, "%s has no %spromotion: see caisson promotion list", text,
                          wanted.pick == CLI_PICK_OPEN ? "open " : "")
               : code;
}

static int find(const struct cli_client *client, const char *text, struct wanted wanted,
                char id[CLI_ID_MAX])
{
    bool is_id = cli_is_id(text);
    json_t *matches;
    int code;

    if (is_id && strlen(text) == PROMOTION_ID_SIZE) {
        memcpy(id, text, CLI_ID_MAX);
        return CLI_OK;
    }
    if (!is_id && wanted.pick == CLI_PICK_NONE) {
        return cli_fail(CLI_USAGE, "'%.64s' is not a promotion id: see caisson promotion list",
                        text);
    }
    if (!is_id && strpbrk(text, ":@") == NULL && text[strspn(text, "0123456789abcdef")] != '\0') {
        return cli_fail(CLI_USAGE,
                        "'%.64s' is neither a promotion id nor an image such as test/web:1.0: see "
                        "caisson promotion list",
                        text);
    }
    code = is_id ? find_by_prefix(client, text, &matches)
                 : find_by_image(client, text, wanted, &matches);
    code = code != CLI_OK ? code : choose(text, matches, id);
    json_decref(matches);
    return code;
}

int cli_promotion_find(const struct cli_client *client, const char *text, enum cli_pick pick,
                       char id[CLI_ID_MAX])
{
    return find(client, text, (struct wanted){.pick = pick}, id);
}

int cli_promotion_find_decided(const struct cli_client *client, const char *text, const char *verb,
                               bool is_alone, char id[CLI_ID_MAX])
{
    return find(client, text, (struct wanted){CLI_PICK_OPEN, verb, is_alone}, id);
}
