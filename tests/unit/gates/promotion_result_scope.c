#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/keys_at_push.h"
#include "promotion/evidence/trust.h"
#include "promotion/record/findings.h"
#include "promotion/record/signed_results.h"
#include "promotion/record/statuses.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/seeds.h"

/* Checks and signed results belong to their pipeline, and routine work lifts no failure. Two teams
 * have the same image, the same reporters and, at first, the same keys. */

constexpr int PIECES_MAX = 256;
#define SEEDS SEEDS_OF(20u)
constexpr int STEPS = 60;

enum { CI, TESTER, N_AUTHORS };

struct team {
    const char *name;
    /* These numbers are parts of names, and grow with each rename or change. */
    unsigned pipeline, stage, repository, spare_key, tester_key;
    bool has_dropped_tester; /* The gate no longer lists bob as a reporter. */
    bool has_failed_check, has_success_of_dropped;
    bool has_failed_test[N_AUTHORS], has_failure_of_removed_key;
};

/* A signed test result. */
struct piece {
    struct digest digest, layer;
    struct team *team;
    char signer[16];
    bool is_pass, is_tagged, is_deleted;
};

struct world {
    struct catalog_fixture fixture;
    struct team teams[2];
    struct digest image;
    struct piece pieces[PIECES_MAX];
    size_t n_pieces;
    bool has_tester;
    uint64_t random;
};

struct answers {
    bool check, test; /* The gate passes. */
};

#define NAME(...)           format_name((char[128]){""}, __VA_ARGS__)
#define REPOSITORY_OF(team) NAME("dev/%s/web%u", (team)->name, (team)->repository)
#define PIPELINE_OF(team)   NAME("%s%u", (team)->name, (team)->pipeline)
/* Apply the command that a function such as command_collect() writes. */
#define APPLY(world, write, actor, ...)                                                            \
    do {                                                                                           \
        struct buffer command_ = fixture_command();                                                \
        struct command_id id_ = fixture_id(&(world)->fixture);                                     \
                                                                                                   \
        (world)->fixture.time_ms += 1000;                                                          \
        write(&command_, &id_, text_of(actor), __VA_ARGS__);                                       \
        assert_int_equal(fixture_apply(&(world)->fixture, &command_), OK);                         \
    } while (0)

[[gnu::format(printf, 2, 3)]]
static const char *format_name(char *out, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(out, 128, format, arguments);
    va_end(arguments);
    return out;
}

static void put_pipeline(struct world *world, const struct team *team)
{
    char document[1024];

    snprintf(
        document, sizeof document,
        "{\"keys\":{\"ci\":{\"pem\":\"x\"},\"qa%u\":{\"pem\":\"y\"},\"spare%u\":{\"pem\":\"z\"}},"
        "\"stages\":[{\"name\":\"dev%u\",\"repos\":\"dev/%s/*\",\"write\":\"open\"},"
        "{\"name\":\"prod\",\"repos\":\"prod/%s/*\",\"write\":\"promotion-only\","
        "\"from\":\"dev%u\",\"gates\":[{\"id\":\"test\",\"type\":\"test-result\"},"
        "{\"id\":\"check\",\"type\":\"status\",\"contexts\":"
        "[{\"name\":\"e2e\",\"reporters\":[\"alice\"%s]}]}]}]}",
        team->tester_key, team->spare_key, team->stage, team->name, team->name, team->stage,
        team->has_dropped_tester ? "" : ",\"bob\"");
    world->fixture.time_ms += 1000;
    assert_int_equal(evidence_pipeline(&world->fixture, PIPELINE_OF(team), document), OK);
}

static struct world *world_open(unsigned level)
{
    struct world *world = memory_zero(sizeof *world);

    shop_open_at(&world->fixture, level);
    APPLY(world, command_pipeline_delete, "admin", text_of("shop"));
    world->has_tester = true;
    for (size_t i = 0; i < 2; i++) {
        world->teams[i].name = i == 0 ? "shop" : "pay";
        put_pipeline(world, &world->teams[i]);
        world->image =
            fixture_image(&world->fixture, REPOSITORY_OF(&world->teams[i]), "web", "1.0");
    }
    return world;
}

static void world_close(struct world *world)
{
    fixture_end(&world->fixture);
    free(world);
}

/* --- what teams do ---------------------------------------------------------------------------- */

static void report(struct world *world, const char *repository, unsigned author, bool is_pass)
{
    APPLY(world, command_status_put_in, author == CI ? "alice" : "bob", text_of(repository),
          &world->image, text_of("e2e"), is_pass ? STATUS_SUCCESS : STATUS_FAILURE, BYTES_NONE,
          BYTES_NONE, 0);
}

