#include "tests/lib/frozen_node.h"

static atomic_bool is_frozen, is_thawed;

static void freeze_run(struct task *)
{
    atomic_store(&is_frozen, true);
    for (int i = 0; i < POLLS_MAX && !atomic_load(&is_thawed); i++) {
        usleep(10000);
    }
}

void freeze(unsigned node)
{
    struct task task = {.run = freeze_run};

    atomic_store(&is_frozen, false);
    atomic_store(&is_thawed, false);
    mailbox_post(&cluster.nodes[node].worker.mailbox, &task);
    while (!atomic_load(&is_frozen)) { /* The task is not used after this. */
        usleep(1000);
    }
}

void thaw(void)
{
    atomic_store(&is_thawed, true);
}

size_t count_uploads(unsigned node)
{
    char path[128];
    struct dirent *entry;
    size_t n = 0;
    DIR *directory;

    snprintf(path, sizeof path, "%s/uploads", cluster.nodes[node].directory);
    directory = opendir(path);
    assert_non_null(directory);
    while ((entry = readdir(directory)) != NULL) {
        n += entry->d_name[0] != '.';
    }
    closedir(directory);
    return n;
}
