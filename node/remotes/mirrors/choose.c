#include "node/remotes/mirrors/choose.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "base/text/version.h"
#include "base/text/wildcard.h"
#include "promotion/record/attachment.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr uint64_t RETRY_MS = 10 * 60 * 1000; /* The longest pause after a failure. */
constexpr uint64_t WHOLE_MS = 3600 * 1000;    /* Between two checks of all attachments. */
constexpr unsigned SPREAD = 10; /* Checks come earlier by up to a tenth of the interval. */

/* --- tags ------------------------------------------------------------------------------------- */

static bool matches_one(const struct remote_names *patterns, struct bytes tag)
{
    for (size_t i = 0; i < patterns->n; i++) {
        if (pattern_match(patterns->items[i], tag)) {
            return true;
        }
    }
    return false;
}

static bool is_wanted(const struct mirror_settings *settings, struct bytes tag)
{
    return tag_is_valid(tag) && !attachment_tag_is(tag) && !matches_one(&settings->deny, tag) &&
           (settings->match.n == 0 || matches_one(&settings->match, tag));
}

static struct bytes item_at(const json_t *list, size_t i)
{
    return json_bytes(json_array_get(list, i));
}

/* For settings that choose by version: false for other tags, and for those below `from`. */
static bool read_version(const struct mirror_settings *settings, struct bytes tag,
                         struct version *out)
{
    return version_parse(tag, out) &&
           (settings->from.size == 0 || version_compare(out, &settings->from_version) >= 0);
}

static void take(struct tag_choice *choice, struct bytes tag)
{
    if (choice->n < MIRROR_TAGS_MAX) {
        choice->tags[choice->n++] = tag;
    } else {
        choice->is_cut = true;
    }
}

/* --- the newest ------------------------------------------------------------------------------- */

struct ranked {
    struct version version;
    struct bytes tag;
    size_t group; /* Each has its own newest. */
};

/* A pattern that asks for what follows the numbers, such as "*-alpine", makes a group of its own.
 * All other tags are in group 0. */
static size_t group_of(const struct remote_names *match, struct bytes tag)
{
    struct bytes numbers = bytes_slice(tag, 0, 1); /* A digit, or the 'v'. */

    while (numbers.size < tag.size && strchr("0123456789.", tag.data[numbers.size]) != NULL) {
        numbers.size++;
    }
    for (size_t i = 0; i < match->n; i++) {
        if (pattern_match(match->items[i], tag) && !pattern_match(match->items[i], numbers)) {
            return i + 1;
        }
    }
    return 0;
}

/* In each group: versions with dots before single numbers, which may count builds; releases before
 * pre-releases; then the highest, then the plain tag. */
static int compare_ranks(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    int order = (x->group > y->group) - (x->group < y->group);

    order = order != 0 ? order : (y->version.n > 1) - (x->version.n > 1);
    order = order != 0 ? order : version_is_release(&y->version) - version_is_release(&x->version);
    order = order != 0 ? order : version_compare(&y->version, &x->version);
    order = order != 0 ? order : bytes_compare(x->version.variant, y->version.variant);
    return order != 0 ? order : bytes_compare(x->tag, y->tag);
}

/* Otherwise the variants of one version would take all places. */
static bool is_other_variant(const struct ranked *one, const struct ranked *before)
{
    return one->version.variant.size > 0 && version_compare(&one->version, &before->version) == 0;
}

static void choose_newest(const struct mirror_settings *settings, const json_t *list,
                          struct tag_choice *out)
{
    size_t size = json_array_size(list), n = 0, n_in_group = 0;
    struct ranked *ranks = memory_zero_array(size + 1, sizeof *ranks);

