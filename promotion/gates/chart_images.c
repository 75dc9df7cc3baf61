#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/chart_list.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/record/closure.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "promotion/record/subcharts.h"
#include "promotion/releases/presence.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* "chart-images": each image that a Helm chart declares is in the target stage, or in the same
 * promotion. Charts declare images in annotations of Chart.yaml, which Helm copies into the
 * manifest from version 3.12 on. From LEVEL_9 on, its subcharts must declare theirs, too.
 *
 * Readers of a promotion may lack permission for the repositories of those images. So a text quotes
 * only the chart, and names the chart's repository, by which it is hidden together with the chart.
 * It is the same whether a repository, a tag or a digest is missing. */

constexpr int CHARTS_MAX = PROMOTION_ITEMS_MAX;
constexpr unsigned IMAGES_MAX = 10000; /* The most images in all charts of a promotion together. */
constexpr unsigned FULL_NAME_MAX = 512;
/* Helm sets this annotation whenever it copies those of Chart.yaml. */
#define TITLE "org.opencontainers.image.title"

struct chart_settings {
    const json_t *registries; /* The hosts by which charts refer to this registry, or NULL. */
    const json_t *external;   /* Globs of images that need not be in the stage, or NULL. */
    bool allows_empty;
    struct repository_pattern stages[STAGES_MAX];
    size_t n_stages;
};

static enum error check_lists(const struct chart_settings *settings, const char *place,
                              struct reason *why)
{
    for (size_t i = 0; i < json_array_size(settings->registries); i++) {
        const json_t *host = json_array_get(settings->registries, i);

        if (!chart_host_is_valid(json_bytes(host))) {
            return fail(why, ERROR_INVALID,
                        "%s: registries: \"%.64s\" is not a valid host; write it as in a chart's "
                        "images, such as registry.example or registry.example:5000",
                        place, json_string_value(host));
        }
    }
    for (size_t i = 0; i < json_array_size(settings->external); i++) {
        const json_t *pattern = json_array_get(settings->external, i);
        struct bytes glob = json_bytes(pattern);
        ptrdiff_t slash = bytes_find(glob, '/');
        struct bytes host = slash >= 0 ? bytes_slice(glob, 0, (size_t)slash) : glob;
        struct bytes name = bytes_slice(glob, host.size, glob.size);

        if (glob.size > NAME_MAX_SIZE || name.size < 2 || bytes_find(name, ':') >= 0 ||
            bytes_find(name, '@') >= 0 ||
            (bytes_find(host, '*') < 0 && !chart_host_is_valid(host))) {
            return fail(why, ERROR_INVALID,
                        "%s: external: \"%.64s\" is not a valid pattern; write a host and a name "
                        "without a tag, such as docker.io/library/redis or quay.io/prometheus/*",
                        place, json_string_value(pattern));
        }
    }
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct chart_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *stages = json_object_get(document->pipeline, "stages");
    enum error error = document_list(document->object, document->place, "registries", "hosts",
                                     &settings->registries, why);

    if (error == OK) {
        error = document_list(document->object, document->place, "external", "patterns of images",
                              &settings->external, why);
    }
    if (error == OK) {
        error = document_bool(document->object, document->place, "allowEmpty",
                              &settings->allows_empty, why);
    }
    /* The parser of the stages reports an invalid pattern. */
    for (size_t i = 0; i < json_array_size(stages) && i < STAGES_MAX; i++) {
        struct bytes text = json_member_bytes(json_array_get(stages, i), "repos");
        struct reason ignored;

        settings->n_stages +=
            repository_pattern_parse(text, &settings->stages[settings->n_stages], &ignored) == OK;
    }
    return error != OK ? error : check_lists(settings, document->place, why);
}

/* --- finding an image ------------------------------------------------------------------------- */

