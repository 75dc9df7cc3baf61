#include "tests/lib/scripted_node.h"

#include "base/log.h"
#include "base/piece.h"
#include "node/content/forget.h"
#include "node/content/repair.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/log_time.h"
#include "node/core/peers/body.h"
#include "node/core/peers/request.h"
#include "node/http/file.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/place.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/site_fixture.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>

constexpr size_t BODY_MAX = 64 * 1024 * 1024;
constexpr int UPTIME_S = 86400; /* The monotonic clock at scripted_open(). */
/* The real function takes the place of this one if the test links its module. */
#define REPLACEABLE [[gnu::weak]]

struct scripted_node scripted;

static struct buffer last_content;

static void list_add(struct member_list *list, uint64_t member)
{
    size_t n = strlen(list->text);

    assert_true(n + 1 < sizeof list->text);
    list->text[n] = (char)('0' + member);
}

/* --- in place of the other members ------------------------------------------------------------ */

static struct call *call_of(const struct peer_request *request)
{
    return request->easy;
}

void peer_request_init(struct peer_request *request, uint64_t member, const char *method,
                       const char *target, const struct peer_events *events)
{
    struct call *call = &scripted.calls[scripted.n_calls];

    assert_true(scripted.n_calls++ < SCRIPTED_CALLS_MAX);
    assert_int_not_equal(member, scripted.self.id);
    *request = (struct peer_request){.events = events, .easy = call};
    *call = (struct call){.member = member, .is_complete = true};
    snprintf(call->line, sizeof call->line, "%s %s", method, target);
    buffer_init(&call->body, BODY_MAX);
}

void peer_request_header(struct peer_request *request, const char *name, struct bytes value)
{
    struct call *call = call_of(request);
    size_t n = strlen(call->headers);

    snprintf(call->headers + n, sizeof call->headers - n, "%s: %.*s\n", name, (int)value.size,
             (const char *)value.data);
}

void peer_request_body(struct peer_request *request, struct bytes body)
{
    buffer_append(&call_of(request)->body, body);
}

void peer_request_large_body(struct peer_request *request, struct bytes body)
{
    call_of(request)->is_large = true;
    peer_request_body(request, body);
}

void peer_request_stream(struct peer_request *request, int64_t length)
{
    (void)length;
    call_of(request)->is_streamed = true;
    call_of(request)->is_complete = false;
}

void peer_request_start(struct peers *, struct peer_request *request)
{
    call_of(request)->request = request;
}

void peer_write(struct peer_request *request, struct bytes bytes)
{
    struct call *call = call_of(request);

    assert_true(call->request != NULL && !call->is_complete);
    buffer_append(&call->body, bytes);
}

void peer_write_piece(struct peer_request *request, struct piece *piece)
{
    peer_write(request, piece_view(piece));
}

size_t peer_queued(const struct peer_request *request)
{
    return call_of(request)->body.size - call_of(request)->n_taken;
}

void peer_end(struct peer_request *request)
{
    assert_false(call_of(request)->is_complete);
    call_of(request)->is_complete = true;
}

void peer_cancel(struct peer_request *request)
{
    call_of(request)->is_canceled = true;
}

void peer_pause(struct peer_request *request)
{
    call_of(request)->is_paused = true;
}

void peer_resume(struct peer_request *request)
{
    call_of(request)->is_paused = false;
}

unsigned peer_status(const struct peer_request *request)
{
    return request->status;
}

const char *peer_answer_header(const struct peer_request *request, const char *name)
{
    const char *const *headers = call_of(request)->answer_headers;

    for (size_t i = 0; i < 4 && headers[i] != NULL; i += 2) {
        if (strcmp(headers[i], name) == 0) {
            return headers[i + 1];
        }
    }
    return "";
}

uint64_t peers_self(const struct peers *)
{
    return scripted.self.id;
}

bool peers_is_closing(const struct peers *)
{
    return scripted.is_closing;
}

bool peers_avoids(const struct peers *, uint64_t member)
{
    uint64_t ids[MEMBERS_MAX];

    return members_contain(ids, scripted_ids(scripted.down, ids), member);
}

