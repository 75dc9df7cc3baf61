#include "node/bucket/trial.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/bucket/put.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Beside the layers, so that the same permissions and rules apply. No key in it can be taken for
 * that of a layer. */
#define TEST_FOLDER "blobs/test/"
constexpr int TRIES = 2; /* Somebody waits. */
constexpr uint64_t WHOLE_SIZE = 3 * 1024 * 1024;
constexpr uint64_t LEAST_PART_SIZE = 5 * 1024 * 1024; /* S3's limit for all parts but the last. */
/* A test's content is a sparse file, which takes no memory: zeros, and at the end a random mark.
 * The second half of the mark is the last part, so the mark is a range across two parts. */
constexpr unsigned MARK_SIZE = 32;

/* In the order in which they are taken; is_due() leaves some out. */
enum step {
    STEP_READ_OWNER,
    STEP_WRITE_OWNER,
    /* A test that writes. */
    STEP_WRONG_MD5,
    STEP_PUT,
    STEP_GET,
    STEP_LIST,
    STEP_BEGIN,
    STEP_FIRST_PART,
    STEP_LAST_PART,
    STEP_COMPLETE,
    STEP_HEAD,
    STEP_RANGE,
    STEP_BEGIN_AGAIN,
    STEP_UPLOADS,
    STEP_ABORT,
    STEP_DELETE_PARTED,
    STEP_DELETE,
    STEP_GET_DELETED,
    /* A test that only reads. */
    STEP_LIST_LAYERS,
    STEP_READ_LAYER,
    /* Both. */
    STEP_LIST_ADOPTED,
    STEP_READ_ADOPTED,
    STEP_DELETE_ADOPTED,
    STEP_VERSIONING,
    STEP_LIFECYCLE,
    STEP_LIFECYCLE_ADOPTED,
    STEP_END
};

enum key {
    KEY_OWNER,
    KEY_WHOLE,
    KEY_PARTED,
    KEY_TEST_FOLDER,
    KEY_PREFIX,
    KEY_LAYERS,
    KEY_ADOPTED_LAYERS,
    KEY_ADOPTED_TEST, /* It never exists. */
    KEY_LISTED,       /* A layer from the last list; "": none. */
    KEYS
};

static const struct {
    enum s3_operation operation;
    enum key key;
    const char *what;
} steps[] = {
    [STEP_READ_OWNER] = {S3_GET, KEY_OWNER, "read " OWNER_FILE},
    [STEP_WRITE_OWNER] = {S3_PUT, KEY_OWNER, "write " OWNER_FILE},
    [STEP_WRONG_MD5] = {S3_PUT, KEY_WHOLE, "write an object"},
    [STEP_PUT] = {S3_PUT, KEY_WHOLE, "write an object of 3 MiB"},
    [STEP_GET] = {S3_GET, KEY_WHOLE, "read an object"},
    [STEP_LIST] = {S3_LIST, KEY_WHOLE, "list objects"},
    [STEP_BEGIN] = {S3_BEGIN, KEY_PARTED, "begin a multipart upload"},
    [STEP_FIRST_PART] = {S3_PART, KEY_PARTED, "upload a large part"},
    [STEP_LAST_PART] = {S3_PART, KEY_PARTED, "upload a last part"},
    [STEP_COMPLETE] = {S3_COMPLETE, KEY_PARTED, "complete a multipart upload"},
    [STEP_HEAD] = {S3_HEAD, KEY_PARTED, "get the size of an object"},
    [STEP_RANGE] = {S3_GET, KEY_PARTED, "read a range of an object"},
    [STEP_BEGIN_AGAIN] = {S3_BEGIN, KEY_PARTED, "begin a multipart upload"},
    [STEP_UPLOADS] = {S3_UPLOADS, KEY_PARTED, "list multipart uploads"},
    [STEP_ABORT] = {S3_ABORT, KEY_PARTED, "abort a multipart upload"},
    [STEP_DELETE_PARTED] = {S3_DELETE, KEY_PARTED, "delete an object"},
    [STEP_DELETE] = {S3_DELETE, KEY_WHOLE, "delete an object"},
    [STEP_GET_DELETED] = {S3_GET, KEY_WHOLE, "confirm that an object was deleted"},
    [STEP_LIST_LAYERS] = {S3_LIST, KEY_LAYERS, "list objects"},
    [STEP_READ_LAYER] = {S3_GET, KEY_LISTED, "read a layer"},
    [STEP_LIST_ADOPTED] = {S3_LIST, KEY_ADOPTED_LAYERS, "list objects below --adopt-prefix"},
    [STEP_READ_ADOPTED] = {S3_GET, KEY_LISTED, "read a layer below --adopt-prefix"},
    [STEP_DELETE_ADOPTED] = {S3_DELETE, KEY_ADOPTED_TEST, "delete below --adopt-prefix"},
    [STEP_VERSIONING] = {S3_VERSIONING, KEY_PREFIX, "get the versioning status"},
    [STEP_LIFECYCLE] = {S3_LIFECYCLE, KEY_PREFIX, "get the lifecycle rules"},
    [STEP_LIFECYCLE_ADOPTED] = {S3_LIFECYCLE, KEY_ADOPTED_LAYERS, "get the lifecycle rules"},
};

