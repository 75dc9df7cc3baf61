#include "node/cluster/damaged_member.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "node/cluster/data_path.h"
#include "node/cluster/files.h"
#include "node/cluster/member_parts.h"

bool damaged_member_is_marked(const char *directory)
{
    return data_path_exists(directory, GIVEN_UP_FILE);
}

enum error damaged_member_mark(const char *directory, struct reason *why)
{
    enum error error;

    FAILPOINT("given_up.before_mark");
    error = data_path_exists(directory, IDENTITY_FILE)
                ? data_path_move(directory, IDENTITY_FILE, GIVEN_UP_FILE, why)
                : durable_write(directory, GIVEN_UP_FILE, 0644, BYTES_NONE, why);
    if (error == OK) {
        error = durable_sync_directory(directory, why);
    }
    FAILPOINT("given_up.after_mark");
    return error;
}

enum error damaged_member_clear(const char *directory, struct reason *why)
{
    struct reason failure;
    enum error error;

    if (!damaged_member_is_marked(directory)) {
        return OK;
    }
    /* After a crash in the middle, this also removes files moved earlier: the remaining ones are
     * worth less. */
    error = member_parts_begin(directory, why);
    /* The cluster has already accepted the new member, and must not be asked again. */
    if (error == OK && member_parts_copy_aside(directory, &failure) != OK) {
        LOG_WARN("the files of the former member cannot be copied: %s", failure.text);
    }
    for (size_t i = 0; i < MEMBER_PARTS_N && error == OK; i++) {
        error = member_parts_put_aside(directory, member_parts[i], why);
    }
    /* These would describe the new member. */
    error = error != OK ? error : data_path_remove(directory, RESTORING_FILE, why);
    error = error != OK ? error : data_path_remove(directory, BOOTSTRAP_FILE, why);
    FAILPOINT("given_up.after_clear");
    return error == OK ? durable_sync_directory(directory, why) : error;
}

enum error damaged_member_finish(const char *directory, struct reason *why)
{
    enum error error = OK;

    if (damaged_member_is_marked(directory)) {
        error = member_parts_end(directory, GIVEN_UP_FILE, why);
    }
    return error == OK ? durable_sync_directory(directory, why) : error;
}