/* Appends the image's repository in the target stage. Returns false if it belongs to no stage. */
static bool map_to_target(const struct gate_input *input, const struct chart_image *image,
                          struct buffer *out)
{
    const struct chart_settings *settings = input->gate->settings;
    const struct repository_pattern *target = &input->stage->repos;
    bool is_ours = image->host.size == 0;
    struct bytes capture;
    struct reason why;

    for (size_t i = 0; i < json_array_size(settings->registries); i++) {
        is_ours |= bytes_equal(image->host, json_bytes(json_array_get(settings->registries, i)));
    }
    for (size_t i = 0; i < settings->n_stages && is_ours; i++) {
        const struct repository_pattern *stage = &settings->stages[i];

        if (repository_pattern_match(stage, image->name, &capture)) {
            return stage->wildcard == target->wildcard &&
                   repository_pattern_map(stage, target, image->name, out, &why) == OK;
        }
    }
    return false;
}

/* Patterns match the name that a container engine would pull, such as docker.io/library/redis. */
static bool is_external(const struct chart_settings *settings, const struct chart_image *image)
{
    struct bytes host = image->host.size > 0 ? image->host : BYTES_LITERAL("docker.io");
    bool is_official = bytes_equal_string(host, "docker.io") && bytes_find(image->name, '/') < 0;
    char name[FULL_NAME_MAX];

    snprintf(name, sizeof name, "%.*s/%s%.*s", BYTES_ARG(host), is_official ? "library/" : "",
             BYTES_ARG(image->name));
    for (size_t i = 0; i < json_array_size(settings->external); i++) {
        if (repository_glob_match(json_bytes(json_array_get(settings->external, i)),
                                  bytes_of_string(name))) {
            return true;
        }
    }
    return false;
}

