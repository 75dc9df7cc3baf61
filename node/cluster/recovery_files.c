#include "node/cluster/recovery_files.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"
#include "node/cluster/member_parts.h"

#include <stdio.h>

#define FORMER RECOVERY_DIRECTORY "/former.json"

static enum error sync_part(const char *directory, const char *name, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(directory, name, path);
    return durable_sync_directory(path, why);
}

bool recovery_is_interrupted(const char *directory)
{
    return !data_path_exists(directory, IDENTITY_FILE) && data_path_exists(directory, FORMER);
}

enum error recovery_files_begin(const char *directory, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = recovery_files_drop(directory, why);

    data_path_join(directory, RECOVERY_DIRECTORY, path);
    return error == OK ? durable_make_directory(path, why) : error;
}

enum error recovery_files_drop(const char *directory, struct reason *why)
{
    PRE(!recovery_is_interrupted(directory));
    return data_path_remove(directory, RECOVERY_DIRECTORY, why);
}

static enum error replace_part(const char *directory, const char *name, struct reason *why)
{
    char source[DATA_PATH_SIZE], target[DATA_PATH_SIZE], new[64];
    enum error error;

    snprintf(new, sizeof new, RECOVERY_DIRECTORY "/%s", name);
    if (!data_path_exists(directory, new)) {
        return OK; /* An earlier try has moved it into place. */
    }
    error = member_parts_put_aside(directory, name, why);
    if (error != OK) {
        return error;
    }
    if (!data_path_exists(directory, name)) {
        FAILPOINT("recovery.between_parts");
        return data_path_move(directory, new, name, why);
    }
    data_path_join(directory, new, source);
    data_path_join(directory, name, target);
    error = member_parts_copy(source, target, why);
    return error == OK ? data_path_remove(directory, new, why) : error;
}

/* To switch to the new files, the recovery first moves away the old `node.json`, which identifies
 * the node. If the recovery is interrupted after this step, `caisson serve` refuses the directory
 * until the recovery is completed. */
enum error recovery_files_commit(const char *directory, struct reason *why)
{
    /* The old log may be the only record of changes that the recovery gives up, so a lack of space
     * for its copy must show before the commit. */
    enum error error = member_parts_begin(directory, why);

    if (error == OK) {
        error = member_parts_copy_aside(directory, why);
    }
    if (error == OK) {
        error = sync_part(directory, RECOVERY_DIRECTORY, why);
    }
    FAILPOINT("recovery.before_commit");
    if (error == OK) {
        error = data_path_move(directory, IDENTITY_FILE, FORMER, why);
    }
    if (error == OK) {
        error = sync_part(directory, RECOVERY_DIRECTORY, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.after_commit");
    return error;
}

enum error recovery_files_finish(const char *directory, struct reason *why)
{
    enum error error = OK;

    PRE(recovery_is_interrupted(directory));
    for (size_t i = 0; i < MEMBER_PARTS_N && error == OK; i++) {
        error = replace_part(directory, member_parts[i], why);
    }
    if (error == OK) {
        error =
            data_path_move(directory, RECOVERY_DIRECTORY "/" RECOVERY_REPORT, RECOVERY_REPORT, why);
    }
    if (error == OK) {
        error = sync_part(directory, MEMBER_PARTS_ASIDE, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.before_identity");
    if (error == OK) {
        error = data_path_move(directory, RECOVERY_DIRECTORY "/" IDENTITY_FILE, IDENTITY_FILE, why);
    }
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("recovery.after_identity");
    if (error == OK) {
        error = member_parts_end(directory, FORMER, why);
    }
    return error == OK ? recovery_files_drop(directory, why) : error;
}
