#include "cli/content/pods.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/plain_text.h"
#include "cli/answers.h"
#include "cli/kubernetes/api.h"
#include "node/core/peers/retry.h"

#include <string.h>

constexpr unsigned POD_VALUES_MAX = 1000000;
constexpr unsigned PAGE_PODS = 200;
constexpr unsigned PAGE_PATH_MAX = 8192;

struct reader {
    struct pods *out;
    json_t *seen; /* Keys for out->images. */
    /* The document without the elements of its "items", and the current one of those. */
    struct buffer outer, item;
    size_t depth;
    bool is_in_string, is_escaped, is_in_items;
};

/* --- one pod ---------------------------------------------------------------------------------- */

static enum error add_image(struct reader *reader, const json_t *pod, const char *image,
                            const char *id, struct reason *why)
{
    const json_t *metadata = json_object_get(pod, "metadata");
    char key[2 * POD_NAME_MAX + 2], name[320];

    if (strlen(image) > POD_NAME_MAX || strlen(id) > POD_NAME_MAX) {
        image = "(a name that is too long)";
        id = "";
    }
    snprintf(key, sizeof key, "%s\n%s", image, id);
    if (json_object_get(reader->seen, key) != NULL) {
        return OK;
    }
    if (json_object_size(reader->seen) == POD_IMAGES_MAX) {
        return fail(why, ERROR_TOO_LARGE,
                    "more than %u different images: sync one namespace at a time", POD_IMAGES_MAX);
    }
    snprintf(name, sizeof name, "%.63s/%.253s", cli_text_or(metadata, "namespace", "default"),
             cli_text(metadata, "name"));
    json_object_set_new_nocheck(reader->seen, key, json_true());
    json_array_append_new(reader->out->images, json_pack("{s:s, s:s, s:o}", "image", image, "id",
                                                         id, "pod", json_string_nocheck(name)));
    return OK;
}

/* Statuses have an order of their own. The caller owns the ids, which are by name. */
static json_t *ids_of_containers(const json_t *statuses)
{
    json_t *ids = json_object(), *status;
    size_t i;

    json_array_foreach(statuses, i, status)
    {
        json_object_set(ids, cli_text(status, "name"), json_object_get(status, "imageID"));
    }
    return ids;
}

/* Newer kubelets give the id of a volume's image with each mount. */
static void add_ids_of_volumes(const json_t *statuses, json_t *ids)
{
    const json_t *status, *mount;
    size_t i, k;

    json_array_foreach(statuses, i, status)
    {
        json_array_foreach(json_object_get(status, "volumeMounts"), k, mount)
        {
            const json_t *image = json_object_get(json_object_get(mount, "volumeStatus"), "image");

            json_object_set(ids, cli_text(mount, "name"), json_object_get(image, "imageRef"));
        }
    }
}

/* Init containers count after their end: the pod needs them again on its next node. */
static enum error add_images(struct reader *reader, const json_t *pod, struct reason *why)
{
    static const char *const kinds[][2] = {{"containers", "containerStatuses"},
                                           {"initContainers", "initContainerStatuses"},
                                           {"ephemeralContainers", "ephemeralContainerStatuses"}};
    const json_t *spec = json_object_get(pod, "spec"), *one;
    json_t *volume_ids = json_object();
    enum error error = OK;
    size_t i;

    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        const json_t *statuses = json_object_get(json_object_get(pod, "status"), kinds[k][1]);
        json_t *ids = ids_of_containers(statuses);

        add_ids_of_volumes(statuses, volume_ids);
        json_array_foreach(json_object_get(spec, kinds[k][0]), i, one)
        {
            error = error != OK ? error
                                : add_image(reader, pod, cli_text(one, "image"),
                                            cli_text(ids, cli_text(one, "name")), why);
        }
        json_decref(ids);
    }
    json_array_foreach(json_object_get(spec, "volumes"), i, one)
    {
        const char *image = json_member_string(json_object_get(one, "image"), "reference");

        if (image != NULL && error == OK) {
            error = add_image(reader, pod, image, cli_text(volume_ids, cli_text(one, "name")), why);
        }
    }
    json_decref(volume_ids);
    return error;
}

