#include "node/bucket/trial.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/bucket/owner.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TRIES   2 /* Somebody waits. */
#define CONTENT "A test of Caisson. This object can be deleted.\n"

/* A test takes the steps from STEP_WRONG_MD5 on in this order. */
enum step {
    STEP_READ_OWNER,
    STEP_WRITE_OWNER,
    STEP_ONLY_LIST,
    STEP_WRONG_MD5,
    STEP_PUT,
    STEP_GET,
    STEP_LIST,
    STEP_BEGIN,
    STEP_ABORT,
    STEP_DELETE,
    STEP_VERSIONING,
    STEP_LIFECYCLE,
    STEP_END
};

static const struct {
    enum s3_operation operation;
    const char *what;
} steps[] = {
    [STEP_READ_OWNER] = {S3_GET, "read " OWNER_FILE},
    [STEP_WRITE_OWNER] = {S3_PUT, "write " OWNER_FILE},
    [STEP_ONLY_LIST] = {S3_LIST, "list objects"},
    [STEP_WRONG_MD5] = {S3_PUT, "write an object"},
    [STEP_PUT] = {S3_PUT, "write an object"},
    [STEP_GET] = {S3_GET, "read an object"},
    [STEP_LIST] = {S3_LIST, "list objects"},
    [STEP_BEGIN] = {S3_BEGIN, "begin a multipart upload"},
    [STEP_ABORT] = {S3_ABORT, "abort a multipart upload"},
    [STEP_DELETE] = {S3_DELETE, "delete an object"},
    [STEP_VERSIONING] = {S3_VERSIONING, "ask about versions"},
    [STEP_LIFECYCLE] = {S3_LIFECYCLE, "ask about lifecycle rules"},
};

struct trial {
    struct worker *worker;
    enum trial_kind kind;
    bool is_read_only;
    struct s3 *s3;
    struct s3_request request;
    enum step step;
    struct buffer answer;
    char prefix[BUCKET_PREFIX_MAX + 2]; /* Empty, or with its '/'. */
    char key[OBJECT_KEY_MAX], owner_key[OBJECT_KEY_MAX];
    struct trial_outcome outcome;
    void (*cb)(void *data, const struct trial_outcome *outcome);
    void *data;
};

static void take_step(struct trial *trial, enum step step);

static void closed_cb(void *data)
{
    struct trial *trial = data;

    trial->cb(trial->data, &trial->outcome);
    buffer_release(&trial->answer);
    free(trial);
}

static const char *hint_of(enum s3_result result)
{
    return result == S3_WRONG_CLOCK    ? "; set this node's clock"
           : result == S3_WRONG_REGION ? "; check --region"
           : result == S3_BARE_404     ? "; check the bucket's name, --endpoint and --path-style"
                                       : "";
}

/* Keeps the first failure. Once the test's object may exist, the next step is to delete it. */
static enum step give_up(struct trial *trial, enum error error, const char *why)
{
    if (trial->outcome.error == OK) {
        trial->outcome.error = fail(&trial->outcome.why, error, "cannot %s: %.400s%s",
                                    steps[trial->step].what, why, hint_of(trial->request.result));
    }
    return trial->step >= STEP_WRONG_MD5 && trial->step < STEP_DELETE ? STEP_DELETE : STEP_END;
}

static enum step judge_owner(struct trial *trial, enum error error, const struct reason *why)
{
    enum bucket_owner *owner = &trial->outcome.owner;
    char cluster[OWNER_ID_SIZE];

    if (error != OK && trial->request.result != S3_NO_KEY) {
        return give_up(trial, error, why->text);
    }
    *owner = error != OK ? BUCKET_OWNER_MISSING
             : owner_parse(buffer_view(&trial->answer), cluster) == OK &&
                     strcmp(cluster, trial->worker->self->cluster) == 0
                 ? BUCKET_OWNER_SELF
                 : BUCKET_OWNER_OTHER;
    if (trial->kind == TRIAL_TEST) {
        return trial->is_read_only || *owner == BUCKET_OWNER_OTHER ? STEP_ONLY_LIST
                                                                   : STEP_WRONG_MD5;
    }
    return trial->kind == TRIAL_SEIZE || (*owner == BUCKET_OWNER_MISSING && !trial->is_read_only)
               ? STEP_WRITE_OWNER
               : STEP_END;
}

