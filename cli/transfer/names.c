#include "cli/transfer/names.h"

#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>
#include <string.h>

/* A pattern of --repositories. Both point to its end; NULL: it has none. Beside a digest, a tag is
 * only a comment, as for `docker pull`. */
struct choice {
    struct bytes repository;
    const char *tag, *digest;
};

static struct choice choice_of(const char *text)
{
    size_t size = strcspn(text, ":@");
    const char *at = strchr(text, '@');

    return (struct choice){.repository = bytes_of(text, size),
                           .tag = at == NULL && text[size] == ':' ? text + size + 1 : NULL,
                           .digest = at != NULL ? at + 1 : NULL};
}

static enum error check_choice(const char *text, struct reason *why)
{
    const struct choice choice = choice_of(text);
    struct digest digest;

    if (choice.digest != NULL && (digest_parse(bytes_of_string(choice.digest), &digest) != OK ||
                                  bytes_find(choice.repository, '*') >= 0)) {
        return fail(why, ERROR_INVALID,
                    "'%.200s' must be one repository and a whole digest: team/app@sha256:...",
                    text);
    }
    if (choice.tag != NULL && (choice.tag[0] == '\0' || strpbrk(choice.tag, ":/") != NULL)) {
        return fail(why, ERROR_INVALID,
                    "'%.200s' must be a name without the host, and a tag: team/app:1.4", text);
    }
    return OK;
}

static enum error read_rule(const char *text, struct names_rule *out, struct reason *why)
{
    const char *sign = strchr(text, '=');
    struct bytes from;
    enum error error = OK;

    if (sign == NULL) {
        return fail(why, ERROR_INVALID,
                    "--map requires FROM=TO, such as 'team/**=dev/**', not '%.200s'", text);
    }
    from = bytes_of(text, (size_t)(sign - text));
    out->text = text;
    out->is_nameless = from.size == 0;
    if (from.size > 0) {
        error = repository_pattern_parse(from, &out->from, why);
    }
    if (error == OK) {
        error = repository_pattern_parse(bytes_of_string(sign + 1), &out->to, why);
    }
    if (error != OK) {
        reason_prefix(why, "--map '%.100s'", text);
        return error;
    }
    if (out->to.wildcard != WILDCARD_NONE &&
        (out->is_nameless || out->from.wildcard == WILDCARD_NONE)) {
        return fail(why, ERROR_INVALID,
                    "--map '%.200s': a wildcard on the right needs one on the left", text);
    }
    return OK;
}

enum error names_read(const struct cli_list *map, const struct cli_list *only, const char *into,
                      struct names *out, struct reason *why)
{
    size_t size = into != NULL ? strlen(into) : 0;

    *out = (struct names){.only = only, .n_rules = map->n};
    for (size_t i = 0; i < map->n; i++) {
        enum error error = read_rule(map->items[i], &out->rules[i], why);

        if (error != OK) {
            return error;
        }
    }
    for (size_t i = 0; i < only->n; i++) {
        enum error error = check_choice(only->items[i], why);

        if (error != OK) {
            return error;
        }
    }
    while (size > 0 && into[size - 1] == '/') {
        size--;
    }
    if (size > 0 && !repository_name_is_valid(bytes_of(into, size))) {
        return fail(why, ERROR_INVALID,
                    "--into '%.200s' is not a valid prefix for repository names", into);
    }
    snprintf(out->into, sizeof out->into, "%.*s", (int)size, size > 0 ? into : "");
    return OK;
}

struct bytes names_without_host(struct bytes name)
{
    ptrdiff_t slash = bytes_find(name, '/');
    struct bytes first = bytes_slice(name, 0, slash < 0 ? 0 : (size_t)slash);

    return bytes_find(first, ':') >= 0 || bytes_find(first, '.') >= 0 ||
                   bytes_equal_string(first, "localhost")
               ? bytes_slice(name, (size_t)slash + 1, name.size)
               : name;
}

bool names_only_matches(const struct names *names, size_t i, const char *source, const char *tag)
{
    const struct choice choice = choice_of(names->only->items[i]);

    return repository_glob_match(choice.repository, bytes_of_string(source)) &&
           (tag == NULL ||
            (choice.digest == NULL &&
             (choice.tag == NULL ||
              repository_glob_match(bytes_of_string(choice.tag), bytes_of_string(tag)))));
}

