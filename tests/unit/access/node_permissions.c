/* Each kind of caller meets each class of route, each scope of a token and each limit of a key. The
 * later steps of a decision, from the stage to the quota, are tested with their explanations. */

#include "base/json.h"
#include "node/access/access.h"
#include "node/access/decision.h"
#include "node/access/explain.h"
#include "node/access/next_stage.h"
#include "promotion/holds/holds.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"
#include "tests/lib/access_fixture.h"
#include "tests/lib/remote_fixture.h"

#define WEB "dev/shop/web"

static struct identity identity_of(const char *actor)
{
    struct identity identity;

    assert_int_equal(identity_from_actor(&identity, text_of(actor)), OK);
    return identity;
}

/* members: a packed list. */
static void put_group(struct access_fixture *fixture, const char *name, const char *grants,
                      struct bytes members)
{
    struct buffer packed = access_grants(grants);
    const struct group_record group = {
        .name = text_of(name), .grants = buffer_view(&packed), .members = members};

    ACCESS_APPLY(fixture, command_group_put, &group);
    buffer_release(&packed);
}

#define NOBODY   BYTES_LITERAL("\x90")
#define ONLY_UMA BYTES_LITERAL("\x91\xa3uma")

/* --- identities ------------------------------------------------------------------------------- */

static void test_identity__an_actor_is_one_printable_word(void **)
{
    static const char *const refused[] = {"", " ann", "ann smith", "ann\n", "ann\x7f"};
    char longest[ACTOR_MAX + 1];
    struct identity identity;

    assert_int_equal(identity_of("anonymous").kind, IDENTITY_ANONYMOUS);
    assert_int_equal(identity_of("node/7").kind, IDENTITY_NODE);
    assert_int_equal(identity_of("node-7").kind, IDENTITY_USER);
    for (size_t i = 0; i < COUNT(refused); i++) {
        if (identity_from_actor(&identity, text_of(refused[i])) != ERROR_INVALID) {
            fail_msg("'%s' is accepted", refused[i]);
        }
    }
    memset(longest, 'a', sizeof longest);
    assert_int_equal(identity_from_actor(&identity, bytes_of(longest, ACTOR_MAX)), OK);
    assert_int_equal(identity_from_actor(&identity, bytes_of(longest, ACTOR_MAX + 1)),
                     ERROR_INVALID);
}

static void test_identity__only_a_present_member_is_one(void **state)
{
    struct access_fixture *fixture = *state;

    assert_true(access_is_member(&fixture->worker, 2));
    assert_false(access_is_member(&fixture->worker, 3));
}

/* --- classes of routes ------------------------------------------------------------------------ */

static const enum access classes[] = {ACCESS_PUBLIC, ACCESS_JOIN,  ACCESS_STATUS, ACCESS_LOGIN,
                                      ACCESS_PULL,   ACCESS_PUSH,  ACCESS_DELETE, ACCESS_APPROVE,
                                      ACCESS_ADMIN,  ACCESS_AUDIT, ACCESS_PEER};

/* expected has a letter for each class: '+' is allowed, 'L' must log in, 'D' is denied, and 'U' is
 * unavailable. */
static void assert_classes(struct worker *worker, const struct identity *identity, const char *row,
                           const char *expected)
{
    char found[COUNT(classes) + 1] = "";

    for (size_t i = 0; i < COUNT(classes); i++) {
        struct reason why;
        enum error error = access_decide(worker, identity, classes[i], text_of(WEB), &why);

        found[i] = error == OK                   ? '+'
                   : error == ERROR_UNAUTHORIZED ? 'L'
                   : error == ERROR_DENIED       ? 'D'
                   : error == ERROR_UNAVAILABLE  ? 'U'
                                                 : '?';
    }
    if (strcmp(found, expected) != 0) {
        fail_msg("%s: %s instead of %s", row, found, expected);
    }
}

