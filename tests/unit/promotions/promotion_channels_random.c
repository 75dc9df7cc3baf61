/* Random teams release, repeat jobs and roll back against the real apply. The test knows which job
 * built what, and checks the ten invariants of docs/decisions/0077-releases.md by that after each
 * step. A failure names its seed and prints the steps. CAISSON_TEAMS sets the number of teams,
 * and CAISSON_FIRST_TEAM the first seed. */

#include "base/memory.h"
#include "base/text/words.h"
#include "promotion/automatic/automatic_watch.h"
#include "promotion/holds/holds.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/record/hold_records.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/identity.h"
#include "promotion/releases/lockfile.h"
#include "promotion/releases/rollback_preview.h"
#include "promotion/releases/survivors.h"
#include "promotion/releases/withdrawing.h"
#include "promotion/retention/protection.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/unlisted_tags.h"
#include "tests/lib/release_fixture.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned TEAMS_DEFAULT = 28;
constexpr int STEPS = 40;
constexpr int JOBS_MAX = STEPS + 2;
constexpr int OPEN_MAX = 4 * STEPS;
constexpr unsigned KEEP = 2; /* The stage's keep_revisions. */
constexpr int NONE = -1;

enum naming { VERSION, RUN, COMMIT, PREFIXED, COMMIT_TIME, VERSION_AND_COMMIT, NAMINGS };
enum { WEB, API, SERVICES };
enum { MAIN, NEXT, CHANNELS };

static const char *const sources[] = {"dev/shop/web", "dev/shop/api"};
static const char *const targets[] = {"test/shop/web", "test/shop/api"};

struct job {
    int minor, patch; /* A hotfix has a lower minor version than the jobs before it. */
    int content[SERVICES];
    bool is_set, has_variant, is_canary;
    bool has_entered[SERVICES], is_bad[SERVICES];
    bool is_avoided[SERVICES];     /* It is in quarantine, or was named in a rollback. */
    struct digest image[SERVICES]; /* Its last build. */
    char tags[3][64];              /* Its name, its second name, and that of its variant. */
};

struct world {
    struct catalog_fixture fixture;
    struct automatic_watch *watch;
    uint64_t random;
    unsigned seed;
    enum naming naming;
    bool is_cached, has_tag, has_gate, is_automatic;
    struct job jobs[JOBS_MAX];
    int n_jobs, n_runs;
    struct buffer log;
};

/* The job of each head. */
struct heads {
    int of[SERVICES][CHANNELS];
};

/* What the teams have got to, so that the checks are known to have had something to check. */
static struct {
    unsigned entered, refused, rolled_back, reached_hotfix, passed_over, waited, compared;
} seen;

static unsigned pick(struct world *world, unsigned n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((world->random >> 33) % n);
}

[[gnu::format(printf, 2, 3)]]
static void say(struct world *world, const char *format, ...)
{
    char line[1024];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    buffer_print(&world->log, "%s\n", line);
}

static void require(struct world *world, bool holds, const char *invariant)
{
    if (!holds) {
        fputs(buffer_string(&world->log), stderr);
        fail_msg("seed %u: %s", world->seed, invariant);
    }
}

static bool has_versions(const struct world *world)
{
    return world->naming == VERSION || world->naming == VERSION_AND_COMMIT;
}

static int rank_of(const struct world *world, int job)
{
    return job == NONE           ? NONE
           : has_versions(world) ? world->jobs[job].minor * 1000 + world->jobs[job].patch
                                 : job;
}

/* --- reading the stage ------------------------------------------------------------------------ */

struct view {
    struct catalog_txn txn;
    struct pipeline *pipeline;
    const struct stage *stage;
};

static void view_open(struct world *world, struct view *out)
{
    out->pipeline = NULL;
    catalog_read(world->fixture.catalog, &out->txn);
    out->stage = repository_stage(&out->txn, text_of(targets[WEB]), &out->pipeline);
}

