/* The APIs that name untagged images and times (node/remotes/upstream/image_apis.h). */

#include "base/bytes.h"
#include "base/digest.h"
#include "node/remotes/upstream/image_apis.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <string.h>

#define HEX    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define DIGEST "\"sha256:" HEX "\""
#define AT_1   "\"1970-01-01T00:00:01Z\""
#define AT_2   "\"1970-01-01T02:00:02.0000000+02:00\""
constexpr int ROUNDS = 20000;

static const struct {
    const char *api, *item;
    const char *wanted; /* "TAG@MS " for each visit, with "-" for no tag; "!" if it is broken. */
} items[] = {
    {"Harbor", "{\"digest\":" DIGEST ",\"push_time\":" AT_1 ",\"tags\":null}", "-@1000 "},
    {"Harbor",
     "{\"digest\":" DIGEST ",\"push_time\":" AT_1
     ",\"tags\":[{\"name\":\"a\"},{\"name\":\"b\",\"push_time\":" AT_2 "}]}",
     "a@1000 b@2000 "},
    {"Harbor", "{\"push_time\":" AT_1 "}", "!"},
    {"ACR", "{\"digest\":" DIGEST ",\"createdTime\":\"0001-01-01T00:00:00Z\",\"tags\":[\"a\"]}",
     "a@0 "},
    {"GitLab", "{\"digest\":" DIGEST ",\"name\":\"a\",\"created_at\":" AT_1 "}", "a@1000 "},
    {"GitLab",
     "{\"digest\":" DIGEST ",\"name\":\"a\",\"created_at\":" AT_1 ",\"updated_at\":" AT_2 "}",
     "a@2000 "},
    {"GitHub",
     "{\"name\":" DIGEST ",\"created_at\":" AT_1
     ",\"metadata\":{\"container\":{\"tags\":[\"a\"]}}}",
     "a@1000 "},
    {"Quay", "{\"manifest_digest\":" DIGEST ",\"name\":\"a\",\"start_ts\":3}", "a@3000 "},
    {"Quay", "{\"manifest_digest\":" DIGEST ",\"name\":\"a\",\"start_ts\":9223372036854775807}",
     "a@0 "},
    {"Artifactory",
     "{\"uri\":\"/a/list.manifest.json\",\"sha2\":\"" HEX "\",\"lastModified\":" AT_2 "}",
     "a@2000 "},
    {"Artifactory", "{\"uri\":\"/sha256:" HEX "/manifest.json\"}", "-@0 "},
    {"Artifactory", "{\"uri\":\"/sha256__" HEX "/manifest.json\"}", "-@0 "},
    {"Artifactory", "{\"uri\":\"/a/manifest.json\"}", ""},
    {"Artifactory", "{\"uri\":\"/a/sha256__" HEX "\",\"sha2\":\"" HEX "\"}", ""},
    {"Artifactory", "{\"uri\":\"/other/a/manifest.json\",\"sha2\":\"" HEX "\"}", ""},
    {"Google", "{\"manifest\":{" DIGEST ":{\"tag\":[],\"timeUploadedMs\":\"1234\"}}}", "-@1234 "},
    {"Google", "{\"tags\":[\"a\"]}", "!"},
};
constexpr size_t N_ITEMS = sizeof items / sizeof items[0];

static bool note(void *data, const struct digest *digest, const char *tag, uint64_t pushed_ms)
{
    assert_int_equal(digest->size, 32);
    buffer_print(data, "%s@%" PRIu64 " ", tag != NULL ? tag : "-", pushed_ms);
    return true;
}

static void read_item(const char *name, json_t *item, struct buffer *out)
{
    struct image_reading reading = {.visit = note, .data = out};
    const struct image_api *api;
    size_t i = 0;

    do {
        api = image_api_at(i++);
    } while (strncmp(api->name, name, strlen(name)) != 0);
    api->read(api, item, &reading);
    buffer_append_string(out, reading.is_broken ? "!" : "");
}

static void test_items__as_the_products_write_them(void **)
{
    for (size_t i = 0; i < N_ITEMS; i++) {
        json_t *item = json_loads(items[i].item, 0, NULL);
        struct buffer got;

        assert_non_null(item);
        buffer_init(&got, 4096);
        read_item(items[i].api, item, &got);
        assert_string_equal(buffer_string(&got), items[i].wanted);
        buffer_release(&got);
        json_decref(item);
    }
}

/* Each API reads the items of all, with one byte changed. */
static void test_items__only_whole_digests_are_visited(void **)
{
    uint32_t number = 1;

    for (size_t round = 0; round < ROUNDS; round++) {
        char text[512];
        size_t size = strlen(items[round % N_ITEMS].item);
        struct buffer got;
        json_t *item;

        memcpy(text, items[round % N_ITEMS].item, size);
        number = number * 1664525u + 1013904223u;
        text[(number >> 8) % size] = "/:_a0\"-."[number >> 29];
        item = json_loadb(text, size, 0, NULL);
        buffer_init(&got, 4096);
        read_item(items[round / N_ITEMS % N_ITEMS].api, item, &got);
        buffer_release(&got);
        json_decref(item);
    }
}

/* wanted: the paths that are tried, each followed by a space. */
static void check_paths(const char *url, const char *realm, const char *name, const char *wanted)
{
    const struct image_facts facts = {url, realm, name};
    const struct image_api *api;
    struct buffer all;

    buffer_init(&all, 4096);
    for (size_t i = 0; (api = image_api_at(i)) != NULL; i++) {
        struct buffer path;

        assert_true(i < 32);
        buffer_init(&path, 4096);
        if (image_api_path(api, &facts, &path) && strstr(api->name, "Caisson") == NULL) {
            buffer_print(&all, "%.*s ", (int)strcspn(buffer_string(&path), "?"),
                         buffer_string(&path));
        }
        buffer_release(&path);
    }
    assert_string_equal(buffer_string(&all), wanted);
    buffer_release(&all);
}

static void test_paths__follow_the_token_service(void **)
{
    check_paths("https://h", "https://h/service/token", "a/b/c",
                "/api/v2.0/projects/a/repositories/b%252Fc/artifacts ");
    check_paths("https://h", "https://h/oauth2/token", "a/b?", "/acr/v1/a/b%3F/_manifests ");
    check_paths("https://h", "https://h/oauth2/token", "a/../b", "");
    check_paths("https://h", "https://ghcr.io/token", "a/b", "");
    check_paths("https://ghcr.io", "https://ghcr.io/token", "a/b/c",
                "https://api.github.com/orgs/a/packages/container/b%2Fc/versions "
                "https://api.github.com/users/a/packages/container/b%2Fc/versions ");
    check_paths("https://h", "https://h/artifactory/api/docker/a/v2/token", "a/b",
                "https://h/artifactory/api/storage/a/b /v2/a/b/tags/list ");
    check_paths("https://k.h", "https://k.h/artifactory/api/docker/k/v2/token", "b",
                "https://k.h/artifactory/api/storage/k/b /v2/b/tags/list ");
    check_paths("https://h/artifactory/api/docker/k", "", "k/b",
                "/api/v1/repository/k/b/tag/ https://h/artifactory/api/storage/k/k/b ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_items__as_the_products_write_them),
        cmocka_unit_test(test_items__only_whole_digests_are_visited),
        cmocka_unit_test(test_paths__follow_the_token_service),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
