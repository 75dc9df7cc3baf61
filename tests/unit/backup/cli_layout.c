#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_writer.h"
#include "cli/transfer/signed_list.h"
#include "cli/transfer/source.h"
#include "promotion/evidence/signature.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr int PATH_SIZE = 300;
#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"
#define PAYLOAD_TYPE  "application/vnd.in-toto+json"

/* A layout that is being made: blobs in memory, then written by layout_writer. */
constexpr int BLOBS_MAX = 8;

struct made {
    char directory[64], path[PATH_SIZE];
    struct buffer blobs[BLOBS_MAX];
    struct digest digests[BLOBS_MAX];
    size_t n;
    struct digest_set wanted;
    struct buffer index, list, left_out;
};

struct text_stream {
    struct source_stream stream;
    struct bytes rest;
};

static enum error read_text(struct source_stream *base, void *data, size_t size, size_t *n,
                            struct reason *)
{
    struct text_stream *stream = container_of(base, struct text_stream, stream);

    *n = size < 7 ? size : 7; /* In small pieces. */
    *n = *n < stream->rest.size ? *n : stream->rest.size;
    memcpy(data, stream->rest.data, *n);
    stream->rest = bytes_slice(stream->rest, *n, stream->rest.size);
    return OK;
}

static void begin(struct made *made)
{
    *made = (struct made){.directory = "/tmp/caisson-layout.XXXXXX"};
    assert_non_null(mkdtemp(made->directory));
    snprintf(made->path, sizeof made->path, "%s/bundle.tar", made->directory);
    buffer_init(&made->index, 1 << 16);
    buffer_init(&made->list, 1 << 16);
    buffer_init(&made->left_out, 1 << 16);
}

static void end(struct made *made)
{
    char command[PATH_SIZE];

    for (size_t i = 0; i < made->n; i++) {
        buffer_release(&made->blobs[i]);
    }
    buffer_release(&made->index);
    buffer_release(&made->list);
    buffer_release(&made->left_out);
    digest_set_release(&made->wanted);
    snprintf(command, sizeof command, "rm -r %s", made->directory);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c) */
}

static size_t add_blob(struct made *made, const char *content)
{
    size_t i = made->n++;

    assert_true(i < BLOBS_MAX);
    buffer_init(&made->blobs[i], 1 << 16);
    buffer_append_string(&made->blobs[i], content);
    digest_of(DIGEST_SHA256, buffer_view(&made->blobs[i]), &made->digests[i]);
    digest_set_add(&made->wanted, &made->digests[i]);
    return i;
}

/* An image with one layer; subject -1: none. Its name is in the index unless it is NULL. */
static size_t add_image(struct made *made, const char *name, const char *layer, int subject)
{
    size_t config = add_blob(made, "{}"), content = add_blob(made, layer);
    char config_text[DIGEST_TEXT_MAX], layer_text[DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX];
    struct buffer manifest;
    size_t i;

    digest_format(&made->digests[config], config_text);
    digest_format(&made->digests[content], layer_text);
    buffer_init(&manifest, 1 << 16);
    buffer_print(
        &manifest,
        "{\"schemaVersion\":2,\"config\":{\"mediaType\":\"application/vnd.oci.image.config"
        ".v1+json\",\"digest\":\"%s\",\"size\":2},\"layers\":[{\"mediaType\":\"application/"
        "vnd.oci.image.layer.v1.tar\",\"digest\":\"%s\",\"size\":%zu}]",
        config_text, layer_text, strlen(layer));
    if (subject >= 0) {
        digest_format(&made->digests[subject], text);
        buffer_print(&manifest,
                     ",\"subject\":{\"mediaType\":\"" MANIFEST_TYPE
                     "\",\"digest\":\"%s\",\"size\":%zu}",
                     text, made->blobs[subject].size);
    }
    buffer_append_string(&manifest, "}");
    i = add_blob(made, buffer_string(&manifest));
    buffer_release(&manifest);
    digest_format(&made->digests[i], text);
    buffer_print(&made->index,
                 "%s{\"mediaType\":\"" MANIFEST_TYPE "\",\"digest\":\"%s\",\"size\":%zu",
                 made->index.size > 0 ? "," : "", text, made->blobs[i].size);
    if (name != NULL) {
        buffer_print(&made->index,
                     ",\"annotations\":{\"org.opencontainers.image.ref.name\":\"%s%s\"}", name,
                     name[strlen(name) - 1] == '@' ? text : "");
    }
    buffer_append_string(&made->index, "}");
    return i;
}