bool peers_is_down(const struct peers *peers, uint64_t member)
{
    return peers_avoids(peers, member);
}

bool peers_is_far(struct peers *, uint64_t member)
{
    struct placement placement;

    placement_here(&scripted.worker, &placement);
    return placement_count_far(&placement, &member, 1) > 0;
}

struct peer_name peers_name(const struct peers *, uint64_t member)
{
    struct peer_name name;

    snprintf(name.text, sizeof name.text, "node-%u", (unsigned)member);
    return name;
}

struct peer_name peer_name_of(const struct peer_request *request)
{
    return peers_name(NULL, call_of(request)->member);
}

/* The order stays, so tests must list the members of the standby site last. */
void peers_near_first(struct peers *, uint64_t *ids, size_t n)
{
    (void)ids;
    (void)n;
}

REPLACEABLE void forget_upload_at(struct worker *, uint64_t member, const char *uuid)
{
    (void)uuid;
    list_add(&scripted.forgotten, member);
}

/* --- in place of the repair, the log's time and the server ------------------------------------ */

REPLACEABLE void repair_note_holder(struct repair *, uint64_t node, const struct digest *digest,
                                    uint64_t as_of_ms)
{
    (void)as_of_ms;
    list_add(&scripted.noted, node);
    scripted.last_noted = *digest;
}

REPLACEABLE void repair_request(struct repair *, const struct digest *)
{
    scripted.n_repairs++;
}

REPLACEABLE void repair_note_write_failure(struct repair *, const struct digest *digest,
                                           const struct reason *)
{
    scripted.n_unwritten++;
    scripted.unwritten = *digest;
}

uint64_t agreed_stamp_ms(const struct worker *)
{
    return scripted.fixture.time_ms;
}

uint64_t agreed_time_ms(const struct worker *worker)
{
    return agreed_stamp_ms(worker);
}

void file_close_in_pool(uv_loop_t *, int fd)
{
    assert_int_equal(close(fd), 0);
}

/* --- in place of the timers ------------------------------------------------------------------- */

int clock_gettime(clockid_t id, struct timespec *out)
{
    if (id != CLOCK_MONOTONIC) {
        return (int)syscall(SYS_clock_gettime, id, out);
    }
    *out = (struct timespec){.tv_sec = UPTIME_S + (time_t)(scripted.now_ms / 1000),
                             .tv_nsec = (long)(scripted.now_ms % 1000) * 1000000};
    return 0;
}

uint64_t uv_now(const uv_loop_t *)
{
    return scripted.now_ms;
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    timer->timer_cb = cb;
    timer->timeout = scripted.now_ms + timeout;
    timer->repeat = repeat;
    return 0;
}

int uv_timer_stop(uv_timer_t *timer)
{
    timer->timer_cb = NULL;
    return 0;
}

int uv_is_active(const uv_handle_t *handle)
{
    assert_int_equal(handle->type, UV_TIMER);
    return ((const uv_timer_t *)handle)->timer_cb != NULL;
}

uint64_t uv_timer_get_due_in(const uv_timer_t *timer)
{
    return timer->timeout - scripted.now_ms;
}

static void find_earliest_timer(uv_handle_t *handle, void *data)
{
    uv_timer_t *timer = (uv_timer_t *)handle, **earliest = data;

    if (handle->type == UV_TIMER && !uv_is_closing(handle) && timer->timer_cb != NULL &&
        (*earliest == NULL || timer->timeout < (*earliest)->timeout)) {
        *earliest = timer;
    }
}

/* Returns false if no timer is due until then. */
static bool run_timer(uint64_t until_ms)
{
    uv_timer_t *timer = NULL;
    uv_timer_cb cb;

    uv_walk(&scripted.worker.loop, find_earliest_timer, &timer);
    if (timer == NULL || timer->timeout > until_ms) {
        return false;
    }
    cb = timer->timer_cb;
    scripted.now_ms = timer->timeout;
    timer->timeout += timer->repeat;
    timer->timer_cb = timer->repeat > 0 ? cb : NULL;
    cb(timer);
    return true;
}

