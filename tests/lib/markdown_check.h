#ifndef TESTS_LIB_MARKDOWN_CHECK_H
#define TESTS_LIB_MARKDOWN_CHECK_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"
#include "node/api/lists/front_matter.h"
#include "node/api/lists/markdown.h"

#include <strings.h>

/* What holds for the tree of any text; for the unit test and the fuzz target. */

/* Returns the number of elements. */
static inline size_t markdown_check_tree(const json_t *tree, size_t depth)
{
    size_t n = 0;

    CHECK(depth <= MARKDOWN_DEPTH_MAX);
    for (size_t i = 0; i < json_array_size(tree); i++) {
        const json_t *node = json_array_get(tree, i);
        const char *href = json_member_string(node, "href");

        CHECK(href == NULL || strncasecmp(href, "http", 4) == 0 ||
              strncasecmp(href, "mailto:", 7) == 0);
        if (!json_is_string(node)) {
            CHECK(json_member_string(node, "element") != NULL);
            n += 1 + markdown_check_tree(json_object_get(node, "children"), depth + 1);
        }
    }
    return n;
}

static inline void front_matter_check(struct bytes whole)
{
    struct bytes text = whole, yaml = front_matter_take(&text);
    json_t *licenses = front_matter_licenses(yaml);

    CHECK(bytes_ends_with(whole, text));
    CHECK(yaml.size == 0 ? text.size == whole.size : yaml.size + text.size < whole.size);
    CHECK(licenses == NULL || json_is_string(json_array_get(licenses, 0)));
    json_decref(licenses);
}

/* Returns whether the text was cut. */
static inline bool markdown_check(struct bytes text)
{
    json_t *document = markdown_json(text, false);
    bool is_cut = json_is_true(json_object_get(document, "is_cut"));
    size_t n = markdown_check_tree(json_object_get(document, "tree"), 0);
    struct buffer written;

    CHECK(n <= MARKDOWN_ELEMENTS_MAX && json_member_string(document, "text") != NULL);
    buffer_init(&written, 16 * MARKDOWN_TEXT_MAX);
    json_write(&written, document);
    CHECK(buffer_status(&written) == OK);
    buffer_release(&written);
    json_decref(document);
    front_matter_check(text);
    return is_cut;
}

#endif
