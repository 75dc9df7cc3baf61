#include "store/catalog/glob_check.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/name.h"

/* A letter is valid at every place in a name, and makes every separator beside it valid. So if the
 * pattern matches any name, it matches the one with a letter in place of each star. */
static bool can_match(struct bytes glob)
{
    uint8_t name[NAME_MAX_SIZE];

    if (glob.size == 0 || glob.size > NAME_MAX_SIZE) {
        return false;
    }
    for (size_t i = 0; i < glob.size; i++) {
        name[i] = glob.data[i] == '*' ? (uint8_t)'x' : glob.data[i];
    }
    return repository_name_is_valid(bytes_of(name, glob.size));
}

/* Correct the usual mistakes: a tag or a digest, capitals, a space at either end, extra slashes, a
 * folder with a slash at its end, and the ".*" of a regular expression after a slash. */
static void correct(struct bytes glob, struct buffer *out)
{
    uint8_t last = '/';

    for (size_t i = 0; i < glob.size; i++) {
        struct bytes rest = bytes_slice(glob, i, glob.size);
        uint8_t c = glob.data[i];

        if (((c == ':' || c == '@') && bytes_find(rest, '/') < 0) ||
            (last == '/' && bytes_equal_string(rest, ".*"))) {
            break;
        }
        if (c == ' ' ? i > 0 && rest.size > 1 : c != '/' || last != '/') {
            last = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
            buffer_append(out, bytes_of(&last, 1));
        }
    }
    if (bytes_ends_with(buffer_view(out), BYTES_LITERAL("**/"))) {
        buffer_set_size(out, out->size - 1);
    } else if (last == '/') {
        buffer_append_string(out, "**");
    }
}

enum error glob_check_can_match(struct bytes glob, struct reason *why)
{
    struct buffer better;
    enum error error;

    if (can_match(glob)) {
        return OK;
    }
    if (glob.size == 0 || glob.size > NAME_MAX_SIZE) {
        return fail(why, ERROR_INVALID,
                    "a pattern for repositories, such as dev/**, must have 1 to %d bytes",
                    NAME_MAX_SIZE);
    }
    buffer_init(&better, NAME_MAX_SIZE);
    correct(glob, &better);
    if (buffer_status(&better) == OK && can_match(buffer_view(&better))) {
        error = fail(why, ERROR_INVALID,
                     "the pattern '" BYTES_FMT "' can never match a repository: did you mean %.*s?",
                     BYTES_ARG(glob), BYTES_ARG(buffer_view(&better)));
    } else {
        error = fail(why, ERROR_INVALID,
                     "the pattern '" BYTES_FMT "' can never match a repository: write a "
                     "pattern such as dev/**, without the registry's host",
                     BYTES_ARG(glob));
    }
    buffer_release(&better);
    return error;
}

enum error glob_check_characters(struct bytes glob, struct reason *why)
{
    bool is_valid = glob.size > 0 && glob.size <= NAME_MAX_SIZE;

    for (size_t i = 0; i < glob.size && is_valid; i++) {
        is_valid = bytes_find(BYTES_LITERAL("abcdefghijklmnopqrstuvwxyz0123456789._-/*"),
                              glob.data[i]) >= 0;
    }
    return is_valid ? OK : glob_check_can_match(glob, why);
}