static void test_routes__each_class_needs_its_own_permission(void **state)
{
    static const struct {
        const char *grants, *expected;
    } rows[] = {
        {"", "++++DDD+DDD"},
        {"pull:dev/**", "+++++DD+DDD"},
        {"pull,push:dev/other/**", "++++DDD+DDD"},
        {"add:dev/**", "++++D+D+DDD"},
        {"retag:dev/**", "++++D+D+DDD"},
        {"attach:dev/**", "++++D+D+DDD"},
        {"delete:dev/**", "++++DD++DDD"},
        {"promote,lease,approve:dev/**", "++++DDD+DDD"},
        {"push:dev/**", "++++D+++DDD"},
        {"push:dev/** !delete:dev/shop/*", "++++D+D+DDD"},
        {"!pull:dev/shop/* pull:dev/**", "++++DDD+DDD"},
        {"audit:dev/**", "++++DDD+DDD"},
        {"audit:**", "++++DDD+D+D"},
        {"admin:dev/**", "++++++++DDD"},
        {"admin:**", "++++++++++D"},
    };
    struct access_fixture *fixture = *state;
    const struct identity ann = identity_of("ann");

    access_put_user(fixture, "root", "admin:**");
    for (size_t i = 0; i < COUNT(rows); i++) {
        access_put_user(fixture, "ann", rows[i].grants);
        assert_classes(&fixture->worker, &ann, rows[i].grants, rows[i].expected);
    }
}

static void test_routes__each_kind_of_caller_has_its_own_limits(void **state)
{
    struct access_fixture *fixture = *state;
    struct worker *worker = &fixture->worker;
    struct identity anonymous = identity_of("anonymous"), trusted = anonymous;
    const struct identity node = identity_of("node/2"), unknown = identity_of("nobody");
    const struct identity uma = identity_of("uma");

    trusted.kind = IDENTITY_TRUSTED;
    assert_classes(worker, &node, "a node", "+++++++++++");
    assert_classes(worker, &trusted, "a trusted caller", "++++++++++D");
    assert_classes(worker, &anonymous, "anonymous", "++LLLLLLLLD");
    put_group(fixture, SUBJECT_ANONYMOUS, "pull:dev/**", NOBODY);
    assert_classes(worker, &anonymous, "anonymous with a grant", "++LL+LLLLLD");
    assert_classes(worker, &unknown, "a user without an account", "++DDDDDDDDD");
    access_put_provider(fixture, "corp", PROVIDER_DIRECTORY, "{}");
    access_put_person(fixture, "uma", "corp");
    put_group(fixture, "web", "push:dev/**", ONLY_UMA);
    assert_classes(worker, &uma, "a person of a directory", "++++++++DDD");
    access_block_person(fixture, "uma", "corp");
    assert_classes(worker, &uma, "a person who has left", "++DDDDDDDDD");
}

static void test_routes__an_offline_login_neither_approves_nor_administers(void **state)
{
    struct access_fixture *fixture = *state;
    struct identity root = identity_of("root");

    access_put_user(fixture, "root", "admin:**");
    assert_classes(&fixture->worker, &root, "online", "++++++++++D");
    root.is_offline = true;
    assert_classes(&fixture->worker, &root, "offline", "+++++++UUUD");
}

static void test_routes__a_login_takes_nothing_away_in_an_open_cluster(void **state)
{
    struct access_fixture *fixture = *state;
    const struct identity ann = identity_of("ann");

    access_cache_close(fixture->worker.access);
    fixture->worker.access = access_cache_open(OPEN_EVERYBODY);
    access_put_user(fixture, "ann", "!pull,push:**");
    assert_classes(&fixture->worker, &ann, "a user", "++++++++++D");
}

/* --- tokens and keys -------------------------------------------------------------------------- */

/* A client that lacks only the scope is asked for another token. */
static void test_routes__a_token_allows_only_its_scope(void **state)
{
    static const struct {
        const char *user, *name, *actions, *expected;
    } rows[] = {
        {"root", WEB, "", "++++LLL+DDD"},
        {"root", WEB, "'pull'", "+++++LL+DDD"},
        {"root", WEB, "'push'", "++++L+L+DDD"},
        {"root", WEB, "'delete'", "++++LL++DDD"},
        {"root", WEB, "'pull','push','delete'", "++++++++DDD"},
        {"root", "dev/shop/api", "'pull','push','delete'", "++++LLL+DDD"},
        {"reader", WEB, "'pull','push','delete'", "+++++DD+DDD"},
        {"reader", WEB, "", "++++LDD+DDD"},
    };
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    access_put_user(fixture, "reader", "pull:**");
    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *scope = access_json("[{'type':'repository','name':'%s','actions':[%s]}]",
                                    rows[i].name, rows[i].actions);
        struct identity identity = identity_of(rows[i].user);
        char row[128];

        snprintf(row, sizeof row, "%s with [%s] on %s", rows[i].user, rows[i].actions,
                 rows[i].name);
        identity.scope = scope;
        assert_classes(&fixture->worker, &identity, row, rows[i].expected);
        assert_false(access_may(&fixture->worker, &identity, ACTION_APPROVE, text_of(WEB)));
        json_decref(scope);
    }
}

