#include "tests/lib/nested_fixture.h"

#include "base/memory.h"

struct digest nested_digest(unsigned number)
{
    char content[16];

    snprintf(content, sizeof content, "%u", number);
    return digest_of_text(content);
}

enum error nested_put(struct catalog_fixture *fixture, const char *repository, unsigned number,
                      const unsigned *children, size_t n, const char *tag)
{
    struct reference *references = memory_zero(n * sizeof *references);
    struct bytes name = tag != NULL ? text_of(tag) : BYTES_NONE;
    struct manifest_put put;
    char content[16];
    enum error error;

    for (size_t i = 0; i < n; i++) {
        references[i] = (struct reference){REFERENCE_MANIFEST, nested_digest(children[i]), 1};
    }
    snprintf(content, sizeof content, "%u", number);
    put = fixture_put_of(repository, content);
    put.media_type = text_of(INDEX_TYPE);
    put.references = references;
    put.n_references = n;
    put.tags = &name;
    put.n_tags = tag != NULL;
    error = fixture_put(fixture, &put);
    free(references);
    return error;
}

enum error nested_chain(struct catalog_fixture *fixture, const char *repository, unsigned depth)
{
    enum error error = OK;

    fixture_image(fixture, repository, "0", NULL);
    for (unsigned child = 0; child < depth && error == OK; child++) {
        error = nested_put(fixture, repository, child + 1, &child, 1,
                           child + 1 == depth ? "nested" : NULL);
    }
    return error;
}

void nested_beyond_limit(struct catalog_fixture *fixture, const char *repository)
{
    static const unsigned children[] = {8, 0};

    assert_int_equal(nested_chain(fixture, repository, 8), OK);
    assert_int_equal(nested_put(fixture, repository, 9, children, 2, "deep"), OK);
}