struct trial {
    struct worker *worker;
    enum trial_kind kind;
    bool is_read_only, encrypts, adopts, deletes_adopted;
    struct s3 *s3;
    struct s3_request request;
    enum step step;
    char keys[KEYS][S3_KEY_MAX + 1];
    struct buffer owner_file;
    /* The content. */
    int fd; /* -1: not made yet. */
    uint64_t part_size, size;
    char mark[MARK_SIZE + 1];
    /* While the content is read back: the next byte's offset, and whether a byte was wrong. */
    uint64_t position;
    bool differs;
    /* What is to be cleaned up. */
    bool may_have_whole, may_have_parted;
    char upload[S3_UPLOAD_MAX + 1]; /* "": none is open. */
    struct s3_etag etags[2];
    struct trial_outcome outcome;
    void (*cb)(void *data, const struct trial_outcome *outcome);
    void *data;
};

/* --- judging answers -------------------------------------------------------------------------- */

static const char *hint_of(const struct trial *trial, const char *why)
{
    const struct s3_request *request = &trial->request;
    enum s3_operation operation = steps[trial->step].operation;

    if (request->status == 413) {
        return "; a proxy in front of the bucket must allow requests of 64 MiB";
    }
    /* Servers differ in the status and the code, such as KMS.NotFoundException or kms:KeyNotFound.
     */
    if ((operation == S3_PUT || operation == S3_BEGIN) && trial->encrypts &&
        request->status >= 400 && strcasestr(why, "kms") != NULL) {
        return "; check --kms-key, and that the key is enabled and these credentials may use it";
    }
    if (request->status == 403 && request->result == S3_REFUSED) {
        return operation == S3_PART ? "; with a KMS key, parts also need kms:Decrypt"
               : operation == S3_PUT && !trial->encrypts
                   ? "; allow s3:PutObject, or set --encryption if a policy requires it"
               : operation == S3_UPLOADS         ? "; allow s3:ListBucketMultipartUploads"
               : trial->step == STEP_GET_DELETED ? "; allow s3:ListBucket for the whole bucket"
                                                 : "";
    }
    return request->result == S3_WRONG_CLOCK    ? "; set this node's clock"
           : request->result == S3_WRONG_REGION ? "; check --region"
           : request->result == S3_BARE_404
               ? "; check the bucket's name, --endpoint and --path-style"
               : "";
}

/* Keeps the first failure. */
static void give_up(struct trial *trial, enum error error, const char *why)
{
    if (trial->outcome.error == OK) {
        trial->outcome.error = fail(&trial->outcome.why, error, "cannot %s: %.350s%s",
                                    steps[trial->step].what, why, hint_of(trial, why));
    }
}

static void expect(struct trial *trial, bool is_true, const char *otherwise)
{
    if (!is_true) {
        give_up(trial, ERROR_PEER, otherwise);
    }
}

static void note_unknown(struct trial *trial, enum trial_check check, const char *why)
{
    reason_set(&trial->outcome.checks[check].why_unknown, "%s", why);
}

