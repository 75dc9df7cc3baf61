#include "node/api/bucket/settings.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/api/setting.h"
#include "node/core/network.h"
#include "store/catalog/events/webhooks.h"

#include <stdio.h>
#include <string.h>

#define PLACE  "the bucket"
#define SCHEME "s3://"

/* --- writing ---------------------------------------------------------------------------------- */

static json_t *networks_json(struct bytes rest)
{
    json_t *list = json_array();

    while (rest.size > 0) {
        ptrdiff_t comma = bytes_find(rest, ',');
        size_t size = comma < 0 ? rest.size : (size_t)comma;

        json_array_append_new(list, json_of_text(bytes_slice(rest, 0, size)));
        rest = bytes_slice(rest, size + 1, SIZE_MAX);
    }
    return list;
}

json_t *bucket_json(const struct bucket_record *record)
{
    char keep[DURATION_TEXT_MAX];
    json_t *object;

    duration_format_exact(record->keep_deleted_ms, keep);
    object = json_pack(
        "{s:o, s:o, s:o, s:b, s:o, s:s, s:b, s:o, s:o, s:o, s:b}", "url",
        json_sprintf(SCHEME BYTES_FMT "%s" BYTES_FMT, BYTES_ARG(record->name),
                     record->prefix.size > 0 ? "/" : "", BYTES_ARG(record->prefix)),
        "endpoint", json_of_text(record->endpoint), "region", json_of_text(record->region),
        "path_style", record->is_path_style, "storage_class", json_of_text(record->storage_class),
        "keep_deleted", keep, "read_only", record->is_read_only, "redirect_networks",
        networks_json(record->redirect_networks), "public_endpoint",
        json_of_text(record->public_endpoint), "adopt_prefix", json_of_text(record->adopt_prefix),
        "delete_adopted", record->deletes_adopted);
    if (record->encryption.size > 0) {
        json_object_set_new(object, "encryption", json_of_text(record->encryption));
    }
    if (record->kms_key.size > 0) {
        json_object_set_new(object, "kms_key", json_of_text(record->kms_key));
    }
    return object;
}

json_t *bucket_count_json(struct blobs_count count)
{
    return json_pack("{s:I, s:I}", "objects", (json_int_t)count.blobs, "bytes",
                     (json_int_t)count.bytes);
}

/* --- reading ---------------------------------------------------------------------------------- */

static struct bytes without_last_slash(struct bytes text)
{
    return bytes_ends_with(text, BYTES_LITERAL("/")) ? bytes_slice(text, 0, text.size - 1) : text;
}

static enum error take_url(struct bytes url, struct bucket_record *record, struct reason *why)
{
    struct bytes rest = without_last_slash(bytes_slice(url, strlen(SCHEME), SIZE_MAX));
    ptrdiff_t slash = bytes_find(rest, '/');

    if (!bytes_starts_with(url, BYTES_LITERAL(SCHEME))) {
        return fail(why, ERROR_INVALID, "specify the bucket as s3://NAME/PREFIX");
    }
    record->name = bytes_slice(rest, 0, slash < 0 ? rest.size : (size_t)slash);
    record->prefix = bytes_slice(rest, record->name.size + 1, SIZE_MAX);
    return OK;
}

/* The sentence leaves out the value, which might have a password. */
static enum error take_endpoint(const char *key, struct bytes *url, struct reason *why)
{
    struct buffer origin;
    bool is_origin;

    *url = without_last_slash(*url);
    buffer_init(&origin, BUCKET_ENDPOINT_MAX);
    is_origin = webhook_url_origin(*url, &origin) && bytes_equal(buffer_view(&origin), *url);
    buffer_release(&origin);
    return is_origin ? OK
                     : fail(why, ERROR_INVALID,
                            PLACE ": %s must be https://HOST or http://HOST with an optional port, "
                                  "and without a path or credentials",
                            key);
}

static enum error take_networks(const json_t *list, struct bucket_settings *out, struct reason *why)
{
    size_t used = 0;

    if (list != NULL && !json_is_null(list) && !json_is_array(list)) {
        return fail(why, ERROR_INVALID, PLACE ": redirect_networks must be a list of networks");
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = json_string_value(json_array_get(list, i));
        struct network network;

        if (network_parse(text != NULL ? text : "", &network, why) != OK) {
            reason_prefix(why, PLACE ", redirect_networks");
            return ERROR_INVALID;
        }
        used += (size_t)snprintf(out->networks + used, sizeof out->networks - used, "%s%s",
                                 i > 0 ? "," : "", text != NULL ? text : "");
        if (used >= sizeof out->networks) {
            return fail(why, ERROR_INVALID, PLACE ": redirect_networks has more than %u bytes",
                        BUCKET_NETWORKS_MAX);
        }
    }
    out->record.redirect_networks = bytes_of(out->networks, used);
    return OK;
}

static enum error take_values(const json_t *object, struct bucket_record *record, struct bytes *url,
                              struct reason *why)
{
    const struct {
        const char *key;
        struct bytes *text;
        bool *flag;
    } members[] = {{"url", url},
                   {"endpoint", &record->endpoint},
                   {"region", &record->region},
                   {"storage_class", &record->storage_class},
                   {"encryption", &record->encryption},
                   {"kms_key", &record->kms_key},
                   {"public_endpoint", &record->public_endpoint},
                   {"adopt_prefix", &record->adopt_prefix},
                   {"path_style", .flag = &record->is_path_style},
                   {"read_only", .flag = &record->is_read_only},
                   {"delete_adopted", .flag = &record->deletes_adopted}};
    enum error error = document_duration_as(object, PLACE, "keep_deleted", DURATION_OR_ZERO,
                                            &record->keep_deleted_ms, why);

    error = error == ERROR_NOT_FOUND ? OK : error;
    for (size_t i = 0; i < sizeof members / sizeof members[0] && error == OK; i++) {
        error = members[i].text != NULL
                    ? document_text(object, PLACE, members[i].key, members[i].text, why)
                    : document_bool(object, PLACE, members[i].key, members[i].flag, why);
    }
    return error;
}

enum error bucket_settings_read(const json_t *object, struct bucket_settings *out,
                                struct reason *why)
{
    struct bucket_record *record = &out->record;
    struct bytes url = BYTES_LITERAL("");
    enum error error = setting_check_members(KIND_BUCKET, object, PLACE, why);

    out->is_forced = false;
    *record =
        (struct bucket_record){.is_path_style = true, .keep_deleted_ms = KEEP_DELETED_DEFAULT_MS};
    if (!json_is_object(object)) {
        return fail(why, ERROR_INVALID, "the bucket's settings must be an object");
    }
    error = error != OK ? error : take_values(object, record, &url, why);
    error = error != OK ? error : take_url(url, record, why);
    error = error != OK ? error : take_endpoint("endpoint", &record->endpoint, why);
    if (error == OK && record->public_endpoint.size > 0) {
        error = take_endpoint("public_endpoint", &record->public_endpoint, why);
    }
    /* As a registry's configuration has it: rootdirectory: /old/ */
    if (bytes_starts_with(record->adopt_prefix, BYTES_LITERAL("/"))) {
        record->adopt_prefix = bytes_slice(record->adopt_prefix, 1, SIZE_MAX);
    }
    record->adopt_prefix = without_last_slash(record->adopt_prefix);
    error = error != OK ? error
                        : take_networks(json_object_get(object, "redirect_networks"), out, why);
    error = error != OK ? error : document_bool(object, PLACE, "force", &out->is_forced, why);
    return error != OK ? error : bucket_record_check(record, why);
}
