#include "base/text/version.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"

/* "version": a new version tag must be later than every version in the target repository; setting a
 * tag again to the image that it already names is allowed while that release is current. Other tags
 * ("stable") are ignored, but each image must get at least one version tag.
 *
 * The scheme "any" reads tags as people write them, and compares a version with those of its series
 * (base/text/version.h). With "line", a version is compared only with those of its release line,
 * which have the same major number, or the same major and minor numbers. */

constexpr unsigned SCHEME_ANY = 2; /* After those of enum version_scheme. */
struct version_settings {
    size_t scheme;
    size_t line_parts; /* How many leading numbers name a release line; 0: there are no lines. */
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    const char *const schemes[] = {"semver", "numbers", document->level >= LEVEL_7 ? "any" : NULL,
                                   NULL};
    static const char *const lines[] = {"major", "minor", NULL};
    struct version_settings *settings = gate->settings = memory_zero(sizeof *settings);
    size_t line = 0;
    enum error error;

    settings->scheme = VERSION_SEMVER;
    error = document_choice(document->object, document->place, "scheme", schemes, &settings->scheme,
                            why);
    gate->level = settings->scheme == SCHEME_ANY ? LEVEL_7 : 0;
    if (error == OK && json_object_get(document->object, "line") != NULL) {
        error = document_choice(document->object, document->place, "line", lines, &line, why);
        settings->line_parts = line + 1;
        gate->level = LEVEL_8;
    }
    return error;
}

/* How surely the tag names the version of its image; 0: it is no version. An image is judged by its
 * surest tags. The gate therefore ignores an all-digit commit ID, such as 4815162, if the image
 * also has a version such as 2026.1. It also ignores a moving tag, such as 1.4, if the image has
 * the more specific version 1.4.2. */
static size_t read_tag(const struct gate_input *input, struct bytes tag, struct version *out)
{
    const struct version_settings *settings = input->gate->settings;
    struct version clear;

    if (settings->scheme == SCHEME_ANY) {
        return version_parse(tag, out) ? out->n : 0;
    }
    if (!tag_version(input->txn, (enum version_scheme)settings->scheme, tag, out)) {
        return 0;
    }
    return out->n == 1 && !version_parse(tag, &clear) && !replays_below(input->txn, LEVEL_7) ? 1
                                                                                             : 2;
}

/* A missing number is 0, as in version_compare(). */
static bool share_line(const struct version *a, const struct version *b, size_t line_parts)
{
    for (size_t i = 0; i < line_parts; i++) {
        if ((i < a->n ? a->parts[i] : 0) != (i < b->n ? b->parts[i] : 0)) {
            return false;
        }
    }
    return true;
}

/* The tag of the repository's highest version that this tag has to exceed, which goes to *out.
 * Empty: there is none. */
static struct bytes find_latest(const struct gate_input *input, struct bytes repository,
                                struct bytes new_tag, struct version *out)
{
    const struct version_settings *settings = input->gate->settings;
    struct bytes tag, latest = BYTES_NONE;
    struct version own, version;
    size_t sureness = read_tag(input, new_tag, &own);

    TAG_FOR_EACH (tag, input->txn, repository, BYTES_NONE) {
        if (read_tag(input, tag, &version) >= sureness &&
            share_line(&version, &own, settings->line_parts) &&
            (settings->scheme != SCHEME_ANY || version_compare_series(&version, &own) == 0) &&
            (latest.size == 0 || version_compare(&version, out) > 0)) {
            *out = version;
            latest = tag;
        }
    }
    return latest;
}

/* For a version that the image already has. A repeated job must not bring back a release that has
 * left, but a rollback is meant to. */
static void decide_repeated(const struct gate_input *input, const struct promotion_item *item,
                            struct bytes tag, struct gate_outcome *out)
{
    enum release_state state;
    struct releases releases;