static void test_routes__a_key_allows_only_what_its_limits_and_its_owner_allow(void **state)
{
    static const struct {
        const char *owner, *limits, *expected;
    } rows[] = {
        {"root", "", "++++++++++D"},
        {"root", "pull:dev/**", "+++++DD+DDD"},
        {"root", "pull:prod/** add:dev/**", "++++D+D+DDD"},
        {"root", "audit:**", "++++DDD+D+D"},
        {"root", "admin:dev/**", "++++++++DDD"},
        {"reader", "admin:**", "+++++DD+DDD"},
    };
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    access_put_user(fixture, "reader", "pull:**");
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct access_key key =
            access_put_key(fixture, rows[i].owner, rows[i].limits, HOUR_MS);
        struct identity identity = identity_of(rows[i].owner);

        identity.key = key.hash;
        assert_classes(&fixture->worker, &identity, rows[i].limits, rows[i].expected);
    }
}

static void test_routes__the_limits_of_a_key_hold_for_its_tokens(void **state)
{
    struct access_fixture *fixture = *state;
    struct worker *worker = &fixture->worker;
    json_t *scope = access_json("[{'type':'repository','name':'" WEB "','actions':['push']}]");
    struct identity ann = identity_of("ann");
    struct access_key key;

    access_put_user(fixture, "ann", "pull,push:**");
    key = access_put_key(fixture, "ann", "pull,add:dev/**", HOUR_MS);
    ann.key = key.hash;
    ann.scope = scope;
    assert_true(access_may(worker, &ann, ACTION_ADD, text_of(WEB)));
    assert_false(access_may(worker, &ann, ACTION_RETAG, text_of(WEB)));
    /* A refusal blames the key only if the token and the owner would allow the action. */
    assert_string_not_equal(access_limit_note(worker, &ann, ACTION_RETAG, text_of(WEB)), "");
    assert_string_equal(access_limit_note(worker, &ann, ACTION_PULL, text_of(WEB)), "");
    assert_string_equal(access_limit_note(worker, &ann, ACTION_APPROVE, text_of(WEB)), "");
    ACCESS_APPLY(fixture, command_key_delete, text_of("ann@laptop"));
    assert_false(access_may(worker, &ann, ACTION_ADD, text_of(WEB)));
    json_decref(scope);
}

/* Apply checks the noted permissions again. */
static void test_decision__notes_the_permissions_that_it_relied_on(void **state)
{
    struct access_fixture *fixture = *state;
    struct identity ann = identity_of("ann");
    struct buffer noted, expected;

    buffer_init(&noted, AUTH_CONTEXT_RIGHTS_MAX);
    buffer_init(&expected, AUTH_CONTEXT_RIGHTS_MAX);
    access_put_user(fixture, "ann", "add:dev/**");
    ann.rights = &noted;
    assert_false(access_may(&fixture->worker, &ann, ACTION_DELETE, text_of(WEB)));
    assert_true(access_may(&fixture->worker, &ann, ACTION_ADD, text_of(WEB)));
    auth_context_add_right(&expected, ACTION_ADD, text_of(WEB));
    assert_true(bytes_equal(buffer_view(&noted), buffer_view(&expected)));
    buffer_release(&noted);
    buffer_release(&expected);
}

/* --- patterns --------------------------------------------------------------------------------- */

static bool may_approve_all(struct access_fixture *fixture, const struct identity *identity,
                            struct bytes glob)
{
    struct access_view view;
    struct catalog_txn txn;
    bool may;

    catalog_read(fixture->catalog.catalog, &txn);
    access_view_open(&view, &fixture->worker, identity, &txn);
    may = access_view_may_all(&view, ACTION_APPROVE, glob);
    catalog_read_end(&txn);
    return may;
}

