#include "tests/lib/scripted_log.h"

#include "promotion/machine/command_table.h"

#include <string.h>

constexpr unsigned RUN_STEP_MS = 50;

struct scripted_log scripted_log;

void control_status(struct control *, struct consensus_status *out)
{
    *out = scripted_log.status;
    out->id = scripted.self.id;
}

void control_read(struct worker *, struct control_read *request, control_read_cb cb)
{
    assert_null(scripted_log.read);
    request->cb = cb;
    scripted_log.read = request;
}

void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    assert_true(scripted_log.n_proposals <
                sizeof scripted_log.proposals / sizeof scripted_log.proposals[0]);
    request->worker = worker;
    request->begun_ms = uv_now(&worker->loop);
    request->cb = cb;
    scripted_log.proposals[scripted_log.n_proposals++] = request;
}

void scripted_log_open(const char *members)
{
    scripted_open(members);
    catalog_close(scripted.fixture.catalog);
    fixture_add_rows(&scripted.fixture, promotion_commands, promotion_commands_n);
    fixture_open(&scripted.fixture);
    scripted.worker.catalog = scripted.fixture.catalog;
    scripted_log = (struct scripted_log){
        .status = {.role = ROLE_FOLLOWER, .has_quorum = true, .n_members = strlen(members)}};
    for (size_t i = 0; members[i] != '\0'; i++) {
        scripted_log.status.members[i] =
            (struct member_status){.member.id = i + 1, .role = MEMBER_VOTER, .connected = true};
    }
}

void scripted_log_answer_read(enum error error)
{
    struct control_read *request = scripted_log.read;

    assert_non_null(request);
    scripted_log.read = NULL;
    request->cb(request, error);
    scripted_settle();
}

static void answer_proposal(bool is_applied, enum error error)
{
    struct control_propose *request = scripted_log.proposals[0];

    assert_true(scripted_log.n_proposals > 0);
    scripted_log.n_proposals--;
    for (size_t i = 0; i < scripted_log.n_proposals; i++) {
        scripted_log.proposals[i] = scripted_log.proposals[i + 1];
    }
    if (is_applied) {
        (void)fixture_apply(&scripted.fixture, &request->bytes); /* The callback gets the result. */
    } else {
        buffer_release(&request->bytes);
    }
    request->cb(request, error, &scripted.fixture.result);
    scripted_settle();
}

void scripted_log_apply(void)
{
    answer_proposal(true, OK);
}

void scripted_log_time_out(bool is_applied)
{
    answer_proposal(is_applied, ERROR_UNAVAILABLE);
}

void scripted_log_run(uint64_t ms)
{
    do {
        const uint64_t step_ms = ms < RUN_STEP_MS ? ms : RUN_STEP_MS;

        scripted_pass(step_ms);
        ms -= step_ms;
        while (scripted_log.n_proposals > 0) {
            scripted_log_apply();
        }
    } while (ms > 0);
}

void scripted_closed_cb(void *data)
{
    *(bool *)data = true;
}
