#ifndef TESTS_LIB_GATE_TRIAL_H
#define TESTS_LIB_GATE_TRIAL_H

#include "tests/lib/gate_fixture.h"

/* A trial promotes good and bad images from dev to prod in a new catalog, and looks at what prod
 * has afterwards.
 *
 * A layout names the manifests of the request. "g" has the good facts, "b" the bad ones, and "-"
 * none. Brackets make an index of the platforms linux/amd64 and linux/arm64:
 *
 *   "g b"       two images; the second is bad
 *   "g(bg)"     one good index, whose first platform is bad
 *
 * The last image of a request is in dev/shop/web, and the one before it is in dev/shop/api. The
 * pipeline has the keys ci, qa and guest, and the key registry for the scanner. The users are those
 * of promotion_fixture.h, and ci. */

#define TRIAL_PROMOTION "A" /* The name of the request, for shop_load(). */

/* One manifest of a trial. */
struct trial_image {
    const char *source, *target;
    char name[32];
    struct digest digest;
    /* Its config, its base layer and its own layer; an index has none of them. */
    struct digest blobs[3];
    size_t n_blobs;
};

typedef void (*trial_step)(struct catalog_fixture *fixture, const struct trial_image *image);

/* All members are optional. Without any, ci has just pushed an ordinary image. */
struct trial_facts {
    /* These describe a manifest. */
    const char *annotations; /* JSON. */
    const char *media_type, *pusher;
    const char *job; /* The claims of the job that pushed it, as JSON. */
    const char *tag; /* In place of 1.0.0. The request also sets the tag "stable". */
    bool is_old;     /* It was pushed two hours ago. So were its platforms, if it is an index. */

    /* These describe an image, and an index ignores them. */
    const char *artifact_type, *platform;
    const char *base; /* The content of its first layer. */
    bool is_large;    /* Its own layer has 5,000 bytes instead of less than 100. */
    bool has_foreign_layer;
    const char *scan; /* The details that the registry's scanner finds. */

    /* These are reported about the manifest's digest. */
    struct trial_evidence {
        const char *signer, *predicate_type, *details;
    } evidence[2];
    struct trial_check {
        const char *reporter, *context;
        enum status_state state;
    } checks[2];

    /* These describe the whole request. If it has a bad manifest, the bad facts apply. The product
     * may refuse an approval or an override; only the effect on the commit counts. */
    const char *requester, *answers;
    const char *approvers[2];
    const char *overriders[2];
    const char *overridden; /* The gates that they name; NULL: they exempt it from freezes. */
    enum webhook_answer_state webhook;
    void (*prepare)(struct catalog_fixture *fixture); /* It runs before the first push. */

    /* These run for each manifest that has these facts. */
    trial_step before_request, before_commit;
};

struct trial_result {
    char code[64], text[512]; /* They explain a refusal. */
    bool is_committed;
    bool has_everything; /* Prod has every manifest, and each tag names its image. */
    bool is_unchanged;   /* Prod has the same manifests and tags as before the request. */
};

/* stage: the settings of prod beside its name, repositories and source, such as "gates". */
struct trial_result gate_trial(const json_t *stage, bool is_forward_only, const char *layout,
                               const struct trial_facts *good, const struct trial_facts *bad);

#endif
