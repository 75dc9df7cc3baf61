#include "tests/lib/release_story.h"
#include "promotion/automatic/automatic_watch.h"
#include "store/catalog/content/collection.h"

#include "promotion/changes/import.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/replay.h"
#include "tests/lib/prune_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int SET_MAX = 4;
constexpr int PUSH_TAGS_MAX = 1000;

static void put_pipeline(struct story *story, bool is_open)
{
    char document[2048];

    snprintf(document, sizeof document,
             "{\"pipeline\":\"shop\",%s\"stages\":["
             "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"%s\",\"from\":\"dev\"%s},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"test\"%s}]}",
             story->is_forward_only ? "\"forwardOnly\":true,"
             : story->is_lenient    ? "\"forwardOnly\":false,"
                                    : "",
             is_open ? "open" : "promotion-only", is_open ? "" : story->settings,
             story->prod_settings);
    if (shop_pipeline(&story->fixture, "shop", document) != OK) {
        fail_msg("the pipeline was refused: %s", story->fixture.result.why.text);
    }
}

struct story *story_open(unsigned level, const char *test, const char *prod)
{
    struct story *story = memory_zero(sizeof *story);

    release_fixture_open(&story->fixture, level, test, prod);
    story->settings = test;
    story->prod_settings = prod;
    story->reason = "";
    return story;
}

struct story *story_tell(const char *settings, const char *steps)
{
    bool has_level = bytes_starts_with(text_of(steps), BYTES_LITERAL("level "));
    unsigned level = has_level ? (unsigned)strtoul(steps + strlen("level "), NULL, 10)
                               : SHOP_LEVEL_OWN;
    struct story *story = story_open(level, settings != NULL ? settings : "", "");

    story_play(story, has_level ? strchr(steps, ':') + 1 : steps);
    return story;
}

void story_end(struct story *story)
{
    fixture_end(&story->fixture);
    free(story);
}

/* --- images ----------------------------------------------------------------------------------- */

static const struct digest *register_image(struct story *story, const char *name)
{
    size_t i = 0;

    while (i < story->n && strcmp(story->names[i], name) != 0) {
        i++;
    }
    if (i == story->n) {
        assert_true(story->n++ < STORY_IMAGES_MAX);
        snprintf(story->names[i], sizeof story->names[i], "%s", name);
        story->digests[i] = digest_of_text(name);
    }
    return &story->digests[i];
}

static const struct digest *provide_image(struct story *story, const char *repository,
                                          const char *name)
{
    const struct digest *digest = register_image(story, name);

    if (!shop_has_manifest(&story->fixture, repository, digest)) {
        (void)fixture_image(&story->fixture, repository, name, NULL);
    }
    return digest;
}

const struct digest *story_image(struct story *story, const char *name)
{
    return provide_image(story, "dev/shop/web", name);
}

void story_label(struct story *story, const char *image, const char *commit)
{
    const struct digest digest = *story_image(story, image);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&story->fixture);

    command_image_commit(&command, &id, text_of("caisson"), &digest, text_of(commit));
    assert_int_equal(fixture_apply(&story->fixture, &command), OK);
}

const char *story_name(const struct story *story, const struct digest *digest)
{
    for (size_t i = 0; i < story->n; i++) {
        if (digest_equal(&story->digests[i], digest)) {
            return story->names[i];
        }
    }
    return digest->algorithm == 0 ? "none" : "unknown";
}

/* An IMAGE of a step. The tags are borrowed from the text. */
struct mention {
    char repository[64], name[32];
    const char *tags;
    bool has_name;
};

static struct mention read_mention(const char *stage, const char *text)
{
    const char *colon = strchr(text, ':'), *slash = strchr(text, '/');
    const char *name = colon != NULL ? colon + 1 : text;
    struct mention mention = {.tags = slash != NULL ? slash + 1 : name, .has_name = slash != NULL};

    snprintf(mention.repository, sizeof mention.repository, "%s/shop/%.*s", stage,
             colon != NULL ? (int)(colon - text) : 3, colon != NULL ? text : "web");
    snprintf(mention.name, sizeof mention.name, "%.*s", (int)strcspn(name, "+/"), name);
    return mention;
}

/* --- steps ------------------------------------------------------------------------------------ */

static struct release_result request_rollback(struct story *story, const char *marks)
{
    const struct release_wish wish = {.revision = strtoull(marks + strspn(marks, "<-*~"), NULL, 10),
                                      .how = strchr(marks, '<') != NULL ? ROLL_BACK_AND_DELETE_TAGS
                                             : strchr(marks, '-') != NULL ? ROLL_BACK_ONLY_TAGS
                                                                          : ROLL_BACK,
                                      .reason = story->reason,
                                      .is_whole_stage = strchr(marks, '*') != NULL,
                                      .is_implicit = strchr(marks, '~') != NULL};
    const struct release_wish named = {
        .reason = story->reason, .is_implicit = true, .release = marks + 1};

