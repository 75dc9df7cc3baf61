#include "promotion/policy/repository_map.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/field_name.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"

/* Check the rest of a pattern as a repository name, with a stand-in for the wildcard. */
static bool rest_is_a_name(const struct repository_pattern *pattern)
{
    struct buffer name;
    bool valid;

    buffer_init(&name, NAME_MAX_SIZE);
    buffer_append(&name, pattern->prefix);
    if (pattern->wildcard != WILDCARD_NONE) {
        buffer_append_string(&name, "x");
    }
    buffer_append(&name, pattern->suffix);
    valid = buffer_status(&name) == OK && repository_name_is_valid(buffer_view(&name));
    buffer_release(&name);
    return valid;
}

enum error repository_pattern_parse(struct bytes text, struct repository_pattern *out,
                                    struct reason *why)
{
    ptrdiff_t star = bytes_find(text, '*');
    size_t width = 0;

    *out = (struct repository_pattern){.text = text, .prefix = text};
    if (star >= 0) {
        struct bytes rest = bytes_slice(text, (size_t)star, text.size);

        width = bytes_starts_with(rest, BYTES_LITERAL("**")) ? 2 : 1;
        out->wildcard = width == 2 ? WILDCARD_PATH : WILDCARD_COMPONENT;
        out->prefix = bytes_slice(text, 0, (size_t)star);
        out->suffix = bytes_slice(rest, width, rest.size);
    }
    if (text.size > NAME_MAX_SIZE || bytes_find(out->suffix, '*') >= 0 || !rest_is_a_name(out)) {
        return fail(why, ERROR_INVALID,
                    "%s \"" BYTES_FMT "\" is not valid: specify a repository name with at most one "
                    "* or ** in it, such as \"dev/shop/*\"",
                    field_name("repos"), text.size > 80 ? 80 : (int)text.size,
                    (const char *)text.data);
    }
    return OK;
}

bool repository_pattern_match(const struct repository_pattern *pattern, struct bytes name,
                              struct bytes *capture)
{
    size_t around = pattern->prefix.size + pattern->suffix.size;

    *capture = BYTES_NONE;
    if (pattern->wildcard == WILDCARD_NONE) {
        return bytes_equal(pattern->text, name);
    }
    if (name.size <= around || !bytes_starts_with(name, pattern->prefix) ||
        !bytes_ends_with(name, pattern->suffix)) {
        return false;
    }
    *capture = bytes_slice(name, pattern->prefix.size, name.size - around);
    return pattern->wildcard == WILDCARD_PATH || bytes_find(*capture, '/') < 0;
}

enum error repository_pattern_map(const struct repository_pattern *source,
                                  const struct repository_pattern *target, struct bytes name,
                                  struct buffer *out, struct reason *why)
{
    struct bytes capture;
    size_t start = out->size;

    if (!repository_pattern_match(source, name, &capture)) {
        return fail(why, ERROR_NOT_FOUND, "repository %.*s is not of the stage with repos %.*s",
                    BYTES_ARG(name), BYTES_ARG(source->text));
    }
    buffer_append(out, target->prefix);
    buffer_append(out, capture);
    buffer_append(out, target->suffix);
    if (buffer_status(out) != OK ||
        !repository_name_is_valid(bytes_slice(buffer_view(out), start, out->size))) {
        return fail(why, ERROR_INVALID,
                    "repository %.*s would become a name that is not valid or too long in %.*s",
                    BYTES_ARG(name), BYTES_ARG(target->text));
    }
    return OK;
}

bool repository_pattern_overlap(const struct repository_pattern *a,
                                const struct repository_pattern *b)
{
    return repository_globs_overlap(a->text, b->text);
}

bool repository_pattern_may_meet(const struct repository_pattern *pattern, struct bytes glob)
{
    ptrdiff_t star = bytes_find(glob, '*');
    struct bytes start;

    if (star < 0) {
        return repository_pattern_match(pattern, glob, &start);
    }
    start = bytes_slice(glob, 0, (size_t)star);
    return bytes_starts_with(start, pattern->prefix) || bytes_starts_with(pattern->prefix, start);
}
