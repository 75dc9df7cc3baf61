#include "tests/lib/remote_fixture.h"
#include "store/catalog/replay.h"

enum error put_remote(struct catalog_fixture *fixture, const char *name, const char *settings)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_put(&command, &id, text_of("admin"), text_of(name), text_of(settings));
    return fixture_apply(fixture, &command);
}

void remote_fixture_init(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_5);
    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
}

struct made_manifest made_of(const struct cached_parts *parts, struct buffer *packed)
{
    struct reference references[8];
    size_t n = 0, i;
    struct made_manifest made = {
        .digest = digest_of_text(parts->manifest),
        .facts = {.size = strlen(parts->manifest),
                  .media_type = text_of(parts->images[0] != NULL ? INDEX_TYPE : IMAGE_TYPE),
                  .artifact_type = text_of(""),
                  .annotations = text_of("")},
        .holders = {1, 2},
        .n_holders = 2};

    for (i = 0; i < 4 && parts->layers[i] != NULL; i++) {
        references[n++] = (struct reference){.kind = REFERENCE_LAYER,
                                             .digest = digest_of_text(parts->layers[i]),
                                             .size = strlen(parts->layers[i])};
    }
    for (i = 0; i < 4 && parts->images[i] != NULL; i++) {
        references[n++] = (struct reference){.kind = REFERENCE_MANIFEST,
                                             .digest = digest_of_text(parts->images[i]),
                                             .size = strlen(parts->images[i])};
    }
    if (parts->subject != NULL) {
        made.facts.subject = digest_of_text(parts->subject);
    }
    buffer_init(packed, 4096);
    references_pack(packed, references, n);
    made.facts.references = buffer_view(packed);
    return made;
}

enum error cache_image(struct catalog_fixture *fixture, const struct cached_image *image)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_manifest(&command, &id, text_of("node/1"), image);
    return fixture_apply(fixture, &command);
}

enum error cache_parts(struct catalog_fixture *fixture, const char *repository,
                       const struct cached_parts *parts)
{
    static const uint64_t holders[] = {1, 2};
    struct cached_blob blobs[4];
    struct cached_tag tag = {.digest = digest_of_text(parts->manifest)};
    struct buffer packed;
    struct made_manifest made = made_of(parts, &packed);
    struct cached_image image = {
        .repository = text_of(repository), .manifests = &made, .n_manifests = 1, .blobs = blobs};
    enum error error;

    made.as_of_ms = image.as_of_ms = fixture->time_ms;
    for (; image.n_blobs < 4 && parts->here[image.n_blobs] != NULL; image.n_blobs++) {
        const char *content = parts->here[image.n_blobs];

        blobs[image.n_blobs] =
            (struct cached_blob){digest_of_text(content), strlen(content), holders, 2};
    }
    if (parts->tag != NULL) {
        tag.name = text_of(parts->tag);
        image.tags = &tag;
        image.n_tags = 1;
    }
    error = cache_image(fixture, &image);
    buffer_release(&packed);
    return error;
}

struct digest cache_one(struct catalog_fixture *fixture, const char *repository, const char *name,
                        const char *tag)
{
    char layer[128];
    struct cached_parts parts = {.manifest = name, .tag = tag};

    snprintf(layer, sizeof layer, "layer of %s", name);
    parts.layers[0] = parts.here[0] = layer;
    assert_int_equal(cache_parts(fixture, repository, &parts), OK);
    return digest_of_text(name);
}

bool has_link(struct catalog_fixture *fixture, const char *repository, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_link(&txn, text_of(repository), &digest);
    catalog_read_end(&txn);
    return error == OK;
}

void pull(struct catalog_fixture *fixture, const char *repository, const struct digest *digest)
{
    const struct content_name name = {text_of(repository), *digest};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_used(&command, &id, text_of("node/1"), UINT64_MAX, &name, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}
