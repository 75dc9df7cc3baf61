/* The files that this node holds are checked first, many in one job of the pool. Usually that is
 * all. Each of the other blobs, and each that failed, gets a confirmation
 * (node/content/confirmation.h). A few lanes do that side by side. */

#include "node/content/pull_check.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/confirmation.h"
#include "node/content/content.h"
#include "node/content/copy_check.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/storage.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int LANES = 8;
constexpr int BATCH_MAX =
    2048; /* Files of one job. Between two jobs, pushes and pulls get the thread. */
/* In bytes. Once this much was compared with its sums, only the last byte of a file is read. */
constexpr uint64_t COMPARED_MAX = 128 * 1024 * 1024;

struct file {
    struct digest digest;
    uint64_t size;
    bool is_held_here, is_good;
    bool is_findings; /* The receipt will keep it. */
};

struct lane {
    struct pull_check *check;
    struct file *file;
    struct confirmation *confirmation; /* NULL: the lane is idle. */
};

struct pull_check {
    struct worker *worker;
    void (*cb)(void *data);
    void *data;
    char id[PROMOTION_ID_SIZE + 1];
    struct digest plan_hash;
    bool is_of_bucket;
    char note[PROMOTION_TEXT_MAX + 1]; /* The last one that the promotion is known to have. */
    struct file *files;
    size_t n, next;
    uint64_t compared; /* Bytes. */
    struct pool_work work;
    bool is_in_pool; /* The pool's thread owns files, next and compared. */
    struct lane lanes[LANES];
    size_t n_running;
    struct silent_members silent;
    bool is_canceled;
};

/* --- asking the holders ----------------------------------------------------------------------- */

static void lane_step(struct lane *lane);

static void confirmed_cb(void *data, const struct copy_evidence *evidence, const struct reason *)
{
    struct lane *lane = data;

    lane->confirmation = NULL;
    lane->file->is_good = evidence != NULL;
    lane_step(lane);
}

/* A failure does not end the check, so that all lost blobs of the images become known at once. */
static void lane_step(struct lane *lane)
{
    struct pull_check *check = lane->check;

    while (check->next < check->n && !check->is_canceled) {
        lane->file = &check->files[check->next++];
        if (!lane->file->is_good) {
            lane->confirmation = confirmation_start(&(struct confirmation_options){
                .worker = check->worker,
                .digest = lane->file->digest,
                .goal = check->is_of_bucket ? CONFIRM_OBJECT : CONFIRM_FILE,
                .silent = &check->silent,
                .is_quick = true,
                .cb = confirmed_cb,
                .data = lane});
            return;
        }
    }
    if (--check->n_running == 0) {
        check->cb(check->data);
        pull_check_free(check);
    }
}

/* --- this node's files ------------------------------------------------------------------------ */

static bool has_last_byte(struct blob_store *blobs, const struct file *file)
{
    uint64_t size;
    uint8_t byte;
    size_t n;
    bool is_good;
    int fd;

    if (blob_open(blobs, &file->digest, &fd, &size, NULL) != OK) {
        return false;
    }
    is_good = size == file->size &&
              (size == 0 || (durable_read_at(fd, &byte, 1, size - 1, &n, NULL) == OK && n == 1));
    close(fd);
    return is_good;
}

static void batch_work(struct pool_work *work)
{
    struct pull_check *check = container_of(work, struct pull_check, work);
    struct blob_store *blobs = check->worker->content->blobs;

    for (size_t i = 0; i < BATCH_MAX && check->next < check->n; i++) {
        struct file *file = &check->files[check->next++];

        if (file->is_held_here && check->compared < COMPARED_MAX) {
            check->compared += file->size < CHUNK_SIZE ? file->size : CHUNK_SIZE;
            file->is_good = copy_has_good_end(blobs, &file->digest, file->size);
        } else if (file->is_held_here) {
            file->is_good = has_last_byte(blobs, file);
        }
    }
}