/* Where the page after this one begins; "": there is none. */
static const char *next_position(const json_t *list)
{
    return cli_text(json_object_get(list, "metadata"), "continue");
}

/* The elements of a PodList have no kind. */
static enum error take_object(struct reader *reader, const json_t *object, struct reason *why)
{
    const char *phase = cli_text(json_object_get(object, "status"), "phase");

    if (json_object_get(object, "items") != NULL) {
        reader->out->is_partial |= next_position(object)[0] != '\0';
        return OK;
    }
    if (strcmp(cli_text_or(object, "kind", "Pod"), "Pod") != 0 ||
        !json_is_array(json_object_get(json_object_get(object, "spec"), "containers"))) {
        reader->out->n_others++;
        return OK;
    }
    reader->out->n_pods++;
    if (strcmp(phase, "Succeeded") == 0 || strcmp(phase, "Failed") == 0) {
        reader->out->n_ended++;
        return OK;
    }
    return add_images(reader, object, why);
}

/* --- cutting the text into objects ------------------------------------------------------------ */

static enum error take_text(struct reader *reader, struct buffer *text, struct reason *why)
{
    json_t *object = NULL;
    enum error error =
        json_parse_foreign(buffer_view(text), POD_SIZE_MAX, POD_VALUES_MAX, &object, why);

    error = error != OK ? error : take_object(reader, object, why);
    json_decref(object);
    buffer_clear(text);
    return error;
}

static enum error refuse_text(struct reason *why)
{
    return fail(why, ERROR_INVALID, "this is not the output of `kubectl get pods -o json`");
}

/* A character between strings, other than white space. */
static enum error take_structure(struct reader *reader, uint8_t byte, struct reason *why)
{
    bool is_between_items = reader->is_in_items && reader->depth == 2;
    struct buffer *text;

    if (is_between_items && byte == ',') {
        return OK;
    }
    if (is_between_items && byte == ']') {
        reader->is_in_items = false;
    } else if ((is_between_items || reader->depth == 0) && byte != '{') {
        return refuse_text(why);
    }
    text = reader->is_in_items ? &reader->item : &reader->outer;
    buffer_append_byte(text, byte);
    reader->is_in_string = byte == '"';
    if (byte == '{' || byte == '[') {
        reader->depth++;
        reader->is_in_items |= reader->depth == 2 &&
                               bytes_ends_with(buffer_view(text), BYTES_LITERAL("\"items\":["));
    } else if ((byte == '}' || byte == ']') && --reader->depth == (reader->is_in_items ? 2 : 0)) {
        return take_text(reader, text, why);
    }
    return OK;
}

/* All that matters is ASCII. Other characters become their numbers, so that no encoding, nor what a
 * Windows console made of it, is a fault. Between documents they are byte-order marks. */
static enum error take_unit(struct reader *reader, unsigned unit, struct reason *why)
{
    struct buffer *text = reader->is_in_items ? &reader->item : &reader->outer;

    if (text->size + sizeof "?ffff" > POD_SIZE_MAX) {
        return fail(why, ERROR_TOO_LARGE, "an object is larger than %zu MiB", POD_SIZE_MAX >> 20);
    }
    if (unit >= 0x80) {
        if (reader->depth > 0) {
            buffer_print(text, "?%x", unit);
        }
    } else if (reader->is_in_string) {
        buffer_append_byte(text, (uint8_t)unit);
        reader->is_in_string = reader->is_escaped || unit != '"';
        reader->is_escaped = !reader->is_escaped && unit == '\\';
    } else if (unit != ' ' && unit != '\n' && unit != '\r' && unit != '\t') {
        return take_structure(reader, (uint8_t)unit, why);
    }
    return OK;
}