static bool sets_tag(const struct promotion_item *item, struct bytes tag)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        if (bytes_equal(item->tags[i].name, tag)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the promotion itself brings the image, or gives it a tag again. Otherwise *digest
 * is the image to look for in the repository; its algorithm is 0 if the tag does not exist. As in
 * container engines, a digest takes precedence over a tag, and the default tag is "latest". */
static bool is_promoted(const struct gate_input *input, struct bytes repository,
                        const struct chart_image *image, struct digest *digest)
{
    struct bytes tag = image->tag.size > 0 ? image->tag : BYTES_LITERAL("latest");
    bool is_by_digest = image->digest.algorithm != 0;
    struct tag_record record;

    *digest = image->digest;
    if (!is_by_digest && !attachment_tag_is(tag) &&
        catalog_tag(input->txn, repository, tag, &record) == OK) {
        *digest = record.digest;
    }
    for (size_t i = 0; i < input->promotion->n_items; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        bool is_same = digest->algorithm != 0 && digest_equal(&item->root, digest);

        if (bytes_equal(item->target, repository) &&
            (is_by_digest ? is_same : sets_tag(item, tag) || (is_same && item->n_tags > 0))) {
            return true;
        }
    }
    return false;
}

static bool is_quarantine(const void *, const struct hold *hold)
{
    return hold->kind == HOLD_QUARANTINE;
}

static bool has_quarantines(const struct gate_input *input)
{
    struct hold hold;

    HOLD_FOR_EACH (hold, input->txn, input->now_ms) {
        if (hold.kind == HOLD_QUARANTINE) {
            return true;
        }
    }
    return false;
}

/* --- deciding --------------------------------------------------------------------------------- */

/* The outcome reports the first failure, or else the first image that is missing. */
struct chart_walk {
    const struct gate_input *input;
    const struct chart_settings *settings;
    struct gate_outcome *out;
    const struct promotion_item *chart; /* The current chart. */
    const char *subchart; /* The name of the subchart that is being checked, or NULL. */
    size_t n_charts, n_images, n_external, n_missing, n_empty;
    size_t reads_left;
    bool has_quarantines;
};

static void refuse_too_many(const struct chart_walk *walk)
{
    gate_fail(walk->out, "CHART_IMAGES_UNREADABLE",
              MESSAGE(SAY_TOO_MANY_CHARTS, CHARTS_MAX, IMAGES_MAX), MESSAGE(FIX_SPLIT));
}

static void refuse_foreign(const struct chart_walk *walk, const struct chart_image *image)
{
    gate_fail(
        walk->out, "CHART_IMAGE_FOREIGN",
        MESSAGE(SAY_CHART_DECLARES, GATE_IMAGE(walk->chart), image->text, MESSAGE(SAY_IS_FOREIGN)),
        MESSAGE(FIX_FOREIGN_IMAGE));
}

/* Counts a missing image. Returns true for the first, whose next step the caller then writes.
 * state: a message whose value is the stage's name. */
static bool await_image(struct chart_walk *walk, const struct chart_image *image,
                        struct bytes repository, enum message_code state)
{
    struct gate_outcome *out = walk->out;

    if (walk->n_missing++ > 0) {
        return false;
    }
    gate_refuse(out, GATE_PENDING, "CHART_IMAGE_MISSING");
    out->awaited_repository = change_head(repository);
    gate_say(out, MESSAGE(SAY_CHART_DECLARES, GATE_IMAGE(walk->chart), image->text,
                          MESSAGE(state, walk->input->stage->name)));
    return true;
}

/* A quarantine counts if it would stop a promotion of the image into the stage. */
static void check_quarantines(struct chart_walk *walk, const struct chart_image *image,
                              struct bytes repository, const struct digest *digest)
{
    const struct gate_input *input = walk->input;
    struct promotion_item item = {.source = repository, .target = repository, .root = *digest};
    struct promotion probe = *input->promotion;
    struct gate_outcome *out = walk->out;
    bool is_read, is_held = false;
    struct hold hold = {.until_ms = 0};
    struct reason why;

    probe.items = &item;
    probe.n_items = 1;
    is_read = closure_find(input->txn, repository, digest, &item.closure, &why) == OK;
    if (is_read) {
        is_read = presence_spend(&walk->reads_left,
                                 item.closure.edges + table_count(input->txn, TABLE_HOLDS));
        is_held = hold_find_among(input->txn, &probe, input->now_ms, is_quarantine, NULL, &hold);
        closure_release(&item.closure);
    } else {
        walk->reads_left = 0; /* The failed search may have been long. */
    }
    if (is_held && await_image(walk, image, repository, SAY_QUARANTINED_IN)) {
        out->ready_ms = hold.until_ms;
        gate_advise(out, MESSAGE(FIX_QUARANTINED_IMAGE));
    } else if (!is_held && !is_read && await_image(walk, image, repository, SAY_UNCHECKED_IN)) {
        gate_advise(out, MESSAGE(FIX_FEWER_CHARTS));
    }
}

static void check_image(struct chart_walk *walk, const struct chart_image *image,
                        struct bytes repository)
{
    const struct stage *stage = walk->input->stage;
    enum presence presence = PRESENCE_NO_TAG;
    struct gate_outcome *out = walk->out;
    struct digest digest;

    if (is_promoted(walk->input, repository, image, &digest)) {
        return;
    }
    if (digest.algorithm != 0) {
        presence = presence_find(walk->input->txn, stage, repository, &digest, &walk->reads_left);
    }
    if (presence == PRESENCE_IN_STAGE) {
        if (walk->has_quarantines) {
            check_quarantines(walk, image, repository, &digest);
        }
    } else if (presence != PRESENCE_NO_TAG) {
        if (await_image(walk, image, repository, presence_describe(presence))) {
            presence_advise(walk->input->txn, presence, stage, out->next, sizeof out->next);
        }
    } else if (await_image(walk, image, repository, SAY_NOT_PROMOTED_TO)) {
        gate_advise(out, MESSAGE(FIX_PROMOTE_IMAGES, stage->name));
    }
}

static void visit_image(void *data, const struct chart_image *image)
{
    struct chart_walk *walk = data;
    struct buffer target;

    if (walk->out->result == GATE_FAIL) {
        return;
    }
    buffer_init(&target, NAME_MAX_SIZE);
    if (++walk->n_images > IMAGES_MAX) {
        refuse_too_many(walk);
    } else if (map_to_target(walk->input, image, &target)) {
        check_image(walk, image, buffer_view(&target));
    } else if (is_external(walk->settings, image)) {
        walk->n_external++;
    } else {
        refuse_foreign(walk, image);
    }
    buffer_release(&target);
}

static void read_list(struct chart_walk *walk, const char *name, const json_t *list)
{
    struct gate_outcome *out = walk->out;
    size_t line = json_is_string(list) ? chart_list_read(json_bytes(list), visit_image, walk) : 1;

    if (line > 0 && out->result != GATE_FAIL) {
        gate_fail(
            out, "CHART_IMAGES_UNREADABLE",
            MESSAGE(SAY_CHART_LIST_INVALID, GATE_IMAGE(walk->chart), line, name, walk->subchart),
            MESSAGE(FIX_CHART_LIST_INVALID));
    }
}

/* Checks the images in the annotations. Returns true if there are none, and nothing has failed. */
static bool lacks_images(struct chart_walk *walk, const json_t *annotations)
{
    size_t n_before = walk->n_images;

    for (size_t i = 0; i < CHART_LISTS_N; i++) {
        const json_t *list = json_object_get(annotations, chart_list_names[i]);

        if (list != NULL) {
            read_list(walk, chart_list_names[i], list);
        }
    }
    return walk->out->result != GATE_FAIL && walk->n_images == n_before;
}

/* Without the title, the manifest does not show what Chart.yaml declares. */
static void check_empty(struct chart_walk *walk, bool has_title)
{
    struct gate_outcome *out = walk->out;

    if (has_title && walk->settings->allows_empty) {
        walk->n_empty++;
        return;
    }
    gate_fail(out, "CHART_IMAGES_UNDECLARED",
              MESSAGE(has_title ? SAY_CHART_EMPTY : SAY_CHART_UNANNOTATED, GATE_IMAGE(walk->chart)),
              MESSAGE(has_title ? FIX_CHART_EMPTY : FIX_CHART_UNANNOTATED));
}

static void check_chart(struct chart_walk *walk, struct bytes text)
{
    struct gate_outcome *out = walk->out;
    json_t *annotations = NULL;

    if (text.size > 0 && (json_parse(text, CHART_ANNOTATIONS_MAX, &annotations, NULL) != OK ||
                          !json_is_object(annotations))) {
        gate_fail(out, "CHART_IMAGES_UNREADABLE",
                  MESSAGE(SAY_CHART_UNREADABLE, GATE_IMAGE(walk->chart)),
                  MESSAGE(FIX_CHART_UNREADABLE));
    }
    if (lacks_images(walk, annotations)) {
        check_empty(walk, json_object_get(annotations, TITLE) != NULL);
    }
    json_decref(annotations);
}

static void check_subchart(struct chart_walk *walk, const json_t *subchart)
{
    const char *name = json_member_string(subchart, "name");
    struct gate_outcome *out = walk->out;
    bool is_empty;

    walk->subchart = name != NULL ? name : "?";
    is_empty = lacks_images(walk, json_object_get(subchart, "annotations"));
    if (is_empty && walk->settings->allows_empty) {
        walk->n_empty++;
    } else if (is_empty) {
        gate_fail(out, "CHART_IMAGES_INCOMPLETE",
                  MESSAGE(SAY_SUBCHART_EMPTY, GATE_IMAGE(walk->chart), walk->subchart),
                  MESSAGE(FIX_SUBCHART_EMPTY));
    }
    walk->subchart = NULL;
}

static void check_subcharts(struct chart_walk *walk, const struct image_manifest *chart)
{
    struct gate_outcome *out = walk->out;
    json_t *description = NULL;
    const json_t *subcharts;
    struct bytes text;

    if (!subcharts_find(walk->input->txn, chart, walk->input->now_ms, &text)) {
        if (out->result == GATE_PASS) {
            gate_wait(out, "CHART_NOT_READ", MESSAGE(SAY_CHART_NOT_READ, GATE_IMAGE(walk->chart)),
                      MESSAGE(FIX_WAIT_A_MOMENT));
        }
        return;
    }
    subcharts = json_parse(text, SUBCHARTS_TEXT_MAX, &description, NULL) == OK
                    ? json_object_get(description, "subcharts")
                    : NULL;
    if (!json_is_array(subcharts)) {
        bool is_large = bytes_equal_string(json_member_bytes(description, "error"), "too_large");

        gate_fail(out, "CHART_IMAGES_INCOMPLETE",
                  MESSAGE(is_large ? SAY_ARCHIVE_TOO_LARGE : SAY_ARCHIVE_DAMAGED,
                          GATE_IMAGE(walk->chart)),
                  MESSAGE(FIX_ARCHIVE));
    }
    for (size_t i = 0; i < json_array_size(subcharts) && out->result != GATE_FAIL; i++) {
        check_subchart(walk, json_array_get(subcharts, i));
    }
    json_decref(description);
}

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    struct chart_walk *walk = data;

    if (walk->out->result == GATE_FAIL || !subcharts_is_chart(manifest)) {
        return;
    }
    if (++walk->n_charts > CHARTS_MAX) {
        refuse_too_many(walk);
        return;
    }
    check_chart(walk, manifest->record->annotations);
    if (walk->out->result != GATE_FAIL && !replays_below(walk->input->txn, LEVEL_9)) {
        check_subcharts(walk, manifest);
    }
}

