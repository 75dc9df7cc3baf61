#include "node/events/owned.h"

#include "base/json.h"
#include "base/nearest.h"
#include "node/events/event.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"

#include <string.h>

static bool is_owned(const void *owner, struct bytes repository)
{
    return repository.size > 0 && repository_glob_match(*(const struct bytes *)owner, repository);
}

static bool owns_member(struct bytes owner, const json_t *object, const char *member)
{
    return is_owned(&owner, json_member_bytes(object, member));
}

/* Returns false if the member named a repository of others, and is now null. */
static bool keep_member(struct bytes owner, json_t *object, const char *member)
{
    if (json_member_bytes(object, member).size == 0 || owns_member(owner, object, member)) {
        return true;
    }
    json_object_set_new(object, member, json_null());
    return false;
}

/* A wider exception is a setting of others, although it also applies to the owner's images. One
 * that was narrowed or widened is shown in the form that lies within the pattern. */
static bool keep_exception(struct bytes owner, json_t *data)
{
    static const char *const forms[] = {"before", "after", "details"};
    bool is_kept = false;

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        struct bytes pattern = json_member_bytes(json_object_get(data, forms[i]), "repositories");

        if (pattern.size > 0 && pattern.size <= NAME_MAX_SIZE &&
            repository_glob_covers(owner, pattern)) {
            is_kept = true;
        } else if (json_object_size(json_object_get(data, forms[i])) > 0) {
            json_object_set_new(data, forms[i], json_null());
        }
    }
    return is_kept;
}

/* An image stays if it enters or leaves a repository of the owner, or comes from one. Returns false
 * if anything was removed, or if an image goes to others. */
static bool keep_images(struct bytes owner, json_t *images)
{
    bool is_whole = true;

    for (size_t i = json_array_size(images); i-- > 0;) {
        json_t *image = json_array_get(images, i);

        if (owns_member(owner, image, "repository")) {
            is_whole &= keep_member(owner, image, "from");
            continue;
        }
        is_whole = false;
        if (owns_member(owner, image, "from")) {
            json_object_set_new(image, "version", json_null()); /* It is a tag of the target. */
        } else {
            json_array_remove(images, i);
        }
    }
    return is_whole;
}

/* Texts may be about any image of the promotion. A member that is not listed is removed, so a new
 * one is hidden until it is known to be safe. */
static void remove_texts(json_t *data)
{
    static const char *const kept[] = {"gate", "id", "code", "stage", NULL};
    json_t *details = json_object_get(data, "details"), *value;
    const char *member;
    void *next;

    json_object_foreach_safe(details, next, member, value)
    {
        if (!name_is_listed(member, kept)) {
            json_object_del(details, member);
        }
    }
    json_object_set_new(data, "reason", json_null());
}

static bool keep_promotion(struct bytes owner, json_t *data)
{
    bool is_whole = true;
    size_t n_images = 0;

    for (size_t i = 0; event_image_lists[i] != NULL; i++) {
        json_t *images = json_object_get(data, event_image_lists[i]);

        is_whole &= keep_images(owner, images);
        n_images += json_array_size(images);
    }
    if (!is_whole) {
        remove_texts(data);
    }
    return n_images > 0;
}

bool event_keep_owned(struct event *event, struct bytes owner)
{
    json_t *data = event->data;
    bool has_repository = json_member_bytes(data, "repository").size > 0;

    if (strcmp(event->type, EVENT_VULNERABILITY) == 0) {
        return event_keep_places(event, is_owned, &owner);
    }
    if (bytes_starts_with(bytes_of_string(event->type), BYTES_LITERAL("exception."))) {
        return keep_exception(owner, data);
    }
    if (has_repository && !owns_member(owner, data, "repository")) {
        return false;
    }
    if (strcmp(event->type, "repository.renamed") == 0) {
        (void)keep_member(owner, json_object_get(data, "after"), "name");
    } else if (strcmp(event->type, "stage.imported") == 0) {
        (void)keep_member(owner, json_object_get(data, "details"), "from");
    }
    return (json_object_get(data, "images") != NULL && keep_promotion(owner, data)) ||
           has_repository;
}
