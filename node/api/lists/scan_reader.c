#include "node/api/lists/scan_reader.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/api/lists/scan_index.h"
#include "node/api/operation.h"
#include "node/content/background_read.h"
#include "node/content/memory_claim.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* All readers of a node together keep KEPT_MAX bytes of open reports without a claim. One that
 * needs more waits for a claim of its own, and holds it until it forgets its answers. */
constexpr size_t KEPT_MAX = 24 * 1024 * 1024;
constexpr size_t CLAIMED_MAX = 288 * 1024 * 1024;
/* Each blob of a member that hangs takes a timeout. After this time, a request loads no more. */
constexpr unsigned PATIENCE_MS = 20000;
constexpr unsigned KEY_MAX = DIGEST_TEXT_MAX + sizeof(struct scan_query) + 16;
/* The largest blob that a view on a background thread reads without a claim of memory. */
constexpr size_t AT_ONCE_MAX = 1024 * 1024;
/* The JSON values in a blob of the former form, which is opened as a tree. */
constexpr size_t FORMER_VALUES = 1000000;
/* Blobs that are read ahead are opened in the view, which may run on the loop, so they must be
 * small. In bytes. */
constexpr size_t AHEAD_BLOB_MAX = 256 * 1024;
constexpr size_t AHEAD_MAX = 4 * 1024 * 1024;
constexpr unsigned AHEAD_FINDINGS = 1000; /* A report with more is not expected to be that small. */
constexpr unsigned AHEAD_MS = 50; /* After this time, the others are left out: a member may hang. */
constexpr unsigned AHEAD_LANES = 2; /* Concurrent reads. */

struct question {
    struct digest digest;
    bool is_former;
    struct buffer text; /* Empty: the report is a blob. */
    bool is_whole;      /* Otherwise, it asks for what the query selects. */
    struct scan_query query;
};

struct lane {
    struct background_read read;
    struct task pause;
    const char *key; /* In expected. */
    json_t *text;
};

struct read_ahead {
    json_t *expected; /* The digests that are still to be read, as keys. */
    void *next;       /* An iterator of expected. */
    json_t *texts;    /* By digest. */
    size_t size;      /* The total size of the texts, in bytes. */
    uint64_t deadline_ms;
    struct background_job local;    /* Reads those that this node has. */
    struct lane lanes[AHEAD_LANES]; /* Read the others. */
    unsigned n_busy;
};

struct scan_reader {
    struct scan_source source;
    struct worker *worker;
    const struct exchange *exchange; /* NULL if it reads for the node itself. */
    uint64_t deadline_ms;
    json_t *answers; /* By key_of(), an index into reports; null: it could not be read. */
    struct scan_report **reports;
    size_t n_reports, reports_room;
    size_t kept; /* Its share of kept_bytes. */
    struct memory_claim claim;
    size_t claimed;   /* The bytes of the claim that are in use. */
    bool needs_claim; /* The last blob was not kept, because the reader had no room. */
    /* The open questions, at most one for each blob, since the index may then answer the others. */
    struct question *questions;
    size_t n_questions, next;
    json_t *asked; /* Their digests, as keys. */
    struct read_ahead ahead;
    /* The question that is being answered. */
    struct background_read read;
    struct scan_report *answer;
    struct task pause;
    void (*cb)(void *data);
    void *data;
};

static atomic_size_t kept_bytes;

/* --- questions -------------------------------------------------------------------------------- */

/* query NULL: the whole report. */
static void key_of(const struct digest *digest, const struct scan_query *query, char key[KEY_MAX])
{
    digest_format(digest, key);
    if (query != NULL) {
        snprintf(key + strlen(key), KEY_MAX - DIGEST_TEXT_MAX, " %d%d %s\n%s",
                 (int)query->is_for_installed, (int)query->is_part, query->id, query->package);
    }
}