static void conclude(const struct chart_walk *walk)
{
    struct gate_outcome *out = walk->out;

    if (out->result == GATE_PENDING && walk->n_missing > 1) {
        gate_say(out, MESSAGE(SAY_CHART_IMAGES_MISSING, message_quote(out->text), walk->n_missing));
    } else if (out->result == GATE_PASS && walk->n_charts == 0) {
        out->code = GATE_NOT_APPLICABLE;
        gate_say(out, MESSAGE(SAY_NO_CHART));
    } else if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_CHART_IMAGES, walk->input->stage->name,
                              walk->n_images - walk->n_external));
        if (walk->n_external > 0) {
            gate_say_more(out, MESSAGE(SAY_EXTERNAL_IMAGES, walk->n_external));
        }
        if (walk->n_empty > 0) {
            gate_say_more(out, MESSAGE(SAY_EMPTY_CHARTS, walk->n_empty));
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    struct chart_walk walk = {.input = input,
                              .settings = input->gate->settings,
                              .out = out,
                              .reads_left = PRESENCE_READS_MAX,
                              .has_quarantines = has_quarantines(input)};

    for (size_t i = 0; i < input->promotion->n_items && out->result != GATE_FAIL; i++) {
        const struct promotion_item *item = &input->promotion->items[i];

        walk.chart = item;
        if (scope_has_item(input->txn, input->gate, item) &&
            !image_walk(input->txn, item->source, &item->root, visit_manifest, &walk)) {
            gate_fail(out, "IMAGE_INCOMPLETE", MESSAGE(SAY_CHART_INCOMPLETE, GATE_IMAGE(item)),
                      MESSAGE(FIX_PUSH_AGAIN));
        }
    }
    conclude(&walk);
}

static const char *const members[] = {"registries", "external", "allowEmpty", NULL};

const struct gate_kind gate_kind_chart_images = {.name = "chart-images",
                                                 .level = LEVEL_8,
                                                 .members = members,
                                                 .sees_all_kinds = true,
                                                 .parse = parse,
                                                 .decide = decide};
