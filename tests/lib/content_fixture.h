#ifndef TESTS_LIB_CONTENT_FIXTURE_H
#define TESTS_LIB_CONTENT_FIXTURE_H

#include "store/catalog/content/content.h"
#include "store/catalog/stage_rules.h"
#include "tests/lib/catalog_fixture.h"

/* Short forms for tests of store/catalog/content. The macros use two variables of the test's file:
 * `struct catalog_fixture fixture` and `struct catalog_txn txn`. */

/* Encode a command from the arguments after its id, apply it, and return its error. */
#define RUN(encode, ...)                                                                           \
    (encode(content_command(), content_command_id(&fixture), __VA_ARGS__), content_apply(&fixture))
#define MUST(...) assert_int_equal(RUN(__VA_ARGS__), OK)
/* The value of an expression that reads txn. */
#define READ(expression)                                                                           \
    (catalog_read(fixture.catalog, &txn), content_read_end(&txn, (uint64_t)(expression)))
/* Compare two numbers, and name the row of a table if they differ. */
#define EXPECT(row, actual, expected)                                                              \
    content_expect(row, #actual, (uint64_t)(actual), (uint64_t)(expected))
#define ADMIN text_of("admin")

/* The parts of these macros. */
struct buffer *content_command(void);
const struct command_id *content_command_id(struct catalog_fixture *fixture);
enum error content_apply(struct catalog_fixture *fixture);
uint64_t content_read_end(struct catalog_txn *txn, uint64_t value);
void content_expect(const char *row, const char *what, uint64_t actual, uint64_t expected);

/* Open an empty catalog that supports content_run(). Its one member has the id 1 and announces the
 * level. With the level 0, it has no member. */
void content_fixture_init(struct catalog_fixture *fixture, unsigned level);

/* Call a function inside apply, as a command of promotion/ would. The command must succeed. */
typedef void (*content_step)(const struct command_context *context, const void *data);
void content_run(struct catalog_fixture *fixture, content_step step, const void *data);
/* The same, but it returns the error of the checks at the end of every command. */
enum error content_try(struct catalog_fixture *fixture, content_step step, const void *data);

/* Replace the rules of a pipeline. The list ends with a pattern that is NULL. */
struct content_rule {
    const char *pattern, *stage;
    enum write_mode mode;
};
void content_set_rules(struct catalog_fixture *fixture, const char *pipeline,
                       const struct content_rule *rules);

/* A descriptor in a manifest. Its digest is that of the text in content. */
struct content_part {
    enum reference_kind kind;
    const char *content;
    bool is_runnable;
    const char *platform;
    const char *note; /* The text whose hash is the reference's note. */
    bool is_external;
};
constexpr unsigned CONTENT_PARTS_MAX = 4;

/* A manifest. Texts that are NULL are absent, and so are parts without content. */
struct content_shape {
    const char *content;
    struct content_part parts[CONTENT_PARTS_MAX];
    const char *media_type; /* NULL: an index if the first part is a manifest, else an image. */
    const char *artifact_type, *subject;
};

/* Upload the manifest's blobs, except external ones, and push it as the user "ci". The manifests
 * that it lists may be missing. tag may be NULL. */
struct digest content_push(struct catalog_fixture *fixture, const char *repository,
                           const struct content_shape *shape, const char *tag);

/* Add n manifests without references or tags in one command. Their contents are the repository's
 * name, a space, and a number from 0 on. subject may be NULL. */
void content_fill(struct catalog_fixture *fixture, const char *repository, unsigned n,
                  const struct digest *subject);

/* A name that is too long for a repository, a tag, and any key of the catalog. */
struct bytes content_overlong_name(void);

/* Count the work of apply in *count, in units of a few hundred reads and writes. The count does not
 * depend on the machine's speed. NULL ends the counting. */
void content_count_work(struct catalog_fixture *fixture, unsigned *count);

#endif