static void view_close(struct view *view)
{
    pipeline_release(view->pipeline);
    catalog_read_end(&view->txn);
}

static int job_of(const struct world *world, const struct ledger_release *release)
{
    /* An automatic promotion that waits may collect the names of several cached builds. */
    for (int i = world->n_jobs; i-- > 0 && release != NULL;) {
        if (identity_has_tag(release, text_of(world->jobs[i].tags[0]))) {
            return i;
        }
    }
    return NONE;
}

static void check_lockfile(struct world *world, struct view *view, struct bytes repository,
                           struct bytes tag, const struct ledger_release *head)
{
    const struct environment_part part = {view->stage, ENVIRONMENT_NOW, repository};
    struct lockfile_choice choice;
    enum lockfile_outcome outcome =
        lockfile_choose(&view->txn, &part, &(struct lockfile_rules){.tag = tag}, &choice);

    require(world,
            (outcome == LOCKFILE_PINNED || outcome == LOCKFILE_QUARANTINED) &&
                digest_equal(&choice.digest, &head->digest),
            "1: the lockfile and the tag show the head");
}

static void check_kept(struct world *world, struct ledger *ledger,
                       const struct ledger_channel *channel)
{
    struct protection protection;
    unsigned n = 0;

    protection_open(ledger->txn, ledger->repository, world->fixture.time_ms, &protection);
    for (size_t i = channel->n; i-- > 0 && n <= KEEP;) {
        const struct ledger_release *release = ledger_release(ledger, channel->ids[i]);

        if (release->withdrawn_ms == 0) {
            require(world,
                    protection_find(&protection, BYTES_NONE, &release->digest, NULL) !=
                        KEEP_REASON_NONE,
                    "10: retention keeps each head and the releases below it");
            n++;
        }
    }
    protection_close(&protection);
}

static int check_channel(struct world *world, struct view *view, struct ledger *ledger,
                         struct bytes name)
{
    const struct ledger_channel *channel = ledger_channel(ledger, name);
    const struct ledger_release *head = ledger_head(ledger, channel);

    if (head == NULL) {
        return NONE;
    }
    require(world, job_of(world, head) != NONE && head->variant[0] == '\0',
            "a head is the plain image of a job");
    if (!bytes_equal_string(name, CHANNEL_UNTAGGED)) {
        check_lockfile(world, view, ledger->repository, name, head);
    }
    if (channel == ledger_main(ledger)) {
        check_lockfile(world, view, ledger->repository, BYTES_NONE, head);
    }
    check_kept(world, ledger, channel);
    return job_of(world, head);
}

static void check_listing(struct world *world, struct view *view, int service)
{
    struct bytes repository = text_of(targets[service]);
    struct tag_record record;

    for (const struct job *job = world->jobs; job < world->jobs + world->n_jobs; job++) {
        for (size_t k = 0; k < COUNT(job->tags); k++) {
            struct bytes tag = text_of(job->tags[k]);
            bool is_unlisted = tag.size > 0 && tag_is_unlisted(&view->txn, repository, tag);

            if (tag.size > 0 && catalog_tag(&view->txn, repository, tag, &record) == OK) {
                require(world,
                        job->is_bad[service] ? is_unlisted
                                             : !is_unlisted || job->is_avoided[service],
                        "2: exactly the withdrawn tags are not listed");
            }
        }
    }
}

/* Checks the invariants that hold in every state. */
static struct heads check_state(struct world *world)
{
    struct heads heads;
    struct view view;

    view_open(world, &view);
    for (int service = 0; service < SERVICES; service++) {
        struct ledger ledger;

        ledger_open(&view.txn, view.stage, text_of(targets[service]), 0, &ledger);
        heads.of[service][MAIN] = check_channel(world, &view, &ledger, ledger_main_name(&ledger));
        heads.of[service][NEXT] = check_channel(world, &view, &ledger, text_of("next"));
        ledger_close(&ledger);
        for (int channel = 0; channel < CHANNELS; channel++) {
            int job = heads.of[service][channel];

            require(world, job == NONE || !world->jobs[job].is_bad[service],
                    "2 and 4: no head was rolled back");
        }
        check_listing(world, &view, service);
    }
    view_close(&view);
    return heads;
}

