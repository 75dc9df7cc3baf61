#include "node/api/promotion/obstacles.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/api/promotion/sight.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/record/promotion.h"
#include "promotion/views/image_failures.h"
#include "promotion/views/view.h"

#include <string.h>

constexpr size_t NAMED_MAX = 3; /* Phrases in one short text. */
constexpr size_t SHORT_MAX = 16 * 1024;

/* --- finding ---------------------------------------------------------------------------------- */

/* The search for the images that fail one gate. */
struct search {
    struct gate_input input;
    const struct access_view *access;
    const char *gate;
    struct obstacles *out;
    bool has_image;
};

static void add_image(struct search *search, size_t index, const struct gate_outcome *failure)
{
    const struct promotion_item *item = &search->input.promotion->items[index];
    json_t *view;

    search->has_image = true;
    if (!promotion_item_is_visible(search->access, item)) {
        search->out->has_hidden_failure = true;
        return;
    }
    view = image_failure_json(item, failure);
    json_object_set_new(view, "gate", json_string(search->gate));
    json_object_del(view, "fix");
    /* The texts of built-in checks may tell about targets and holds, which need other rights. */
    if (search->input.gate == NULL) {
        json_object_del(view, "detail");
    }
    json_array_append_new(search->out->failed_images, view);
}

static void add_failure(void *data, const struct gate_outcome *failure)
{
    if (failure->result == GATE_FAIL) {
        add_image(data, failure->item_number - 1, failure);
    }
}

/* Returns false if the gate fails for the promotion as a whole. */
static bool find_images(struct search *search, const struct gate_outcome *outcome)
{
    const struct gate *gate = search->input.gate;
    const bool judges_each_image = gate != NULL && gate->kind->judges_each_image;

    if (judges_each_image && outcome->is_only_failure && search->input.promotion->n_items == 1) {
        add_image(search, 0, outcome); /* This spares a second decision in the usual case. */
    } else if (judges_each_image) {
        failures_visit(&search->input, &(struct failure_visitor){add_failure, search});
    } else if (gate == NULL && outcome->item_number > 0 &&
               outcome->item_number <= search->input.promotion->n_items) {
        add_image(search, outcome->item_number - 1, outcome);
    }
    return search->has_image;
}

void obstacles_find(const struct gate_input *input, const struct evaluation *evaluation,
                    const struct access_view *access, const json_t *gates, struct obstacles *out)
{
    *out =
        (struct obstacles){.failed_images = json_array(), .is_set = input->promotion->n_items > 1};
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *outcome = &evaluation->gates[i];
        const char *text = json_member_string(json_array_get(gates, i), "short");
        struct search search = {*input, access, outcome->id, out};

        if (out->first == NULL && !gate_result_passes(outcome->result) &&
            strcmp(outcome->code, evaluation->code) == 0) {
            out->first = text;
        }
        search.input.gate = view_gate_of(input->stage, outcome);
        if (outcome->result == GATE_FAIL && evaluation->result == EVALUATION_BLOCKED &&
            !find_images(&search, outcome) && out->common == NULL) {
            out->common = text;
        }
    }
    out->first = out->first != NULL ? out->first : "every gate passes";
}

void obstacles_release(struct obstacles *obstacles)
{
    json_decref(obstacles->failed_images);
}

static bool is_about(const json_t *failure, const struct promotion_item *item)
{
    struct digest digest;

    return bytes_equal(json_member_bytes(failure, "target"), item->target) &&
           digest_parse(json_member_bytes(failure, "digest"), &digest) == OK &&
           digest_equal(&digest, &item->root);
}

bool failed_images_have(const json_t *failed_images, const struct promotion_item *item)
{
    for (size_t i = 0; i < json_array_size(failed_images); i++) {
        if (is_about(json_array_get(failed_images, i), item)) {
            return true;
        }
    }
    return false;
}

/* --- short texts ------------------------------------------------------------------------------ */

/* Adds the phrase to the keys of an object, which keeps their order and drops repetitions. */
static void add_phrase(json_t *phrases, const char *phrase)
{
    if (phrase != NULL) {
        json_object_set_new(phrases, phrase, json_true());
    }
}

/* "START a, b, c and 2 more". Takes the phrases. */
static json_t *join(const char *start, json_t *phrases, const char *separator)
{
    const char *phrase;
    struct buffer text;
    json_t *value;
    size_t n = 0;

    buffer_init(&text, SHORT_MAX);
    buffer_append_string(&text, start);
    json_object_foreach(phrases, phrase, value)
    {
        if (n++ == NAMED_MAX) {
            buffer_print(&text, " and %zu more", json_object_size(phrases) - NAMED_MAX);
            break;
        }
        buffer_print(&text, "%s%s", n > 1 ? separator : "", phrase);
    }
    value = json_of_text(buffer_view(&text));
    buffer_release(&text);
    json_decref(phrases);
    return value;
}

void obstacles_add(const struct obstacles *obstacles, json_t *document)
{
    const json_t *failed = obstacles->failed_images;
    json_t *phrases = json_object();

    add_phrase(phrases, obstacles->is_set ? obstacles->common : NULL);
    for (size_t i = 0; obstacles->is_set && i < json_array_size(failed); i++) {
        const json_t *failure = json_array_get(failed, i);
        json_t *phrase = json_sprintf("%s: %s", json_member_string(failure, "image"),
                                      json_member_string(failure, "short"));

        add_phrase(phrases, json_string_value(phrase));
        json_decref(phrase);
    }
    add_phrase(phrases, json_object_size(phrases) == 0 ? obstacles->first : NULL);
    json_object_set_new(document, "short", join("", phrases, "; "));
    if (json_array_size(failed) > 0) {
        json_object_set(document, "failed_images", obstacles->failed_images);
    }
}

bool obstacles_add_for_image(const struct obstacles *obstacles, const struct promotion_item *item,
                             json_t *entry)
{
    const json_t *failed = obstacles->failed_images;
    const bool fails = failed_images_have(failed, item);
    const bool waits = !fails && obstacles->common == NULL &&
                       (json_array_size(failed) > 0 || obstacles->has_hidden_failure);
    json_t *phrases = json_object();

    for (size_t i = 0; obstacles->is_set && i < json_array_size(failed); i++) {
        const json_t *failure = json_array_get(failed, i);

        if (waits || is_about(failure, item)) {
            add_phrase(phrases, json_member_string(failure, waits ? "image" : "short"));
        }
    }
    if (waits) {
        add_phrase(phrases, obstacles->has_hidden_failure ? "an image that you may not see" : NULL);
        json_object_set_new(entry, "state", json_string("evaluating"));
    } else if (obstacles->is_set) {
        add_phrase(phrases, obstacles->common);
    }
    add_phrase(phrases, json_object_size(phrases) == 0 ? obstacles->first : NULL);
    json_object_set_new(entry, "short", join(waits ? "waits for " : "", phrases, ", "));
    return fails;
}
