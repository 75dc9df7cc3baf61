#include "node/api/lists/scan_reader.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/api/lists/scan_index.h"
#include "node/api/lists/scan_parse.h"
#include "node/api/operation.h"
#include "node/content/background_read.h"
#include "node/content/memory_claim.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "promotion/evidence/scan_blobs.h"
#include "promotion/evidence/severity.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/scans/scans.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

/* Parsed findings take several times the size of their blob. All readers of a node together keep
 * KEPT_MAX bytes of them without a claim. One that needs more waits for a claim of its own, and
 * holds it until it forgets its answers. */
constexpr size_t KEPT_MAX = 24 * 1024 * 1024;
constexpr size_t CLAIMED_MAX = 288 * 1024 * 1024;
/* Each blob of a member that hangs takes a timeout. After this time, a request loads no more. */
constexpr unsigned PATIENCE_MS = 20000;
constexpr unsigned KEY_MAX = DIGEST_TEXT_MAX + 2 * SCAN_QUERY_MAX + 16;
/* Blobs that are read ahead are parsed in the view, which may run on the loop, so they must be
 * small. In bytes. */
constexpr size_t AHEAD_BLOB_MAX = 64 * 1024;
constexpr size_t AHEAD_MAX = 1024 * 1024;
constexpr unsigned AHEAD_FINDINGS = 1000; /* A result with more is not expected to be that small. */
constexpr unsigned AHEAD_MS = 50; /* After this time, the others are left out: a member may hang. */
constexpr unsigned AHEAD_LANES = 2; /* Concurrent reads. */

enum part { PART_ALL, PART_MATCHES, PART_INSTALLED };

struct question {
    struct digest blob;
    enum part part;
    struct scan_query query; /* Empty for PART_ALL. */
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
    json_t *answers; /* By key_of(); null: the blob could not be read. */
    size_t kept;     /* Its share of kept_bytes. */
    struct memory_claim claim;
    size_t claimed;   /* The bytes of the claim that are in use. */
    bool needs_claim; /* The last blob was not parsed, because the reader had no room. */
    /* The open questions, at most one for each blob, since the index may then answer the others. */
    struct question *questions;
    size_t n_questions, next;
    json_t *asked; /* Their digests, as keys. */
    struct read_ahead ahead;
    /* The question that is being answered. */
    struct background_read read;
    json_t *answer;
    struct task pause;
    void (*cb)(void *data);
    void *data;
};

static atomic_size_t kept_bytes;

/* --- questions -------------------------------------------------------------------------------- */

static void key_of(const struct question *question, char key[KEY_MAX])
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&question->blob, digest);
    snprintf(key, KEY_MAX, "%s %d%d%d %s\n%s", digest, (int)question->part,
             (int)question->query.is_for_installed, (int)question->query.is_part,
             question->query.id, question->query.package);
}

/* Returns false if there is no room for the tree of the text. */
static bool reserve(struct scan_reader *reader, struct bytes text)
{
    size_t size = json_tree_size(text);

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
    json_object_clear(reader->answers);
    atomic_fetch_sub(&kept_bytes, reader->kept);
    memory_claim_end(&reader->claim);
    reader->kept = reader->claimed = 0;
    reader->read.is_claimed = false;
}

static json_t *matches_in(struct bytes text, const struct scan_query *query)
{
    json_t *details, *list = json_array();

    if (!scan_query_may_match(query, text) && !scan_text_is_truncated(text)) {
        return list;
    }
    details = scan_parse(text);
    if (details == NULL || !scan_query_match(query, details, list)) {
        json_decref(list);
        list = NULL;
    }
    json_decref(details);
    return list;
}

static json_t *installed_in(struct bytes text, const struct scan_query *query)
{
    json_t *list = json_array();

    scan_query_match_installed(query, text, list);
    return list;
}

/* NULL: the text is unreadable. */
static json_t *answer_from(struct bytes text, const struct question *question)
{
    return question->part == PART_MATCHES     ? matches_in(text, &question->query)
           : question->part == PART_INSTALLED ? installed_in(text, &question->query)
                                              : scan_parse(text);
}

/* The answer is borrowed from the reader. */
static json_t *ask(struct scan_reader *reader, const struct question *question)
{
    char key[KEY_MAX], blob[DIGEST_TEXT_MAX];
    struct bytes text;
    json_t *answer;

    key_of(question, key);
    answer = json_object_get(reader->answers, key);
    digest_format(&question->blob, blob);
    text = json_member_bytes(reader->ahead.texts, blob);
    if (answer == NULL && text.size > 0 && (question->part != PART_ALL || reserve(reader, text))) {
        answer = answer_from(text, question);
        json_object_set_new_nocheck(reader->answers, key, answer != NULL ? answer : json_null());
    } else if (answer == NULL && json_object_get(reader->asked, blob) == NULL) {
        json_object_set_new(reader->asked, blob, json_true());
        reader->questions =
            memory_resize_array(reader->questions, reader->n_questions + 1, sizeof *question);
        reader->questions[reader->n_questions++] = *question;
    }
    return json_is_null(answer) ? NULL : answer;
}