    return release_request_wish(&story->fixture, "test", marks[0] == '@' ? &named : &wish);
}

static struct release_result request_set(struct story *story, const char *images, bool is_leaving)
{
    struct promotion_request_item items[SET_MAX] = {{.n_tags = 0}};
    struct promotion_request request = {.items = items};
    struct mention mentions[SET_MAX];
    char text[STORY_TEXT_MAX], *rest = text;
    size_t n = 0;

    snprintf(text, sizeof text, "%s", images);
    for (; rest != NULL; n++) {
        assert_true(n < SET_MAX);
        mentions[n] = read_mention(is_leaving ? "test" : "dev", strsep(&rest, "&"));
        items[n].source = text_of(mentions[n].repository);
        items[n].root = is_leaving
                            ? *register_image(story, mentions[n].name)
                            : *provide_image(story, mentions[n].repository, mentions[n].name);
        release_split_tags(is_leaving && !mentions[n].has_name ? "" : mentions[n].tags, &items[n]);
    }
    if (is_leaving) {
        request.kind = KIND_ROLLBACK;
        request.reason = text_of(story->reason);
        request.rollback = (struct rollback_terms){.preview_index = story->fixture.index,
                                                   .hold = ROLLBACK_HOLDS_NONE};
    }
    *(is_leaving ? &request.n_leaving : &request.n_items) = n;
    return release_send(&story->fixture, "test", &request);
}

static void push_numbered(struct story *story, const struct mention *image, const char *pattern)
{
    static char names[PUSH_TAGS_MAX][32];
    static struct bytes tags[PUSH_TAGS_MAX];
    struct manifest_put put = fixture_put_of(image->repository, image->name);
    int size = (int)strcspn(pattern, "{");
    unsigned n = (unsigned)strtoul(pattern + size + 1, NULL, 10);

    put.tags = tags;
    for (unsigned i = 1; i <= n; i++) {
        snprintf(names[put.n_tags], sizeof names[0], "%.*s%04u", size, pattern, i);
        tags[put.n_tags] = text_of(names[put.n_tags]);
        if (++put.n_tags == PUSH_TAGS_MAX || i == n) {
            assert_int_equal(fixture_put(&story->fixture, &put), OK);
            put.n_tags = 0;
        }
    }
}

static void push_image(struct story *story, const struct mention *image)
{
    struct promotion_request_item item = {.n_tags = 0};
    char tag[TAG_MAX_SIZE + 1];

    (void)provide_image(story, image->repository, image->name);
    release_split_tags(image->tags, &item);
    for (size_t i = 0; i < item.n_tags; i++) {
        tag_copy(tag, item.tags[i]);
        if (strchr(tag, '{') != NULL) {
            push_numbered(story, image, tag);
        } else {
            (void)fixture_image(&story->fixture, image->repository, image->name, tag);
        }
    }
}

static void push_at_once(struct story *story, const struct mention *image)
{
    struct manifest_put put = fixture_put_of(image->repository, image->name);
    struct promotion_request_item item = {.n_tags = 0};

    (void)provide_image(story, image->repository, image->name);
    release_split_tags(image->tags, &item);
    put.tags = item.tags;
    put.n_tags = item.n_tags;
    assert_int_equal(fixture_put(&story->fixture, &put), OK);
}

struct release_result story_request(struct story *story, const char *step)
{
    if (step[0] == '@') {
        const struct mention image = read_mention("dev", ++step);

        push_image(story, &image);
    }
    story->previous = story->last;
    story->last = step[0] == '<'   ? request_rollback(story, step + 1)
                  : step[0] == '-' ? request_set(story, step + 1, true)
                                   : request_set(story, step, false);
    return story->last;
}

static void push_signature(struct story *story, const struct mention *image)
{
    char digest[DIGEST_TEXT_MAX], tag[DIGEST_TEXT_MAX + 16];

    digest_format(register_image(story, image->name), digest);
    snprintf(tag, sizeof tag, "sha256-%s.sig", digest + strlen("sha256:"));
    (void)fixture_image(&story->fixture, image->repository, tag, tag);
}

static void write_directly(struct story *story, const char *step)
{
    const struct mention image = read_mention("test", step + 1);
    struct catalog_fixture *fixture = &story->fixture;

    if (!story->is_open) {
        put_pipeline(story, true);
    }
    if (step[0] == '^') {
        push_image(story, &image);
    } else if (step[0] == '$') {
        push_signature(story, &image);
    } else if (step[0] == '~') {
        assert_int_equal(delete_tag(fixture, image.repository, image.tags), OK);
    } else {
        assert_int_equal(
            fixture_delete_manifest(fixture, image.repository, register_image(story, image.name)),
            OK);
    }
    if (!story->is_open) {
        put_pipeline(story, false);
    }
}