static void take_owner(struct trial *trial)
{
    struct trial_outcome *outcome = &trial->outcome;

    outcome->owner = trial->request.result == S3_NO_KEY ? BUCKET_OWNER_MISSING
                     : owner_parse(buffer_view(&trial->owner_file), outcome->owner_id) == OK &&
                             strcmp(outcome->owner_id, trial->worker->self->cluster) == 0
                         ? BUCKET_OWNER_SELF
                         : BUCKET_OWNER_OTHER;
}

static bool lists_own_key(const struct trial *trial)
{
    for (size_t i = 0; i < trial->request.n_entries; i++) {
        if (strcmp(trial->request.entries[i].key, trial->keys[steps[trial->step].key]) == 0) {
            return true;
        }
    }
    return false;
}

static bool choose_layer(struct trial *trial)
{
    for (size_t i = 0; i < trial->request.n_entries; i++) {
        const struct s3_entry *entry = &trial->request.entries[i];

        if (entry->size > 0 && !entry->is_archived &&
            !bytes_starts_with(bytes_of_string(entry->key),
                               bytes_of_string(trial->keys[KEY_TEST_FOLDER]))) {
            snprintf(trial->keys[KEY_LISTED], sizeof trial->keys[0], "%s", entry->key);
            return true;
        }
    }
    return false;
}

/* A status of success is not enough: the answer must show that the request had its effect. */
static void take_success(struct trial *trial)
{
    const struct s3_request *request = &trial->request;
    struct trial_outcome *outcome = &trial->outcome;
    enum step step = trial->step;
    enum s3_operation operation = steps[step].operation;

    if (step == STEP_READ_OWNER) {
        take_owner(trial);
    } else if (step == STEP_WRONG_MD5) {
        expect(trial, false, "the bucket ignores Content-MD5, so it would store damaged content");
    } else if (operation == S3_PUT) {
        outcome->has_written = true;
        outcome->checks[TRIAL_LIFECYCLE].warns |= request->is_set;
        expect(trial, step != STEP_PUT || request->is_encrypted == trial->encrypts,
               "the bucket does not confirm the encryption, so it may ignore --encryption; to turn "
               "it off, use --unset encryption and --unset kms-key");
    } else if (step == STEP_GET || step == STEP_RANGE) {
        expect(trial, !trial->differs && trial->position == trial->size,
               "the bucket returns different bytes than were written");
    } else if ((step == STEP_LIST || step == STEP_UPLOADS) && !lists_own_key(trial)) {
        note_unknown(trial, TRIAL_LISTS,
                     step == STEP_LIST ? "a new object is not listed" : "an upload is not listed");
    } else if (operation == S3_BEGIN) {
        snprintf(trial->upload, sizeof trial->upload, "%s", request->upload);
    } else if (operation == S3_PART) {
        trial->etags[step == STEP_LAST_PART] = request->etag;
    } else if (step == STEP_COMPLETE) {
        trial->upload[0] = '\0';
    } else if (step == STEP_HEAD) {
        expect(trial, request->size == trial->size,
               "the size of the object does not match its parts");
    } else if (step == STEP_GET_DELETED) {
        expect(trial, false, "the bucket still returns it");
    } else if (step == STEP_LIST_LAYERS) {
        (void)choose_layer(trial);
    } else if (step == STEP_LIST_ADOPTED && !choose_layer(trial)) {
        note_unknown(trial, TRIAL_ADOPTED, "no readable layer of a registry is listed there");
    } else if (step >= STEP_VERSIONING) {
        outcome
            ->checks[step == STEP_VERSIONING  ? TRIAL_VERSIONING
                     : step == STEP_LIFECYCLE ? TRIAL_LIFECYCLE
                                              : TRIAL_ADOPTED]
            .warns |= request->is_set;
    }
}