bool names_only_has_tag(const struct names *names, size_t i)
{
    return choice_of(names->only->items[i]).tag != NULL;
}

bool names_want_all(const struct names *names, const char *source)
{
    for (size_t i = 0; i < names->only->n; i++) {
        if (strpbrk(names->only->items[i], ":@") == NULL &&
            names_only_matches(names, i, source, NULL)) {
            return true;
        }
    }
    return names->only->n == 0;
}

bool names_want_tag(const struct names *names, const char *source, const char *tag)
{
    for (size_t i = 0; i < names->only->n; i++) {
        if (names_only_matches(names, i, source, tag)) {
            return true;
        }
    }
    return names->only->n == 0;
}

void names_each_tag(const struct names *names, const char *source,
                    void (*visit)(void *data, const char *tag), void *data)
{
    for (size_t i = 0; i < names->only->n; i++) {
        const struct choice choice = choice_of(names->only->items[i]);

        if (choice.tag != NULL && strchr(choice.tag, '*') == NULL &&
            bytes_equal_string(choice.repository, source)) {
            visit(data, choice.tag);
        }
    }
}

void names_each_digest(const struct names *names, const char *source,
                       void (*visit)(void *data, const struct digest *digest), void *data)
{
    const struct pinned *pinned = &names->pinned;

    for (size_t i = 0; i < names->only->n; i++) {
        const struct choice choice = choice_of(names->only->items[i]);
        struct digest digest;

        if (choice.digest != NULL && bytes_equal_string(choice.repository, source) &&
            digest_parse(bytes_of_string(choice.digest), &digest) == OK) {
            visit(data, &digest);
        }
    }
    for (size_t i = pinned_first(pinned, source);
         i < pinned->n && strcmp(pinned->items[i].repository, source) == 0; i++) {
        visit(data, &pinned->items[i].digest);
    }
}

bool names_rule_matches(const struct names_rule *rule, const char *source)
{
    struct bytes capture;

    return source[0] == '\0'
               ? rule->is_nameless
               : !rule->is_nameless &&
                     repository_pattern_match(&rule->from, bytes_of_string(source), &capture);
}

/* Apply a rule, or keep the source's name. */
static enum error map_name(const struct names *names, const char *source, struct buffer *out,
                           struct reason *why)
{
    for (size_t i = 0; i < names->n_rules; i++) {
        const struct names_rule *rule = &names->rules[i];

        if (names_rule_matches(rule, source)) {
            if (!rule->is_nameless && rule->to.wildcard != WILDCARD_NONE) {
                return repository_pattern_map(&rule->from, &rule->to, bytes_of_string(source), out,
                                              why);
            }
            buffer_append(out, rule->to.text);
            return OK;
        }
    }
    buffer_append_string(out, source);
    return OK;
}

enum error names_find(const struct names *names, const char *source, char out[NAME_MAX_SIZE + 1],
                      struct reason *why)
{
    struct buffer mapped, whole;
    enum error error;

    if (!names_want_tag(names, source, NULL)) {
        return ERROR_NOT_FOUND;
    }
    buffer_init(&mapped, 2 * NAME_MAX_SIZE);
    buffer_init(&whole, NAME_MAX_SIZE);
    error = map_name(names, source, &mapped, why);
    buffer_print(&whole, "%s%s%s", names->into,
                 names->into[0] != '\0' && mapped.size > 0 ? "/" : "", buffer_string(&mapped));
    if (error == OK && whole.size == 0 && buffer_status(&whole) == OK) {
        error = fail(why, ERROR_INVALID,
                     "the source has images without a repository name: specify --into NAME");
    } else if (error == OK && (buffer_status(&whole) != OK || buffer_status(&mapped) != OK ||
                               !repository_name_is_valid(buffer_view(&whole)))) {
        error =
            fail(why, ERROR_INVALID,
                 "%.200s is not a valid repository name (lower-case letters and digits, with '/', "
                 "'.', '_' or '-' between them, up to %d): rename it with --map '%.200s=NAME'",
                 buffer_string(&mapped), NAME_MAX_SIZE, source);
    }
    if (error == OK) {
        snprintf(out, NAME_MAX_SIZE + 1, "%s", buffer_string(&whole));
    }
    buffer_release(&mapped);
    buffer_release(&whole);
    return error;
}