static void import_web(struct story *story)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&story->fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_stage_import(
        &command, &id, text_of("admin"), shop_id("import", memory),
        &(struct import_request){release_repository("dev"), release_repository("test")});
    assert_int_equal(shop_result_of(&story->fixture, &command).status, OK);
}

static void take_automatically(struct catalog_fixture *fixture, bool commits)
{
    struct automatic_watch *watch = automatic_watch_open(fixture->catalog);
    struct buffer command = fixture_command();

    automatic_watch_follow(watch, fixture->time_ms);
    fixture->time_ms += HOUR_MS;
    while (automatic_watch_next(watch, fixture->time_ms, &command)) {
        const struct shop_result opened = shop_result_of(fixture, &command);

        assert_int_equal(opened.status, OK);
        if (commits) {
            assert_int_equal(shop_commit(fixture, opened.ids).status, OK);
        }
        command = fixture_command();
    }
    buffer_release(&command);
    automatic_watch_close(watch);
}

/* Returns true if it has committed or closed one. */
static bool commit_first_ready(struct catalog_fixture *fixture)
{
    char ids[STORY_IMAGES_MAX][PROMOTION_ID_SIZE + 1];
    struct catalog_txn txn;
    struct bytes id;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    OPEN_PROMOTION_FOR_EACH (id, &txn) {
        assert_true(n < STORY_IMAGES_MAX);
        snprintf(ids[n++], sizeof ids[0], BYTES_FMT, BYTES_ARG(id));
    }
    catalog_read_end(&txn);
    for (size_t i = 0; i < n; i++) {
        if (shop_commit(fixture, ids[i]).status == ERROR_CONFLICT) {
            (void)shop_commit(fixture, ids[i]); /* It may have a new plan. */
        }
        if (shop_state(fixture, ids[i]) != PROMOTION_OPEN) {
            return true;
        }
    }
    return false;
}

static void delete_sources(struct story *story, const char *source, const char *target)
{
    for (size_t i = 0; i < story->n; i++) {
        if (shop_has_manifest(&story->fixture, source, &story->digests[i]) &&
            !shop_has_manifest(&story->fixture, target, &story->digests[i])) {
            assert_int_equal(fixture_delete_manifest(&story->fixture, source, &story->digests[i]),
                             OK);
        }
    }
}

