#include "node/remotes/upstream/reader_images.h"

#include "base/bytes.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/reader.h"

struct walk {
    const struct image_api *api;
    struct image_reading reading;
    bool has_answered;
};

static bool visit_item(void *data, json_t *item)
{
    struct walk *walk = data;

    walk->api->read(walk->api, item, &walk->reading);
    walk->has_answered = walk->has_answered || !walk->reading.is_broken;
    return !walk->reading.is_over && !walk->reading.is_broken;
}

/* ERROR_UNSUPPORTED: the API was not asked. */
static enum error read_api(struct reader *reader, const struct image_facts *facts,
                           struct walk *walk, struct reason *why)
{
    const struct image_api *api = walk->api;
    struct api_ask ask = {.login = api->login, .repository = facts->repository, .form = &api->form};
    enum error error = ERROR_UNSUPPORTED;
    struct buffer path;

    buffer_init(&path, LOCATION_MAX);
    if (image_api_path(api, facts, &path)) {
        ask.path = buffer_string(&path);
        error = reader_pages(reader, &ask, visit_item, walk, why);
    }
    buffer_release(&path);
    return error == OK && walk->reading.is_broken
               ? fail(why, ERROR_INVALID, "an image in the list has no digest")
               : error;
}

static bool is_refusal(enum error error)
{
    return error == ERROR_UNAUTHORIZED || error == ERROR_DENIED;
}

/* Did a failure cost images that the registry would have named? Half a list is no list. */
static bool is_loss(struct reader *reader, const struct walk *walk, enum error error)
{
    const struct image_api *api = walk->api;

    return error == ERROR_UNAVAILABLE || walk->has_answered ||
           (is_refusal(error) && api->is_telling && api->is_complete && reader_has_login(reader));
}

enum error reader_images(struct reader *reader, struct reader_images *known, const char *repository,
                         image_visit visit, void *data, struct reason *why)
{
    char realm[READER_REALM_MAX];
    const struct image_facts facts = {reader_url(reader), realm, repository};
    const struct image_api *api;

    reader_realm(reader, realm);
    for (unsigned i = 0; (api = image_api_at(i)) != NULL; i++) {
        struct walk walk = {.api = api, .reading = {.visit = visit, .data = data}};
        unsigned bit = 1u << i;
        struct reason problem;
        enum error error;

        /* A registry that lacks an API is not asked again for each repository. */
        if ((atomic_load(&known->refused) & ~atomic_load(&known->answered) & bit) != 0) {
            continue;
        }
        error = read_api(reader, &facts, &walk, &problem);
        if (error == OK && api->then != NULL && !walk.reading.is_over) {
            walk.api = api->then;
            error = read_api(reader, &facts, &walk, &problem);
            error = error == ERROR_UNAVAILABLE ? error : OK; /* The images' own times will do. */
        }
        if (error == OK) {
            atomic_fetch_or(&known->answered, bit);
            return api->is_complete ? OK : ERROR_UNSUPPORTED;
        }
        if (error == ERROR_UNSUPPORTED) {
            continue;
        }
        if (is_loss(reader, &walk, error)) {
            return fail(why, error, "%s: %s", api->name, problem.text);
        }
        if (!api->is_telling && (realm[0] == '\0' || !is_refusal(error))) {
            atomic_fetch_or(&known->refused, bit);
        }
    }
    return ERROR_UNSUPPORTED;
}