    if (replays_below(input->txn, LEVEL_10) || promotion_is(input->promotion, KIND_ROLLBACK)) {
        return;
    }
    releases_open(input->txn, input->stage, item->target, &ENVIRONMENT_NOW, &releases);
    state = releases_state_of(&releases, &item->root);
    releases_close(&releases);
    if (state != RELEASE_CURRENT) {
        gate_fail(out, "VERSION_NOT_LATER",
                  MESSAGE(SAY_VERSION_REPEATED, item->target, tag, release_state_name(state)),
                  MESSAGE(FIX_VERSION_NOT_LATER));
    }
}

static void decide_tag(const struct gate_input *input, const struct promotion_item *item,
                       struct bytes tag, const struct version *version, struct gate_outcome *out)
{
    struct version highest = {.n = 0};
    struct bytes latest;
    struct tag_record record;

    if (catalog_tag(input->txn, item->target, tag, &record) == OK &&
        digest_equal(&record.digest, &item->root)) {
        decide_repeated(input, item, tag, out);
        return;
    }
    latest = find_latest(input, item->target, tag, &highest);
    if (latest.size > 0 && version_compare(version, &highest) <= 0) {
        gate_fail(out, "VERSION_NOT_LATER",
                  MESSAGE(SAY_VERSION_NOT_LATER, item->target, latest, tag),
                  MESSAGE(FIX_VERSION_NOT_LATER));
    }
}

/* The scheme "numbers" would take the 1.2 beside 1.2.4 for a version. */
static bool is_short_tag(const struct gate_input *input, const struct promotion_item *item,
                         const struct version *version)
{
    struct version other;

    for (size_t i = 0; i < item->n_tags && !replays_below(input->txn, LEVEL_9); i++) {
        if (read_tag(input, item->tags[i].name, &other) > 0 &&
            version_abbreviates(version, &other)) {
            return true;
        }
    }
    return false;
}

static void decide_item(const struct gate_input *input, const struct promotion_item *item,
                        struct gate_outcome *out)
{
    const struct version_settings *settings = input->gate->settings;
    struct version version;
    size_t surest = 0, i;

    for (i = 0; i < item->n_tags; i++) {
        size_t sureness = read_tag(input, item->tags[i].name, &version);

        surest = sureness > surest ? sureness : surest;
    }
    for (i = 0; i < item->n_tags && surest > 0 && out->result == GATE_PASS; i++) {
        if (read_tag(input, item->tags[i].name, &version) == surest &&
            !is_short_tag(input, item, &version)) {
            decide_tag(input, item, item->tags[i].name, &version, out);
        }
    }
    if (surest == 0) {
        gate_fail(out, "VERSION_MISSING", MESSAGE(SAY_VERSION_MISSING, item->target),
                  MESSAGE(FIX_VERSION_MISSING,
                          settings->scheme == VERSION_NUMBERS ? "2026.11.1" : "1.4.2"));
    }
}

/* A tag such as "latest" may follow its image in an automatic promotion of its own. It is judged
 * with the version that the stage has already accepted for that image. */
static struct promotion_item with_accepted_names(const struct gate_input *input,
                                                 const struct promotion_item *item)
{
    struct promotion_item named = *item;

    WORD_FOR_EACH (note, item->notes) {
        struct bytes tag = word_unmarked(note);

        if (note.data[0] == NOTE_NAME && promotion_is(input->promotion, KIND_AUTOMATIC) &&
            item_tag(item, tag) == NULL) {
            const struct digest now = item_tag_now(input->txn, item, tag);

            if (digest_equal(&now, &item->root)) {
                (void)item_add_tag(&named, &(struct promotion_tag){tag, now});
            }
        }
    }
    return named;
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct version_settings *settings = input->gate->settings;
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item item = with_accepted_names(input, &input->promotion->items[i]);

        decide_item(input, &item, out);
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(settings->line_parts > 0 ? SAY_VERSIONS_LATEST_IN_LINE
                                                       : SAY_VERSIONS_LATER));
    }
}

static const char *const members[] = {"scheme", "line", NULL};

const struct gate_kind gate_kind_version = {.name = "version",
                                            .members = members,
                                            .is_about_newness = true,
                                            .judges_each_image = true,
                                            .parse = parse,
                                            .decide = decide};