static void take_failure(struct trial *trial, enum error error, const struct reason *why)
{
    enum s3_result result = trial->request.result;
    enum step step = trial->step;
    /* A layer may be collected between the list and the read. */
    bool may_be_missing = step == STEP_GET_DELETED || steps[step].key == KEY_LISTED;

    if (step == STEP_READ_OWNER && result == S3_NO_KEY) {
        take_owner(trial);
    } else if (step >= STEP_VERSIONING) {
        note_unknown(trial, step == STEP_VERSIONING ? TRIAL_VERSIONING : TRIAL_LIFECYCLE,
                     why->text);
    } else if (step == STEP_LIST_ADOPTED) {
        note_unknown(trial, TRIAL_ADOPTED, why->text);
    } else if (!(step == STEP_WRONG_MD5 && result == S3_WRONG_MD5) &&
               !(may_be_missing && result == S3_NO_KEY)) {
        give_up(trial, error, why->text);
    }
}

/* --- taking steps ----------------------------------------------------------------------------- */

static bool is_due(const struct trial *trial, enum step step)
{
    enum bucket_owner owner = trial->outcome.owner;
    bool writes = !trial->is_read_only && owner != BUCKET_OWNER_OTHER;

    if (trial->outcome.error != OK) { /* Only clean up. */
        return (step == STEP_ABORT && trial->upload[0] != '\0') ||
               (step == STEP_DELETE_PARTED && trial->may_have_parted) ||
               (step == STEP_DELETE && trial->may_have_whole);
    }
    if (trial->kind == TRIAL_CLAIM || trial->kind == TRIAL_SEIZE) {
        return step == STEP_WRITE_OWNER &&
               (trial->kind == TRIAL_SEIZE || (writes && owner == BUCKET_OWNER_MISSING));
    }
    if (step <= STEP_GET_DELETED) {
        return writes && step != STEP_WRITE_OWNER;
    }
    if (steps[step].key == KEY_LISTED) {
        return trial->keys[KEY_LISTED][0] != '\0';
    }
    return step == STEP_LIST_LAYERS      ? !writes
           : step == STEP_DELETE_ADOPTED ? writes && trial->adopts && trial->deletes_adopted
                                         : steps[step].key != KEY_ADOPTED_LAYERS || trial->adopts;
}

static void make_content(struct trial *trial)
{
    trial->fd = memfd_create("bucket-test", MFD_CLOEXEC);
    if (trial->fd < 0 ||
        pwrite(trial->fd, trial->mark, MARK_SIZE, (off_t)(trial->size - MARK_SIZE)) != MARK_SIZE) {
        trial->outcome.error = fail_errno(&trial->outcome.why, errno, "create the test content");
    }
}

static void piece_cb(struct s3_request *request, struct bytes piece)
{
    struct trial *trial = container_of(request, struct trial, request);
    uint64_t mark_at = trial->size - MARK_SIZE;

    if (trial->step == STEP_READ_OWNER) {
        buffer_append(&trial->owner_file, piece);
        return;
    }
    for (size_t i = 0; i < piece.size; i++, trial->position++) {
        uint64_t at = trial->position;

        trial->differs |= at >= trial->size ||
                          piece.data[i] != (at < mark_at ? 0 : (uint8_t)trial->mark[at - mark_at]);
    }
}

static void closed_cb(void *data)
{
    struct trial *trial = data;

    trial->cb(trial->data, &trial->outcome);
    if (trial->fd >= 0) {
        close(trial->fd);
    }
    buffer_release(&trial->owner_file);
    free(trial);
}

static void take_step(struct trial *trial, enum step step);

static void done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct trial *trial = container_of(request, struct trial, request);
    enum step next = trial->step + 1;

    if (error == OK) {
        take_success(trial);
    } else {
        take_failure(trial, error, why);
    }
    if (trial->step == STEP_READ_OWNER && is_due(trial, STEP_PUT)) {
        make_content(trial);
    }
    while (next < STEP_END && !is_due(trial, next)) {
        next++;
    }
    if (next == STEP_END) {
        s3_close(trial->s3, closed_cb, trial);
    } else {
        take_step(trial, next);
    }
}

