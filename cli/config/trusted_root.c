#include "cli/config/trusted_root.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/config/folder.h"
#include "cli/input.h"
#include "cli/report.h"

#include <ctype.h>
#include <limits.h>

constexpr size_t FILE_SIZE_MAX = 1024 * 1024;

/* Append the lists of a document to those of `all`. */
static void join(json_t *all, json_t *document)
{
    const char *key;
    json_t *value;

    json_object_foreach(document, key, value)
    {
        if (json_object_get(all, key) == NULL) {
            json_object_set(all, key, value);
        } else {
            (void)json_array_extend(json_object_get(all, key), value);
        }
    }
}

/* NULL: the text has no document, or something else, too. */
static json_t *parse(struct bytes text)
{
    json_t *all = json_object();
    bool is_good;

    do {
        json_error_t end;
        json_t *document = json_loadb((const char *)text.data, text.size,
                                      JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &end);

        is_good = bytes_starts_with(json_member_bytes(document, "mediaType"),
                                    BYTES_LITERAL("application/vnd.dev.sigstore.trustedroot"));
        if (is_good) {
            join(all, document);
            text = bytes_slice(text, (size_t)end.position, text.size);
            while (text.size > 0 && isspace(text.data[0])) {
                text = bytes_slice(text, 1, text.size);
            }
        }
        json_decref(document);
    } while (is_good && text.size > 0);
    if (!is_good) {
        json_decref(all);
        return NULL;
    }
    return all;
}

bool trusted_root_is(struct bytes text)
{
    json_t *root = text.size <= FILE_SIZE_MAX ? parse(text) : NULL;
    bool is_one = root != NULL;

    json_decref(root);
    return is_one;
}

static bool take(json_t *root, const char *path)
{
    struct buffer text;
    bool is_good = cli_read_file(path, FILE_SIZE_MAX, &text) == CLI_OK;

    if (is_good && json_object_set_new(root, "trustedRoot", parse(buffer_view(&text))) != 0) {
        is_good = false;
        (void)cli_fail(CLI_USAGE,
                       "%s is not a trusted_root.json, as written by `cosign trusted-root create` "
                       "or `gh attestation trusted-root`",
                       path);
    }
    buffer_release(&text);
    (void)json_object_del(root, "trusted_root_file");
    return is_good;
}

bool trusted_roots_take(json_t *pipeline, const char *from, struct config_folder *folder)
{
    const char *id;
    json_t *root;

    json_object_foreach(json_object_get(pipeline, "roots"), id, root)
    {
        const char *name = json_member_string(root, "trusted_root_file");
        char path[PATH_MAX];

        if (name == NULL) {
            continue;
        }
        if (json_object_size(root) > 1 || !config_folder_locate(folder, from, name, path)) {
            (void)cli_fail(CLI_USAGE,
                           "%s: root %s: trusted_root_file must be a file name, and cannot be "
                           "combined with other keys",
                           from, id);
            return false;
        }
        if (!take(root, path)) {
            return false;
        }
    }
    return true;
}
