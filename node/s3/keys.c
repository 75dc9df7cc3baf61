#include "node/s3/keys.h"

#include "base/clock.h"
#include "base/json.h"
#include "node/s3/xml.h"

#include <stdio.h>
#include <string.h>

/* They go into headers: no spaces, no line ends. */
static bool take(char *out, size_t size, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || text.data[i] > '~') {
            return false;
        }
    }
    memset(out, 0, size);
    if (text.size > 0 && text.size < size) {
        memcpy(out, text.data, text.size);
    }
    return text.size < size;
}

/* False: the field is known, and its value is unfit. */
static bool take_field(struct s3_keys *out, const char *name, struct bytes value)
{
    struct sign_keys *keys = &out->keys;

    if (strcmp(name, "AccessKeyId") == 0) {
        return take(keys->id, sizeof keys->id, value);
    }
    if (strcmp(name, "SecretAccessKey") == 0) {
        return take(keys->secret, sizeof keys->secret, value);
    }
    if (strcmp(name, "SessionToken") == 0 || strcmp(name, "Token") == 0) {
        return take(keys->token, sizeof keys->token, value);
    }
    return strcmp(name, "Expiration") != 0 || value.size == 0 ||
           clock_parse(value, &out->end_wall_ms) == OK;
}

static bool is_whole(const struct s3_keys *keys)
{
    return keys->keys.id[0] != '\0' && keys->keys.secret[0] != '\0';
}

enum error s3_keys_of_line(struct bytes text, struct s3_keys *out, struct reason *why)
{
    ptrdiff_t colon = bytes_find(text, ':');

    *out = (struct s3_keys){0};
    return colon > 0 && take_field(out, "AccessKeyId", bytes_slice(text, 0, (size_t)colon)) &&
                   take_field(out, "SecretAccessKey",
                              bytes_slice(text, (size_t)colon + 1, text.size)) &&
                   is_whole(out)
               ? OK
               : fail(why, ERROR_INVALID,
                      "it must hold one line KEY:SECRET, without spaces, or be an executable "
                      "program, a script with its #! line");
}

enum error s3_keys_of_json(struct bytes text, struct s3_keys *out, struct reason *why)
{
    json_t *document = NULL, *value;
    const char *name;
    bool is_good = json_parse(text, S3_KEYS_TEXT_MAX, &document, NULL) == OK;

    *out = (struct s3_keys){0};
    if (is_good) {
        json_object_foreach(document, name, value)
        {
            is_good = is_good && take_field(out, name, json_bytes(value));
        }
        json_decref(document);
    }
    return is_good && is_whole(out)
               ? OK
               : fail(why, ERROR_INVALID,
                      "it must give JSON with AccessKeyId and SecretAccessKey, and perhaps "
                      "SessionToken and Expiration");
}

struct reading {
    struct s3_keys *out;
    char code[64];
};

static bool visit(void *data, const char *path, const char *text)
{
    static const char inner[] = "/Credentials/";
    struct reading *reading = data;
    const char *name = strstr(path, inner);

    if (strcmp(path, "ErrorResponse/Error/Code") == 0) {
        snprintf(reading->code, sizeof reading->code, "%s", text);
    }
    return name == NULL || take_field(reading->out, name + sizeof inner - 1, bytes_of_string(text));
}

enum error s3_keys_of_xml(struct bytes text, struct s3_keys *out, struct reason *why)
{
    struct reading reading = {.out = out};

    *out = (struct s3_keys){0};
    if (xml_read(text, visit, &reading) == OK && is_whole(out)) {
        return OK;
    }
    return reading.code[0] != '\0' ? fail(why, ERROR_INVALID, "it refuses with %s", reading.code)
                                   : fail(why, ERROR_INVALID, "its answer has no credentials");
}