static void forget_deleted(struct story *story)
{
    struct catalog_fixture *fixture = &story->fixture;

    delete_sources(story, "dev/shop/web", "test/shop/web");
    delete_sources(story, "dev/shop/api", "test/shop/api");
    for (unsigned i = 0; i < 2; i++) { /* The links go first, and then the content. */
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        fixture->time_ms += MONTH_MS;
        command_collect(&command, &id, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
    assert_int_equal(keep_history(fixture, 0, MONTH_MS, MONTH_MS), OK);
    (void)prune_all(fixture);
}

static void administer(struct story *story, const char *word)
{
    if (strcmp(word, "upgrade") == 0) {
        release_upgrade(&story->fixture);
    } else if (strcmp(word, "level11") == 0) {
        shop_announce(&story->fixture, 1, LEVEL_11);
        shop_announce(&story->fixture, 2, LEVEL_11);
    } else if (strcmp(word, "migrate") == 0) {
        (void)release_migrate(&story->fixture, 1000);
    } else if (strcmp(word, "import") == 0) {
        import_web(story);
    } else if (strcmp(word, "auto") == 0 || strcmp(word, "take") == 0) {
        take_automatically(&story->fixture, word[0] == 'a');
    } else if (strcmp(word, "commit") == 0) {
        while (commit_first_ready(&story->fixture)) {
        }
    } else if (strcmp(word, "forget") == 0) {
        forget_deleted(story);
    } else if (strcmp(word, "forward") == 0 || strcmp(word, "lenient") == 0) {
        story->is_forward_only = word[0] == 'f';
        story->is_lenient = word[0] == 'l';
        put_pipeline(story, story->is_open);
    } else {
        story->is_open = strcmp(word, "open") == 0;
        assert_true(story->is_open || strcmp(word, "close") == 0);
        put_pipeline(story, story->is_open);
    }
}

/* Returns false if a request fails. */
static bool take_step(struct story *story, const char *step)
{
    if (step[0] == '?') {
        return story_request(story, step + 1).name[0] != '\0' && story->last.last.error == OK;
    }
    if (step[0] == '=') {
        administer(story, step + 1);
    } else if (step[0] == '!' || step[0] == '%') {
        const struct mention image = read_mention("dev", step + 1);

        (step[0] == '!' ? push_image : push_at_once)(story, &image);
    } else if (strchr("^~#$", step[0]) != NULL) {
        write_directly(story, step);
    } else {
        story->last = release_commit(&story->fixture, story_request(story, step));
        return story->last.is_committed;
    }
    return true;
}

void story_play(struct story *story, const char *steps)
{
    char text[STORY_TEXT_MAX], *rest;

    assert_true(strlen(steps) < sizeof text);
    snprintf(text, sizeof text, "%s", steps);
    for (char *step = strtok_r(text, ", ", &rest); step != NULL;
         step = strtok_r(NULL, ", ", &rest)) {
        if (!take_step(story, step)) {
            fail_msg("%s: the step %s failed: %s%s", steps, step, story->last.last.text,
                     story->fixture.result.why.text);
        }
    }
}

/* --- answers ---------------------------------------------------------------------------------- */

void story_view_open(struct story *story, uint64_t revision, struct story_view *out)
{
    catalog_read(story->fixture.catalog, &out->txn);
    assert_int_equal(policy_load(&out->txn, text_of("shop"), &out->pipeline, NULL), OK);
    out->part = (struct environment_part){.stage = pipeline_stage(out->pipeline, text_of("test")),
                                          .instant = ENVIRONMENT_NOW,
                                          .only = release_repository("test")};
    if (revision != 0) {
        assert_int_equal(environment_of_revision(&out->txn, out->pipeline, out->part.stage,
                                                 revision, &out->part.instant, NULL),
                         OK);
    }
}

void story_view_close(struct story_view *view)
{
    pipeline_release(view->pipeline);
    catalog_read_end(&view->txn);
}

void story_view_releases(struct story_view *view, struct releases *out)
{
    releases_open(&view->txn, view->part.stage, view->part.only, &view->part.instant, out);
}

void story_say(struct story_answer *answer, const char *format, ...)
{
    size_t size = strlen(answer->text);
    va_list arguments;

    assert_true(size + 1 < sizeof answer->text);
    if (size > 0) {
        answer->text[size++] = ' ';
    }
    va_start(arguments, format);
    vsnprintf(answer->text + size, sizeof answer->text - size, format, arguments);
    va_end(arguments);
}

struct story_answer story_releases(struct story *story, const char *service, uint64_t revision)
{
    struct story_answer answer = {""};
    struct story_view view;
    struct releases all;
    char repository[64];

    snprintf(repository, sizeof repository, "test/shop/%s", service);
    story_view_open(story, revision, &view);
    view.part.only = text_of(repository);
    story_view_releases(&view, &all);
    for (size_t i = 0; i < all.list.n; i++) {
        const struct release *release = &all.list.releases[i];

        story_say(&answer, "%s%s",
                  release == release_list_leader(&all.list)   ? "*"
                  : release == release_list_latest(&all.list) ? "@"
                                                              : "",
                  story_name(story, &release->digest));
    }
    for (size_t i = 0; i < story->n; i++) {
        if (releases_state_of(&all, &story->digests[i]) == RELEASE_WITHDRAWN) {
            story_say(&answer, "-%s", story->names[i]);
        }
    }
    if (all.list.is_incomplete) {
        story_say(&answer, "...");
    }
    releases_close(&all);
    story_view_close(&view);
    return answer;
}

struct story_answer story_tags(struct story *story, const char *tags)
{
    struct promotion_request_item list = {.n_tags = 0};
    struct story_answer answer = {""};
    char tag[TAG_MAX_SIZE + 1];
    struct digest digest;

    release_split_tags(tags, &list);
    for (size_t i = 0; i < list.n_tags; i++) {
        tag_copy(tag, list.tags[i]);
        if (shop_tag(&story->fixture, "test/shop/web", tag, &digest) == OK) {
            story_say(&answer, "%s=%s", tag, story_name(story, &digest));
        }
    }
    return answer;
}

unsigned story_compare(const char *row, struct story_answer answer, const char *expected)
{
    if (strcmp(answer.text, expected) == 0) {
        return 0;
    }
    print_error("%s: \"%s\" instead of \"%s\"\n", row, answer.text, expected);
    return 1;
}

void story_check(const struct story_row *rows, size_t n, story_question question)
{
    unsigned n_wrong = 0;

    for (const struct story_row *row = rows; row < rows + n; row++) {
        struct story *story = story_tell(row->settings, row->steps);
        struct story_answer answer = {""};
        struct story_view view;
        char name[STORY_TEXT_MAX];

        story_view_open(story, row->revision, &view);
        question(&view, story, row->argument, &answer);
        snprintf(name, sizeof name, "%s (%s)", row->steps, row->argument);
        n_wrong += story_compare(name, answer, row->answer);
        story_view_close(&view);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}
