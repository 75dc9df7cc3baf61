#ifndef STORE_CATALOG_REPLAY_H
#define STORE_CATALOG_REPLAY_H

/* The feature levels of earlier releases (docs/decisions/0009-levels.md).
 *
 * A log is applied by the rules of the level that the cluster had at each entry, because members
 * must get the state that the earlier program got. A record also keeps the meaning that it had at
 * its level. Only apply and the code in folders called migrations may name these levels, and
 * scripts/check-levels lets their uses only become fewer. */

struct catalog_txn;

/* From this level on, apply judges some commands of the first release differently: a manifest that
 * an index names cannot be deleted, a repository ends with its last manifest, times in pipelines
 * may have an offset, and the '_' in a tag is the '+' of its version. There are also released
 * programs of level 2 (EVIDENCE_ALIASES_LEVEL). */
constexpr unsigned LEVEL_3 = 3;
/* From this level on, people, groups and jobs may come from identity providers
 * (store/catalog/access/external_identities.h), a report of a removed account no longer passes a
 * gate, the audit trail shows leases that users end, and there is an index of persons' accounts. */
constexpr unsigned LEVEL_4 = 4;
/* From this level on, remotes cache the images of other registries
 * (store/catalog/remotes/remotes.h), and the catalog has the last pull of each image. */
constexpr unsigned LEVEL_5 = 5;
/* From this level on:
 * - the CA between members can be replaced (store/catalog/access/authorities.h);
 * - the certificate for clients comes from the log (store/catalog/access/acme.h);
 * - backups prevent collections while they run (store/catalog/backup/backups.h);
 * - members are also reached by name (struct member_record);
 * - mirrors fetch images of remotes on a schedule (store/catalog/mirrors/mirrors.h);
 * - tags have an order by time (store/catalog/content/newest.h), and images can be found
 *   by their source commit (store/catalog/content/commits.h);
 * - repositories may be caches and get other names (store/catalog/content/caches.h,
 *   store/catalog/content/renames.h);
 * - rules remove tags (store/catalog/retention/retention_rules.h), tags may expire, and deleted
 *   images can be restored;
 * - repositories can be read-only (store/catalog/content/read_only.h), and settings change
 *   together (store/catalog/config/bundle.h). */
constexpr unsigned LEVEL_6 = 6;
/* The next three levels each change many rules of apply. Search for a constant to find them.
 * From this level on, apply keeps the rules that hold between features. */
constexpr unsigned LEVEL_7 = 7;
/* From this level on, apply refuses what it cannot check completely, such as an index that is
 * nested too deeply. */
constexpr unsigned LEVEL_8 = 8;
/* The level of version 0.9. */
constexpr unsigned LEVEL_9 = 9;
/* The level of version 0.10. */
constexpr unsigned LEVEL_10 = 10;
/* The level of version 0.11. */
constexpr unsigned LEVEL_11 = 11;

/* Is this entry applied by the rules from before the level? A node that serves never sees true in a
 * view of its catalog, because no level here is above the floor (store/catalog/level.h). */
bool replays_below(struct catalog_txn *txn, unsigned level);

/* Returns LEVEL_3, for body_level in command rows. */
unsigned needs_level_3(void);
/* These return the later levels, for the same purpose. */
unsigned needs_level_4(void);
unsigned needs_level_6(void);
unsigned needs_level_7(void);
unsigned needs_level_8(void);
unsigned needs_level_9(void);
unsigned needs_level_11(void);

#endif