    for (size_t i = 0; i < size; i++) {
        struct bytes tag = item_at(list, i);

        if (is_wanted(settings, tag) && read_version(settings, tag, &ranks[n].version)) {
            ranks[n].tag = tag;
            ranks[n++].group = group_of(&settings->match, tag);
        }
    }
    qsort(ranks, n, sizeof *ranks, compare_ranks);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || ranks[i].group != ranks[i - 1].group) {
            n_in_group = 0;
        } else if (n_in_group == settings->newest || is_other_variant(&ranks[i], &ranks[i - 1])) {
            continue;
        }
        take(out, ranks[i].tag);
        n_in_group++;
    }
    free(ranks);
}

/* --- the choice of tags ----------------------------------------------------------------------- */

static bool has_only_attestations(const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes tag = item_at(list, i);

        if (!tag_is_valid(tag) || !attachment_tag_is(tag) ||
            !bytes_ends_with(tag, BYTES_LITERAL(".att"))) {
            return false;
        }
    }
    return true;
}

void choose_tags(const struct mirror_settings *settings, const json_t *list, struct tag_choice *out)
{
    out->n = 0;
    out->is_cut = false;
    if (has_only_attestations(list)) {
        for (size_t i = 0; i < json_array_size(list); i++) {
            take(out, item_at(list, i));
        }
        return;
    }
    if (settings->newest > 0) {
        choose_newest(settings, list, out);
        return;
    }
    for (size_t i = 0; i < json_array_size(list) && !out->is_cut; i++) {
        struct bytes tag = item_at(list, i);
        struct version version;

        if (is_wanted(settings, tag) &&
            (settings->from.size == 0 || read_version(settings, tag, &version))) {
            take(out, tag);
        }
    }
}

void choose_more_tags(const struct mirror_settings *settings, const json_t *list,
                      struct tag_choice *choice)
{
    struct tag_choice *more = memory_zero(sizeof *more);
    size_t n_before = choice->n;

    choose_tags(settings, list, more);
    for (size_t i = 0; i < more->n; i++) {
        bool is_chosen = false;

        for (size_t k = 0; k < n_before && !is_chosen; k++) {
            is_chosen = bytes_equal(choice->tags[k], more->tags[i]);
        }
        if (!is_chosen && choice->n < MIRROR_TAGS_MAX) {
            take(choice, more->tags[i]);
        }
    }
    free(more);
}

enum error choice_check(const struct mirror_settings *settings, struct bytes repository,
                        const json_t *list, const struct tag_choice *choice, struct reason *why)
{
    size_t n_matching = 0;

    if (choice->is_cut && has_only_attestations(list)) {
        return fail(why, ERROR_TOO_LARGE,
                    "only %u of its %zu attestations are mirrored: the others are fetched on their "
                    "first pull",
                    MIRROR_TAGS_MAX, json_array_size(list));
    }
    if (choice->is_cut) {
        return fail(why, ERROR_TOO_LARGE, "more than %u tags match: narrow them down with `tags`",
                    MIRROR_TAGS_MAX);
    }
    if (choice->n > 0 || !is_named_itself(settings, repository)) {
        return OK;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        n_matching += is_wanted(settings, item_at(list, i));
    }
    if (n_matching == 0) {
        return fail(why, ERROR_NOT_FOUND,
                    "no tag is selected: the registry lists %zu, and none matches `tags`",
                    json_array_size(list));
    }
    return fail(why, ERROR_NOT_FOUND,
                "no tag is selected: %zu match, but none is a version%s" BYTES_FMT, n_matching,
                settings->from.size > 0 ? " from " : "", BYTES_ARG(settings->from));
}

/* --- repositories ----------------------------------------------------------------------------- */

/* Does the pattern match a repository of the list that the remote allows? */
static bool is_matched(const char *pattern, const struct remote_settings *remote,
                       const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes name = item_at(list, i);

        if (repository_glob_match(bytes_of_string(pattern), name) &&
            remote_settings_allow(remote, name)) {
            return true;
        }
    }
    return false;
}