static enum error write_blob(struct made *made, struct layout_writer *writer, size_t i,
                             struct reason *why)
{
    struct text_stream stream = {.stream = {.read = read_text},
                                 .rest = buffer_view(&made->blobs[i])};

    return layout_writer_take(writer, &made->digests[i], made->blobs[i].size, &stream.stream, why);
}

static void write_layout(struct made *made)
{
    struct bytes files[LAYOUT_NAMES] = {[LAYOUT_MARK] = BYTES_LITERAL(LAYOUT_VERSION),
                                        [LAYOUT_LIST] = buffer_view(&made->list),
                                        [LAYOUT_LEFT_OUT] = buffer_view(&made->left_out)};
    struct layout_writer *writer;
    struct reason why = {""};
    struct buffer index;

    buffer_init(&index, 1 << 17);
    buffer_print(&index, "{\"schemaVersion\":2,\"manifests\":[%s]}", buffer_string(&made->index));
    files[LAYOUT_INDEX] = buffer_view(&index);
    assert_int_equal(layout_writer_open(made->path, &made->wanted, &writer, &why), OK);
    for (size_t i = 0; i < made->n; i++) {
        if (digest_set_has(&made->wanted, &made->digests[i]) &&
            !layout_writer_has(writer, &made->digests[i], made->blobs[i].size)) {
            assert_int_equal(write_blob(made, writer, i, &why), OK);
        }
    }
    assert_int_equal(layout_writer_finish(writer, files, &why), OK);
    layout_writer_close(writer);
    buffer_release(&index);
}

static bool note(void *data, const char *name)
{
    buffer_print(data, "%s ", name);
    return true;
}

/* What open and check say. */
static enum error check(const struct made *made, const char *trust, const uint8_t *key,
                        struct reason *why)
{
    const struct source_options given = {.location = made->path, .trust = trust};
    struct signed_key known;
    struct source *source;
    enum error error = layout_open(&given, &source, why);

    if (error == OK) {
        if (key != NULL) {
            memcpy(known.bytes, key, sizeof known.bytes);
            layout_trust(source, &known);
        }
        error = source->kind->check(source, why);
        source->kind->close(source);
    }
    return error;
}

/* --- reading ---------------------------------------------------------------------------------- */

static void see_layout(const struct made *made, size_t image, size_t signature)
{
    const struct source_options given = {.location = made->path};
    struct source_manifest manifest = {.media_type = ""};
    struct source_stream *stream;
    struct source *source;
    struct reason why = {""};
    struct buffer seen;
    char text[DIGEST_TEXT_MAX], bytes[16];
    size_t n;

    buffer_init(&seen, 4096);
    assert_int_equal(layout_open(&given, &source, &why), OK);
    assert_int_equal(source->kind->check(source, &why), OK);
    assert_int_equal(source->kind->repositories(source, note, &seen, &why), OK);
    assert_int_equal(source->kind->tags(source, "dev/web", note, &seen, &why), OK);
    assert_string_equal(buffer_string(&seen), "dev/web ops/db 1.0 1.1 ");
    buffer_clear(&seen);
    assert_int_equal(source->kind->manifest(source, "dev/web", "1.0", &manifest, &why), OK);
    assert_true(digest_equal(&manifest.digest, &made->digests[image]));
    assert_string_equal(manifest.media_type, MANIFEST_TYPE);
    buffer_release(&manifest.body);
    assert_int_equal(
        source->kind->referrers(source, "dev/web", &made->digests[image], note, &seen, &why), OK);
    digest_format(&made->digests[signature], text);
    assert_memory_equal(buffer_string(&seen), text, strlen(text));
    assert_int_equal(seen.size, strlen(text) + 1);
    assert_int_equal(source->kind->blob(source, "dev/web", &made->digests[1], 5, 2, &stream, &why),
                     OK);
    assert_int_equal(stream->read(stream, bytes, sizeof bytes, &n, &why), OK);
    assert_int_equal(n, 3);
    assert_memory_equal(bytes, "yer", 3);
    stream->close(stream);
    assert_int_equal(source->kind->manifest(source, "dev/web", "2.0", &manifest, &why),
                     ERROR_NOT_FOUND);
    buffer_release(&manifest.body);
    source->kind->close(source);
    buffer_release(&seen);
}

