#include "promotion/views/image_failures.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "promotion/gates/brief.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <string.h>

constexpr size_t LABEL_DIGEST_SIZE = sizeof "sha256:" - 1 + 12;

struct listing {
    const struct promotion *promotion;
    json_t *list;
};

/* A failure is listed with its repository, so the tag is enough to name the image in its text. The
 * name comes before anything that a user wrote. */
static json_t *detail_of(const struct promotion_item *item, const struct gate_outcome *failure)
{
    const struct bytes tag = gate_item_tag(item);
    char text[SENTENCE_SIZE], name[NAME_MAX_SIZE + TAG_MAX_SIZE + 2], *found;

    sentence_write(bytes_of_string(failure->text), text, sizeof text);
    snprintf(name, sizeof name, BYTES_FMT " " BYTES_FMT, BYTES_ARG(item->source), BYTES_ARG(tag));
    found = tag.size > 0 ? strstr(text, name) : NULL;
    if (found != NULL) {
        const char *rest = found + item->source.size + 1;

        memmove(found, rest, strlen(rest) + 1);
    }
    return json_of_text(bytes_of_string(text));
}

json_t *image_label_json(const struct promotion_item *item)
{
    struct bytes name = item->source, tag = gate_item_tag(item);
    char digest[DIGEST_TEXT_MAX];

    for (ptrdiff_t slash; (slash = bytes_find(name, '/')) >= 0;) {
        name = bytes_slice(name, (size_t)slash + 1, name.size);
    }
    digest_format(&item->root, digest);
    tag = tag.size > 0 ? tag : bytes_slice(bytes_of_string(digest), 0, LABEL_DIGEST_SIZE);
    return json_sprintf(BYTES_FMT " " BYTES_FMT, BYTES_ARG(name), BYTES_ARG(tag));
}

json_t *image_failure_json(const struct promotion_item *item, const struct gate_outcome *failure)
{
    json_t *view = json_pack("{s:o, s:o, s:o, s:o, s:s, s:o, s:o}", "repo",
                             json_of_text(item->source), "target", json_of_text(item->target),
                             "digest", json_of_digest(&item->root), "image", image_label_json(item),
                             "code", failure->code, "detail", detail_of(item, failure), "fix",
                             sentence_json(bytes_of_string(failure->next)));

    gate_brief(&(struct gate_input){}, failure, view);
    return view;
}

static void add_failure(void *data, const struct gate_outcome *failure)
{
    const struct listing *listing = data;

    json_array_append_new(
        listing->list,
        image_failure_json(&listing->promotion->items[failure->item_number - 1], failure));
}

void image_failures_add(const struct gate_input *input, json_t *view)
{
    struct listing listing = {.promotion = input->promotion};

    if (!input->gate->kind->judges_each_image) {
        return;
    }
    listing.list = json_array();
    failures_visit(input, &(struct failure_visitor){add_failure, &listing});
    if (json_array_size(listing.list) > 0) {
        json_object_set(view, "failures", listing.list);
    }
    json_decref(listing.list);
}
