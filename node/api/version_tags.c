#include "node/api/version_tags.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/releases.h"

#include <stdlib.h>
#include <string.h>

static void add_channel(const struct tags_view *in, struct bytes tag, const struct digest *digest,
                        json_t *list)
{
    json_array_append_new(list, json_pack("{s:o, s:o, s:o}", "tag", json_of_text(tag), "digest",
                                          json_of_digest(digest), "version",
                                          image_version_json(in, digest)));
}

static int compare_names(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

json_t *repository_channels_json(const struct tags_view *in, const struct releases *releases)
{
    const json_t *declared = releases->stage != NULL ? releases->stage->channels : NULL;
    const struct release_list *list = &releases->list;
    size_t n = declared != NULL ? json_array_size(declared) : list->n_channels;
    const char *sorted[RELEASE_CHANNELS_MAX];
    json_t *channels = json_array();

    for (size_t i = 0; i < list->n_channels; i++) {
        sorted[i] = list->channels[i].tag;
    }
    qsort(sorted, list->n_channels, sizeof *sorted, compare_names);
    for (size_t i = 0; i < n; i++) {
        struct bytes tag = declared != NULL ? json_bytes(json_array_get(declared, i))
                                            : bytes_of_string(sorted[i]);
        const struct release_channel *channel = release_list_channel(list, tag);

        if (channel != NULL && !channel->is_major) {
            add_channel(in, tag, &channel->digest, channels);
        }
    }
    return channels;
}

json_t *image_channels_json(const struct tags_view *in, const struct stage *stage,
                            const struct digest *digest)
{
    struct bytes tags[RELEASE_CHANNELS_MAX];
    size_t n =
        release_channels_of(in->txn, stage, in->repository, digest, tags, RELEASE_CHANNELS_MAX);
    json_t *channels = json_array();

    for (size_t i = 0; i < n; i++) {
        add_channel(in, tags[i], digest, channels);
    }
    return channels;
}
