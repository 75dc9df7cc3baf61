/* Fuzz target: what other registries write (node/remotes/upstream/). Input: the text. */

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/peers/content_range.h"
#include "node/core/peers/reply.h"
#include "node/core/peers/retry_after.h"
#include "node/remotes/upstream/api_page.h"
#include "node/remotes/upstream/challenge.h"
#include "node/remotes/upstream/image_apis.h"
#include "node/remotes/upstream/link.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/tag_page.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void count_tag(void *data, struct bytes tag)
{
    CHECK(tag_is_valid(tag));
    ++*(size_t *)data;
}

/* A page has the same tags wherever it is divided. */
static void read_tags(struct bytes text)
{
    struct tag_page whole = {}, halves = {};
    size_t n = 0, n_halves = 0;

    tag_page_read(&whole, text, count_tag, &n);
    tag_page_read(&halves, bytes_slice(text, 0, text.size / 2), count_tag, &n_halves);
    tag_page_read(&halves, bytes_slice(text, text.size / 2, text.size), count_tag, &n_halves);
    CHECK(n == n_halves && tag_page_is_whole(&whole) == tag_page_is_whole(&halves));
}

/* The next page is never on another host. */
static void read_page(const struct page_form *form, struct bytes link, struct bytes body)
{
    static const char url[] = "https://host/list?page=1&c=a";
    struct buffer next;
    json_t *items;

    buffer_init(&next, LOCATION_MAX);
    if (api_page_read(form, url, link, body, &items, &next) == OK) {
        CHECK(json_is_array(items));
        CHECK(next.size == 0 || location_is_same_origin(url, buffer_string(&next)));
    }
    json_decref(items);
    buffer_release(&next);
}

static bool check_image(void *, const struct digest *digest, const char *tag, uint64_t pushed_ms)
{
    (void)tag;
    CHECK(digest->size > 0);
    return pushed_ms % 2 == 0;
}

static void read_images(const char *text)
{
    json_t *item = json_loads(text, 0, NULL);
    const struct image_api *api;

    for (size_t i = 0; (api = image_api_at(i)) != NULL; i++) {
        struct buffer path;

        api->read(api, item, &(struct image_reading){.visit = check_image});
        buffer_init(&path, LOCATION_MAX);
        (void)image_api_path(api, &(struct image_facts){text, api->realm, text}, &path);
        buffer_release(&path);
    }
    json_decref(item);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = bytes_of(data, size), next = link_next(text);
    struct challenge challenge = {};
    struct content_range range;
    char line[REPLY_LINE_MAX], *copy = bytes_to_string(text);
    uint64_t wait_ms;

    challenge_read(text, &challenge);
    CHECK(challenge.has_bearer == (challenge.realm[0] != '\0'));
    CHECK(next.size == 0 || (next.data >= data && next.data + next.size < data + size));
    CHECK(!retry_after_read(text, 0, &wait_ms) || wait_ms <= RETRY_AFTER_MAX_MS);
    CHECK(!content_range_read(copy, &range) || range.size < 0 ||
          (uint64_t)range.size > range.first);
    reply_line(text, line);
    CHECK(strspn(line, "\r\n\t") == 0 && strlen(line) < REPLY_LINE_MAX);
    (void)reply_denies_name(text);
    CHECK(challenge.scope[0] == '\0' || strstr(challenge.scope, ":pull") != NULL);
    CHECK(location_split(copy).root.size + location_split(copy).below.size <= size);
    read_tags(text);
    read_page(&(struct page_form){.member = "tags", .cursor = "c", .full = 1}, BYTES_NONE, text);
    read_page(&(struct page_form){.full = 1}, next, BYTES_LITERAL("[]"));
    read_images(copy);
    free(copy);
    return 0;
}