/* --- commits ---------------------------------------------------------------------------------- */

struct open_list {
    char ids[OPEN_MAX][PROMOTION_ID_SIZE + 1];
    unsigned n;
};

static uint64_t created_ms(struct world *world, const char *id)
{
    struct promotion promotion = shop_load(&world->fixture, id);
    uint64_t time_ms = promotion.created_ms;

    promotion_destroy(&promotion);
    return time_ms;
}

static int compare_created(const void *a, const void *b, void *world)
{
    return created_ms(world, a) < created_ms(world, b) ? -1 : 1;
}

/* Oldest first. The ids of automatic promotions are random, and a seed must repeat its steps. */
static void list_open(struct world *world, struct open_list *out)
{
    struct view view;
    struct bytes id;

    out->n = 0;
    view_open(world, &view);
    OPEN_PROMOTION_FOR_EACH (id, &view.txn) {
        if (out->n < OPEN_MAX &&
            promotion_leads_to(&view.txn, id, text_of("shop"), text_of("test"))) {
            snprintf(out->ids[out->n++], sizeof out->ids[0], BYTES_FMT, BYTES_ARG(id));
        }
    }
    view_close(&view);
    qsort_r(out->ids, out->n, sizeof out->ids[0], compare_created, world);
}

/* NONE: the item has only channels. */
static int job_of_item(const struct world *world, const struct promotion_item *item)
{
    for (size_t k = 0; k < item->n_tags; k++) {
        for (int i = 0; i < world->n_jobs; i++) {
            struct bytes name = text_of(world->jobs[i].tags[0]);

            /* A commit ID keeps its job, whatever time follows it. */
            name.size -= world->naming == COMMIT_TIME ? sizeof "1767225600" - 1 : 0;
            if (world->naming == COMMIT_TIME ? bytes_starts_with(item->tags[k].name, name)
                                             : bytes_equal(item->tags[k].name, name)) {
                return i;
            }
        }
    }
    return NONE;
}

static int service_of(const struct promotion_item *item)
{
    return bytes_equal_string(item->target, targets[WEB]) ? WEB : API;
}

static void note_survivor(void *data, const struct survivor *)
{
    *(bool *)data = true;
}

/* Without a survivor, the command exits with 0. */
static void check_gone(struct world *world, int service, int named, const struct heads *heads)
{
    const struct job *job = &world->jobs[named];
    bool is_first = true, has_survivor = false;
    struct view view;

    for (const struct job *other = world->jobs; other < world->jobs + world->n_jobs; other++) {
        is_first &= other == job || !world->is_cached || !other->has_entered[service] ||
                    other->content[service] != job->content[service];
    }
    view_open(world, &view);
    survivors_find(&view.txn, view.stage, text_of(targets[service]), text_of(job->tags[0]),
                   note_survivor, &has_survivor);
    view_close(&view);
    for (int channel = 0; channel < CHANNELS && is_first && !has_survivor; channel++) {
        int head = heads->of[service][channel];

        require(world,
                head == NONE ||
                    !digest_equal(&world->jobs[head].image[service], &job->image[service]),
                "6: a rollback succeeds only if no head has the image");
    }
}