/* --- events ----------------------------------------------------------------------------------- */

static void call_end(struct call *call, enum error error, unsigned status)
{
    struct peer_request *request = call->request;

    call->request = NULL;
    request->status = status;
    request->events->done(request, error, &(struct reason){.text = "the script says so"});
}

static bool end_canceled_call(void)
{
    for (size_t i = 0; i < scripted.n_calls; i++) {
        if (scripted.calls[i].request != NULL && scripted.calls[i].is_canceled) {
            call_end(&scripted.calls[i], ERROR_CANCELED, 0);
            return true;
        }
    }
    return false;
}

void scripted_settle(void)
{
    uv_loop_t *loop = &scripted.worker.loop;

    if (scripted.interrupt_work != NULL && loop->active_reqs.count > 0) {
        scripted.interrupt_work();
        scripted.interrupt_work = NULL;
    }
    /* Only work in the pool keeps the loop alive, since the mailbox has no reference. */
    do {
        uv_ref((uv_handle_t *)&scripted.worker.mailbox.poll);
        uv_run(loop, UV_RUN_NOWAIT);
        uv_unref((uv_handle_t *)&scripted.worker.mailbox.poll);
        uv_run(loop, UV_RUN_DEFAULT);
    } while (end_canceled_call() || scripted.worker.mailbox.first != NULL);
}

void scripted_pass(uint64_t ms)
{
    const uint64_t until_ms = scripted.now_ms + ms;

    do {
        scripted_settle();
    } while (run_timer(until_ms));
    scripted.now_ms = until_ms;
}

struct member_list scripted_awaited(void)
{
    struct member_list list = {""};

    for (size_t i = 0; i < scripted.n_calls; i++) {
        if (scripted.calls[i].request != NULL) {
            list_add(&list, scripted.calls[i].member);
        }
    }
    return list;
}

struct call *scripted_call(uint64_t member)
{
    struct call *call = scripted.calls;

    while (call->request == NULL || call->member != member) {
        assert_true(++call < scripted.calls + scripted.n_calls);
    }
    return call;
}

void scripted_take(uint64_t member)
{
    struct call *call = scripted_call(member);

    call->n_taken = call->body.size;
    if (call->request->events->taken != NULL) {
        call->request->events->taken(call->request);
    }
}

void scripted_end(struct call *call, unsigned answer)
{
    enum error error = answer == NO_CONNECTION ? ERROR_UNAVAILABLE
                       : answer == CUT         ? ERROR_PEER
                       : answer == TIMED_OUT   ? ERROR_TIMEOUT
                                               : OK;

    call_end(call, error, error == OK ? answer : 0);
}

void scripted_answer(uint64_t member, unsigned answer)
{
    scripted_end(scripted_call(member), answer);
}

void scripted_send(struct call *call, unsigned status, struct bytes piece)
{
    call->request->status = status;
    call->request->events->piece(call->request, piece);
}

/* --- the cluster ------------------------------------------------------------------------------ */

static void join_witness(uint64_t id)
{
    const struct member_record witness = {
        .id = id, .name = text_of("witness"), .raft_address = text_of("x:1"), .is_witness = true};

    SCRIPTED_APPLY(command_member_put, text_of("node/x"), &witness, BYTES_NONE, NULL);
    SCRIPTED_APPLY(command_member_announce, text_of("node/x"), id, LEVEL_10, text_of("1.0"));
}

static void join_members(const char *members)
{
    fixture_set_level(&scripted.fixture, LEVEL_10);
    if (strchr(members, 'S') != NULL) {
        assert_int_equal(site_create(&scripted.fixture, "far", 1), OK);
    }
    for (uint64_t id = 1; members[id - 1] != '\0'; id++) {
        const char kind = members[id - 1];
        const struct label_change zone = {.has_zone = true, .zone = {kind == '-' ? '\0' : kind}};

        if (id == 1) {
            assert_int_equal(site_update_member(&scripted.fixture, id, zone), OK);
        } else if (kind == 'W') {
            join_witness(id);
        } else {
            site_join(&scripted.fixture, id,
                      kind == 'S' ? (struct label_change){.site = "far"} : zone);
        }
    }
}