static json_t *search_blob(struct scan_reader *reader, const struct digest *blob, enum part part,
                           const struct scan_query *query)
{
    return scan_index_find(blob, query) == SCAN_ABSENT
               ? json_array()
               : json_incref(ask(reader, &(struct question){*blob, part, *query}));
}

json_t *scan_reader_matches(struct scan_reader *reader, const struct kept_result *result,
                            const struct scan_query *query)
{
    return result->findings.algorithm == 0
               ? matches_in(result->details, query)
               : search_blob(reader, &result->findings, PART_MATCHES, query);
}

json_t *scan_reader_installed(struct scan_reader *reader, const struct kept_result *result,
                              const struct scan_query *query)
{
    return result->names.algorithm == 0
               ? installed_in(result->installed, query)
               : search_blob(reader, &result->names, PART_INSTALLED, query);
}

static const json_t *source_findings(struct scan_source *source, const struct digest *blob)
{
    return ask(container_of(source, struct scan_reader, source),
               &(struct question){.blob = *blob, .part = PART_ALL});
}

static enum scan_presence source_find(struct scan_source *source, const struct digest *blob,
                                      const struct scan_query *query)
{
    enum scan_presence presence = scan_index_find(blob, query);
    const json_t *list;

    if (presence != SCAN_UNKNOWN) {
        return presence;
    }
    list = ask(container_of(source, struct scan_reader, source),
               &(struct question){*blob, PART_MATCHES, *query});
    return list == NULL ? SCAN_UNKNOWN : json_array_size(list) > 0 ? SCAN_PRESENT : SCAN_ABSENT;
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

static void parse_run(struct background_read *read, struct buffer *content)
{
    struct scan_reader *reader = read->data;
    const struct question *question = &reader->questions[reader->next];
    struct bytes text = buffer_view(content);

    if (question->part != PART_ALL || reserve(reader, text)) {
        scan_index_add(&question->blob, text);
        reader->answer = answer_from(text, question);
    } else {
        reader->needs_claim = !reader->read.is_claimed;
    }
}

static void keep_answer(struct scan_reader *reader)
{
    char key[KEY_MAX];

    key_of(&reader->questions[reader->next++], key);
    /* A query need not be UTF-8. */
    json_object_set_new_nocheck(reader->answers, key,
                                reader->answer != NULL ? reader->answer : json_null());
    reader->answer = NULL;
}

static void claimed_cb(void *data)
{
    struct scan_reader *reader = data;

    reader->read.is_claimed = true;
    reader->deadline_ms = clock_monotonic_ms() + PATIENCE_MS;
    load_next(reader);
}

static void parsed_cb(struct background_read *read, enum error error)
{
    struct scan_reader *reader = read->data;

    (void)error; /* The answer is then NULL. */
    if (reader->needs_claim) {
        reader->needs_claim = false;
        memory_claim_start(reader->worker, &reader->claim, read->client, CLAIMED_MAX, claimed_cb,
                           reader);
        return;
    }
    keep_answer(reader);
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

static void load_next(struct scan_reader *reader)
{
    while (reader->next < reader->n_questions && has_given_up(reader)) {
        keep_answer(reader);
    }
    if (reader->next < reader->n_questions) {
        background_read_start(reader->worker, &reader->read, &reader->questions[reader->next].blob,
                              SCAN_BLOB_MAX);
        return;
    }
    reader->next = reader->n_questions = 0;
    json_object_clear(reader->asked);
    reader->cb(reader->data);
}

/* --- reading ahead ---------------------------------------------------------------------------- */

struct hint {
    struct read_ahead *ahead;
    struct catalog_txn *txn;
    size_t n_worst;
};

static bool is_worth_reading(const struct kept_result *result, size_t n_worst)
{
    json_t *summary = scan_parse(result->details);
    size_t n_wanted = 0, n = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        n += scan_count(summary, i);
        n_wanted = i < n_worst ? n : n_wanted;
    }
    json_decref(summary);
    return n <= AHEAD_FINDINGS && (n_worst == 0 || n_wanted > 0);
}

static void expect_results(void *data, const struct image_manifest *manifest)
{
    const struct hint *hint = data;
    char key[DIGEST_TEXT_MAX];
    struct scan_record row;

    SCAN_FOR_EACH(row, hint->txn, manifest->digest)
    {
        if (row.has_result && row.result.findings.algorithm != 0 &&
            is_worth_reading(&row.result, hint->n_worst)) {
            digest_format(&row.result.findings, key);
            json_object_set_new(hint->ahead->expected, key, json_true());
        }
    }
}

void scan_reader_expect(struct scan_reader *reader, struct catalog_txn *txn,
                        struct bytes repository, const struct digest *root, size_t n_worst)
{
    json_object_clear(reader->ahead.texts);
    reader->ahead.size = 0;
    (void)image_walk(txn, repository, root, expect_results,
                     &(struct hint){&reader->ahead, txn, n_worst});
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

    reader->source = (struct scan_source){source_findings, source_find};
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
                                            .growth = 1,
                                            .n_values = SCAN_BLOB_VALUES,
                                            .run = parse_run,
                                            .done = parsed_cb};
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
        free(reader->questions);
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