/* Set what a step sends, or the range that it reads. */
static void add_content(struct trial *trial, struct s3_ask *ask)
{
    static const uint8_t wrong_md5[S3_MD5_SIZE] = {1};
    enum step step = trial->step;

    if (step == STEP_WRITE_OWNER) {
        buffer_clear(&trial->owner_file);
        owner_format(trial->worker->self->cluster, &trial->owner_file);
        ask->body = buffer_view(&trial->owner_file);
    } else if (step == STEP_WRONG_MD5) {
        ask->body = bytes_of_string(trial->mark);
        ask->md5 = wrong_md5;
    } else if (step == STEP_PUT || step == STEP_LAST_PART || step == STEP_RANGE) {
        ask->size = step == STEP_PUT ? WHOLE_SIZE : step == STEP_RANGE ? MARK_SIZE : MARK_SIZE / 2;
        ask->offset = trial->size - ask->size;
    } else if (step == STEP_FIRST_PART) {
        ask->size = trial->part_size;
    } else if (step == STEP_GET_DELETED || steps[step].key == KEY_LISTED) {
        ask->size = 1;
    }
    ask->is_file = step == STEP_PUT || ask->operation == S3_PART;
    trial->position = step == STEP_GET ? trial->size - WHOLE_SIZE : ask->offset;
    trial->differs = false;
}

static void take_step(struct trial *trial, enum step step)
{
    static const struct s3_events events = {.piece = piece_cb, .done = done_cb};
    struct s3_ask ask = {.operation = steps[step].operation,
                         .key = trial->keys[steps[step].key],
                         .fd = trial->fd,
                         .upload = trial->upload,
                         .part = step == STEP_LAST_PART ? 2 : 1,
                         .etags = trial->etags,
                         .n_etags = 2,
                         .tries = TRIES,
                         .is_urgent = true};

    trial->step = step;
    trial->may_have_whole |= step == STEP_WRONG_MD5;
    trial->may_have_parted |= step == STEP_COMPLETE;
    add_content(trial, &ask);
    s3_send(trial->s3, &trial->request, &ask, &events);
    trial->keys[KEY_LISTED][0] = '\0';
}

static void set_key(struct trial *trial, enum key key, struct bytes prefix, const char *path,
                    const char *name)
{
    snprintf(trial->keys[key], sizeof trial->keys[key], BYTES_FMT "%s%s%s", BYTES_ARG(prefix),
             prefix.size > 0 ? "/" : "", path, name);
}

void trial_start(struct worker *worker, const struct bucket_record *record, enum trial_kind kind,
                 void (*cb)(void *data, const struct trial_outcome *outcome), void *data)
{
    struct trial *trial = memory_zero(sizeof *trial);

    trial->worker = worker;
    trial->kind = kind;
    trial->is_read_only = record->is_read_only;
    trial->encrypts = record->encryption.size > 0;
    trial->adopts = record->adopt_prefix.size > 0 || record->has_adopted;
    trial->deletes_adopted = record->deletes_adopted;
    trial->fd = -1;
    trial->part_size = kind == TRIAL_TEST ? PUT_PART_SIZE : LEAST_PART_SIZE;
    trial->size = trial->part_size + MARK_SIZE / 2;
    trial->cb = cb;
    trial->data = data;
    random_hex(trial->mark, MARK_SIZE / 2);
    set_key(trial, KEY_OWNER, record->prefix, OWNER_FILE, "");
    set_key(trial, KEY_WHOLE, record->prefix, TEST_FOLDER, trial->mark);
    set_key(trial, KEY_PARTED, record->prefix, TEST_FOLDER "parts-", trial->mark);
    set_key(trial, KEY_TEST_FOLDER, record->prefix, TEST_FOLDER, "");
    set_key(trial, KEY_PREFIX, record->prefix, "", "");
    set_key(trial, KEY_LAYERS, record->prefix, "blobs/", "");
    set_key(trial, KEY_ADOPTED_LAYERS, record->adopt_prefix, "docker/registry/v2/blobs/", "");
    set_key(trial, KEY_ADOPTED_TEST, record->adopt_prefix, "docker/registry/v2/blobs/test-",
            trial->mark);
    buffer_init(&trial->owner_file, OWNER_FILE_MAX);
    trial->s3 = bucket_client_open(worker, record);
    take_step(trial, STEP_READ_OWNER);
}
