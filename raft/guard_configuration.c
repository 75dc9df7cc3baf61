/* Undoes a configuration whose entry is cut from the log. libraft 0.15 makes two mistakes there:
 *
 *   - after a restart it takes the newest configuration in the log for committed, so that it keeps
 *     it when a new leader cuts the entry off: this member would count majorities of its own;
 *   - it looks for the configuration before in the log only, and reads through NULL when a snapshot
 *     has taken that entry's place.
 *
 * So the guard remembers the configuration of the newest snapshot, hides from libraft the one that
 * it would fail at, and restores the right one when the log is cut. At most one configuration at a
 * time is uncommitted, so the newest remaining one is committed. */

#include "raft/guard_configuration.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/snapshot_file.h"
#include "raft/guard.h"
#include "raft/guard_io.h"

static void copy(struct raft_configuration *to, const struct raft_configuration *from)
{
    raft_configuration_close(to);
    raft_configuration_init(to);
    for (unsigned i = 0; i < from->n; i++) {
        const struct raft_server *server = &from->servers[i];

        if (raft_configuration_add(to, server->id, server->address, server->role) != 0) {
            fail_stop("out of memory for a configuration of %u members", from->n);
        }
    }
}

void guard_configuration_keep(struct guard *guard, const struct raft_snapshot *snapshot)
{
    copy(&guard->configuration, &snapshot->configuration);
    guard->configuration_index = snapshot->configuration_index;
}

void guard_configuration_close(struct guard *guard)
{
    raft_configuration_close(&guard->configuration);
    raft_configuration_init(&guard->configuration);
}

static bool cuts_at_or_below(struct raft *raft, const struct raft_append_entries *request,
                             raft_index index)
{
    for (unsigned i = 0; i < request->n_entries; i++) {
        raft_index at = request->prev_log_index + 1 + i;
        const struct raft_entry *entry = guard_entry_at(raft, at);

        if (entry != NULL && entry->term != request->entries[i].term) {
            return at <= index;
        }
    }
    return false;
}

struct guard_hidden guard_configuration_hide(struct guard *guard,
                                             const struct raft_append_entries *request)
{
    struct raft *raft = guard_raft(guard);
    struct guard_hidden hidden = {raft->configuration_index, raft->configuration_uncommitted_index};

    if (hidden.uncommitted == 0 || guard_entry_at(raft, hidden.committed) != NULL ||
        !cuts_at_or_below(raft, request, hidden.uncommitted)) {
        return (struct guard_hidden){};
    }
    raft->configuration_index = hidden.uncommitted;
    raft->configuration_uncommitted_index = 0;
    return hidden;
}

void guard_configuration_show(struct guard *guard, struct guard_hidden hidden)
{
    struct raft *raft = guard_raft(guard);

    if (hidden.uncommitted != 0 && raft->configuration_index == hidden.uncommitted) {
        raft->configuration_index = hidden.committed;
        raft->configuration_uncommitted_index = hidden.uncommitted;
    }
}

bool guard_configuration_follows(struct raft *raft, raft_index index)
{
    for (raft_index at = index; at <= raft_last_index(raft); at++) {
        const struct raft_entry *entry = guard_entry_at(raft, at);

        if (entry != NULL && entry->type == RAFT_CHANGE) {
            return true;
        }
    }
    return false;
}

void guard_configuration_cut(struct guard *guard, raft_index index)
{
    struct raft *raft = guard_raft(guard);
    struct raft_configuration found;
    raft_index at;

    if (!guard_configuration_follows(raft, index)) {
        return;
    }
    for (at = index - 1; at > raft->log.offset; at--) {
        const struct raft_entry *entry = guard_entry_at(raft, at);
        struct reason why;

        CHECK(entry != NULL);
        if (entry->type == RAFT_CHANGE) {
            if (configuration_decode(bytes_of(entry->buf.base, entry->buf.len), &found, &why) !=
                OK) {
                fail_stop("the configuration at index %llu: %s", at, why.text);
            }
            copy(&raft->configuration, &found);
            raft_configuration_close(&found);
            raft->configuration_index = at;
            return;
        }
    }
    /* None: the snapshot has it, or this member has never had one. */
    copy(&raft->configuration, &guard->configuration);
    raft->configuration_index = guard->configuration_index;
}