/* Its reason is the number of the job that it names. */
static void judge_rollback(struct world *world, const struct promotion *rollback,
                           const struct heads *before)
{
    int service = service_of(&rollback->items[0]);
    int named = (int)rollback->reason.data[0] - 'A';
    struct heads after;

    world->jobs[named].is_bad[service] = true;
    after = check_state(world);
    for (int i = 0; i < SERVICES * CHANNELS; i++) {
        int old = before->of[i / CHANNELS][i % CHANNELS],
            new = after.of[i / CHANNELS][i % CHANNELS];
        bool is_passed = old != NONE && world->jobs[old].is_avoided[service];

        require(world,
                old == new || (i / CHANNELS == service && (old == named || is_passed) &&
                               rank_of(world, new) < rank_of(world, old)),
                "7: a rollback moves only the heads that it withdraws, and only down");
        seen.reached_hotfix += old != new && new > old;
    }
    check_gone(world, service, named, &after);
    seen.passed_over += rollback->n_leaving > 1u + world->jobs[named].has_variant;
    seen.rolled_back++;
}

static void judge_promotion(struct world *world, const struct promotion *promotion,
                            const struct heads *before)
{
    const struct heads after = check_state(world);

    for (int i = 0; i < SERVICES * CHANNELS; i++) {
        require(world,
                rank_of(world, after.of[i / CHANNELS][i % CHANNELS]) >=
                    rank_of(world, before->of[i / CHANNELS][i % CHANNELS]),
                "3: no promotion moves a head down");
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        int service = service_of(&promotion->items[i]),
            n = job_of_item(world, &promotion->items[i]);
        struct job *job = n != NONE ? &world->jobs[n] : NULL;

        if (job == NULL) {
            continue;
        }
        require(world, !job->is_bad[service], "4: no withdrawn name passes");
        require(world,
                !job->has_entered[service] || job->is_canary ||
                    after.of[service][MAIN] == before->of[service][MAIN],
                "5: a repeated job changes no head");
        require(world,
                job->is_canary || rank_of(world, after.of[service][MAIN]) >= rank_of(world, n),
                "a release becomes the head, unless that is higher");
        job->has_entered[service] = true;
    }
    seen.entered++;
}

/* Is it the request of a job that is above all that the stage has had, and was not rolled back? */
static bool is_highest(const struct world *world, const struct promotion *promotion)
{
    bool is_so = true;

    for (size_t i = 0; i < promotion->n_items; i++) {
        int service = service_of(&promotion->items[i]),
            n = job_of_item(world, &promotion->items[i]);

        for (int k = 0; k < world->n_jobs && is_so; k++) {
            is_so = n != NONE &&
                    (!world->jobs[k].has_entered[service] || rank_of(world, k) < rank_of(world, n));
        }
    }
    return is_so;
}

/* Has another rollback withdrawn the release that this one names? */
static bool is_carried_out(struct world *world, const struct promotion *rollback)
{
    const struct job *job = &world->jobs[rollback->reason.data[0] - 'A'];
    struct ledger ledger;
    struct view view;
    bool is_so;

    view_open(world, &view);
    ledger_open(&view.txn, view.stage, rollback->items[0].target, 0, &ledger);
    is_so = withdrawing_find_named(&ledger, text_of(job->tags[0]))->withdrawn_ms != 0;
    ledger_close(&ledger);
    view_close(&view);
    return is_so;
}

/* Has a rollback committed that was requested after the promotion? That closes it. */
static bool predates_rollback(struct world *world, const struct promotion *promotion)
{
    struct promotion other;
    bool is_so = false;
    struct view view;
    struct bytes id;

    view_open(world, &view);
    PROMOTION_FOR_EACH (id, &view.txn, &(struct promotion_range){}) {
        assert_int_equal(promotion_load(&view.txn, id, &other), OK);
        is_so |= promotion_is(&other, KIND_ROLLBACK) && other.state == PROMOTION_COMMITTED &&
                 other.committed_ms > promotion->created_ms &&
                 (other.created_ms > promotion->created_ms || world->is_cached);
        promotion_destroy(&other);
    }
    view_close(&view);
    return is_so;
}

