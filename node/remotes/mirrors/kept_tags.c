#include "node/remotes/mirrors/kept_tags.h"

#include "base/json.h"
#include "node/remotes/mirrors/choose.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/name.h"

#include <stdio.h>

struct digest kept_digest(const json_t *kept, struct bytes tag)
{
    char name[TAG_MAX_SIZE + 1];
    struct digest digest;

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(tag));
    return digest_parse(json_member_bytes(kept, name), &digest) == OK ? digest : (struct digest){};
}

void remember_digest(json_t *kept, struct bytes tag, const struct digest *digest)
{
    char name[TAG_MAX_SIZE + 1], text[DIGEST_TEXT_MAX] = "";

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(tag));
    if (digest->algorithm != 0) {
        digest_format(digest, text);
    }
    json_object_set_new(kept, name, json_string(text));
}

size_t kept_list(json_t *kept, const struct tag_choice *choice, struct mirrored_tag *out)
{
    size_t n = 0;

    if (choice != NULL) {
        for (; n < choice->n; n++) {
            out[n].name = choice->tags[n];
        }
    } else {
        for (void *at = json_object_iter(kept); at != NULL; at = json_object_iter_next(kept, at)) {
            out[n++].name = bytes_of_string(json_object_iter_key(at));
        }
    }
    for (size_t i = 0; i < n; i++) {
        out[i].digest = kept_digest(kept, out[i].name);
    }
    return n;
}

size_t kept_list_with_new(json_t *kept, const struct tag_choice *choice, struct mirrored_tag *out)
{
    json_t *others = json_copy(kept);
    bool has_new = false;
    size_t n = kept_list(kept, choice, out);

    for (size_t i = 0; i < n; i++) {
        has_new |= json_object_deln(others, (const char *)out[i].name.data, out[i].name.size) != 0;
    }
    for (void *at = json_object_iter(kept); at != NULL && n < MIRROR_TAGS_MAX;
         at = json_object_iter_next(kept, at)) {
        if (json_object_get(others, json_object_iter_key(at)) != NULL) {
            out[n].name = bytes_of_string(json_object_iter_key(at));
            out[n].digest = kept_digest(kept, out[n].name);
            n++;
        }
    }
    json_decref(others);
    return has_new ? n : 0;
}
