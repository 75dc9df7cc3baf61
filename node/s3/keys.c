#include "node/s3/keys.h"

#include "base/bytes_trim.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/plain_text.h"
#include "node/s3/s3.h"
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

/* Return the text before the separator, and leave in rest what follows it. */
static struct bytes cut(struct bytes *rest, char separator)
{
    ptrdiff_t at = bytes_find(*rest, (uint8_t)separator);
    struct bytes first = bytes_slice(*rest, 0, at < 0 ? rest->size : (size_t)at);

    *rest = bytes_slice(*rest, first.size + 1, SIZE_MAX);
    return first;
}

static struct bytes without_end(struct bytes text, const char *end)
{
    return bytes_ends_with(text, bytes_of_string(end))
               ? bytes_slice(text, 0, text.size - strlen(end))
               : text;
}

/* A line "KEY:SECRET" or "KEY:SECRET ENDPOINT". */
struct line {
    struct bytes id, secret, scope;
};

static struct line line_split(struct bytes text)
{
    struct line line = {.id = bytes_trim(cut(&text, ':'))};
    size_t size = 0;

    text = bytes_trim(text);
    while (size < text.size && text.data[size] != ' ' && text.data[size] != '\t') {
        size++;
    }
    line.secret = bytes_slice(text, 0, size);
    line.scope = bytes_trim(bytes_slice(text, size, text.size));
    return line;
}

static bool take_pair(const struct line *line, struct s3_keys *out)
{
    return take_field(out, "AccessKeyId", line->id) &&
           take_field(out, "SecretAccessKey", line->secret) && is_whole(out);
}

static enum error take_line(const struct line *line, struct s3_keys *out, struct reason *why)
{
    uint8_t first = line->id.size > 0 ? line->id.data[0] : 0;

    if (first == '{') {
        return fail(why, ERROR_INVALID,
                    "it contains JSON: write the key as one line KEY:SECRET instead");
    }
    if (first == '"' || first == '\'') {
        return fail(why, ERROR_INVALID, "the key is in quotes: write KEY:SECRET without quotes");
    }
    if (!take_pair(line, out) ||
        (line->scope.size > 0 && !bytes_starts_with(line->scope, BYTES_LITERAL("http")))) {
        return fail(why, ERROR_INVALID,
                    "it must hold one line KEY:SECRET, or lines KEY:SECRET ENDPOINT, or be an "
                    "executable program (a script needs a #! line)");
    }
    return OK;
}

enum fit { FITS_NOT, FITS_ALL, FITS_ENDPOINT, FITS_BUCKET };

static enum fit fit_of(struct bytes scope, const struct s3_place *place)
{
    struct bytes rest = bytes_slice(scope, strlen(place->endpoint), SIZE_MAX);

    if (!bytes_starts_with(scope, bytes_of_string(place->endpoint))) {
        return scope.size == 0 ? FITS_ALL : FITS_NOT;
    }
    if (cut(&rest, '/').size > 0) {
        return FITS_NOT;
    }
    return rest.size == 0                                            ? FITS_ENDPOINT
           : bytes_equal_string(without_end(rest, "/"), place->name) ? FITS_BUCKET
                                                                     : FITS_NOT;
}

enum error s3_keys_of_lines(struct bytes text, const struct s3_place *place, struct s3_keys *out,
                            struct reason *why)
{
    struct line lines[FITS_BUCKET + 1] = {};

    *out = (struct s3_keys){};
    while (text.size > 0) {
        struct bytes trimmed = bytes_trim(plain_text_take_line(&text));
        struct line line = line_split(trimmed);
        enum fit fit = fit_of(line.scope, place);

        if (trimmed.size == 0) {
            continue;
        }
        if (take_line(&line, out, why) != OK) {
            return ERROR_INVALID;
        }
        if (fit != FITS_NOT && lines[fit].id.size > 0) {
            return fail(why, ERROR_INVALID, "it has two keys for %s: remove one", place->endpoint);
        }
        lines[fit] = line;
    }
    for (enum fit fit = FITS_BUCKET; fit != FITS_NOT; fit--) {
        if (take_pair(&lines[fit], out)) {
            return OK;
        }
    }
    return fail(why, ERROR_INVALID, "it has no key for %s: add the line KEY:SECRET %s",
                place->endpoint, place->endpoint);
}

enum error s3_keys_of_json(struct bytes text, struct s3_keys *out, struct reason *why)
{
    json_t *document = NULL, *value;
    const char *name;
    bool is_good = json_parse(text, S3_KEYS_TEXT_MAX, &document, NULL) == OK;

    *out = (struct s3_keys){};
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
                      "it must return JSON with AccessKeyId and SecretAccessKey, and optionally "
                      "SessionToken and Expiration");
}

static bool visit(void *data, const char *path, const char *text)
{
    static const char inner[] = "/Credentials/";
    const char *name = strstr(path, inner);

    return name == NULL || take_field(data, name + sizeof inner - 1, bytes_of_string(text));
}

enum error s3_keys_of_xml(struct bytes text, struct s3_keys *out, struct reason *why)
{
    *out = (struct s3_keys){};
    return xml_read(text, visit, out) == OK && is_whole(out)
               ? OK
               : fail(why, ERROR_INVALID, "its response has no credentials");
}
