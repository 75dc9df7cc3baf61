#ifndef STORE_CATALOG_SITES_H
#define STORE_CATALOG_SITES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Sites, from LEVEL_8 on (docs/decisions/0075-sites.md). A cluster has one active site,
 * whose members vote and take the pushes, and at most one standby site, whose members apply the
 * same log and keep copies of their own.
 *
 * The active site is the one of the members that are not marked as standby. It has no record until
 * its settings or its role change for the first time. Below LEVEL_9, it also loses the
 * record whenever it has no settings. The standby site always has one, also before its first member
 * joins. Only this module changes the roles, so a member's is_standby always agrees with its site's
 * record. */

struct command_context;
struct command_id;
struct member_labels;
struct outcome;

constexpr uint64_t SITE_STALE_FOR_MAX_MS = (uint64_t)30 * 24 * 3600 * 1000;

struct site_record {
    struct bytes name;
    bool is_standby;
    /* These two take effect while it is the standby site. */
    unsigned copies;       /* The most copies that it keeps of any content; 0: no such limit. */
    uint64_t stale_for_ms; /* How long it serves pulls without the active site; 0: not at all. */
};

static inline bool site_has_settings(const struct site_record *site)
{
    return site->copies > 0 || site->stale_for_ms > 0;
}

/* The sites that have a record, by name. */
#define SITE_FOR_EACH(site, txn)                                                                   \
    RECORD_FOR_EACH (site, table_cursor_under(txn, TABLE_SITES, BYTES_NONE), site_next)
bool site_next(struct table_cursor *cursor, struct site_record *out);

/* The results of these three are borrowed from the transaction. */
void catalog_active_site(struct catalog_txn *txn, struct site_record *out);
/* Returns false if the cluster has no standby site. That case is cheap enough for every push. */
bool catalog_standby_site(struct catalog_txn *txn, struct site_record *out);
/* Returns ERROR_NOT_FOUND unless the name is that of the active or the standby site. */
enum error catalog_site(struct catalog_txn *txn, struct bytes name, struct site_record *out);
/* Returns false for an id that is no member. */
bool catalog_member_is_standby(struct catalog_txn *txn, uint64_t id);

/* Changes the settings of a site. A new name creates the standby site, and is_standby is ignored.
 * The result has ERROR_TOO_LARGE if there is a standby site already. */
void command_site_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      const struct site_record *site);
/* The result has ERROR_NOT_FOUND, or ERROR_BUSY for a site that has members. */
void command_site_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes name);
/* Makes the standby site the active one, and the other way round. The leader then moves the votes
 * (consensus_want_members()). It changes nothing if the site is active already. The result has
 * ERROR_NOT_FOUND, or ERROR_BUSY if no member of the site would vote. */
void command_site_switch_over(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

void site_record_unpack(struct bytes name, struct bytes value, struct site_record *out);
/* Sets the site and is_standby in the labels of a member that joins. An empty name means the only
 * site, or else SITE_DEFAULT while that is the active one. Fails the outcome if there is no such
 * site. */
[[nodiscard]] bool site_admit(struct catalog_txn *txn, struct bytes name,
                              struct member_labels *labels, struct outcome *outcome);
/* Returns true if the cluster has only one member, no standby site and no settings of a site. */
[[nodiscard]] bool site_may_be_renamed(struct catalog_txn *txn);
/* Exchanges the roles of the two sites, in their records and in those of all members. There must
 * be a standby site. */
void sites_exchange_roles(const struct command_context *context);

#endif