static void test_layout_open__reads_archives_and_directories(void **)
{
    char text[DIGEST_TEXT_MAX];
    struct made made;
    size_t image, signature;

    begin(&made);
    image = add_image(&made, "dev/web:1.0", "layer", -1);
    signature = add_image(&made, "dev/web@", "signed", (int)image);
    digest_format(&made.digests[image], text);
    buffer_print(&made.index,
                 ",{\"digest\":\"%s\",\"annotations\":{\"org.opencontainers.image.ref.name\":"
                 "\"dev/web:1.1\"}},{\"digest\":\"%s\",\"annotations\":{\"io.containerd.image."
                 "name\":\"docker.io/ops/db:9\",\"org.opencontainers.image.ref.name\":\"9\"}}",
                 text, text);
    write_layout(&made);
    see_layout(&made, image, signature);
    snprintf(made.path, sizeof made.path, "%s/directory/", made.directory);
    write_layout(&made);
    see_layout(&made, image, signature);
    end(&made);
}

static void test_layout_open__calls_an_only_image_latest(void **)
{
    const char *const names[] = {NULL, "2.0"}, *const tags[] = {"latest", "2.0"};

    for (size_t i = 0; i < 2; i++) {
        struct source_options given = {.location = NULL};
        struct source *source;
        struct reason why = {""};
        struct digest digest;
        struct made made;
        size_t image;

        begin(&made);
        image = add_image(&made, names[i], "layer", -1);
        write_layout(&made);
        given.location = made.path;
        assert_int_equal(layout_open(&given, &source, &why), OK);
        assert_int_equal(source->kind->resolve(source, "", tags[i], &digest, &why), OK);
        assert_true(digest_equal(&digest, &made.digests[image]));
        source->kind->close(source);
        end(&made);
    }
}

static void test_layout_open__leaves_what_is_no_layout_to_others(void **)
{
    const struct source_options nothing = {.location = "/nonexistent"},
                                other = {.location = "/tmp"};
    struct source *source;
    struct reason why = {""};

    assert_int_equal(layout_open(&nothing, &source, &why), ERROR_UNSUPPORTED);
    assert_int_equal(layout_open(&other, &source, &why), ERROR_UNSUPPORTED);
    assert_string_equal(why.text, "");
}

/* --- checks ----------------------------------------------------------------------------------- */

/* One byte of a blob is another: the file is as long as before. */
static void test_layout_check__finds_a_changed_byte(void **)
{
    struct reason why = {""};
    struct made made;
    char content[4096];
    ssize_t n;
    int descriptor;
    char *at;

    begin(&made);
    add_image(&made, "dev/web:1.0", "layer", -1);
    write_layout(&made);
    descriptor = open(made.path, O_RDWR | O_CLOEXEC);
    n = pread(descriptor, content, sizeof content, 0);
    assert_true(n > 0);
    at = memmem(content, (size_t)n, "layer", 5);
    assert_non_null(at);
    assert_int_equal(pwrite(descriptor, "L", 1, at - content), 1);
    close(descriptor);
    assert_int_equal(check(&made, NULL, NULL, &why), ERROR_CORRUPT);
    assert_non_null(strstr(why.text, "damaged"));
    end(&made);
}

static void test_layout_check__knows_what_was_left_out(void **)
{
    struct reason why = {""};
    struct made made;
    char text[DIGEST_TEXT_MAX];
    struct digest layer;

    begin(&made);
    add_image(&made, "dev/web:1.0", "layer", -1);
    layer = made.digests[1];
    digest_set_release(&made.wanted);
    digest_set_add(&made.wanted, &made.digests[0]);
    digest_set_add(&made.wanted, &made.digests[2]);
    write_layout(&made);
    assert_int_equal(check(&made, NULL, NULL, &why), ERROR_CORRUPT);
    assert_non_null(strstr(why.text, "is missing"));
    digest_format(&layer, text);
    buffer_print(&made.left_out, "%s\n", text);
    write_layout(&made);
    assert_int_equal(check(&made, NULL, NULL, &why), OK);
    end(&made);
}

/* --- signatures ------------------------------------------------------------------------------- */