static void rename_repository(struct world *world, const char *from, const char *to)
{
    APPLY(world, command_repository_rename, "admin", text_of(from), text_of(to), 0, NULL);
}

static const char *attestation_tag(const struct world *world, char *out)
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(&world->image, hex);
    return format_name(out, "sha256-%s.att", hex);
}

/* Attach a result as a referrer, or under cosign's tag in place of the one that is there. */
static struct piece *sign(struct world *world, struct team *team, unsigned author, bool is_pass,
                          bool is_tagged)
{
    struct piece *piece = &world->pieces[world->n_pieces++];
    const char *repository = REPOSITORY_OF(team), *layer = NAME("envelope %zu", world->n_pieces);
    struct manifest_put put = fixture_put_of(repository, NAME("result %zu", world->n_pieces));
    const struct reference reference = {
        .kind = REFERENCE_LAYER, .digest = digest_of_text(layer), .size = strlen(layer)};
    const struct bytes tag = text_of(attestation_tag(world, (char[128]){""}));

    *piece = (struct piece){put.digest, reference.digest, team, "ci", is_pass, is_tagged};
    if (author == TESTER) {
        snprintf(piece->signer, sizeof piece->signer, "qa%u", team->tester_key);
    }
    put.references = &reference;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = is_tagged;
    put.subject = is_tagged ? put.subject : world->image;
    world->fixture.time_ms += 1000;
    assert_int_equal(fixture_blob(&world->fixture, repository, layer), OK);
    assert_int_equal(fixture_put(&world->fixture, &put), OK);
    return piece;
}

static void delete_piece(struct world *world, struct piece *piece)
{
    APPLY(world, command_manifest_delete, "eve", text_of(REPOSITORY_OF(piece->team)),
          &piece->digest);
    piece->is_deleted = true;
}

/* Each round ends one grace period: of links, of content, and of what that content kept. */
static void collect(struct world *world)
{
    for (size_t i = 0; i < 4; i++) {
        world->fixture.time_ms += 2 * HOUR_MS;
        APPLY(world, command_collect, "caisson", world->fixture.time_ms, COLLECT_MAX);
    }
}

static bool is_stored(struct world *world, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;
    enum error error;

    catalog_read(world->fixture.catalog, &txn);
    error = catalog_blob(&txn, digest, &blob);
    catalog_read_end(&txn);
    return error == OK;
}

/* --- asking the gates ------------------------------------------------------------------------- */

/* Record what a node would find in the evidence, with the present keys and those of its push. */
static void verify(struct world *world, const struct team *team, const struct pipeline *pipeline,
                   const struct evidence_task *task)
{
    const struct piece *piece = world->pieces;
    struct evidence_refused refused = {task->evidence, {"SIGNATURE_UNTRUSTED", {"unknown key"}}};
    struct evidence_fact fact = {.subject = world->image,
                                 .evidence = task->evidence,
                                 .format = EVIDENCE_DSSE,
                                 .signer_kind = SIGNER_KEY,
                                 .predicate_type = text_of(PREDICATE_TEST_RESULT),
                                 .trust_revision = finding_trust_number(&pipeline->trust_revision),
                                 .verifier_revision = EVIDENCE_VERIFIER_REVISION};
    struct evidence_facts facts = {.facts = &fact, .refused = &refused}, former = {.facts = &fact};
    const struct finding_record record = {text_of(pipeline->name),
                                          pipeline->trust_revision,
                                          world->image,
                                          task->evidence,
                                          &facts,
                                          &former};

    while (!digest_equal(&piece->digest, &task->evidence)) {
        piece++;
    }
    assert_ptr_equal(piece->team, team);
    assert_true(is_stored(world, &piece->layer));
    fact.blob = fact.statement = piece->layer;
    fact.signer = text_of(piece->signer);
    fact.key = digest_of_text(piece->signer);
    fact.details = text_of(piece->is_pass ? "{\"result\":\"PASSED\"}" : "{\"result\":\"FAILED\"}");
    facts.n_facts = trust_has_signer(pipeline->trust, piece->signer);
    facts.n_refused = 1 - facts.n_facts;
    if (facts.n_refused > 0) {
        struct pipeline *keys;
        struct catalog_txn txn;
        uint64_t pushed_ms;

        catalog_read(world->fixture.catalog, &txn);
        keys = keys_at_push(&txn, pipeline->name, task, &piece->layer, &pushed_ms);
        catalog_read_end(&txn);
        assert_non_null(keys);
        former.n_facts = trust_has_signer(keys->trust, piece->signer);
        fact.trust_revision = finding_trust_number(&keys->trust_revision);
        pipeline_release(keys);
    }
    APPLY(world, command_evidence_record, "caisson", &record);
}