static void test_patterns__need_a_grant_that_covers_them_and_no_deny_rule_within(void **state)
{
    static const struct {
        const char *own, *of_group, *limits, *glob;
        bool may;
    } rows[] = {
        {"approve:prod/**", "", "", "prod/**", true},
        {"pull:** approve:prod/**", "", "", "prod/shop/*", true},
        {"", "approve:prod/**", "", "prod/shop/*", true},
        {"pull:prod/**", "", "", "prod/shop/*", false},
        {"approve:prod/shop/**", "", "", "prod/**", false},
        {"approve:*/*", "", "", "prod/**", false},
        {"approve:prod/** !approve:prod/bank/*", "", "", "prod/shop/*", true},
        {"approve:prod/** !pull:prod/shop/web", "", "", "prod/shop/*", true},
        {"approve:prod/** !approve:prod/**", "", "", "prod/shop/*", false},
        {"approve:prod/** !approve:prod/shop/web", "", "", "prod/shop/*", false},
        {"!approve:prod/shop/web approve:prod/**", "", "", "prod/shop/*", false},
        {"approve:prod/** !approve:prod/*/web", "", "", "prod/shop/*", false},
        {"approve:prod/**", "!approve:prod/shop/web", "", "prod/shop/*", false},
        {"admin:** !approve:prod/shop/web", "", "", "prod/shop/*", true},
        {"admin:**", "", "approve:prod/**", "prod/**", true},
        {"admin:**", "", "approve:*/*", "prod/**", false},
        {"admin:**", "", "", "", false},
    };
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct identity uma = identity_of("uma");
        struct access_key key;

        access_put_user(fixture, "uma", rows[i].own);
        put_group(fixture, "web", rows[i].of_group, ONLY_UMA);
        key = access_put_key(fixture, "uma", rows[i].limits, HOUR_MS);
        uma.key = key.hash;
        if (may_approve_all(fixture, &uma, text_of(rows[i].glob)) != rows[i].may) {
            fail_msg("'%s', group '%s', key '%s', on '%s'", rows[i].own, rows[i].of_group,
                     rows[i].limits, rows[i].glob);
        }
    }
}

static void test_patterns__pass_the_same_steps_as_a_name(void **state)
{
    struct access_fixture *fixture = *state;
    struct identity root = identity_of("root");
    json_t *scope = json_array();
    char longest[NAME_MAX_SIZE + 1];

    memset(longest, 'a', sizeof longest);
    access_put_user(fixture, "root", "admin:**");
    assert_true(may_approve_all(fixture, &root, bytes_of(longest, NAME_MAX_SIZE)));
    assert_false(may_approve_all(fixture, &root, bytes_of(longest, NAME_MAX_SIZE + 1)));
    root.scope = scope;
    assert_false(may_approve_all(fixture, &root, text_of("prod/**")));
    json_decref(scope);
}

static void note_pattern(void *data, struct bytes glob, unsigned actions)
{
    buffer_print(data, BYTES_FMT "%s ", BYTES_ARG(glob),
                 (actions & ACTION_DELETE) != 0 ? "(delete)" : "");
}

static void test_patterns__are_those_of_the_key_and_the_grants(void **state)
{
    struct access_fixture *fixture = *state;
    struct identity uma = identity_of("uma");
    struct access_view view;
    struct catalog_txn txn;
    struct access_key key;
    struct buffer found;

    access_put_user(fixture, "uma", "pull:own/* !pull:denied/*");
    put_group(fixture, "web", "push:group/*", ONLY_UMA);
    key = access_put_key(fixture, "uma", "pull:key/*", HOUR_MS);
    uma.key = key.hash;
    buffer_init(&found, 256);
    catalog_read(fixture->catalog.catalog, &txn);
    access_view_open(&view, &fixture->worker, &uma, &txn);
    access_view_patterns(&view, note_pattern, &found);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&found), "key/* own/* group/*(delete) ");
    buffer_release(&found);
}

/* --- all steps, and their explanations -------------------------------------------------------- */

struct question {
    const char *user; /* NULL: "root". */
    const uint8_t *key;
    unsigned action;
    const char *repository; /* NULL: WEB. */
    const char *image;      /* The text of a manifest, or NULL. */
    const char *tag, *missing;
};

static struct bytes text_or_none(const char *text)
{
    return text != NULL ? text_of(text) : BYTES_NONE;
}

/* Returns the explanation, which the caller frees. */
static json_t *explain(struct access_fixture *fixture, struct question question,
                       enum decision_step *step)
{
    struct identity identity = identity_of(question.user != NULL ? question.user : "root");
    struct access_view view;
    struct decision decision = {
        .view = &view,
        .action = question.action,
        .repository = text_of(question.repository != NULL ? question.repository : WEB),
        .now_ms = ACCESS_NOW_MS + 60000,
        .tag = text_or_none(question.tag),
        .missing = text_or_none(question.missing)};
    struct catalog_txn txn;
    json_t *answer;