/* A plan that has changed is stored by the first attempt. Returns true if it has committed. */
static bool try_commit(struct world *world, const char *id, bool approves)
{
    const struct heads before = check_state(world);
    struct shop_result result = shop_commit(&world->fixture, id);
    struct promotion promotion;
    bool is_committed;

    if (approves && world->has_gate) {
        (void)shop_decide(&world->fixture, "ann", id, true);
    }
    if (shop_state(&world->fixture, id) == PROMOTION_OPEN) {
        result = shop_commit(&world->fixture, id);
    }
    promotion = shop_load(&world->fixture, id);
    is_committed = promotion.state == PROMOTION_COMMITTED;
    say(world, "  %s: %s %s %s", id + 16, promotion_state_name(promotion.state), result.code,
        result.text);
    if (is_committed && !result.is_repeat) {
        (promotion_is(&promotion, KIND_ROLLBACK) ? judge_rollback
                                                 : judge_promotion)(world, &promotion, &before);
    } else if (promotion.state == PROMOTION_SUPERSEDED) {
        require(world,
                promotion_is_release(&promotion)
                    ? !is_highest(world, &promotion) || predates_rollback(world, &promotion)
                    : is_carried_out(world, &promotion),
                "9: no commit closes a rollback, or a later request for a higher place");
        seen.refused++;
    }
    seen.waited += promotion.state == PROMOTION_OPEN;
    promotion_destroy(&promotion);
    return is_committed;
}

/* With is_thorough, everything is approved, and tried until nothing more commits. */
static void work_off(struct world *world, bool is_thorough)
{
    struct open_list *open = memory_alloc(sizeof *open);
    struct buffer command = fixture_command();
    bool has_committed;

    automatic_watch_follow(world->watch, world->fixture.time_ms);
    world->fixture.time_ms += 10000;
    while (automatic_watch_next(world->watch, world->fixture.time_ms, &command)) {
        (void)shop_result_of(&world->fixture, &command);
        command = fixture_command();
    }
    buffer_release(&command);
    do {
        has_committed = false;
        list_open(world, open);
        for (unsigned i = 0, first = open->n > 0 ? pick(world, open->n) : 0; i < open->n; i++) {
            has_committed |=
                try_commit(world, open->ids[(first + i) % open->n], is_thorough || pick(world, 2));
        }
    } while (is_thorough && has_committed);
    free(open);
}

/* --- steps ------------------------------------------------------------------------------------ */

static void name_job(struct world *world, int n)
{
    struct job *job = &world->jobs[n];
    char *name = job->tags[0];
    size_t size = sizeof job->tags[0];

    if (has_versions(world)) {
        snprintf(name, size, "1.%d.%d", job->minor, job->patch);
    } else if (world->naming == COMMIT_TIME) {
        snprintf(name, size, "main-c%06x-%d", (unsigned)(0xfff - n), 1767225600 + world->n_runs);
    } else if (world->naming == COMMIT) {
        snprintf(name, size, "c%06x", (unsigned)(0xfff - n));
    } else {
        snprintf(name, size, "%s%d", world->naming == PREFIXED ? "build-" : "", n + 1);
    }
    if (world->naming == VERSION_AND_COMMIT) {
        snprintf(job->tags[1], size, "sha-c%06x", (unsigned)n);
    }
    if (job->has_variant) {
        char variant[sizeof job->tags[2]];

        snprintf(variant, sizeof variant, "%.40s-debug", name);
        memcpy(job->tags[2], variant, sizeof variant);
    }
}

static int new_job(struct world *world)
{
    int n = world->n_jobs++;
    struct job *job = &world->jobs[n];
    bool is_hotfix = n > 0 && pick(world, 4) == 0;

    *job = (struct job){.minor = is_hotfix ? (int)pick(world, (unsigned)n) : n,
                        .patch = is_hotfix ? n : 0,
                        .is_set = pick(world, 3) == 0,
                        .has_variant = n > 0 &&
                                       (world->naming == VERSION || world->naming == COMMIT) &&
                                       pick(world, 3) == 0,
                        .is_canary = n > 0 && !world->is_automatic && pick(world, 5) == 0};
    for (int service = 0; service < SERVICES; service++) { /* A revert has an earlier content. */
        job->content[service] = n > 0 && pick(world, 4) == 0
                                    ? world->jobs[pick(world, (unsigned)n)].content[service]
                                    : n;
    }
    return n;
}