/* A dry run, for which the evidence is verified first. */
static struct answers ask(struct world *world, const struct team *team)
{
    struct promotion_request_item item = {.source = text_of(REPOSITORY_OF(team)),
                                          .tag = text_of("1.0")};
    struct promotion_request request = {.pipeline = text_of(PIPELINE_OF(team)),
                                        .to = text_of("prod"),
                                        .items = &item,
                                        .n_items = 1};
    struct answers answers = {false, false};
    struct pipeline *pipeline = NULL;
    struct evidence_wanted wanted;
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;
    size_t n_verified;

    promotion_init(&promotion, 1);
    catalog_read(world->fixture.catalog, &txn);
    assert_int_equal(policy_load(&txn, request.pipeline, &pipeline, NULL), OK);
    assert_int_equal(plan_make(&txn, pipeline, &request, &promotion, NULL), OK);
    evaluate_planned(&txn, pipeline, &promotion, world->fixture.time_ms, &evaluation);
    for (size_t i = 0; i < evaluation.n_gates; i++) {
        bool passes = evaluation.gates[i].result == GATE_PASS;

        answers.check |= passes && strcmp(evaluation.gates[i].id, "check") == 0;
        answers.test |= passes && strcmp(evaluation.gates[i].id, "test") == 0;
    }
    evidence_wanted_find(&txn, &promotion, &evaluation, world->fixture.time_ms, &wanted);
    catalog_read_end(&txn);
    for (n_verified = 0; n_verified < wanted.n; n_verified++) {
        assert_false(answers.test);
        verify(world, team, pipeline, &wanted.tasks[n_verified]);
    }
    evidence_wanted_release(&wanted);
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
    return n_verified > 0 ? ask(world, team) : answers;
}

/* --- the property ----------------------------------------------------------------------------- */

static unsigned pick(struct world *world, unsigned n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(world->random >> 33) % n;
}

static void give_result(struct world *world, struct team *team)
{
    unsigned author = pick(world, N_AUTHORS);
    bool is_pass = pick(world, 3) > 0;

    if (pick(world, 2) == 0) {
        author = world->has_tester ? author : CI;
        report(world, REPOSITORY_OF(team), author, is_pass);
        if (author == CI || !team->has_dropped_tester) {
            team->has_failed_check = !is_pass;
            team->has_success_of_dropped = false;
        } else {
            team->has_success_of_dropped |= is_pass;
        }
    } else {
        (void)sign(world, team, author, is_pass, pick(world, 3) == 0);
        team->has_failed_test[author] = !is_pass;
        team->has_failure_of_removed_key &= !is_pass;
    }
}

static void delete_piece_of(struct world *world, const struct team *team, struct piece *piece)
{
    if (piece->team == team && !piece->is_deleted) {
        delete_piece(world, piece);
    }
}

/* Copy the image to another repository with only a new pass, and delete the original. */
static void move_image(struct world *world, struct team *team)
{
    const char *from = REPOSITORY_OF(team);

    team->repository++;
    (void)fixture_image(&world->fixture, REPOSITORY_OF(team), "web", "1.0");
    assert_int_equal(fixture_delete_manifest(&world->fixture, from, &world->image), OK);
    for (size_t i = 0; i < world->n_pieces; i++) {
        world->pieces[i].is_deleted |= world->pieces[i].team == team;
    }
    (void)sign(world, team, CI, true, false);
    team->has_failed_test[CI] = team->has_failure_of_removed_key = false;
}

static void do_routine_work(struct world *world, struct team *team)
{
    struct piece *piece = &world->pieces[pick(world, (unsigned)world->n_pieces)];
    const char *repository = REPOSITORY_OF(team);

    switch (pick(world, 11)) {
    case 0:
        team->repository++;
        rename_repository(world, repository, REPOSITORY_OF(team));
        return;
    case 1:
        APPLY(world, command_pipeline_delete, "admin", text_of(PIPELINE_OF(team)));
        if (pick(world, 2) == 0) {
            delete_piece_of(world, team, piece);
        }
        team->pipeline++;
        break;
    case 2:
        team->stage++;
        break;
    case 3:
        team->spare_key++;
        break;
    case 4:
        team->tester_key++;
        team->has_failure_of_removed_key |= team->has_failed_test[TESTER];
        team->has_failed_test[TESTER] = false;
        break;
    case 5:
        team->has_dropped_tester = !team->has_dropped_tester;
        team->has_failed_check &= !team->has_success_of_dropped; /* It counts from now on. */
        break;
    case 6:
        move_image(world, team);
        return;
    default:
        delete_piece_of(world, team, piece);
        return;
    }
    put_pipeline(world, team);
}