static void open_uploads(uint64_t free_min)
{
    scripted.content.uploads =
        uploads_open(&(struct uploads_options){.loop = &scripted.worker.loop,
                                               .blobs = scripted.content.blobs,
                                               .self = scripted.self.id,
                                               .name = "node-under-test",
                                               .free_min = free_min});
}

static void uploads_closed_cb(void *)
{
    scripted.content.uploads = NULL;
}

static void close_uploads(void)
{
    uploads_close(scripted.content.uploads, uploads_closed_cb, NULL);
    scripted_settle();
    assert_null(scripted.content.uploads);
}

void scripted_open(const char *members)
{
    struct worker *worker = &scripted.worker;

    log_set_level(LOG_LEVEL_NONE);
    memset(&scripted, 0, sizeof scripted);
    scripted.self.id = 1;
    scripted.self.name = "node-under-test";
    fixture_init(&scripted.fixture);
    join_members(members);
    worker->catalog = scripted.fixture.catalog;
    worker->content = &scripted.content;
    worker->self = &scripted.self;
    assert_int_equal(uv_loop_init(&worker->loop), 0);
    mailbox_init(&worker->mailbox, &worker->loop);
    test_directory_make(&scripted.directory);
    assert_int_equal(blob_store_open(scripted.directory.path, &scripted.content.blobs, NULL), OK);
    scripted.content.repair = (void *)&scripted; /* It must only not be NULL. */
    list_init(&scripted.content.held.waiting);
    open_uploads(1);
    buffer_init(&last_content, BODY_MAX);
}

void scripted_fill_disk(void)
{
    close_uploads();
    open_uploads(UINT64_MAX);
}

void scripted_close(void)
{
    close_uploads();
    assert_string_equal(scripted_awaited().text, "");
    assert_int_equal(scripted.content.copies_pending, 0);
    assert_int_equal(scripted.content.copies_bytes, 0);
    assert_int_equal(scripted.content.late_bytes, 0);
    mailbox_close(&scripted.worker.mailbox, NULL);
    uv_run(&scripted.worker.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&scripted.worker.loop), 0);
    for (size_t i = 0; i < scripted.n_calls; i++) {
        buffer_release(&scripted.calls[i].body);
    }
    buffer_release(&last_content);
    blob_store_close(scripted.content.blobs);
    test_directory_remove(&scripted.directory);
    fixture_release(&scripted.fixture);
}

static void recount_copies(void)
{
    for (bool is_due = true; is_due;) {
        struct catalog_txn txn;

        SCRIPTED_APPLY(command_blob_copies, text_of("admin"));
        catalog_read(scripted.fixture.catalog, &txn);
        is_due = catalog_copies_are_due(&txn);
        catalog_read_end(&txn);
    }
}

void scripted_set_replication(struct replication_setting setting)
{
    SCRIPTED_APPLY(command_settings_put, text_of("admin"), text_of(""), &setting);
    recount_copies();
}

size_t scripted_ids(const char *list, uint64_t ids[MEMBERS_MAX])
{
    size_t n = 0;

    for (; list != NULL && list[n] != '\0'; n++) {
        ids[n] = (uint64_t)(list[n] - '0');
    }
    return n;
}

struct member_list scripted_list(const uint64_t *ids, size_t n)
{
    struct member_list list = {""};

    for (uint64_t member = 0; member <= 9; member++) {
        for (size_t i = 0; i < n; i++) {
            if (ids[i] == member) {
                list_add(&list, member);
            }
        }
    }
    assert_int_equal(strlen(list.text), n);
    return list;
}

static bool slot_has_order(unsigned slot, const char *order)
{
    uint64_t wanted[MEMBERS_MAX], rank[MEMBERS_MAX];
    size_t n = scripted_ids(order, wanted);

    return members_for(&scripted.worker, slot, rank) >= n &&
           memcmp(rank, wanted, n * sizeof rank[0]) == 0;
}