    if (question.image != NULL) {
        decision.digest = digest_of_text(question.image);
    }
    identity.key = question.key;
    catalog_read(fixture->catalog.catalog, &txn);
    access_view_open(&view, &fixture->worker, &identity, &txn);
    *step = decision_take(&decision, STEP_CALLER, STEP_QUOTA);
    answer = decision_explain(&decision, "it");
    catalog_read_end(&txn);
    return answer;
}

/* named: what the reason or the remedy must name, or "". */
static void check_step(struct access_fixture *fixture, struct question question,
                       enum decision_step expected, const char *named, int line)
{
    enum decision_step step;
    json_t *answer = explain(fixture, question, &step);
    bool is_allowed = json_is_true(json_object_get(answer, "allowed"));
    char text[1024];

    snprintf(text, sizeof text, BYTES_FMT " / " BYTES_FMT,
             BYTES_ARG(json_member_bytes(answer, "because")),
             BYTES_ARG(is_allowed ? text_of("") : json_member_bytes(answer, "way_out")));
    if (step != expected || is_allowed != (expected == DECISION_STEPS) ||
        strstr(text, named) == NULL) {
        fail_msg("line %d: step %d instead of %d: %s", line, step, expected, text);
    }
    json_decref(answer);
}

#define ASSERT_STEP(fixture, expected, named, ...)                                                 \
    check_step(fixture, (struct question){__VA_ARGS__}, expected, named, __LINE__)
#define ASSERT_ALLOWED(fixture, ...) ASSERT_STEP(fixture, DECISION_STEPS, "", __VA_ARGS__)

/* Two stages take the images of dev. Only eu has versions, and a further stage. */
static void put_forked_pipeline(struct access_fixture *fixture, const char *tags_of_us)
{
    json_t *document = access_json(
        "{'pipeline':'shop','stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},"
        "{'name':'eu','repos':'eu/shop/*','write':'promotion-only','from':'dev',"
        "'tags':{'version':'semver'}},"
        "{'name':'us','repos':'us/shop/*','write':'promotion-only','from':'dev'%s},"
        "{'name':'prod','repos':'prod/shop/*','write':'promotion-only','from':'eu',"
        "'receipts':'receipts/shop'}]}",
        tags_of_us);
    char *text = json_dumps(document, 0);

    assert_int_equal(shop_pipeline(&fixture->catalog, "shop", text), OK);
    access_put_user(fixture, "root", "admin:**");
    free(text);
    json_decref(document);
}

static void test_steps__the_first_five_name_the_caller_or_the_grant(void **state)
{
    struct access_fixture *fixture = *state;
    struct access_key key;

    access_put_user(fixture, "uma", "add:dev/** add:dev/shop/* !retag:dev/shop/w*");
    put_group(fixture, "testers", "attach,retag:dev/*/web", ONLY_UMA);
    put_group(fixture, SUBJECT_ANONYMOUS, "pull:*/shop/web", NOBODY);
    key = access_put_key(fixture, "uma", "pull:**", HOUR_MS);
    ASSERT_STEP(fixture, STEP_CALLER, WEB, .user = "anonymous", .action = ACTION_ADD);
    ASSERT_STEP(fixture, STEP_ACCOUNT, "nobody", .user = "nobody", .action = ACTION_PULL);
    ASSERT_STEP(fixture, STEP_SCOPE, "key", .user = "uma", .key = key.hash, .action = ACTION_ADD);
    ASSERT_STEP(fixture, STEP_DENY, "retag:dev/shop/w*", .user = "uma", .action = ACTION_RETAG);
    ASSERT_STEP(fixture, STEP_GRANTS, WEB, .user = "uma", .action = ACTION_DELETE);
    ASSERT_STEP(fixture, DECISION_STEPS, "add:dev/**", .user = "uma", .action = ACTION_ADD);
    ASSERT_STEP(fixture, DECISION_STEPS, "testers", .user = "uma", .action = ACTION_ATTACH);
    ASSERT_STEP(fixture, DECISION_STEPS, "everybody", .user = "uma", .action = ACTION_PULL);
}