static void check_failures_stand(struct world *world, const struct team *team, unsigned seed)
{
    struct answers answers = ask(world, team);

    if (answers.check && team->has_failed_check) {
        fail_msg("seed %u: a failed check was lifted", seed);
    }
    if (answers.test && (team->has_failed_test[CI] || team->has_failed_test[TESTER] ||
                         team->has_failure_of_removed_key)) {
        fail_msg("seed %u: a failed test result was lifted", seed);
    }
}

static void take_step(struct world *world, unsigned seed)
{
    unsigned number = pick(world, 2), kind = pick(world, 20);
    struct team *team = &world->teams[number], *other = &world->teams[1 - number];
    /* Most steps ask no gate, so that much evidence is deleted before it is read. */
    bool is_watched = kind > 1 && pick(world, 4) == 0;
    struct answers before = is_watched ? ask(world, other) : (struct answers){false, false}, after;

    if (kind == 0 && world->has_tester) {
        shop_remove_user(&world->fixture, "bob");
        world->has_tester = false;
    } else if (kind <= 1) {
        world->fixture.time_ms += FINDING_KEPT_MS;
        collect(world);
    } else if (kind < 10) {
        give_result(world, team);
    } else {
        do_routine_work(world, team);
    }
    if (is_watched) {
        check_failures_stand(world, team, seed);
        after = ask(world, other);
        if (after.check != before.check || after.test != before.test) {
            fail_msg("seed %u: one team changed the result of the other's gate", seed);
        }
    }
}

/* Each gate has an old pass, which a forgotten failure would uncover. */
static void pass_all(struct world *world, struct team *team)
{
    struct answers answers;

    report(world, REPOSITORY_OF(team), CI, true);
    (void)sign(world, team, CI, true, false);
    (void)sign(world, team, TESTER, true, false);
    answers = ask(world, team);
    assert_true(answers.check && answers.test);
}

static void test_results__only_a_newer_result_in_the_pipeline_lifts_a_failure(void **)
{
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct world *world = world_open(SHOP_LEVEL_OWN);

        world->random = seed;
        report(world, "", CI, true);
        pass_all(world, &world->teams[0]);
        pass_all(world, &world->teams[1]);
        for (size_t i = 0; i < STEPS; i++) {
            take_step(world, seed);
        }
        for (size_t i = 0; i < 2; i++) {
            check_failures_stand(world, &world->teams[i], seed);
            pass_all(world, &world->teams[i]);
        }
        world_close(world);
    }
}

/* --- examples --------------------------------------------------------------------------------- */

static void test_checks__of_a_digest_alone_count_everywhere(void **)
{
    struct world *world = world_open(SHOP_LEVEL_OWN);

    report(world, "dev/pay/web0", CI, false);
    report(world, "", CI, true);
    assert_true(ask(world, &world->teams[0]).check && ask(world, &world->teams[1]).check);
    report(world, "", CI, false);
    report(world, "prod/pay/web0", CI, true);
    assert_false(ask(world, &world->teams[0]).check);
    assert_true(ask(world, &world->teams[1]).check);
    world_close(world);
}

static void test_checks__follow_their_repository_but_lift_no_failure_there(void **)
{
    struct world *world = world_open(SHOP_LEVEL_OWN);
    struct team later = {.name = "later"}, *pay = &world->teams[1];

    (void)fixture_image(&world->fixture, "scratch", "web", "1.0");
    report(world, "scratch", CI, true);
    assert_false(ask(world, pay).check);
    rename_repository(world, "scratch", "dev/later/web0");
    /* Another repository takes the name. */
    (void)fixture_image(&world->fixture, "scratch", "web", "1.0");
    report(world, "scratch", CI, false);
    put_pipeline(world, &later);
    assert_true(ask(world, &later).check);

    report(world, "dev/pay/web0", CI, false);
    report(world, "dev/later/web0", CI, true);
    rename_repository(world, "dev/later/web0", "dev/pay/other");
    assert_false(ask(world, pay).check);
    report(world, "dev/pay/other", CI, true);
    assert_true(ask(world, pay).check);

    report(world, "dev/shop/web0", CI, true);
    report(world, "scratch", CI, false);
    rename_repository(world, "scratch", "dev/shop/other");
    assert_false(ask(world, &world->teams[0]).check);
    world_close(world);
}