static void batch_work_cb(struct pool_work *work)
{
    struct pull_check *check = container_of(work, struct pull_check, work);

    if (check->next < check->n && !check->is_canceled) {
        pool_start(&check->worker->loop, &check->work, batch_work, batch_work_cb);
        return;
    }
    check->is_in_pool = false;
    check->next = 0;
    check->n_running = LANES;
    for (size_t i = 0; i < LANES; i++) {
        check->lanes[i].check = check;
        lane_step(&check->lanes[i]); /* Only the last lane to end frees the check. */
    }
}

/* --- what must be checked --------------------------------------------------------------------- */

/* The case in which promotion/evaluation/storage.c is content with the object alone. */
static bool is_object_enough(struct catalog_txn *txn, const struct promotion *promotion,
                             const struct promotion_item *item, const struct digest *digest)
{
    return promotion_is(promotion, KIND_SYNC) && catalog_link(txn, item->target, digest) == OK;
}

/* A file without any holder is left to apply, which does not commit with it. Of the objects that
 * only the bucket has, the first one stands for all. Images often share layers, so added has the
 * files of the earlier items. */
static void add_files(struct pull_check *check, struct catalog_txn *txn,
                      const struct promotion *promotion, const struct promotion_item *item,
                      struct digest_set *added)
{
    uint64_t self = peers_self(check->worker->peers);

    check->files =
        memory_resize_array(check->files, check->n + item->closure.n + 1, sizeof(struct file));
    for (size_t i = 0; i < item->closure.n; i++) {
        const struct digest *digest = &item->closure.entries[i].digest;
        uint64_t live[HOLDERS_MAX];
        struct blob_record blob;
        size_t n;

        if (catalog_blob(txn, digest, &blob) != OK || blob.is_unfiled ||
            (blob.has_object && is_object_enough(txn, promotion, item, digest))) {
            continue;
        }
        n = catalog_live_holders(txn, &blob, live);
        if (check->is_of_bucket ? n == 0 && blob.has_object && check->n == 0
                                : n > 0 && digest_set_add(added, digest)) {
            check->files[check->n++] =
                (struct file){.digest = *digest,
                              .size = blob.size,
                              .is_held_here = members_contain(live, n, self)};
        }
    }
}

/* Findings without any holder are left to the gate, which waits for a new scan. */
static void add_findings(struct pull_check *check, struct catalog_txn *txn,
                         const struct promotion *promotion)
{
    json_t *found = storage_kept_findings(txn, promotion, agreed_time_ms(check->worker)), *unused;
    uint64_t self = peers_self(check->worker->peers);
    const char *text;

    check->files = memory_resize_array(check->files, check->n + json_object_size(found) + 1,
                                       sizeof(struct file));
    json_object_foreach(found, text, unused)
    {
        struct file file = {.is_findings = true};
        uint64_t live[HOLDERS_MAX];
        struct blob_record blob;
        size_t n;

        if (digest_parse(bytes_of_string(text), &file.digest) != OK ||
            catalog_blob(txn, &file.digest, &blob) != OK || blob_needs_no_holder(&blob)) {
            continue;
        }
        n = catalog_live_holders(txn, &blob, live);
        if (n > 0) {
            file.size = blob.size;
            file.is_held_here = members_contain(live, n, self);
            check->files[check->n++] = file;
        }
    }
    json_decref(found);
}

static const char *note_code(const struct pull_check *check)
{
    return check->is_of_bucket ? STORAGE_CODE_DELAYED : STORAGE_CODE_UNCONFIRMED;
}

struct pull_check *pull_check_make(struct worker *worker, struct catalog_txn *txn,
                                   const struct promotion *promotion,
                                   const struct evaluation *evaluation)
{
    struct digest_set added = {};
    struct pull_check *check;

    if (!evaluation->awaits_bucket && evaluation->result != EVALUATION_READY &&
        !evaluation->is_unconfirmed) {
        return NULL;
    }
    check = memory_zero(sizeof *check);
    check->worker = worker;
    check->plan_hash = promotion->plan_hash;
    check->is_of_bucket = evaluation->awaits_bucket;
    snprintf(check->id, sizeof check->id, BYTES_FMT, BYTES_ARG(promotion->id));
    if (bytes_equal_string(promotion->code, note_code(check))) {
        snprintf(check->note, sizeof check->note, BYTES_FMT, BYTES_ARG(promotion->text));
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        add_files(check, txn, promotion, &promotion->items[i], &added);
    }
    digest_set_release(&added);
    if (!check->is_of_bucket) {
        add_findings(check, txn, promotion);
    }
    return check;
}

