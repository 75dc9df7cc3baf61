#include "node/api/version_tags.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"

#include <string.h>

/* Limits for one entry of a list. */
#define STEPS_MAX    64u /* Through the tags of a repository. */
#define CHANNELS_MAX 8u

struct channels {
    const struct tags_view *in;
    const struct digest *only;
    json_t *list;
};

static void add_channel(const struct channels *channels, struct bytes name)
{
    struct tag_record tag;

    if (catalog_tag(channels->in->txn, channels->in->repository, name, &tag) == OK &&
        (channels->only == NULL || digest_equal(channels->only, &tag.digest))) {
        json_array_append_new(channels->list,
                              json_pack("{s:o, s:o, s:o}", "tag", json_of_text(name), "digest",
                                        json_of_digest(&tag.digest), "version",
                                        image_version_json(channels->in, &tag.digest)));
    }
}

/* Empty: there is none. */
static struct bytes tag_after(const struct tags_view *in, struct bytes after)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, in->txn, in->repository, after) {
        return tag;
    }
    return BYTES_NONE;
}

/* Takes one step for all tags that are the same up to their first digit, however many they are. */
static void add_without_digits(const struct channels *channels)
{
    uint8_t after[TAG_MAX_SIZE];
    size_t size = 0;

    for (unsigned i = 0; i < STEPS_MAX && json_array_size(channels->list) < CHANNELS_MAX; i++) {
        struct bytes tag = tag_after(channels->in, bytes_of(after, size));

        if (tag.size == 0 || tag.size > sizeof after) {
            return;
        }
        size = tag_first_digit(tag);
        memcpy(after, tag.data, size);
        if (size < tag.size) {
            after[size++] = '9' + 1;
        } else {
            add_channel(channels, tag);
        }
    }
}

json_t *channels_json(const struct tags_view *in, const struct stage *stage,
                      const struct digest *only)
{
    const struct channels channels = {in, only, json_array()};
    const json_t *declared = stage != NULL ? stage->channels : NULL, *name;
    size_t i;

    json_array_foreach(declared, i, name)
    {
        add_channel(&channels, bytes_of_string(json_string_value(name)));
    }
    if (declared == NULL) {
        add_without_digits(&channels);
    }
    return channels.list;
}