static struct digest build(struct world *world, int service, const struct job *job, bool is_variant,
                           struct promotion_request_item *item)
{
    char content[64];

    snprintf(content, sizeof content, "%d %d %d %d", service, job->content[service], is_variant,
             world->is_cached ? 0 : world->n_runs);
    *item = (struct promotion_request_item){.source = text_of(sources[service])};
    for (size_t k = is_variant ? 2 : 0; k < (is_variant ? 3u : 2u) && job->tags[k][0] != '\0';
         k++) {
        item->root = fixture_image(&world->fixture, sources[service], content, job->tags[k]);
        item->tags[item->n_tags++] = text_of(job->tags[k]);
    }
    return item->root;
}

/* A canary asks for "next". When its job runs again, it may ask for the main channel. */
static struct release_result run_job(struct world *world, int n, bool requests)
{
    struct promotion_request_item items[2 * SERVICES];
    struct promotion_request request = {.items = items};
    struct job *job = &world->jobs[n];
    const char *channel = job->has_entered[WEB] && world->has_tag && pick(world, 2) ? "stable"
                                                                                    : "next";

    world->n_runs++;
    name_job(world, n);
    for (int service = 0; service <= (job->is_set ? API : WEB); service++) {
        struct promotion_request_item *item = &items[request.n_items++];

        job->image[service] = build(world, service, job, false, item);
        if (job->is_canary) {
            item->tags[item->n_tags++] = text_of(channel);
        }
        if (job->has_variant && !job->is_canary && job->has_entered[service]) {
            (void)build(world, service, job, true, &items[request.n_items++]);
        }
    }
    say(world, "job %d: %s %s, contents %d %d, %zu images%s%s", n, job->tags[0],
        job->is_canary ? channel : "", job->content[WEB], job->content[API], request.n_items,
        job->is_set ? ", a set" : "", requests ? "" : ", not promoted");
    return requests && !world->is_automatic ? release_send(&world->fixture, "test", &request)
                                            : (struct release_result){};
}

/* As the command line does it. */
static struct release_result request_rollback(struct world *world, int service, int n)
{
    const char reason[] = {(char)('A' + n), '\0'};
    struct rollback_choice choice;
    struct view view;

    view_open(world, &view);
    assert_int_equal(
        rollback_choose(&view.txn,
                        &(struct rollback_wish){.pipeline = view.pipeline,
                                                .stage = view.stage,
                                                .repository = text_of(targets[service]),
                                                .release = text_of(world->jobs[n].tags[0])},
                        &choice, NULL),
        OK);
    view_close(&view);
    say(world, "roll back job %d in %s: outcome %d", n, targets[service], choice.outcome);
    require(world, !world->jobs[n].is_bad[service] || choice.outcome == ROLLBACK_WITHDRAWN,
            "5: a repeated rollback changes nothing");
    require(world, !world->jobs[n].has_entered[service] || choice.outcome != ROLLBACK_ABSENT,
            "a release is found by its name");
    if (choice.outcome != ROLLBACK_POSSIBLE) {
        return (struct release_result){};
    }
    /* Cached builds that waited in one automatic promotion are one release. */
    for (struct job *job = world->jobs; job < world->jobs + world->n_jobs; job++) {
        job->is_avoided[service] |= job == &world->jobs[n] ||
                                    (world->is_automatic && world->is_cached &&
                                     job->content[service] == world->jobs[n].content[service]);
    }
    return release_send(
        &world->fixture, "test",
        &(struct promotion_request){
            .kind = KIND_ROLLBACK,
            .reason = text_of(reason),
            .items = &(struct promotion_request_item){.source = text_of(targets[service]),
                                                      .root = choice.digest,
                                                      .release = text_of(choice.name)},
            .n_leaving = 1,
            .rollback.hold = ROLLBACK_HOLDS_REPOSITORY});
}