static void test_explanation__lists_the_grants_that_match(void **state)
{
    struct access_fixture *fixture = *state;
    json_t *expected = access_json("[{'pattern':'dev/**','actions':['add']},"
                                   "{'pattern':'**','actions':['delete'],'denies':true},"
                                   "{'pattern':'dev/*/*','actions':['push'],'through':'group web'},"
                                   "{'pattern':'**','actions':['pull'],'through':'anonymous'}]");
    enum decision_step step;
    json_t *answer;

    access_put_user(fixture, "uma", "pull:prod/** add:dev/** !delete:**");
    put_group(fixture, "web", "push:dev/*/*", ONLY_UMA);
    put_group(fixture, SUBJECT_ANONYMOUS, "pull:**", NOBODY);
    answer = explain(fixture, (struct question){.user = "uma", .action = ACTION_PULL}, &step);
    assert_true(json_equal(json_object_get(answer, "grants"), expected));
    json_decref(answer);
    json_decref(expected);
}

static void test_explanation__a_missing_image_prevents_the_actions_that_need_one(void **state)
{
    static const struct {
        unsigned action;
        bool is_allowed;
    } rows[] = {{ACTION_PULL, false},    {ACTION_RETAG, false}, {ACTION_DELETE, false},
                {ACTION_PROMOTE, false}, {ACTION_ADD, true},    {ACTION_APPROVE, true}};
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    for (size_t i = 0; i < COUNT(rows); i++) {
        enum decision_step step;
        json_t *answer = explain(
            fixture, (struct question){.action = rows[i].action, .missing = "tag 1.0"}, &step);

        if (json_is_true(json_object_get(answer, "allowed")) != rows[i].is_allowed) {
            fail_msg("action %u", rows[i].action);
        }
        json_decref(answer);
    }
}

static void test_steps__nobody_writes_to_a_closed_stage_a_remote_or_receipts(void **state)
{
    static const unsigned writes[] = {ACTION_PUSH, ACTION_ADD, ACTION_RETAG, ACTION_ATTACH,
                                      ACTION_DELETE};
    struct access_fixture *fixture = *state;

    put_forked_pipeline(fixture, "");
    assert_int_equal(put_remote(&fixture->catalog, "hub", HUB_SETTINGS), OK);
    for (size_t i = 0; i < COUNT(writes); i++) {
        ASSERT_ALLOWED(fixture, .action = writes[i]);
        ASSERT_STEP(fixture, STEP_STAGE, "promote eu/shop/web:TAG --to prod", .action = writes[i],
                    .repository = "prod/shop/web");
    }
    ASSERT_ALLOWED(fixture, .action = ACTION_PULL, .repository = "prod/shop/web");
    ASSERT_STEP(fixture, STEP_STAGE, "remote", .action = ACTION_ADD, .repository = "hub/nginx");
    ASSERT_STEP(fixture, STEP_STAGE, "the receipts", .action = ACTION_ADD,
                .repository = "receipts/shop");
    /* Only a caller with some right in the repository learns about its stage. */
    ASSERT_STEP(fixture, STEP_GRANTS, "--to prod", .user = "alice", .action = ACTION_ADD,
                .repository = "prod/shop/web");
    ASSERT_STEP(fixture, STEP_GRANTS, "access grant eve", .user = "eve", .action = ACTION_ADD,
                .repository = "prod/shop/web");
}

static void test_explanation__has_a_placeholder_for_an_unknown_source(void **state)
{
    const struct write_rule rule = {.pipeline = text_of("gone"), .stage = text_of("prod")};
    struct access_fixture *fixture = *state;
    struct catalog_txn txn;
    struct buffer command;

    buffer_init(&command, 256);
    catalog_read(fixture->catalog.catalog, &txn);
    explain_promotion(&txn, text_of("prod/shop/web"), &rule, &command);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&command), "caisson promote REPOSITORY:TAG --to prod");
    buffer_release(&command);
}

static void test_steps__a_read_only_repository_refuses_only_writes(void **state)
{
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    ACCESS_APPLY(fixture, command_read_only_put, text_of("dev/*/web"), text_of(""));
    ASSERT_STEP(fixture, STEP_READ_ONLY, "dev/*/web", .action = ACTION_ADD);
    ASSERT_STEP(fixture, STEP_READ_ONLY, "dev/*/web", .action = ACTION_DELETE);
    ASSERT_ALLOWED(fixture, .action = ACTION_PULL);
    ASSERT_ALLOWED(fixture, .action = ACTION_ADD, .repository = "dev/shop/api");
}

