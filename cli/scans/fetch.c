#include "cli/scans/fetch.h"

#include "base/digest_set.h"
#include "base/durable.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/scans/coverage.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_writer.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/source.h"
#include "node/content/manifest_parse.h"
#include "node/remotes/upstream/reader.h"
#include "node/remotes/upstream/reader_blob.h"
#include "store/catalog/content/manifests.h"

#include <stdio.h>

constexpr int INDEX_MAX = 1024;
constexpr size_t CONFIG_MAX = 16 << 20;
constexpr unsigned VALUES_MAX = 1000000;

struct fetch {
    struct reader *reader;
    const char *repository;
    char digest[DIGEST_TEXT_MAX];
    struct reader_answer answer; /* With the manifest's bytes. */
    struct manifest manifest;
    struct digest_set wanted;
    struct layout_writer *writer;
};

static enum error check_room(const struct fetch *fetch, struct reason *why)
{
    uint64_t room = layout_writer_room(fetch->writer), left = room;

    for (size_t i = 0; i < fetch->manifest.n_references; i++) {
        if (fetch->manifest.references[i].size > left) {
            return fail(why, ERROR_FULL,
                        "the image is larger than the %s that are free in the worker's TMPDIR",
                        CLI_SIZE(room));
        }
        left -= fetch->manifest.references[i].size;
    }
    return OK;
}

static enum error take_blob(const struct fetch *fetch, const struct reference *blob,
                            struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];
    const struct reader_blob_ask ask = {
        .repository = fetch->repository, .digest = digest, .size = blob->size};
    struct source_stream *stream;
    enum error error;

    if (layout_writer_has(fetch->writer, &blob->digest, blob->size)) {
        return OK; /* An image may have a layer twice. */
    }
    digest_format(&blob->digest, digest);
    error = registry_source_stream(fetch->reader, &ask, &stream, why);
    if (error == OK) {
        error = layout_writer_take(fetch->writer, &blob->digest, blob->size, stream, why);
        stream->close(stream);
    }
    if (error != OK) {
        reason_prefix(why, "%s %.19s", blob->external ? "foreign layer" : "blob", digest);
    }
    return error;
}

static enum error take_manifest(const struct fetch *fetch, const struct digest *digest,
                                struct reason *why)
{
    struct bytes body = fetch->answer.is.body, files[LAYOUT_NAMES] = {};
    enum error error = layout_writer_put(fetch->writer, digest, body, why);
    char index[INDEX_MAX];

    /* manifest_parse() has let only known media types pass. */
    snprintf(index, sizeof index,
             "{\"schemaVersion\":2,\"manifests\":[{\"mediaType\":\"%s\",\"digest\":\"%s\","
             "\"size\":%zu}]}",
             fetch->manifest.media_type, fetch->digest, body.size);
    files[LAYOUT_MARK] = BYTES_LITERAL(LAYOUT_VERSION);
    files[LAYOUT_INDEX] = bytes_of_string(index);
    return error == OK ? layout_writer_finish(fetch->writer, files, why) : error;
}

static enum error write_layout(struct fetch *fetch, const struct digest *digest,
                               const char *directory, struct reason *why)
{
    const struct manifest *manifest = &fetch->manifest;
    enum error error = layout_writer_open(directory, &fetch->wanted, &fetch->writer, why);

    if (error == OK) {
        error = check_room(fetch, why);
    }
    for (size_t i = 0; i < manifest->n_references && error == OK; i++) {
        digest_set_add(&fetch->wanted, &manifest->references[i].digest);
        error = take_blob(fetch, &manifest->references[i], why);
    }
    if (error == OK) {
        digest_set_add(&fetch->wanted, digest);
        error = take_manifest(fetch, digest, why);
    }
    layout_writer_close(fetch->writer);
    digest_set_release(&fetch->wanted);
    return error;
}

/* NULL: it has none that can be read. */
static json_t *read_config(const struct manifest *manifest, const char *directory)
{
    json_t *config = NULL;

    for (size_t i = 0; i < manifest->n_references && config == NULL; i++) {
        char name[sizeof "blobs/" + DIGEST_TEXT_MAX], digest[DIGEST_TEXT_MAX];
        struct buffer text;

        if (manifest->references[i].kind != REFERENCE_CONFIG) {
            continue;
        }
        digest_format(&manifest->references[i].digest, digest);
        digest[strcspn(digest, ":")] = '/';
        snprintf(name, sizeof name, "blobs/%s", digest);
        if (durable_read(directory, name, CONFIG_MAX, &text, NULL) != OK ||
            json_parse_foreign(buffer_view(&text), CONFIG_MAX, VALUES_MAX, &config, NULL) != OK) {
            config = NULL;
        }
        buffer_release(&text);
    }
    return config;
}

static enum error find_gaps(const struct fetch *fetch, const char *directory, json_t *gaps,
                            struct reason *why)
{
    json_t *manifest = NULL, *config = read_config(&fetch->manifest, directory);
    struct bytes text = fetch->answer.is.body;
    enum error error = json_parse_foreign(text, text.size, VALUES_MAX, &manifest, why);

    if (error == OK) {
        coverage_of_image(manifest, config, gaps);
        json_decref(manifest);
    }
    json_decref(config);
    return error;
}

enum error fetch_image(const struct cli_client *client, const char *key, const char *repository,
                       const struct digest *digest, const char *directory, json_t *gaps,
                       struct reason *why)
{
    const struct reader_options options = {.url = client->server,
                                           .token = key,
                                           .ca_file = client->ca_file,
                                           .is_caisson = true,
                                           .who = "the cluster",
                                           .hint = "a new key",
                                           .note = cli_note};
    struct fetch fetch = {.repository = repository};
    const struct upstream_ask ask = {
        .kind = UPSTREAM_MANIFEST, .repository = repository, .reference = fetch.digest};
    enum error error = reader_open(&options, &fetch.reader, why);

    digest_format(digest, fetch.digest);
    if (error == OK) {
        error = reader_ask(fetch.reader, &ask, &fetch.answer, why);
    }
    if (error == OK) {
        error = manifest_parse(fetch.answer.is.body, bytes_of_string(fetch.answer.is.type),
                               &fetch.manifest, why);
    }
    if (error == OK) {
        error = write_layout(&fetch, digest, directory, why);
        error = error != OK ? error : find_gaps(&fetch, directory, gaps, why);
        manifest_release(&fetch.manifest);
    }
    reader_answer_release(&fetch.answer);
    reader_close(fetch.reader);
    return error;
}