/* digest: NULL for a freeze. */
static void put_hold(struct world *world, const struct digest *digest)
{
    struct command_id id = fixture_id(&world->fixture);
    char name[16], memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct hold hold = {.kind = digest != NULL ? HOLD_QUARANTINE : HOLD_FREEZE,
                        .digest = digest != NULL ? *digest : (struct digest){},
                        .reason = text_of("an incident")};

    snprintf(name, sizeof name, "H%08lluH", (unsigned long long)world->fixture.ids);
    hold.id = shop_id(name, memory);
    command_hold_put(&command, &id, text_of("ann"), &hold);
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
}

static void quarantine(struct world *world, int n)
{
    const struct job *job = &world->jobs[n];

    say(world, "quarantine job %d", n);
    for (struct job *other = world->jobs; other < world->jobs + world->n_jobs; other++) {
        other->is_avoided[WEB] |= other->content[WEB] == job->content[WEB];
    }
    put_hold(world, &job->image[WEB]);
}

/* Lifts the freezes, and the holds that rollbacks have put on automatic promotions. */
static void lift_holds(struct world *world)
{
    for (char found[PROMOTION_ID_SIZE + 1];;) {
        struct command_id id = fixture_id(&world->fixture);
        struct buffer command;
        struct view view;
        struct hold hold;

        found[0] = '\0';
        view_open(world, &view);
        HOLD_FOR_EACH (hold, &view.txn, world->fixture.time_ms) {
            if (hold.kind != HOLD_QUARANTINE) {
                snprintf(found, sizeof found, BYTES_FMT, BYTES_ARG(hold.id));
            }
        }
        view_close(&view);
        if (found[0] == '\0') {
            return;
        }
        command = fixture_command();
        command_hold_lift(&command, &id, text_of("ann"), text_of(found), text_of(""));
        assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    }
}

/* A release that is withdrawn in a stage does not pass to the next one. */
static void try_next_stage(struct world *world, int n)
{
    const struct job *job = &world->jobs[n];
    struct promotion_request_item item = {.source = text_of(targets[WEB]),
                                          .tag = text_of(job->tags[0])};
    struct release_result result = release_commit(
        &world->fixture, release_send(&world->fixture, "prod",
                                      &(struct promotion_request){.items = &item, .n_items = 1}));

    require(world, !result.is_committed || !job->is_bad[WEB], "4: no withdrawn name passes on");
}

static void take_step(struct world *world)
{
    unsigned kind = world->n_jobs > 0 ? pick(world, 20) : 0;
    int recent = world->n_jobs - 1 - (int)pick(world, 3) * (int)pick(world, 3);

    recent = recent > 0 ? recent : 0;
    if (kind < 7) {
        (void)run_job(world, new_job(world), pick(world, 6) > 0);
    } else if (kind < 11) {
        (void)run_job(world, recent, true);
    } else if (kind < 15) {
        (void)request_rollback(world, pick(world, 4) == 0 ? API : WEB, recent);
    } else if (kind == 15 && pick(world, 2) == 0) {
        say(world, "freeze");
        put_hold(world, NULL);
    } else if (kind == 15) {
        quarantine(world, recent);
    } else if (kind == 16) {
        try_next_stage(world, recent);
    } else {
        say(world, "lift the holds");
        lift_holds(world);
    }
    work_off(world, false);
}

/* --- teams ------------------------------------------------------------------------------------ */

static struct world *world_open(unsigned seed)
{
    struct world *world = memory_zero(sizeof *world);
    char settings[512];