unsigned scripted_slot(const char *order)
{
    unsigned slot = 0;

    while (!slot_has_order(slot, order)) {
        assert_true(++slot < PLACEMENT_SLOTS);
    }
    return slot;
}

struct upload_id scripted_upload_id(const char *order)
{
    struct upload_id id;
    unsigned n = 0;

    do {
        assert_true(n < PLACEMENT_SLOTS);
        snprintf(id.text, sizeof id.text, "%016x-%032x", (unsigned)scripted.self.id, n++ << 4);
    } while (!slot_has_order(placement_slot(text_of(id.text)), order));
    return id;
}

/* --- content ---------------------------------------------------------------------------------- */

struct bytes scripted_content(size_t size, const char *order)
{
    uint8_t pattern[251]; /* Its length divides no size of a piece, so a wrong offset shows. */
    struct digest digest;
    uint16_t n = 0;

    for (size_t i = 0; i < sizeof pattern; i++) {
        pattern[i] = (uint8_t)i;
    }
    buffer_clear(&last_content);
    while (last_content.size < size) {
        size_t left = size - last_content.size;

        buffer_append(&last_content,
                      bytes_of(pattern, left < sizeof pattern ? left : sizeof pattern));
    }
    while (order != NULL && (digest = scripted_digest(buffer_view(&last_content)),
                             !slot_has_order(placement_slot_of_digest(&digest), order))) {
        assert_true(++n < PLACEMENT_SLOTS);
        memcpy(last_content.data, &n, sizeof n);
    }
    return buffer_view(&last_content);
}

struct bytes scripted_numbered(size_t number)
{
    static char texts[SCRIPTED_NUMBERS][SCRIPTED_NUMBERED_SIZE + 1];

    assert_true(number < SCRIPTED_NUMBERS);
    snprintf(texts[number], sizeof texts[0], "content number %05u", (unsigned)(uint16_t)number);
    return text_of(texts[number]);
}

struct digest scripted_digest(struct bytes content)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, content, &digest);
    return digest;
}

void scripted_record(struct bytes content, unsigned slot, const char *holders)
{
    const struct digest digest = scripted_digest(content);
    uint64_t all[MEMBERS_MAX], wanted[MEMBERS_MAX];
    size_t n = members_for(&scripted.worker, slot, all), n_wanted = scripted_ids(holders, wanted);

    SCRIPTED_APPLY(command_blob_commit, text_of("ci"), text_of(SCRIPTED_REPOSITORY), &digest,
                   content.size, slot, all, n, scripted.fixture.time_ms);
    for (size_t i = 0; i < n; i++) {
        if (!members_contain(wanted, n_wanted, all[i])) {
            site_hold(&scripted.fixture, all[i], &digest, false);
        }
    }
    assert_string_equal(scripted_holders(content).text, holders);
}

struct member_list scripted_holders(struct bytes content)
{
    const struct digest digest = scripted_digest(content);
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(scripted.fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    catalog_read_end(&txn);
    return scripted_list(blob.holders, blob.n_holders);
}

void scripted_write_file(struct bytes content)
{
    const struct digest digest = scripted_digest(content);

    assert_int_equal(blob_save(scripted.content.blobs, &digest, content, NULL), OK);
}

void scripted_file_path(struct bytes content, char path[256])
{
    const struct digest digest = scripted_digest(content);
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(&digest, hex);
    snprintf(path, 256, "%s/blobs/sha256/%.2s/%s", scripted.directory.path, hex, hex);
}

void scripted_damage_file(struct bytes content, size_t offset)
{
    const uint8_t wrong = (uint8_t)~content.data[offset];
    char path[256];
    int fd;

    scripted_file_path(content, path);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, &wrong, 1, (off_t)offset), 1);
    assert_int_equal(close(fd), 0);
}

bool scripted_has_good_file(struct bytes content)
{
    const struct digest digest = scripted_digest(content);

    return blob_verify(scripted.content.blobs, &digest, NULL) == OK;
}

size_t scripted_count_descriptors(void)
{
    return test_directory_count("/proc/self", "fd");
}