/* Returns false if there is no room for that many bytes. */
static bool reserve(struct scan_reader *reader, size_t size)
{
    if (reader->read.is_claimed) {
        bool fits = reader->claimed + size <= CLAIMED_MAX;

        reader->claimed += fits ? size : 0;
        return fits;
    }
    if (atomic_fetch_add(&kept_bytes, size) + size > KEPT_MAX) {
        atomic_fetch_sub(&kept_bytes, size);
        return false;
    }
    reader->kept += size;
    return true;
}

static void drop_answers(struct scan_reader *reader)
{
    while (reader->n_reports > 0) {
        scan_report_close(reader->reports[--reader->n_reports]);
    }
    json_object_clear(reader->answers);
    atomic_fetch_sub(&kept_bytes, reader->kept);
    memory_claim_end(&reader->claim);
    reader->kept = reader->claimed = 0;
    reader->read.is_claimed = false;
}

/* Sets *out to the answer, or to NULL if the text is unreadable. Returns false if the reader has no
 * room for it. */
static bool answer_from(struct scan_reader *reader, const struct digest *digest, struct bytes text,
                        const struct scan_query *query, struct scan_report **out)
{
    struct scan_report *report = scan_report_open(text);

    *out = report;
    if (report == NULL) {
        return true;
    }
    if (query != NULL) {
        scan_index_add(digest, report);
        *out = scan_query_select(query, report);
        scan_report_close(report);
    }
    if (!reserve(reader, (*out)->size)) {
        scan_report_close(*out);
        *out = NULL;
        return false;
    }
    return true;
}

/* The reader takes the answer, which may be NULL. */
static void keep_answer(struct scan_reader *reader, const char *key, struct scan_report *answer)
{
    /* A query need not be UTF-8. */
    json_object_set_new_nocheck(reader->answers, key,
                                answer != NULL ? json_integer((json_int_t)reader->n_reports)
                                               : json_null());
    if (answer != NULL) {
        reader->reports = array_grow(reader->reports, reader->n_reports, &reader->reports_room,
                                     sizeof(struct scan_report *));
        reader->reports[reader->n_reports++] = answer;
    }
}

/* Handing a report to a thread and running the view again takes longer than opening a usual one.
 * Returns false if it needs a load. */
static bool answer_at_once(struct scan_reader *reader, const struct scan_stored *stored,
                           const struct scan_query *query, struct scan_report **out)
{
    char blob[DIGEST_TEXT_MAX];
    struct buffer local = {};
    struct bytes text;
    bool is_answered;

    digest_format(&stored->digest, blob);
    text = stored->text.size > 0 ? stored->text : json_member_bytes(reader->ahead.texts, blob);
    if (!background_is_this_thread()) {
        text = stored->is_former ? BYTES_NONE : text; /* That form is slow to open. */
    } else if (text.size == 0 && json_object_get(reader->asked, blob) == NULL &&
               background_read_local(reader->worker, &stored->digest, AT_ONCE_MAX, &local)) {
        text = buffer_view(&local);
    }
    is_answered = text.size > 0 && answer_from(reader, &stored->digest, text, query, out);
    buffer_release(&local);
    return is_answered;
}

static void add_question(struct scan_reader *reader, const struct scan_stored *stored,
                         const struct scan_query *query)
{
    char blob[DIGEST_TEXT_MAX];
    struct question *question;

    digest_format(&stored->digest, blob);
    if (json_object_get(reader->asked, blob) != NULL) {
        return;
    }
    json_object_set_new(reader->asked, blob, json_true());
    reader->questions =
        memory_resize_array(reader->questions, reader->n_questions + 1, sizeof *question);
    question = &reader->questions[reader->n_questions++];
    *question = (struct question){.digest = stored->digest,
                                  .is_former = stored->is_former,
                                  .is_whole = query == NULL,
                                  .query = query != NULL ? *query : (struct scan_query){}};
    buffer_init(&question->text, SCAN_REPORT_MAX);
    buffer_append(&question->text, stored->text);
}