    world->seed = seed;
    world->random = seed;
    world->naming = (enum naming)(seed % NAMINGS);
    world->is_cached = pick(world, 2);
    world->has_tag = pick(world, 2);
    world->has_gate = pick(world, 2);
    world->is_automatic = pick(world, 4) == 0;
    snprintf(settings, sizeof settings, ",\"tags\":{\"keepRevisions\":%u}%s%s%s", KEEP,
             world->has_tag ? ",\"channel\":\"stable\"" : "",
             world->is_automatic ? ",\"auto\":\"newest\"" : "",
             world->has_gate
                 ? ",\"gates\":[{\"id\":\"review\",\"type\":\"approvals\",\"rules\":[{\"min\":1}]}]"
                 : "");
    buffer_init(&world->log, 1 << 20);
    say(world, "%s%s", settings, world->is_cached ? ", cached builds" : "");
    release_fixture_open(&world->fixture, SHOP_LEVEL_OWN, settings, "");
    shop_user(&world->fixture, "ann", "test/**", ACTION_PULL | ACTION_APPROVE);
    (void)fixture_image(&world->fixture, sources[API], "so that the service exists", NULL);
    world->watch = automatic_watch_open(world->fixture.catalog);
    return world;
}

static void world_close(struct world *world)
{
    automatic_watch_close(world->watch);
    fixture_end(&world->fixture);
    buffer_release(&world->log);
    free(world);
}

static bool commits(struct world *world, struct release_result request)
{
    return request.name[0] != '\0' && request.last.error == OK &&
           try_commit(world, request.last.ids, true);
}

/* Plays a team, and then a rollback of the head and a new job in the given order. Returns false if
 * one of these two does not commit. */
static bool play(unsigned seed, bool is_rollback_first, struct heads *out)
{
    struct world *world = world_open(seed);
    bool have_committed;
    int head, job;

    for (int step = 0; step < STEPS; step++) {
        take_step(world);
    }
    lift_holds(world);
    work_off(world, true);
    head = check_state(world).of[WEB][MAIN];
    job = new_job(world);
    have_committed = head != NONE && !world->is_automatic &&
                     (!is_rollback_first || commits(world, request_rollback(world, WEB, head))) &&
                     commits(world, run_job(world, job, true)) &&
                     (is_rollback_first || commits(world, request_rollback(world, WEB, head)));
    *out = check_state(world);
    world_close(world);
    return have_committed;
}

static void test_channels__keep_their_invariants(void **)
{
    const char *wanted = getenv("CAISSON_TEAMS"), *start = getenv("CAISSON_FIRST_TEAM");
    unsigned first = start != NULL ? (unsigned)strtoul(start, NULL, 10) : 1;
    unsigned n = wanted != NULL ? (unsigned)strtoul(wanted, NULL, 10) : TEAMS_DEFAULT;

    for (unsigned seed = first; seed < first + n; seed++) {
        struct heads one, other;

        if (play(seed, true, &one) && play(seed, false, &other)) {
            if (memcmp(&one, &other, sizeof one) != 0) {
                fail_msg(
                    "seed %u: 8: a rollback and a promotion give the same heads in either order",
                    seed);
            }
            seen.compared++;
        }
    }
    print_message(
        "%u entered, %u refused, %u waits, %u rolled back, %u to a hotfix, %u passed over "
        "a release, %u compared in both orders\n",
        seen.entered, seen.refused, seen.waited, seen.rolled_back, seen.reached_hotfix,
        seen.passed_over, seen.compared);
    assert_true(seen.entered > 4 * n && seen.refused > n && seen.waited > n &&
                seen.rolled_back > n && seen.reached_hotfix > 0 && seen.passed_over > 0 &&
                seen.compared > n / 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_channels__keep_their_invariants)};

    return cmocka_run_group_tests_name("promotion/releases_random", tests, NULL, NULL);
}
