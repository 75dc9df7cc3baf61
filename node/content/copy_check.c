#include "node/content/copy_check.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/pool.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/core/worker.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"

#include <unistd.h>

/* In bytes. Between two steps, pushes and pulls get the pool's thread. */
constexpr size_t STEP_SIZE = 4 * 1024 * 1024;

bool copy_has_good_end(struct blob_store *blobs, const struct digest *digest, uint64_t wanted_size)
{
    struct blob_check *sums;
    bool is_good = false;
    uint64_t size;
    int fd;

    if (blob_open(blobs, digest, &fd, &size, NULL) != OK) {
        return false;
    }
    if (size == wanted_size && blob_check_open(blobs, digest, fd, size, &sums, NULL) == OK) {
        is_good = size == 0 || blob_check_range(sums, size - 1, 1, NULL) == OK;
        blob_check_close(sums);
    }
    close(fd);
    return is_good;
}

/* A copy that fails the quick check gets the full one, which tells what is wrong with it. */
static void step_work(struct pool_work *work)
{
    struct copy_check *check = container_of(work, struct copy_check, work);
    struct blob_scan *scan;
    size_t n;

    if (check->scan == NULL) {
        check->is_done =
            check->quick_size > CHUNK_SIZE &&
            copy_has_good_end(check->worker->content->blobs, &check->digest, check->quick_size);
        if (check->is_done) {
            return;
        }
        check->error =
            blob_scan_open(check->worker->content->blobs, &check->digest, true, &scan, NULL);
        if (check->error != OK) {
            return;
        }
        check->scan = scan;
    }
    check->error = blob_scan_step(check->scan, STEP_SIZE, &n, &check->is_done, NULL);
}

static void step_work_cb(struct pool_work *work)
{
    struct copy_check *check = container_of(work, struct copy_check, work);
    struct repair *repair = check->worker->content->repair;

    if (check->error == OK && !check->is_done) {
        if (check->is_wanted(check)) {
            pool_start(&check->worker->loop, &check->work, step_work, step_work_cb);
            return;
        }
        check->error = ERROR_CANCELED;
    }
    if (check->scan != NULL) {
        blob_scan_close(check->scan);
    }
    if ((check->error == ERROR_NOT_FOUND || check->error == ERROR_CORRUPT) && repair != NULL) {
        repair_request(repair, &check->digest);
    }
    check->cb(check, check->error);
}

void copy_check_start(struct copy_check *check)
{
    check->scan = NULL;
    check->error = OK;
    pool_start(&check->worker->loop, &check->work, step_work, step_work_cb);
}