/* query NULL: the whole report. The answer is borrowed from the reader. */
static const struct scan_report *ask(struct scan_reader *reader, const struct scan_stored *stored,
                                     const struct scan_query *query)
{
    struct scan_report *answer = NULL;
    const json_t *known;
    char key[KEY_MAX];

    key_of(&stored->digest, query, key);
    known = json_object_get(reader->answers, key);
    if (known != NULL) {
        return json_is_null(known) ? NULL : reader->reports[json_integer_value(known)];
    }
    if (answer_at_once(reader, stored, query, &answer)) {
        keep_answer(reader, key, answer);
    } else {
        add_question(reader, stored, query);
    }
    return answer;
}

const struct scan_report *scan_reader_select(struct scan_reader *reader,
                                             const struct scan_stored *stored,
                                             const struct scan_query *query)
{
    static const struct scan_report nothing;

    return scan_index_find(&stored->digest, query) == SCAN_ABSENT ? &nothing
                                                                  : ask(reader, stored, query);
}

static const struct scan_report *source_report(struct scan_source *source,
                                               const struct scan_stored *stored)
{
    return ask(container_of(source, struct scan_reader, source), stored, NULL);
}

static enum scan_presence source_find(struct scan_source *source, const struct scan_stored *stored,
                                      const struct scan_query *query)
{
    enum scan_presence presence = scan_index_find(&stored->digest, query);
    const struct scan_report *found;

    if (presence != SCAN_UNKNOWN) {
        return presence;
    }
    found = ask(container_of(source, struct scan_reader, source), stored, query);
    if (found != NULL && found->n_findings > 0) {
        return SCAN_PRESENT;
    }
    return found == NULL || found->is_partial ? SCAN_UNKNOWN : SCAN_ABSENT;
}

bool scan_reader_lacks(const struct scan_reader *reader)
{
    return reader->n_questions > 0;
}

bool scan_reader_has_all(const struct scan_reader *reader)
{
    const char *key;
    json_t *answer;

    json_object_foreach(reader->answers, key, answer)
    {
        if (json_is_null(answer)) {
            return false;
        }
    }
    return !scan_reader_lacks(reader);
}

/* --- answers ---------------------------------------------------------------------------------- */

static void load_next(struct scan_reader *reader);

static const struct scan_query *query_of(const struct question *question)
{
    return question->is_whole ? NULL : &question->query;
}

static void open_run(struct background_read *read, struct buffer *content)
{
    struct scan_reader *reader = read->data;
    const struct question *question = &reader->questions[reader->next];

    reader->needs_claim = !answer_from(reader, &question->digest, buffer_view(content),
                                       query_of(question), &reader->answer) &&
                          !reader->read.is_claimed;
}

static void end_question(struct scan_reader *reader)
{
    struct question *question = &reader->questions[reader->next++];
    char key[KEY_MAX];

    key_of(&question->digest, query_of(question), key);
    keep_answer(reader, key, reader->answer);
    reader->answer = NULL;
    buffer_release(&question->text);
}

static void claimed_cb(void *data)
{
    struct scan_reader *reader = data;

    reader->read.is_claimed = true;
    reader->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    load_next(reader);
}

static void opened_cb(struct background_read *read, enum error error)
{
    struct scan_reader *reader = read->data;

    (void)error; /* The answer is then NULL. */
    if (reader->needs_claim) {
        reader->needs_claim = false;
        memory_claim_start(reader->worker, &reader->claim, read->client, CLAIMED_MAX, claimed_cb,
                           reader);
        return;
    }
    end_question(reader);
    load_next(reader);
}

static void paused_cb(struct task *task)
{
    load_next(container_of(task, struct scan_reader, pause));
}

/* Continue in a later turn of the loop. */
static void take_pause(struct scan_reader *reader)
{
    reader->pause.run = paused_cb;
    mailbox_post(&reader->worker->mailbox, &reader->pause);
}

static bool has_given_up(const struct scan_reader *reader)
{
    return clock_monotonic_ms() > reader->deadline_ms ||
           (reader->exchange != NULL && exchange_is_gone(reader->exchange));
}