/* Returns the next step. */
static enum step judge(struct trial *trial, enum error error, const struct reason *why)
{
    const struct s3_request *request = &trial->request;
    enum step step = trial->step;

    if (step == STEP_READ_OWNER) {
        return judge_owner(trial, error, why);
    }
    if (step == STEP_VERSIONING || step == STEP_LIFECYCLE) { /* Nodes need no right to ask. */
        *(step == STEP_VERSIONING ? &trial->outcome.keeps_versions
                                  : &trial->outcome.has_lifecycle) = error == OK && request->is_set;
        return step + 1;
    }
    if (step == STEP_WRONG_MD5 && error == OK) {
        return give_up(trial, ERROR_PEER,
                       "the bucket ignores Content-MD5, so it would store damaged content");
    }
    if (error != OK && (step != STEP_WRONG_MD5 || request->result != S3_WRONG_MD5)) {
        return give_up(trial, error, why->text);
    }
    if (step == STEP_GET && !bytes_equal_string(buffer_view(&trial->answer), CONTENT)) {
        return give_up(trial, ERROR_PEER, "the bucket returns other bytes than it was given");
    }
    trial->outcome.has_written |= steps[step].operation == S3_PUT;
    return step < STEP_WRONG_MD5 || trial->outcome.error != OK ? STEP_END : step + 1;
}

static void piece_cb(struct s3_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct trial, request)->answer, piece);
}

static void done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct trial *trial = container_of(request, struct trial, request);
    enum step next = judge(trial, error, why);

    if (next == STEP_END) {
        s3_close(trial->s3, closed_cb, trial);
    } else {
        take_step(trial, next);
    }
}

static void take_step(struct trial *trial, enum step step)
{
    static const struct s3_events events = {.piece = piece_cb, .done = done_cb};
    static const uint8_t wrong_md5[S3_MD5_SIZE] = {1};
    struct s3_ask ask = {.operation = steps[step].operation,
                         .key = step <= STEP_WRITE_OWNER ? trial->owner_key
                                : step == STEP_LIFECYCLE ? trial->prefix
                                                         : trial->key,
                         .md5 = step == STEP_WRONG_MD5 ? wrong_md5 : NULL,
                         .upload = step == STEP_ABORT ? trial->request.upload : NULL,
                         .tries = TRIES};

    trial->step = step;
    buffer_clear(&trial->answer);
    if (step == STEP_WRITE_OWNER) {
        owner_format(trial->worker->self->cluster, &trial->answer);
        ask.body = buffer_view(&trial->answer);
    } else if (ask.operation == S3_PUT) {
        ask.body = BYTES_LITERAL(CONTENT);
    }
    s3_send(trial->s3, &trial->request, &ask, &events);
}

void trial_start(struct worker *worker, const struct bucket_record *record, enum trial_kind kind,
                 void (*cb)(void *data, const struct trial_outcome *outcome), void *data)
{
    struct trial *trial = memory_zero(sizeof *trial);
    char unique[17];

    trial->worker = worker;
    trial->kind = kind;
    trial->is_read_only = record->is_read_only;
    trial->cb = cb;
    trial->data = data;
    random_hex(unique, 8);
    snprintf(trial->prefix, sizeof trial->prefix, BYTES_FMT "%s", BYTES_ARG(record->prefix),
             record->prefix.size > 0 ? "/" : "");
    snprintf(trial->key, sizeof trial->key, "%stest/%s", trial->prefix, unique);
    snprintf(trial->owner_key, sizeof trial->owner_key, "%s" OWNER_FILE, trial->prefix);
    buffer_init(&trial->answer, OWNER_FILE_MAX);
    trial->s3 = bucket_client_open(worker, record);
    take_step(trial, STEP_READ_OWNER);
}
