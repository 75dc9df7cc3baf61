#include "promotion/gates/chart_list.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/name.h"

#include <string.h>

constexpr unsigned HOST_MAX = 255;
constexpr size_t NO_COLUMN = SIZE_MAX;

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

/* The annotations that Artifact Hub, Helm's proposal HIP-15 and Bitnami use to list images. */
const char *const chart_list_names[CHART_LISTS_N] = {"artifacthub.io/images", "helm.sh/images",
                                                     "images"};

/* Returns the number of bytes at the start of the text that are in the set. */
static size_t span(struct bytes text, const char *set)
{
    size_t n = 0;

    while (n < text.size && text.data[n] != '\0' && strchr(set, text.data[n]) != NULL) {
        n++;
    }
    return n;
}

static struct bytes after(struct bytes text, size_t n)
{
    return bytes_slice(text, n, text.size);
}

/* --- references ------------------------------------------------------------------------------- */

bool chart_host_is_valid(struct bytes host)
{
    return host.size <= HOST_MAX && span(host, ALPHANUMERIC ".-:[]") == host.size &&
           span(host, ALPHANUMERIC "[") > 0 &&
           (bytes_find(host, '.') >= 0 || bytes_find(host, ':') >= 0 ||
            bytes_equal_string(host, "localhost"));
}

static bool parse_reference(struct bytes text, struct chart_image *out)
{
    ptrdiff_t at = bytes_find(text, '@');

    *out = (struct chart_image){.text = text};
    if (at >= 0) {
        if (digest_parse(after(text, (size_t)at + 1), &out->digest) != OK) {
            return false;
        }
        text = bytes_slice(text, 0, (size_t)at);
    }
    at = bytes_find(text, '/');
    if (at >= 0 && chart_host_is_valid(bytes_slice(text, 0, (size_t)at))) {
        out->host = bytes_slice(text, 0, (size_t)at);
        text = after(text, (size_t)at + 1);
    }
    at = bytes_find(text, ':');
    out->name = at >= 0 ? bytes_slice(text, 0, (size_t)at) : text;
    out->tag = at >= 0 ? after(text, (size_t)at + 1) : BYTES_NONE;
    return repository_name_is_valid(out->name) && (at < 0 || tag_is_valid(out->tag));
}

/* --- the list --------------------------------------------------------------------------------- */

struct list_reader {
    chart_image_visit visit;
    void *data;
    size_t dash_column; /* The column of every entry's dash, or NO_COLUMN before the first entry. */
    /* The column of the current entry's keys, or NO_COLUMN before its first key. */
    size_t key_column;
    size_t line, entry_line;
    bool lacks_image; /* The current entry has had no image yet. */
    bool is_skipping; /* The last key was not "image", so its value may continue. */
    bool has_begun, is_empty_list;
};

/* Returns true if only spaces and a comment follow a value. */
static bool is_line_end(struct bytes rest)
{
    size_t n = span(rest, " \t");

    return n == rest.size || (n > 0 && rest.data[n] == '#');
}

static bool is_alone(struct bytes text, struct bytes word)
{
    return bytes_starts_with(text, word) && is_line_end(after(text, word.size));
}

static bool read_image(struct list_reader *reader, struct bytes value)
{
    size_t n_quotes = span(value, "\"'") > 0;
    size_t size = span(after(value, n_quotes), ALPHANUMERIC "._-/:@[]");
    struct bytes rest = after(value, n_quotes + size);
    struct chart_image image;

    if (n_quotes > 0 ? !is_alone(rest, bytes_slice(value, 0, 1))
                     : !is_line_end(rest) || span(value, "[") > 0) {
        return false;
    }
    if (!reader->lacks_image || !parse_reference(bytes_slice(value, n_quotes, size), &image)) {
        return false;
    }
    reader->lacks_image = false;
    reader->visit(reader->data, &image);
    return true;
}

static bool read_key(struct list_reader *reader, size_t column, struct bytes text)
{
    size_t size = span(text, ALPHANUMERIC "._-/");
    struct bytes rest = after(text, size), value;

    if (size == 0 || !bytes_starts_with(rest, BYTES_LITERAL(":"))) {
        return false;
    }
    rest = after(rest, 1);
    value = after(rest, span(rest, " \t"));
    if (rest.size > 0 && value.size == rest.size) {
        return false;
    }
    reader->key_column = column;
    reader->is_skipping = !bytes_equal_string(bytes_slice(text, 0, size), "image");
    return reader->is_skipping || read_image(reader, value);
}

static bool begins_entry(struct bytes text)
{
    return bytes_equal_string(text, "-") || bytes_starts_with(text, BYTES_LITERAL("- "));
}

/* The text begins with the entry's dash. */
static bool read_entry(struct list_reader *reader, size_t column, struct bytes text)
{
    size_t n = 1 + span(after(text, 1), " ");

    if (reader->lacks_image) {
        reader->line = reader->entry_line;
        return false;
    }
    reader->dash_column = column;
    reader->key_column = NO_COLUMN;
    reader->entry_line = reader->line;
    reader->lacks_image = true;
    return is_line_end(after(text, 1)) || read_key(reader, column + n, after(text, n));
}

/* YAML parsers also end a line at these characters, so an entry could follow one in a comment. */
static bool has_other_line_break(struct bytes line)
{
    for (size_t i = 0; i < line.size; i++) {
        struct bytes rest = after(line, i);

        if (line.data[i] == '\r' ||
            (line.data[i] >= 0x80 && (bytes_starts_with(rest, BYTES_LITERAL("\xc2\x85")) ||
                                      bytes_starts_with(rest, BYTES_LITERAL("\xe2\x80\xa8")) ||
                                      bytes_starts_with(rest, BYTES_LITERAL("\xe2\x80\xa9"))))) {
            return true;
        }
    }
    return false;
}

static bool read_line(struct list_reader *reader, struct bytes line)
{
    size_t column = span(line, " ");
    struct bytes text = after(line, column);
    bool is_first = !reader->has_begun;

    if (has_other_line_break(line)) {
        return false;
    }
    if (is_line_end(text) || text.data[0] == '#') {
        return true;
    }
    reader->has_begun = true;
    if (reader->is_empty_list) {
        return false;
    }
    if (reader->dash_column == NO_COLUMN) {
        reader->is_empty_list = is_alone(text, BYTES_LITERAL("[]"));
        return reader->is_empty_list || (is_first && is_alone(line, BYTES_LITERAL("---"))) ||
               (begins_entry(text) && read_entry(reader, column, text));
    }
    if (column <= reader->dash_column) {
        return column == reader->dash_column && begins_entry(text) &&
               read_entry(reader, column, text);
    }
    if (reader->key_column == NO_COLUMN || (column == reader->key_column && !begins_entry(text))) {
        return read_key(reader, column, text);
    }
    return column >= reader->key_column && reader->is_skipping;
}

size_t chart_list_read(struct bytes list, chart_image_visit visit, void *data)
{
    struct list_reader reader = {
        .visit = visit, .data = data, .dash_column = NO_COLUMN, .key_column = NO_COLUMN};

    while (list.size > 0) {
        ptrdiff_t end = bytes_find(list, '\n');
        struct bytes line = end >= 0 ? bytes_slice(list, 0, (size_t)end) : list;

        list = after(list, line.size + (end >= 0));
        line.size -= bytes_ends_with(line, BYTES_LITERAL("\r"));
        reader.line++;
        if (!read_line(&reader, line)) {
            return reader.line;
        }
    }
    return reader.lacks_image ? reader.entry_line : 0;
}
