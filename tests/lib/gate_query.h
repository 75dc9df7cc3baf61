#ifndef TESTS_LIB_GATE_QUERY_H
#define TESTS_LIB_GATE_QUERY_H

#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/quoted_json.h"

/* Asks one gate about a planned promotion, over the catalog of promotion_fixture.h. Unlike a
 * commit, this shows the whole outcome and changes nothing. All JSON in the arguments may have '
 * in place of ", so that tables need no backslashes. */

#define QUERY_WEB "dev/shop/web"
constexpr int QUERY_IMAGES_MAX = 3;

/* Create or replace a pipeline. */
enum error query_pipeline(struct catalog_fixture *fixture, const char *name, const char *document);

/* Make this the only gate between dev and prod; it must succeed. members: all but its id "g". The
 * pipeline has the KEYS of finding_fixture.h, or the given ones. */
void query_guard(struct catalog_fixture *fixture, const char *members);
void query_guard_with(struct catalog_fixture *fixture, const char *keys, const char *members);

/* --- content ---------------------------------------------------------------------------------- */

/* An entry of an index. */
struct query_entry {
    const char *name;     /* It names a manifest that was pushed before. */
    const char *platform; /* NULL: none. */
    size_t repeats;       /* The number of further entries like this one. */
    bool is_blob;         /* It names a blob instead, as the indexes of build caches do. */
    bool varies;          /* Each repeat has a variant of the platform, so that gates see it. */
};

/* Only the name is required; digest_of_text() of it is the manifest's digest. */
struct query_manifest {
    const char *name;
    const char *repository; /* NULL: QUERY_WEB. */
    const char *tag, *annotations, *artifact_type;
    const char *pusher; /* NULL: "ci". */
    const char *job;    /* The claims of the job that pushes it. */
    const char *layers; /* One letter for the content of each layer. */
    /* NULL: it is an image. Otherwise, this is the media type of its config, and nothing runs it.
     */
    const char *config_type;
    struct query_entry entries[3]; /* With these, it is an index. */
};

struct digest query_push(struct catalog_fixture *fixture, struct query_manifest manifest);

/* Attach evidence to a digest in QUERY_WEB, and record its findings. Gates read attachments in the
 * order of their digests, and this one's digest begins with the byte `position`. */
struct digest query_attach(struct catalog_fixture *fixture, unsigned position,
                           const struct digest *subject, struct found found);

/* --- asking ----------------------------------------------------------------------------------- */

struct query {
    /* "dev/shop/web:1.0" sets the tag 1.0, and "dev/shop/web:1.0+stable" also sets stable.
     * "dev/shop/web@DIGEST" sets none. The default is the first of these. */
    const char *images[QUERY_IMAGES_MAX];
    enum promotion_kind kind;
    const char *pipeline, *to; /* The defaults are shop and prod. */
    const char *answers;       /* For a checklist, as plain JSON. */
};

/* A read transaction with the plan of a query. */
struct query_plan {
    struct gate_input input; /* Its gate is the first of the stage. */

    /* Private. */
    struct catalog_txn txn;
    struct pipeline *pipeline;
    struct promotion promotion;
    struct promotion_request_item items[QUERY_IMAGES_MAX];
};

void query_open(struct catalog_fixture *fixture, struct query query, struct query_plan *out);
void query_close(struct query_plan *plan);

/* The outcome of the stage's first gate. It must have a sentence, and a refusal must also have a
 * next step. */
struct gate_outcome query_decide(struct catalog_fixture *fixture, struct query query);

/* The same for the default query. */
struct gate_outcome query_web(struct catalog_fixture *fixture);

/* Request and commit the promotion; it must succeed. */
void query_promote(struct catalog_fixture *fixture, struct query query);

/* Withdraw a release of the service web from a stage, even its last one. It keeps its tags. */
void query_withdraw(struct catalog_fixture *fixture, const char *stage, const struct digest *image);

/* Fail the test and name the row, unless the outcome has this result and code. */
void query_expect(const char *row, struct gate_outcome outcome, enum gate_result result,
                  const char *code);

/* The same for a pass if the code is "", and otherwise for a failure. */
void query_expect_code(const char *row, struct gate_outcome outcome, const char *code);

/* Fail the test unless the text names this thing, such as a tag or a signer. */
void query_expect_named(const char *text, const char *name);

/* The same for the first digits of a digest. */
void query_expect_digest(const char *text, const struct digest *digest);

#endif