static void test_checks__of_a_removed_reporter_lift_no_failure(void **)
{
    for (unsigned i = 0; i < 2; i++) {
        struct world *world = world_open(SHOP_LEVEL_OWN);
        const char *repository = i == 0 ? "dev/shop/web0" : "";
        struct team *team = &world->teams[0];

        report(world, repository, CI, true);
        report(world, repository, TESTER, false);
        team->has_dropped_tester = true;
        put_pipeline(world, team);
        for (unsigned k = 0; k < 3; k++) {
            report(world, repository, TESTER, k == 2);
            assert_false(ask(world, team).check);
        }
        report(world, repository, CI, true);
        report(world, repository, TESTER, false);
        assert_true(ask(world, team).check);
        world_close(world);
    }
}

static void test_results__a_removed_key_does_not_revive_a_lifted_failure(void **)
{
    struct world *world = world_open(SHOP_LEVEL_OWN);
    struct team *team = &world->teams[0];

    (void)sign(world, team, TESTER, false, false);
    pass_all(world, team);
    team->tester_key++;
    put_pipeline(world, team);
    assert_true(ask(world, team).test);
    world_close(world);
}

static void test_results__an_unread_failure_in_another_repository_blocks(void **)
{
    struct world *world = world_open(SHOP_LEVEL_OWN);
    struct team *team = &world->teams[0];

    pass_all(world, team);
    pass_all(world, &world->teams[1]);
    team->repository = 1;
    (void)fixture_image(&world->fixture, REPOSITORY_OF(team), "web", "1.0");
    (void)sign(world, team, CI, false, false);
    team->repository = 0;
    assert_true(ask(world, &world->teams[1]).test);
    assert_false(ask(world, team).test);
    world_close(world);
}

static void test_kept__is_collected_after_its_image(void **)
{
    struct world *world = world_open(SHOP_LEVEL_OWN);
    struct team *team = &world->teams[0];
    struct piece *piece;

    pass_all(world, team);
    piece = sign(world, team, CI, false, true);
    APPLY(world, command_tag_delete, "eve", text_of("dev/shop/web0"),
          text_of(attestation_tag(world, (char[128]){""})), NULL);
    delete_piece(world, piece);
    collect(world);
    assert_false(ask(world, team).test);
    assert_int_equal(fixture_delete_manifest(&world->fixture, "dev/shop/web0", &world->image), OK);
    assert_int_equal(fixture_delete_manifest(&world->fixture, "dev/pay/web0", &world->image), OK);
    world->fixture.time_ms += UNDO_PERIOD_MS;
    collect(world);
    assert_false(is_stored(world, &piece->digest) || is_stored(world, &piece->layer));
    world_close(world);
}

static void test_results__keep_their_meaning_below_the_level(void **)
{
    struct world *world = world_open(LEVEL_9 - 1);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&world->fixture);
    struct piece *piece = sign(world, &world->teams[0], CI, false, false);

    command_status_put_in(&command, &id, text_of("alice"), text_of("dev/shop/web0"), &world->image,
                          text_of("e2e"), STATUS_SUCCESS, BYTES_NONE, BYTES_NONE, 0);
    assert_int_equal(fixture_apply(&world->fixture, &command), ERROR_INVALID);
    report(world, "", CI, true);
    report(world, "", TESTER, false);
    shop_remove_user(&world->fixture, "bob");
    assert_true(ask(world, &world->teams[0]).check);
    delete_piece(world, piece);
    collect(world);
    assert_false(is_stored(world, &piece->digest));
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_results__only_a_newer_result_in_the_pipeline_lifts_a_failure),
        cmocka_unit_test(test_checks__of_a_digest_alone_count_everywhere),
        cmocka_unit_test(test_checks__follow_their_repository_but_lift_no_failure_there),
        cmocka_unit_test(test_checks__of_a_removed_reporter_lift_no_failure),
        cmocka_unit_test(test_results__a_removed_key_does_not_revive_a_lifted_failure),
        cmocka_unit_test(test_results__an_unread_failure_in_another_repository_blocks),
        cmocka_unit_test(test_kept__is_collected_after_its_image),
        cmocka_unit_test(test_results__keep_their_meaning_below_the_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