void pull_check_start(struct pull_check *check, void (*cb)(void *data), void *data)
{
    check->cb = cb;
    check->data = data;
    check->is_in_pool = true;
    pool_start(&check->worker->loop, &check->work, batch_work, batch_work_cb);
}

void pull_check_free(struct pull_check *check)
{
    if (check != NULL) {
        free(check->files);
        free(check);
    }
}

void pull_check_cancel(struct pull_check *check)
{
    check->is_canceled = true;
    for (size_t i = 0; i < LANES; i++) {
        if (check->lanes[i].confirmation != NULL) {
            confirmation_cancel(check->lanes[i].confirmation);
        }
    }
}

/* --- the result ------------------------------------------------------------------------------- */

static const struct file *first_unconfirmed(const struct pull_check *check)
{
    for (size_t i = 0; i < check->n; i++) {
        if (!check->files[i].is_good) {
            return &check->files[i];
        }
    }
    return NULL;
}

bool pull_check_has_passed(const struct pull_check *check)
{
    return !check->is_in_pool && first_unconfirmed(check) == NULL;
}

/* The next member above this id that has not answered, or not yet; 0: none. In that order, the same
 * state gives the same note, which is then not proposed again. */
static uint64_t next_silent(const struct pull_check *check, uint64_t after)
{
    uint64_t next = 0;

    for (size_t i = 0; i < LANES + check->silent.n; i++) {
        uint64_t member = 0;

        if (i >= LANES) {
            member = check->silent.ids[i - LANES];
        } else if (check->lanes[i].confirmation != NULL) {
            member = confirmation_awaited(check->lanes[i].confirmation);
        }
        next = member > after && (next == 0 || member < next) ? member : next;
    }
    return next;
}

/* Without the bucket's own reason, which may name accounts. Nothing for a check that has passed. */
static void describe(const struct pull_check *check, struct buffer *out)
{
    const struct peers *peers = check->worker->peers;
    const char *joint = "; there is no response from ";
    char digest[DIGEST_TEXT_MAX];
    const struct file *file;

    if (check->is_in_pool) {
        buffer_print(out, "%s is still reading its files",
                     peers_name(peers, peers_self(peers)).text);
        return;
    }
    file = first_unconfirmed(check);
    if (file == NULL) {
        return;
    }
    digest_format(&file->digest, digest);
    if (check->is_of_bucket) {
        buffer_print(out, "the bucket throttles, delays or refuses reads of %.19s", digest);
        return;
    }
    buffer_print(out, "no node has confirmed a readable copy of %.19s%s", digest,
                 file->is_findings ? ", the scan findings that the receipt must keep" : "");
    for (uint64_t id = next_silent(check, 0); id != 0; id = next_silent(check, id)) {
        buffer_print(out, "%s%s", joint, peers_name(peers, id).text);
        joint = ", ";
    }
}

bool pull_check_command(struct pull_check *check, struct bytes actor, struct buffer *out)
{
    struct bytes promotion = bytes_of_string(check->id);
    struct command_id id;
    struct buffer note;
    bool is_news;

    command_id_make(&id);
    if (!check->is_of_bucket && pull_check_has_passed(check)) {
        command_promotion_commit_checked(out, &id, actor, promotion, &check->plan_hash);
        return true;
    }
    buffer_init(&note, PROMOTION_TEXT_MAX);
    describe(check, &note);
    is_news = !bytes_equal_string(buffer_view(&note), check->note);
    if (is_news) {
        snprintf(check->note, sizeof check->note, BYTES_FMT, BYTES_ARG(buffer_view(&note)));
        command_promotion_note(out, &id, actor, promotion, note_code(check),
                               bytes_of_string(check->note));
    }
    buffer_release(&note);
    return is_news;
}