/* As the cluster does it: node/http/handler/envelope.c. */
static void sign_list(struct made *made, const uint8_t *private_key, const uint8_t *public_key,
                      const char *name, size_t image)
{
    uint8_t signature[SIGNATURE_SIZE];
    char digest[DIGEST_TEXT_MAX], key_id[2 * SIGNATURE_KEY_SIZE + 1];
    struct buffer statement, text;

    digest_format(&made->digests[image], digest);
    hex_format(bytes_of(public_key, SIGNATURE_KEY_SIZE), key_id);
    buffer_init(&statement, 4096);
    buffer_init(&text, 8192);
    buffer_print(&statement,
                 "{\"predicateType\":\"urn:caisson:export:v1\",\"subject\":[{\"name\":\"%s\","
                 "\"digest\":{\"sha256\":\"%s\"}}]}",
                 name, digest + 7);
    buffer_print(&text, "DSSEv1 %zu %s %zu %s", strlen(PAYLOAD_TYPE), PAYLOAD_TYPE, statement.size,
                 buffer_string(&statement));
    signature_sign(private_key, buffer_view(&text), signature);
    buffer_clear(&made->list);
    buffer_append_string(&made->list,
                         "{\"signed\":[{\"payloadType\":\"" PAYLOAD_TYPE "\",\"payload\":\"");
    base64_encode(buffer_view(&statement), &made->list);
    buffer_print(&made->list, "\",\"signatures\":[{\"keyid\":\"%s\",\"sig\":\"", key_id);
    base64_encode(bytes_of(signature, sizeof signature), &made->list);
    buffer_append_string(&made->list, "\"}]}]}");
    buffer_release(&statement);
    buffer_release(&text);
}

static void test_layout_check__wants_the_signature_of_a_known_key(void **)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], key[SIGNATURE_KEY_SIZE], other[SIGNATURE_KEY_SIZE];
    struct reason why = {""};
    char trust[PATH_SIZE], hex[2 * SIGNATURE_KEY_SIZE + 1];
    struct made made;
    size_t image;
    FILE *file;

    begin(&made);
    signature_make_key(private_key, other);
    signature_make_key(private_key, key);
    image = add_image(&made, "dev/web:1.0", "layer", -1);
    snprintf(trust, sizeof trust, "%s/key.pub", made.directory);
    file = fopen(trust, "w");
    assert_non_null(file);
    hex_format(bytes_of(key, sizeof key), hex);
    fprintf(file, "%s\n", hex);
    fclose(file);

    write_layout(&made);
    assert_int_equal(check(&made, NULL, NULL, &why), OK);
    assert_int_equal(check(&made, trust, NULL, &why), ERROR_DENIED);
    assert_non_null(strstr(why.text, "it is not signed by a cluster"));

    sign_list(&made, private_key, key, "dev/web:1.0", image);
    write_layout(&made);
    assert_int_equal(check(&made, trust, NULL, &why), OK);
    assert_int_equal(check(&made, NULL, key, &why), OK);
    assert_int_equal(check(&made, NULL, other, &why), ERROR_DENIED);
    assert_non_null(strstr(why.text, "--trust"));
    assert_int_equal(check(&made, NULL, NULL, &why), ERROR_DENIED);

    /* The right key for another image, another name, and a list that somebody changed. */
    sign_list(&made, private_key, key, "dev/web:1.0", 0);
    write_layout(&made);
    assert_int_equal(check(&made, trust, NULL, &why), ERROR_CORRUPT);
    sign_list(&made, private_key, key, "dev/web:2.0", image);
    write_layout(&made);
    assert_int_equal(check(&made, trust, NULL, &why), ERROR_CORRUPT);
    sign_list(&made, private_key, key, "dev/web:1.0", image);
    made.list.data[100] = made.list.data[100] == 'a' ? 'b' : 'a';
    write_layout(&made);
    assert_int_equal(check(&made, trust, NULL, &why), ERROR_CORRUPT);
    assert_non_null(strstr(why.text, "changed after it was signed"));
    end(&made);
}

static void test_signed_key_parse__takes_pem_and_hex(void **)
{
    static const char pem[] = "-----BEGIN PUBLIC KEY-----\n"
                              "MCowBQYDK2VwAyEAAQIDBAUGBwgJCgsMDQ4PEBESExQVFhcYGRobHB0eHyA=\n"
                              "-----END PUBLIC KEY-----\n";
    static const char hex[] = "0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20\n";
    struct signed_key a, b;
    struct reason why = {""};

    assert_int_equal(signed_key_parse(BYTES_LITERAL(pem), &a, &why), OK);
    assert_int_equal(signed_key_parse(BYTES_LITERAL(hex), &b, &why), OK);
    assert_memory_equal(a.bytes, b.bytes, sizeof a.bytes);
    assert_int_equal(a.bytes[31], 0x20);
    assert_int_equal(signed_key_parse(BYTES_LITERAL("0102"), &a, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "signing-key"));
}

/* --- writing ---------------------------------------------------------------------------------- */