static void freeze(struct access_fixture *fixture, const char *name, const char *stage,
                   uint64_t until_ms)
{
    char id[PROMOTION_ID_SIZE + 1];
    const struct hold hold = {.id = shop_id(name, id),
                              .kind = HOLD_FREEZE,
                              .pipeline = text_of("shop"),
                              .stage = text_of(stage),
                              .reason = text_of("holidays"),
                              .until_ms = until_ms};

    ACCESS_APPLY(fixture, command_hold_put, &hold);
}

static void test_steps__a_freeze_counts_if_it_stops_every_next_stage(void **state)
{
    struct access_fixture *fixture = *state;

    put_forked_pipeline(fixture, "");
    freeze(fixture, "AAA", "eu", ACCESS_NOW_MS + HOUR_MS);
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE);
    freeze(fixture, "BBB", "us", 0);
    ASSERT_STEP(fixture, STEP_FREEZE, "AAA", .action = ACTION_PROMOTE);
    ASSERT_STEP(fixture, STEP_FREEZE, "2027-01-15T09:00:00", .action = ACTION_PROMOTE);
    ASSERT_ALLOWED(fixture, .action = ACTION_ADD);
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .repository = "eu/shop/web");
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .repository = "us/shop/web");
}

static void test_steps__a_tag_counts_if_every_next_stage_refuses_it(void **state)
{
    struct access_fixture *fixture = *state;

    put_forked_pipeline(fixture, "");
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .image = "one", .tag = "nightly");
    put_forked_pipeline(fixture, ",'tags':{'version':'semver'}");
    ASSERT_STEP(fixture, STEP_IMMUTABILITY, "stage eu", .action = ACTION_PROMOTE, .image = "one",
                .tag = "nightly");
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .image = "one", .tag = "1.0.0");
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .image = "one");
    ASSERT_ALLOWED(fixture, .action = ACTION_PROMOTE, .tag = "nightly");
}

static void test_steps__an_image_in_use_cannot_be_deleted(void **state)
{
    struct access_fixture *fixture = *state;
    struct lease lease = {.repository = text_of(WEB), .holder = text_of("cluster/eu")};
    struct manifest_put index = fixture_put_of(WEB, "index");
    struct reference platform = {.kind = REFERENCE_MANIFEST, .size = strlen("platform")};

    access_put_user(fixture, "root", "admin:**");
    (void)fixture_image(&fixture->catalog, WEB, "unused", NULL);
    (void)fixture_image(&fixture->catalog, WEB, "requested", "1.0");
    assert_int_equal(shop_create(&fixture->catalog, "A", "test", WEB, "1.0").status, OK);
    lease.digest = fixture_image(&fixture->catalog, WEB, "running", "2.0");
    ACCESS_APPLY(fixture, command_lease_put, &lease);
    platform.digest = fixture_image(&fixture->catalog, WEB, "platform", NULL);
    index.media_type = text_of(INDEX_TYPE);
    index.references = &platform;
    index.n_references = 1;
    assert_int_equal(fixture_put(&fixture->catalog, &index), OK);
    ASSERT_ALLOWED(fixture, .action = ACTION_DELETE, .image = "unused");
    ASSERT_ALLOWED(fixture, .action = ACTION_DELETE, .image = "requested");
    ASSERT_STEP(fixture, STEP_IMMUTABILITY, "", .action = ACTION_DELETE, .image = "running");
    ASSERT_STEP(fixture, STEP_IMMUTABILITY, "", .action = ACTION_DELETE, .image = "platform");
    ASSERT_ALLOWED(fixture, .action = ACTION_DELETE, .image = "running", .tag = "2.0");
    ASSERT_ALLOWED(fixture, .action = ACTION_PULL, .image = "running");

    /* This lease sorts after that of the open promotion, which does not count. */
    lease.holder = text_of("staging");
    lease.digest = digest_of_text("requested");
    ACCESS_APPLY(fixture, command_lease_put, &lease);
    ASSERT_STEP(fixture, STEP_IMMUTABILITY, "", .action = ACTION_DELETE, .image = "requested");
}

static void put_quota(struct access_fixture *fixture, const char *glob, uint64_t bytes,
                      uint64_t tags)
{
    const struct quota quota = {.max_bytes = bytes, .max_tags = tags};

    ACCESS_APPLY(fixture, command_quota_put, text_of(glob), &quota);
}

