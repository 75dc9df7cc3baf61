#include "node/serve/identity_keeper.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "node/cluster/damaged_member.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"
#include "node/core/control/troubles.h"
#include "node/core/secret_file.h"
#include "node/serve/private.h"
#include "raft/consensus.h"
#include "raft/exclusion.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned LOOK_MS = 2500;
constexpr unsigned FILE_MAX = 128 * 1024;

static enum error keep_file(const char *directory, const char *name, mode_t mode,
                            const struct buffer *content, struct reason *why)
{
    struct buffer found;
    enum error error = durable_read(directory, name, FILE_MAX, &found, why);
    bool is_same = error == OK && bytes_equal(buffer_view(&found), buffer_view(content));

    secret_release(&found);
    /* Other errors, such as a lack of descriptors, do not show that the file is lost. */
    if (is_same || (error != OK && error != ERROR_NOT_FOUND && error != ERROR_TOO_LARGE)) {
        return OK;
    }
    error = durable_make_directory(directory, why);
    error = error != OK ? error : durable_write(directory, name, mode, buffer_view(content), why);
    if (error == OK) {
        LOG_ERROR("%s/%s was deleted or changed while this node was running, and was written again",
                  directory, name);
    }
    return error;
}

static enum error keep_tls(const struct cluster_files *files, struct reason *why)
{
    char tls[DATA_PATH_SIZE];
    enum error error;

    data_path_join(files->directory, "tls", tls);
    /* A renewal that failed half way has left valid files that differ from those in memory. It is
     * repeated, and then writes all of them. */
    if (data_path_exists(tls, "node.key.next")) {
        return OK;
    }
    error = keep_file(tls, "ca.crt", 0644, &files->ca, why);
    error = error != OK ? error : keep_file(tls, "node.key", 0600, &files->key, why);
    return error != OK ? error : keep_file(tls, "node.crt", 0644, &files->certificate, why);
}

/* Fails unless the path still leads to the directory that this process has locked. Otherwise the
 * node would write its identity below an empty mount point, or into a directory of another node. */
static enum error keep_lock(struct identity_keeper *keeper, struct reason *why)
{
    struct cluster_files *files = keeper->node->files;
    struct stat directory, lock;
    enum error error;
    int fd;

    if (stat(files->directory, &directory) != 0) {
        return fail_errno(why, errno, "look at %s", files->directory);
    }
    if (directory.st_dev != keeper->device || directory.st_ino != keeper->inode) {
        return fail(why, ERROR_IO, "%s was replaced or unmounted", files->directory);
    }
    if (fstat(files->lock, &lock) != 0 || lock.st_nlink > 0) {
        return OK;
    }
    error = durable_lock(files->directory, &fd, why);
    if (error == OK) {
        close(files->lock);
        files->lock = fd;
    }
    return error;
}

static void keep_exclusion(const char *directory, enum exclusion kind, bool applies)
{
    struct reason why;

    if (!applies) {
        exclusion_lift(directory, kind);
    } else if (exclusion_store(directory, kind, NULL, &why) != OK) {
        LOG_WARN("this node cannot record why it has no quorum: %s", why.text);
    }
}

/* Commands must know it while the node is stopped. */
static void keep_standing(struct identity_keeper *keeper)
{
    const char *directory = keeper->node->files->directory;

    if (keeper->standing == keeper->stored_standing || keeper->standing == STANDING_UNKNOWN) {
        return;
    }
    keep_exclusion(directory, EXCLUSION_SHUT_OUT, keeper->standing == STANDING_SHUT_OUT);
    keep_exclusion(directory, EXCLUSION_STRANDED, keeper->standing == STANDING_STRANDED);
    keeper->stored_standing = keeper->standing;
}

static enum keeper_standing find_standing(const struct node *node)
{
    struct consensus_status log;

    if (node->self.is_stopping) {
        return STANDING_UNKNOWN;
    }
    consensus_status(node->consensus, &log);
    for (size_t i = 0; i < log.n_members && !log.has_quorum; i++) {
        uint64_t troubles = log.members[i].member.id == log.id ? log.members[i].troubles : 0;

        if ((troubles & (TROUBLE_SHUT_OUT | TROUBLE_STRANDED)) != 0) {
            return (troubles & TROUBLE_SHUT_OUT) != 0 ? STANDING_SHUT_OUT : STANDING_STRANDED;
        }
    }
    return log.has_quorum ? STANDING_IN_QUORUM : STANDING_UNKNOWN;
}

static void look_work(uv_work_t *work)
{
    struct identity_keeper *keeper = container_of(work, struct identity_keeper, work);
    const struct cluster_files *files = keeper->node->files;
    enum error error = keep_lock(keeper, &keeper->why);

    if (error == OK) {
        keep_standing(keeper);
        error = keep_tls(files, &keeper->why);
    }
    /* An operator who gives the member up renames node.json on purpose. */
    if (error == OK && keeper->identity.size > 0 && !damaged_member_is_marked(files->directory)) {
        error = keep_file(files->directory, IDENTITY_FILE, 0644, &keeper->identity, &keeper->why);
    }
    keeper->error = error;
}

static void look_work_cb(uv_work_t *work, int status)
{
    struct identity_keeper *keeper = container_of(work, struct identity_keeper, work);
    struct self *self = &keeper->node->self;

    CHECK(status == 0);
    keeper->is_working = false;
    if (keeper->error != OK && !self->lacks_identity_files) {
        LOG_ERROR("this node could not start again, because it cannot restore the files of its "
                  "identity: %s",
                  keeper->why.text);
    }
    self->lacks_identity_files = keeper->error != OK;
}

static void timer_cb(uv_timer_t *timer)
{
    struct identity_keeper *keeper = container_of(timer, struct identity_keeper, timer);

    if (!keeper->is_working && keeper->node->renewal.work == NULL) {
        keeper->is_working = true;
        keeper->standing = find_standing(keeper->node);
        CHECK(uv_queue_work(timer->loop, &keeper->work, look_work, look_work_cb) == 0);
    }
}

void identity_keeper_start(struct identity_keeper *keeper, struct node *node)
{
    const char *directory = node->files->directory;
    struct stat info = {};
    struct reason why;

    (void)stat(directory, &info); /* After a failure, each look reports the directory. */
    *keeper = (struct identity_keeper){.node = node, .device = info.st_dev, .inode = info.st_ino};
    if (durable_read(directory, IDENTITY_FILE, FILE_MAX, &keeper->identity, &why) != OK) {
        LOG_WARN("this node cannot restore " IDENTITY_FILE " if it is deleted: %s", why.text);
        keeper->identity.size = 0;
    }
    CHECK(uv_timer_init(&node->loop, &keeper->timer) == 0);
    CHECK(uv_timer_start(&keeper->timer, timer_cb, LOOK_MS, LOOK_MS) == 0);
}

void identity_keeper_close(struct identity_keeper *keeper)
{
    uv_close((uv_handle_t *)&keeper->timer, NULL);
}

void identity_keeper_release(struct identity_keeper *keeper)
{
    buffer_release(&keeper->identity);
}
