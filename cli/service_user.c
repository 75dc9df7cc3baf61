#include "cli/service_user.h"

#include "base/assert.h"
#include "node/cluster/data_path.h"
#include "node/cluster/file_modes.h"
#include "node/core/config.h"

#include <errno.h>
#include <ftw.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PACKAGE_ACCOUNT "caisson"
constexpr int GROUPS_MAX = 256;
constexpr int OPEN_DIRS_MAX = 16;

static struct {
    bool is_entered;
    gid_t gid, groups[GROUPS_MAX];
    int n_groups;
} root;

bool service_user_has_unit(const char *config_file)
{
    return strcmp(config_file, INSTALLED_CONFIG) == 0 && access("/run/systemd/system", F_OK) == 0;
}

enum error service_user_of_files(const char *directory, struct service_user *out,
                                 struct reason *why)
{
    struct stat owner;
    enum error error = file_modes_owner(directory, &owner, why);

    if (error == OK) {
        *out = (struct service_user){owner.st_uid, owner.st_gid};
    }
    return error;
}

enum error service_user_of_package(const char *directory, struct service_user *out,
                                   struct reason *why)
{
    enum error error = service_user_of_files(directory, out, why);
    const struct passwd *account = getpwnam(PACKAGE_ACCOUNT);

    if (error == OK && out->uid == 0 && account != NULL &&
        !data_path_exists(directory, "tls/node.key")) {
        *out = (struct service_user){account->pw_uid, account->pw_gid};
    }
    return error;
}

struct service_user service_user_of_start(const struct config *config)
{
    struct service_user user = {geteuid(), getegid()};
    char path[DATA_PATH_SIZE];
    struct stat key;

    if (service_user_has_unit(config->file) &&
        service_user_of_package(config->data_dir, &user, NULL) == OK) {
        return user;
    }
    data_path_join(config->data_dir, "tls/node.key", path);
    return stat(path, &key) == 0 ? (struct service_user){key.st_uid, key.st_gid} : user;
}

void service_user_enter(struct service_user user)
{
    const struct passwd *account;

    PRE(!root.is_entered);
    if (geteuid() != 0 || user.uid == 0) {
        return;
    }
    root.is_entered = true;
    root.gid = getegid();
    root.n_groups = getgroups(GROUPS_MAX, root.groups);
    /* A group such as ssl-cert may be what lets the node read its certificate. In a user namespace
     * the groups may be fixed, and then they stay. */
    account = getpwuid(user.uid);
    (void)(account != NULL ? initgroups(account->pw_name, account->pw_gid) : setgroups(0, NULL));
    CHECK(setegid(user.gid) == 0 && seteuid(user.uid) == 0);
}

void service_user_leave(void)
{
    if (root.is_entered) {
        CHECK(seteuid(0) == 0 && setegid(root.gid) == 0);
        (void)setgroups(root.n_groups > 0 ? (size_t)root.n_groups : 0, root.groups);
        root.is_entered = false;
    }
}

static struct service_user heir; /* nftw() passes no data. */

static int hand_over_cb(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)kind, (void)place;
    return status->st_uid != 0 || lchown(path, heir.uid, heir.gid) == 0 ? 0 : errno;
}

enum error service_user_hand_over(struct service_user user, const char *directory,
                                  struct reason *why)
{
    char path[DATA_PATH_SIZE];
    int failure;

    if (geteuid() != 0 || user.uid == 0) {
        return OK;
    }
    heir = user;
    data_path_join(directory, ".", path); /* The directory itself may be behind a link. */
    failure = nftw(path, hand_over_cb, OPEN_DIRS_MAX, FTW_PHYS);
    return failure == 0 ? OK
                        : fail_errno(why, failure > 0 ? failure : errno,
                                     "cannot give the files in %s to user %u", directory, user.uid);
}