static void test_steps__a_full_quota_refuses_what_would_need_room(void **state)
{
    const uint64_t size = strlen("one") + strlen("config of one") + strlen("layer of one");
    struct access_fixture *fixture = *state;

    access_put_user(fixture, "root", "admin:**");
    (void)fixture_image(&fixture->catalog, WEB, "one", "1.0");
    assert_int_equal(fixture_blob(&fixture->catalog, WEB, "no manifest names this"), OK);
    put_quota(fixture, "**", QUOTA_NONE, QUOTA_NONE);
    put_quota(fixture, "dev/*/web", size + 1, 2);
    ASSERT_ALLOWED(fixture, .action = ACTION_ADD);
    put_quota(fixture, "dev/*/web", size + 1, 1);
    ASSERT_STEP(fixture, STEP_QUOTA, "dev/*/web", .action = ACTION_ADD);
    ASSERT_ALLOWED(fixture, .action = ACTION_ATTACH);
    put_quota(fixture, "dev/*/web", size, 2);
    ASSERT_STEP(fixture, STEP_QUOTA, "dev/*/web", .action = ACTION_ATTACH);
    ASSERT_ALLOWED(fixture, .action = ACTION_DELETE);
    ASSERT_ALLOWED(fixture, .action = ACTION_ADD, .repository = "dev/shop/api");
}

/* --- later stages ----------------------------------------------------------------------------- */

static void test_next_stage__and_the_last_one_follow_the_pipeline(void **state)
{
    static const struct {
        const char *repository, *next, *last;
    } rows[] = {{WEB, "test", "prod/shop/web"},
                {"test/shop/api", "prod", "prod/shop/api"},
                {"prod/shop/web", "", ""},
                {"elsewhere", "", ""}};
    struct access_fixture *fixture = *state;
    struct catalog_txn txn;

    catalog_read(fixture->catalog.catalog, &txn);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct bytes repository = text_of(rows[i].repository);
        struct buffer next, last;

        buffer_init(&next, NAME_MAX_SIZE);
        buffer_init(&last, NAME_MAX_SIZE);
        assert_int_equal(next_stage_name(&txn, repository, &next), rows[i].next[0] != '\0');
        assert_int_equal(last_stage_repository(&txn, repository, &last), rows[i].last[0] != '\0');
        assert_string_equal(buffer_string(&next), rows[i].next);
        assert_string_equal(buffer_string(&last), rows[i].last);
        buffer_release(&next);
        buffer_release(&last);
    }
    catalog_read_end(&txn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_identity__an_actor_is_one_printable_word),
        ACCESS_TEST(test_identity__only_a_present_member_is_one),
        ACCESS_TEST(test_routes__each_class_needs_its_own_permission),
        ACCESS_TEST(test_routes__each_kind_of_caller_has_its_own_limits),
        ACCESS_TEST(test_routes__an_offline_login_neither_approves_nor_administers),
        ACCESS_TEST(test_routes__a_login_takes_nothing_away_in_an_open_cluster),
        ACCESS_TEST(test_routes__a_token_allows_only_its_scope),
        ACCESS_TEST(test_routes__a_key_allows_only_what_its_limits_and_its_owner_allow),
        ACCESS_TEST(test_routes__the_limits_of_a_key_hold_for_its_tokens),
        ACCESS_TEST(test_decision__notes_the_permissions_that_it_relied_on),
        ACCESS_TEST(test_patterns__need_a_grant_that_covers_them_and_no_deny_rule_within),
        ACCESS_TEST(test_patterns__pass_the_same_steps_as_a_name),
        ACCESS_TEST(test_patterns__are_those_of_the_key_and_the_grants),
        ACCESS_TEST(test_steps__the_first_five_name_the_caller_or_the_grant),
        ACCESS_TEST(test_explanation__lists_the_grants_that_match),
        ACCESS_TEST(test_explanation__a_missing_image_prevents_the_actions_that_need_one),
        ACCESS_TEST(test_steps__nobody_writes_to_a_closed_stage_a_remote_or_receipts),
        ACCESS_TEST(test_explanation__has_a_placeholder_for_an_unknown_source),
        ACCESS_TEST(test_steps__a_read_only_repository_refuses_only_writes),
        ACCESS_TEST(test_steps__a_freeze_counts_if_it_stops_every_next_stage),
        ACCESS_TEST(test_steps__a_tag_counts_if_every_next_stage_refuses_it),
        ACCESS_TEST(test_steps__an_image_in_use_cannot_be_deleted),
        ACCESS_TEST(test_steps__a_full_quota_refuses_what_would_need_room),
        ACCESS_TEST(test_next_stage__and_the_last_one_follow_the_pipeline),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