static enum error check_patterns(const struct mirror_settings *settings,
                                 const struct remote_settings *remote, const json_t *list,
                                 struct reason *why)
{
    for (size_t i = 0; i < settings->repositories.n; i++) {
        const char *name = settings->repositories.items[i];

        if (mirror_name_is_pattern(name) && !is_matched(name, remote, list)) {
            return fail(why, ERROR_NOT_FOUND,
                        "%.100s matches no repository: the registry lists %zu. Check the pattern, "
                        "and the remote's login, `allow` and `deny`",
                        name, json_array_size(list));
        }
    }
    return OK;
}

const char *choose_namespace(const struct mirror_settings *settings, char out[REMOTE_TEXT_MAX + 1])
{
    const char *first = NULL;
    size_t size = REMOTE_TEXT_MAX;

    for (size_t i = 0; i < settings->repositories.n; i++) {
        const char *name = settings->repositories.items[i];
        size_t common = 0;

        if (mirror_name_is_pattern(name)) {
            first = first != NULL ? first : name;
            for (size_t at = 0; at <= size && name[at] != '*' && name[at] == first[at]; at++) {
                common = name[at] == '/' ? at : common;
            }
            size = common;
        }
    }
    snprintf(out, REMOTE_TEXT_MAX + 1, "%.*s", (int)size, first != NULL ? first : "");
    return out;
}

enum error choose_repositories(const struct mirror_settings *settings,
                               const struct remote_settings *remote, const json_t *list,
                               struct buffer *out, size_t *n, struct reason *why)
{
    enum error error = OK;

    *n = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes name = item_at(list, i);

        if (!mirror_names(settings, name) || !remote_settings_allow(remote, name)) {
            continue;
        }
        if (*n == MIRROR_REPOSITORIES_MAX) {
            return fail(why, ERROR_TOO_LARGE,
                        "the patterns match more than %u repositories: create several mirrors",
                        MIRROR_REPOSITORIES_MAX);
        }
        if (!repository_name_is_valid(name) ||
            settings->remote.size + 1 + name.size > NAME_MAX_SIZE) {
            char text[100];

            letters_copy(text, sizeof text, (const char *)name.data, name.size);
            error = fail(why, ERROR_INVALID,
                         "%s is skipped: its name is invalid here, or too long. Add it to the "
                         "remote's `deny`",
                         text);
            continue;
        }
        buffer_print(out, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(settings->remote), BYTES_ARG(name));
        buffer_append_byte(out, '\0');
        ++*n;
    }
    return error != OK ? error : check_patterns(settings, remote, list, why);
}

bool is_named_itself(const struct mirror_settings *settings, struct bytes repository)
{
    struct bytes name = remote_upstream_name(repository);

    for (size_t i = 0; i < settings->repositories.n; i++) {
        if (bytes_equal_string(name, settings->repositories.items[i])) {
            return true;
        }
    }
    return false;
}

/* --- times ------------------------------------------------------------------------------------ */

/* A number that depends only on the repository's name, so it is the same on all nodes. */
static uint64_t spread_of(struct bytes repository)
{
    uint64_t hash = 14695981039346656037u; /* FNV-1a. */

    for (size_t i = 0; i < repository.size; i++) {
        hash = (hash ^ repository.data[i]) * 1099511628211u;
    }
    return hash >> 16;
}

uint64_t next_sync_ms(const struct mirror_settings *settings, const struct mirror_state *state,
                      const struct mirrored *record)
{
    uint64_t wait_ms = settings->every_ms;

    if (record->synced_ms <= state->asked_ms) {
        return 0;
    }
    wait_ms -= spread_of(record->repository) % (wait_ms / SPREAD + 1);
    if (record->trouble.size > 0 && wait_ms > RETRY_MS) {
        wait_ms = RETRY_MS;
    }
    return record->synced_ms + wait_ms;
}

bool next_sync_is_whole(const struct mirror_state *state, const struct mirrored *record,
                        uint64_t now_ms)
{
    return record->whole_ms <= state->asked_ms || now_ms - record->whole_ms >= WHOLE_MS;
}