static void test_layout_writer__goes_on_where_it_stopped(void **)
{
    struct layout_writer *writer, *second;
    struct reason why = {""};
    struct made made;
    char part[PATH_SIZE + 8];
    struct stat status;

    begin(&made);
    add_image(&made, "dev/web:1.0", "layer", -1);
    snprintf(part, sizeof part, "%s.part", made.path);
    assert_int_equal(layout_writer_open(made.path, &made.wanted, &writer, &why), OK);
    assert_int_equal(write_blob(&made, writer, 0, &why), OK);
    assert_int_equal(write_blob(&made, writer, 1, &why), OK);
    assert_int_equal(layout_writer_open(made.path, &made.wanted, &second, &why), ERROR_BUSY);
    /* Content that is not what its digest says leaves nothing behind. */
    made.blobs[2].data[0] = '[';
    assert_int_equal(write_blob(&made, writer, 2, &why), ERROR_DIGEST);
    made.blobs[2].data[0] = '{';
    layout_writer_close(writer);
    assert_int_equal(access(made.path, F_OK), -1);
    assert_int_equal(stat(part, &status), 0);
    assert_int_equal(status.st_size, 4 * 512);

    assert_int_equal(layout_writer_open(made.path, &made.wanted, &writer, &why), OK);
    assert_true(layout_writer_has(writer, &made.digests[0], 2));
    assert_true(layout_writer_has(writer, &made.digests[1], 5));
    assert_false(layout_writer_has(writer, &made.digests[2], made.blobs[2].size));
    layout_writer_close(writer);
    write_layout(&made);
    assert_int_equal(access(part, F_OK), -1);
    assert_int_equal(check(&made, NULL, NULL, &why), OK);
    end(&made);
}

/* What another export began here does not get into this one. */
static void test_layout_writer__drops_what_is_not_wanted(void **)
{
    struct digest_set fewer = {.n = 0};
    struct layout_writer *writer;
    struct reason why = {""};
    struct made made;

    begin(&made);
    add_image(&made, "dev/web:1.0", "layer", -1);
    digest_set_add(&fewer, &made.digests[0]);
    assert_int_equal(layout_writer_open(made.path, &made.wanted, &writer, &why), OK);
    assert_int_equal(write_blob(&made, writer, 0, &why), OK);
    assert_int_equal(write_blob(&made, writer, 1, &why), OK);
    layout_writer_close(writer);
    assert_int_equal(layout_writer_open(made.path, &fewer, &writer, &why), OK);
    assert_true(layout_writer_has(writer, &made.digests[0], 2));
    assert_false(layout_writer_has(writer, &made.digests[1], 5));
    layout_writer_close(writer);
    digest_set_release(&fewer);
    end(&made);
}

static void test_layout_writer__keeps_away_from_foreign_directories(void **)
{
    struct layout_writer *writer;
    struct reason why = {""};
    struct made made;
    char file[PATH_SIZE];
    int descriptor;

    begin(&made);
    snprintf(file, sizeof file, "%s/photo", made.directory);
    descriptor = open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    assert_true(descriptor >= 0);
    close(descriptor);
    assert_int_equal(layout_writer_open(made.directory, &made.wanted, &writer, &why), ERROR_EXISTS);
    end(&made);
}

static void test_layout_open__refuses_an_index_without_end(void **)
{
    struct source_options given = {.location = NULL};
    struct source *source;
    struct reason why = {""};
    char path[PATH_SIZE];
    struct made made;
    int file;

    begin(&made);
    snprintf(path, sizeof path, "%s/index.json", made.directory);
    file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(file >= 0);
    assert_int_equal(ftruncate(file, (off_t)LAYOUT_INDEX_MAX + 1), 0);
    close(file);
    given.location = made.directory;
    assert_int_equal(layout_open(&given, &source, &why), ERROR_TOO_LARGE);
    assert_non_null(strstr(why.text, "index.json has more than"));
    end(&made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_layout_open__reads_archives_and_directories),
        cmocka_unit_test(test_layout_open__calls_an_only_image_latest),
        cmocka_unit_test(test_layout_open__leaves_what_is_no_layout_to_others),
        cmocka_unit_test(test_layout_open__refuses_an_index_without_end),
        cmocka_unit_test(test_layout_check__finds_a_changed_byte),
        cmocka_unit_test(test_layout_check__knows_what_was_left_out),
        cmocka_unit_test(test_layout_check__wants_the_signature_of_a_known_key),
        cmocka_unit_test(test_signed_key_parse__takes_pem_and_hex),
        cmocka_unit_test(test_layout_writer__goes_on_where_it_stopped),
        cmocka_unit_test(test_layout_writer__drops_what_is_not_wanted),
        cmocka_unit_test(test_layout_writer__keeps_away_from_foreign_directories),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