static void start_read(struct scan_reader *reader, const struct question *question)
{
    struct buffer text;

    reader->read.n_values = question->is_former ? FORMER_VALUES : 0;
    if (question->text.size == 0) {
        background_read_start(reader->worker, &reader->read, &question->digest, SCAN_REPORT_MAX);
        return;
    }
    buffer_init(&text, SCAN_REPORT_MAX); /* A copy, since a claim makes the read start again. */
    buffer_append(&text, buffer_view(&question->text));
    background_read_text(reader->worker, &reader->read, &text);
    buffer_release(&text);
}

static void load_next(struct scan_reader *reader)
{
    while (reader->next < reader->n_questions && has_given_up(reader)) {
        end_question(reader);
    }
    if (reader->next < reader->n_questions) {
        start_read(reader, &reader->questions[reader->next]);
        return;
    }
    reader->next = reader->n_questions = 0;
    json_object_clear(reader->asked);
    reader->cb(reader->data);
}

/* --- reading ahead ---------------------------------------------------------------------------- */

struct hint {
    struct read_ahead *ahead;
    size_t n_worst;
};

static void expect_report(void *data, const struct image_report *report)
{
    const struct hint *hint = data;
    char key[DIGEST_TEXT_MAX];
    size_t n_wanted = 0, n = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        n += scan_summary_total(report->summary, i);
        n_wanted = hint->n_worst == 0 || i < hint->n_worst ? n : n_wanted;
    }
    if (report->has_findings && report->stored.text.size == 0 && n_wanted > 0 &&
        n <= AHEAD_FINDINGS) {
        digest_format(&report->stored.digest, key);
        json_object_set_new(hint->ahead->expected, key, json_true());
    }
}

void scan_reader_expect(struct scan_reader *reader, struct image_scan *scan,
                        const struct digest *root, size_t n_worst)
{
    json_object_clear(reader->ahead.texts);
    reader->ahead.size = 0;
    (void)image_scan_visit(scan, root, expect_report, &(struct hint){&reader->ahead, n_worst});
}

static void read_next(struct lane *lane);

static void lane_cb(struct task *task)
{
    read_next(container_of(task, struct lane, pause));
}

static void take_text(struct background_read *read, struct buffer *content)
{
    container_of(read, struct lane, read)->text =
        json_stringn_nocheck(buffer_string(content), content->size);
}

/* A failure is not noted: the blob is loaded again if somebody asks for it. */
static void read_cb(struct background_read *read, enum error error)
{
    struct lane *lane = container_of(read, struct lane, read);
    struct scan_reader *reader = read->data;
    size_t size = json_string_length(lane->text);

    if (error == OK && reader->ahead.size + size <= AHEAD_MAX) {
        reader->ahead.size += size;
        json_object_set(reader->ahead.texts, lane->key, lane->text);
    }
    json_decref(lane->text);
    lane->text = NULL;
    read_next(lane);
}

static void read_next(struct lane *lane)
{
    struct scan_reader *reader = lane->read.data;
    struct read_ahead *ahead = &reader->ahead;
    struct digest blob;

    if (ahead->next != NULL && clock_monotonic_ms() <= ahead->deadline_ms) {
        lane->key = json_object_iter_key(ahead->next);
        ahead->next = json_object_iter_next(ahead->expected, ahead->next);
        CHECK(digest_parse(bytes_of_string(lane->key), &blob) == OK);
        background_read_start(reader->worker, &lane->read, &blob, AHEAD_BLOB_MAX);
    } else if (--ahead->n_busy == 0) {
        json_object_clear(ahead->expected);
        load_next(reader);
    }
}