static enum error take_file(struct reader *reader, FILE *file, struct reason *why)
{
    uint8_t block[16384]; /* Only the last one is short, so none cuts a unit. */
    size_t size = fread(block, 1, sizeof block, file);
    size_t width = plain_text_is_utf16(bytes_of(block, size)) ? 2 : 1;
    size_t high = width == 2 && block[0] == 0xff; /* The place of a unit's high byte. */
    enum error error = OK;

    while (size > 0 && error == OK) {
        for (size_t at = 0; at + width <= size && error == OK; at += width) {
            unsigned unit = width == 1 ? block[at] : block[at + high] * 256u + block[at + 1 - high];

            error = unit != 0 ? take_unit(reader, unit, why)
                              : fail(why, ERROR_INVALID, PLAIN_TEXT_REFUSAL);
        }
        size = size == sizeof block ? fread(block, 1, sizeof block, file) : 0;
    }
    if (error == OK && ferror(file)) {
        return fail(why, ERROR_IO, "it cannot be read: %m");
    }
    return error == OK && reader->depth > 0 ? fail(why, ERROR_INVALID, "it ends unexpectedly")
                                            : error;
}

enum error pods_read(FILE *file, struct pods *out, struct reason *why)
{
    struct reader reader = {.out = out, .seen = json_object()};
    enum error error;

    *out = (struct pods){.images = json_array()};
    buffer_init(&reader.outer, POD_SIZE_MAX);
    buffer_init(&reader.item, POD_SIZE_MAX);
    error = take_file(&reader, file, why);
    buffer_release(&reader.outer);
    buffer_release(&reader.item);
    json_decref(reader.seen);
    return error;
}

/* --- asking the API server -------------------------------------------------------------------- */

/* previous: the page before, or NULL. A page of large pods is asked for again, with fewer. */
static enum error get_page(struct kubernetes *api, const json_t *previous, json_t **out,
                           struct reason *why)
{
    enum error error = ERROR_TOO_LARGE;

    for (unsigned limit = PAGE_PODS; limit > 0 && error == ERROR_TOO_LARGE; limit /= 5) {
        struct buffer path;

        buffer_init(&path, PAGE_PATH_MAX);
        buffer_print(&path, "/api/v1/pods?limit=%u&continue=", limit);
        escape_form(&path, bytes_of_string(next_position(previous)));
        error = buffer_status(&path) == OK
                    ? kubernetes_get(api, buffer_string(&path), RETRY_LIMIT_MS, out, why)
                    : fail(why, ERROR_INVALID, "the continue token for the next page is too long");
        buffer_release(&path);
    }
    return error;
}

static enum error take_page(struct reader *reader, const json_t *page, struct reason *why)
{
    const json_t *items = json_object_get(page, "items");
    enum error error = OK;

    for (size_t i = 0; i < json_array_size(items) && error == OK; i++) {
        error = take_object(reader, json_array_get(items, i), why);
    }
    return error;
}

static enum error take_pages(struct reader *reader, struct kubernetes *api, struct reason *why)
{
    json_t *page = NULL;
    enum error error;

    do {
        json_t *next = NULL;

        error = get_page(api, page, &next, why);
        json_decref(page);
        page = next;
        error = error != OK ? error : take_page(reader, page, why);
    } while (error == OK && next_position(page)[0] != '\0');
    json_decref(page);
    return error;
}

enum error pods_list(struct pods *out, struct reason *why)
{
    struct reader reader = {.out = out, .seen = json_object()};
    struct kubernetes *api;
    enum error error = kubernetes_open(&api, why);

    *out = (struct pods){.images = json_array()};
    if (error == OK) {
        error = take_pages(&reader, api, why);
        kubernetes_close(api);
    }
    json_decref(reader.seen);
    return error;
}
