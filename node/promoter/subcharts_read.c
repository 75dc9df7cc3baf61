#include "node/promoter/subcharts_read.h"

#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/content/chart_archive.h"
#include "node/core/yaml_tree.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/chart_list.h"
#include "promotion/record/subcharts.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Helm refuses charts beyond these two sizes. */
constexpr size_t UNPACKED_MAX = 100 * 1024 * 1024;
constexpr size_t FILE_MAX = 5 * 1024 * 1024;
constexpr unsigned NESTING_MAX = 8; /* The maximum depth of archives in archives. */
#define FOLDER "charts/"

struct reading {
    json_t *subcharts;
    size_t room;      /* Bytes that may still be unpacked. */
    size_t described; /* Bytes in the description of the subcharts. */
};

/* As in Helm, the last of repeated keys counts. */
static const struct yaml_node *member(const struct yaml_node *map, const char *name)
{
    const struct yaml_node *value = NULL;

    if (map == NULL || map->kind != YAML_KIND_MAP) {
        return NULL;
    }
    for (const struct yaml_item *item = map->items; item != NULL; item = item->next) {
        if (item->key->kind == YAML_KIND_TEXT && strcmp(item->key->text, name) == 0) {
            value = item->value;
        }
    }
    return value;
}

/* The name ends up in the texts of gates, so it is short and plain. */
static json_t *describe(const struct yaml_node *chart)
{
    const struct yaml_node *name = member(chart, "name");
    json_t *lists = json_object();
    char plain[64];

    snprintf(plain, sizeof plain, "%s", name != NULL && name->text != NULL ? name->text : "?");
    for (char *at = plain; *at != '\0'; at++) {
        *at = isalnum((unsigned char)*at) || strchr("._-", *at) != NULL ? *at : '?';
    }
    for (size_t i = 0; i < CHART_LISTS_N; i++) {
        const struct yaml_node *list = member(member(chart, "annotations"), chart_list_names[i]);

        if (list != NULL) {
            json_object_set_new(lists, chart_list_names[i],
                                list->kind == YAML_KIND_TEXT
                                    ? json_of_text(bytes_of(list->text, list->size))
                                    : json_null());
        }
    }
    return json_pack("{s:s, s:o}", "name", plain, "annotations", lists);
}

/* A library chart is left out, because it deploys nothing. */
static enum error read_metadata(struct reading *reading, struct bytes text)
{
    struct yaml_tree tree;
    struct reason why;
    enum error error = yaml_tree_read(text, &tree, &why);
    const struct yaml_node *type = error == OK ? member(tree.root, "type") : NULL;

    if (error == OK &&
        (type == NULL || type->kind != YAML_KIND_TEXT || strcmp(type->text, "library") != 0)) {
        json_t *subchart = describe(tree.root);

        reading->described += json_dumpb(subchart, NULL, 0, JSON_COMPACT);
        json_array_append_new(reading->subcharts, subchart);
    }
    yaml_tree_release(&tree);
    return error == OK && reading->described > SUBCHARTS_TEXT_MAX ? ERROR_TOO_LARGE : error;
}

enum file_kind { FILE_OTHER, FILE_METADATA, FILE_ARCHIVE };

/* A subchart is a folder or a .tgz file in charts/, unless its name begins with "_" or ".". */
static enum file_kind kind_of(const char *path, bool is_in_subchart)
{
    while (strncmp(path, FOLDER, strlen(FOLDER)) == 0) {
        const char *name = path + strlen(FOLDER), *slash = strchr(name, '/');

        if (name[0] == '_' || name[0] == '.') {
            return FILE_OTHER;
        }
        if (slash == NULL) {
            return bytes_ends_with(bytes_of_string(name), BYTES_LITERAL(".tgz")) ? FILE_ARCHIVE
                                                                                 : FILE_OTHER;
        }
        path = slash + 1;
        is_in_subchart = true;
    }
    return is_in_subchart && strcmp(path, "Chart.yaml") == 0 ? FILE_METADATA : FILE_OTHER;
}

static enum error read_archive(struct reading *reading, struct bytes packed, unsigned nesting)
{
    struct chart_archive *archive = chart_archive_open(packed, &reading->room);
    enum error error = nesting > NESTING_MAX ? ERROR_TOO_LARGE : OK;
    struct buffer content;
    const char *path;
    uint64_t size;

    buffer_init(&content, FILE_MAX);
    while (error == OK && (error = chart_archive_next(archive, &path, &size)) == OK) {
        enum file_kind kind = kind_of(path, nesting > 0);

        if (kind == FILE_OTHER) {
            continue;
        }
        buffer_clear(&content);
        error = size > FILE_MAX ? ERROR_TOO_LARGE : chart_archive_read(archive, FILE_MAX, &content);
        if (error == OK) {
            error = kind == FILE_METADATA
                        ? read_metadata(reading, buffer_view(&content))
                        : read_archive(reading, buffer_view(&content), nesting + 1);
        }
    }
    buffer_release(&content);
    chart_archive_close(archive);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* Helm also installs a layer of the second type, which its early versions wrote. */
static enum error read_layer(struct reading *reading, const struct evidence_source *source,
                             const json_t *layer)
{
    struct bytes type = json_member_bytes(layer, "mediaType");
    struct buffer packed;
    struct digest digest;
    struct reason why;
    enum error error;

    if (!bytes_equal_string(type, "application/vnd.cncf.helm.chart.content.v1.tar+gzip") &&
        !bytes_equal_string(type, "application/tar+gzip")) {
        return OK;
    }
    buffer_init(&packed, EVIDENCE_BLOB_MAX);
    error = digest_parse(json_member_bytes(layer, "digest"), &digest);
    if (error == OK) {
        error = source->fetch(source->data, &digest, EVIDENCE_BLOB_MAX, &packed, &why);
    }
    error = error != OK ? error : read_archive(reading, buffer_view(&packed), 0);
    buffer_release(&packed);
    return error;
}

void subcharts_read(const struct evidence_source *source, struct buffer *out)
{
    struct reading reading = {.subcharts = json_array(), .room = UNPACKED_MAX};
    json_t *manifest = NULL, *description;
    enum error error = json_parse_foreign(source->manifest, source->manifest.size,
                                          EVIDENCE_VALUES_MAX, &manifest, NULL);
    const json_t *layers = json_object_get(manifest, "layers");

    for (size_t i = 0; i < json_array_size(layers) && error == OK; i++) {
        error = read_layer(&reading, source, json_array_get(layers, i));
    }
    description = json_pack("{s:o}", "subcharts", reading.subcharts);
    if (error == OK && json_dumpb(description, NULL, 0, JSON_COMPACT) > SUBCHARTS_TEXT_MAX) {
        error = ERROR_TOO_LARGE;
    }
    if (error == OK) {
        json_write(out, description);
    } else {
        buffer_print(out, "{\"error\":\"%s\"}", error == ERROR_TOO_LARGE ? "too_large" : "damaged");
    }
    json_decref(description);
    json_decref(manifest);
}