/* One job reads them all, because handing each to a thread takes longer than reading it. */
static void read_local(struct background_job *job)
{
    struct scan_reader *reader = container_of(job, struct scan_reader, ahead.local);
    struct read_ahead *ahead = &reader->ahead;
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe(ahead->expected, next, key, value)
    {
        struct buffer text = {};
        struct digest blob;

        if (ahead->size + AHEAD_BLOB_MAX > AHEAD_MAX || clock_monotonic_ms() > ahead->deadline_ms) {
            break;
        }
        CHECK(digest_parse(bytes_of_string(key), &blob) == OK);
        if (background_read_local(reader->worker, &blob, AHEAD_BLOB_MAX, &text)) {
            ahead->size += text.size;
            json_object_set_new(ahead->texts, key,
                                json_stringn_nocheck(buffer_string(&text), text.size));
            json_object_del(ahead->expected, key);
        }
        buffer_release(&text);
    }
}

static void local_cb(struct background_job *job)
{
    struct scan_reader *reader = container_of(job, struct scan_reader, ahead.local);
    struct read_ahead *ahead = &reader->ahead;

    ahead->next = json_object_iter(ahead->expected);
    ahead->n_busy = AHEAD_LANES;
    for (size_t i = 0; i < AHEAD_LANES; i++) {
        ahead->lanes[i] = (struct lane){.read = {.data = reader,
                                                 .client = reader->read.client,
                                                 .is_claimed = reader->read.is_claimed,
                                                 .growth = 2,
                                                 .run = take_text,
                                                 .done = read_cb},
                                        .pause.run = lane_cb};
        mailbox_post(&reader->worker->mailbox, &ahead->lanes[i].pause);
    }
}

void scan_reader_load(struct scan_reader *reader, void (*cb)(void *data), void *data)
{
    struct read_ahead *ahead = &reader->ahead;
    bool is_taken;

    reader->cb = cb;
    reader->data = data;
    if (json_object_size(ahead->expected) == 0) {
        take_pause(reader);
        return;
    }
    ahead->deadline_ms = clock_monotonic_ms() + AHEAD_MS;
    ahead->local = (struct background_job){
        .client = reader->read.client, .is_required = true, .run = read_local, .done = local_cb};
    is_taken = background_start(&reader->worker->mailbox, &ahead->local);
    CHECK(is_taken);
}

/* --- the reader ------------------------------------------------------------------------------- */

struct scan_reader *scan_reader_open(struct worker *worker)
{
    struct scan_reader *reader = memory_zero(sizeof *reader);

    reader->source = (struct scan_source){source_report, source_find};
    reader->worker = worker;
    reader->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    reader->answers = json_object();
    reader->asked = json_object();
    reader->ahead.expected = json_object();
    reader->ahead.texts = json_object();
    /* A refused read would look like a result that no node can provide. */
    reader->read = (struct background_read){.data = reader,
                                            .client = BACKGROUND_NODE,
                                            .is_required = true,
                                            .growth = SCAN_REPORT_GROWTH,
                                            .run = open_run,
                                            .done = opened_cb};
    return reader;
}

void scan_reader_serve(struct scan_reader *reader, const struct exchange *exchange)
{
    reader->exchange = exchange;
    reader->read.client = exchange_background_client(exchange);
}

void scan_reader_forget(struct scan_reader *reader)
{
    PRE(!scan_reader_lacks(reader));
    drop_answers(reader);
    reader->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
}

void scan_reader_close(struct scan_reader *reader)
{
    if (reader != NULL) {
        drop_answers(reader);
        json_decref(reader->answers);
        json_decref(reader->asked);
        json_decref(reader->ahead.expected);
        json_decref(reader->ahead.texts);
        for (size_t i = reader->next; i < reader->n_questions; i++) {
            buffer_release(&reader->questions[i].text);
        }
        free(reader->questions);
        free(reader->reports);
        free(reader);
    }
}

struct scan_source *scan_reader_source(struct scan_reader *reader)
{
    return &reader->source;
}

static void resume_cb(void *call)
{
    api_resume_view(call);
}

void scan_reader_wait(struct api_call *call)
{
    struct scan_reader *reader = *(struct scan_reader **)call->state;

    scan_reader_serve(reader, call->exchange);
    scan_reader_load(reader, resume_cb, call);
}
