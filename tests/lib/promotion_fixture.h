#ifndef TESTS_LIB_PROMOTION_FIXTURE_H
#define TESTS_LIB_PROMOTION_FIXTURE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/machine/command_table.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/member_trial.h"

/* A catalog with the commands of store/ and promotion/, two members, some users and a pipeline. */

#define SHOP                                                                                       \
    "{\"pipeline\":\"shop\",\"groups\":{\"managers\":[\"alice\",\"bob\",\"carol\"]},\"stages\":["  \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\"}," \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"test\"," \
    "\"gates\":[{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"1h\"},"                               \
    "{\"id\":\"4eyes\",\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\",\"min\":2}],"     \
    "\"expire\":\"48h\"}]}]}"

constexpr uint64_t HOUR_MS = 3600 * 1000;

/* person: the owner of the account; "": the account itself. */
void shop_account(struct catalog_fixture *fixture, const char *name, const char *glob,
                  unsigned actions, const char *person);

/* An account that is its own person. */
void shop_user(struct catalog_fixture *fixture, const char *name, const char *glob,
               unsigned actions);

/* Delete a user; it must succeed. */
void shop_remove_user(struct catalog_fixture *fixture, const char *name);

/* Give a new account the places of the deleted one with its name. */
enum error shop_reinstate(struct catalog_fixture *fixture, const char *name);

/* Announce a member, as members do when they start, so that tests can use features of a newer
 * level. */
void shop_announce(struct catalog_fixture *fixture, uint64_t number, unsigned level);

/* Create or replace a pipeline. document: JSON. */
enum error shop_pipeline(struct catalog_fixture *fixture, const char *name, const char *document);

/* Set forward_only in the pipeline "shop". Below LEVEL_12, false is the default. */
void shop_set_forward_only(struct catalog_fixture *fixture, bool is_forward_only);

/* A pipeline from dev to prod with one gate; gate: the members of its JSON object. Each of them is
 * also tried with values of other types. */
enum error shop_gate(struct catalog_fixture *fixture, const char *gate);

constexpr unsigned SHOP_LEVEL_OWN = 0;

/* level: the cluster's feature level, as if it had members of an older release; SHOP_LEVEL_OWN:
 * this program's. */
void shop_open_at(struct catalog_fixture *fixture, unsigned level);

/* As shop_open_at() with SHOP_LEVEL_OWN. */
void shop_open(struct catalog_fixture *fixture);

/* cmocka's setup and teardown: the state is a catalog_fixture after shop_open(). */
int shop_setup(void **state);
int shop_teardown(void **state);

/* Extend a short name to 26 characters. */
struct bytes shop_id(const char *name, char memory[PROMOTION_ID_SIZE + 1]);

struct shop_result {
    enum error error; /* The result of the command itself. */
    enum error status;
    char code[64], text[512];
    char ids[2 * PROMOTION_ID_SIZE + 1]; /* The promotions of the first two stages. */
    bool is_repeat;
};

/* Apply and release a command of promotion/, and decode its result. */
struct shop_result shop_result_of(struct catalog_fixture *fixture, struct buffer *command);

/* Request the promotion of one image by tag, with the same tag in the stage. */
struct shop_result shop_create_as(struct catalog_fixture *fixture, const char *actor,
                                  const char *name, const char *to, const char *repository,
                                  const char *tag, const char *key);

/* As shop_create_as(), by the user "ci". */
struct shop_result shop_create(struct catalog_fixture *fixture, const char *name, const char *to,
                               const char *repository, const char *tag);

/* As shop_create(), for tests that ask the gates about one image several times. If the request is a
 * repetition, a further tag makes it a new promotion. */
struct shop_result shop_create_anew(struct catalog_fixture *fixture, const char *name,
                                    const char *to, const char *repository, const char *tag);

/* Commit a promotion, as the user "ci". */
struct shop_result shop_commit(struct catalog_fixture *fixture, const char *name);

/* Push an image to dev/shop/web, and promote it to the stage "test" of SHOP. */
void shop_promote_to_test(struct catalog_fixture *fixture, const char *name, const char *image,
                          const char *tag);

/* The promotion's record; call promotion_destroy(). */
struct promotion shop_load(struct catalog_fixture *fixture, const char *name);

/* The state of a promotion, which must exist. */
enum promotion_state shop_state(struct catalog_fixture *fixture, const char *name);

/* Decide about the stored plan. */
struct shop_result shop_decide(struct catalog_fixture *fixture, const char *actor, const char *name,
                               bool is_approval);

/* The digest of a tag; `out` is set only with OK. */
enum error shop_tag(struct catalog_fixture *fixture, const char *repository, const char *tag,
                    struct digest *out);

/* Whether the repository has the manifest. */
bool shop_has_manifest(struct catalog_fixture *fixture, const char *repository,
                       const struct digest *digest);

/* Push a manifest that is attached to subject, such as a signature or an SBOM. */
enum error shop_attach(struct catalog_fixture *fixture, const char *repository, const char *name,
                       const struct digest *subject, struct digest *out);

#endif
