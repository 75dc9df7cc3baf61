#include "promotion/releases/release_name.h"

#include "base/text/commit_id.h"
#include "base/text/version.h"
#include "base/text/words.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/content/commits.h"

#include <ctype.h>
#include <stdio.h>

/* The words after the commit ID that begin with a letter, as in 1a2b3c4-alpine. A time has none. */
static struct bytes variant_after(struct bytes tag, struct bytes commit)
{
    for (size_t at = (size_t)(commit.data - tag.data) + commit.size; at + 1 < tag.size; at++) {
        if (!isalnum(tag.data[at]) && isalpha(tag.data[at + 1])) {
            return bytes_slice(tag, at + 1, tag.size);
        }
    }
    return BYTES_NONE;
}

static void write_version(struct bytes tag, struct bytes variant, char out[TAG_MAX_SIZE + 1])
{
    size_t start = tag_first_digit(tag);
    size_t end = variant.size > 0 ? (size_t)(variant.data - tag.data) - 1 : tag.size;
    struct bytes rest = variant.size > 0 ? bytes_slice(tag, end + 1 + variant.size, tag.size)
                                         : BYTES_LITERAL("");

    snprintf(out, TAG_MAX_SIZE + 1, BYTES_FMT BYTES_FMT,
             BYTES_ARG(bytes_slice(tag, start, end - start)), BYTES_ARG(rest));
}

struct release_name release_name_read(struct bytes tag)
{
    struct release_name name = {.kind = NAME_OTHER};
    struct bytes commit = tag_commit_id(tag);
    struct version version;

    if (commit.size > 0) {
        name.kind = NAME_COMMIT;
        name.variant = variant_after(tag, commit);
        tag_copy(name.text, commit);
    } else if (version_parse_release(tag, &version) && version.maturity != VERSION_SNAPSHOT) {
        name.kind = NAME_VERSION;
        name.variant = version.variant;
        write_version(tag, version.variant, name.text);
    } else {
        tag_copy(name.text, tag);
    }
    return name;
}

static bool is_commit(struct bytes name)
{
    return name.data[0] == NAME_COMMIT || name.data[0] == NAME_LABEL;
}

bool release_names_match(struct bytes a, struct bytes b)
{
    return is_commit(a) && is_commit(b) ? commit_ids_match(word_unmarked(a), word_unmarked(b))
                                        : bytes_equal(a, b);
}

struct bytes release_name_stem(struct bytes name, char memory[TAG_MAX_SIZE + 2])
{
    if (!is_commit(name)) {
        return name;
    }
    snprintf(memory, TAG_MAX_SIZE + 2, "%c" BYTES_FMT, NAME_COMMIT,
             BYTES_ARG(bytes_slice(name, 1, COMMIT_SIZE_MIN)));
    return bytes_of_string(memory);
}

bool release_tags_compare(struct bytes a, struct bytes b, int *order)
{
    struct version left, right;

    if (a.size == 0 || b.size == 0 || !version_parse_release(a, &left) ||
        !version_parse_release(b, &right) || !versions_share_format(&left, &right)) {
        return false;
    }
    *order = left.maturity == VERSION_SNAPSHOT || right.maturity == VERSION_SNAPSHOT
                 ? version_compare_numbers(&left, &right)
                 : version_compare(&left, &right);
    return true;
}
