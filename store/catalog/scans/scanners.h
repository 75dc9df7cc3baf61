#ifndef STORE_CATALOG_SCANS_SCANNERS_H
#define STORE_CATALOG_SCANS_SCANNERS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Scanners are accounts that pull images without using them. Their pulls are not recorded
 * (store/catalog/content/pulls.h), so they keep nothing from retention rules and evictions. A name
 * need not have an account: people and jobs of identity providers get theirs at their first login.
 *
 * A scanner with a tool also gets jobs, and the catalog keeps its results (scans.h). No first login
 * gets its name. */

struct command_id;
struct command_result;
struct outcome;

constexpr unsigned SCANNERS_MAX = 1000;
constexpr unsigned SCANNERS_WITH_TOOL_MAX = 16;
constexpr unsigned SCANNER_PATTERNS_MAX = 32;
constexpr unsigned SCANNER_KEY_MAX = 256;
constexpr uint64_t SCANNER_DATABASE_AGE_DEFAULT_MS = 3 * 24 * 3600 * 1000;

enum scanner_tool : uint8_t { SCANNER_NO_TOOL, SCANNER_TRIVY, SCANNER_GRYPE, SCANNER_TOOL_N };

/* "", "trivy", "grype", NULL. */
extern const char *const scanner_tool_names[SCANNER_TOOL_N + 1];

/* What workers load from the registry. In the log: append only. */
enum scanner_load : uint8_t { SCANNER_LOAD_DATABASE, SCANNER_LOAD_JAVA, SCANNER_LOAD_N };

/* Without a tool, all but the name is empty. With one, all settings but java_database are set. */
struct scanner_record {
    struct bytes name; /* Also its account's. */
    enum scanner_tool tool;
    struct bytes key;          /* Verifies its results: public, Ed25519, as PEM. */
    struct bytes repositories; /* A packed array of patterns, for NAME_FOR_EACH. */
    struct bytes database;     /* REPOSITORY:TAG in this registry. */
    uint64_t database_max_age_ms;
    struct bytes java_database; /* Trivy's Java index: REPOSITORY:TAG, or empty. */

    /* The rest is not for commands. */
    uint64_t revision; /* Differs after each change of the settings. */
    /* The following are 0 or empty below LEVEL_8. */
    /* When the newest database that a worker has loaded was built; 0: unknown. It is at most a day
     * ahead of the log's time. It falls when the workers that had it are gone
     * (node/scans/scheduler.h) or an older one replaces it, and a change of the tool, key or
     * database resets it. */
    uint64_t newest_database_ms;
    /* The digest of that database's manifest; algorithm 0: unknown. */
    struct digest newest_database;
    /* The log's time of the last change of the key, database or java_database, or at which a
     * database was replaced by one that is not newer. A result that is not later must be made again
     * from the layers, and gives way to the next one, whatever the times of their databases. */
    uint64_t lists_from_ms;
    uint64_t java_loaded_ms; /* The log's time at which the latest Java index was first loaded. */
    /* For each enum scanner_load: a packed array of the last digests in the audit trail. */
    struct bytes audited[SCANNER_LOAD_N];
};

/* Cheap while there are none. */
bool catalog_is_scanner(struct catalog_txn *txn, struct bytes account);
/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_scanner(struct catalog_txn *txn, struct bytes name, struct scanner_record *out);
/* All scanners, with or without a tool, by name. Borrowed from the transaction. */
#define SCANNER_FOR_EACH(record, txn)                                                              \
    RECORD_FOR_EACH (record, table_cursor_under(txn, TABLE_SCANNERS, BYTES_NONE), scanner_next)
bool scanner_next(struct table_cursor *cursor, struct scanner_record *out);

/* Does it scan the images of the repository? Never those of build caches or of stages' receipts,
 * and none without a tool. */
bool scanner_covers(struct catalog_txn *txn, const struct scanner_record *scanner,
                    struct bytes repository);
/* The two parts of its database, borrowed. False: it has none. */
bool scanner_database(const struct scanner_record *scanner, struct bytes *repository,
                      struct bytes *tag);

/* The rules of scanner.put, except that the key is only text here. ERROR_INVALID with a
 * sentence. */
enum error scanner_check(const struct scanner_record *record, struct reason *why);

/* Add or change a scanner. Its results stay, unless the tool changes. ERROR_INVALID with a
 * sentence. ERROR_DENIED: there are too many, or the tool changes with more than SCAN_ENDS_MAX
 * results. */
void command_scanner_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *record);
/* Decode and check the body of that command at a feature level; *out borrows from it. False: the
 * outcome has failed. */
bool scanner_put_read(struct unpacker *body, unsigned level, struct scanner_record *out,
                      struct outcome *outcome);
/* Remove a scanner with its results, or add one without a tool; one that exists stays as it is.
 * Errors as above, and ERROR_NOT_FOUND: it shall be a scanner no more, and is none. */
void command_scanner_set(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes account, bool is_scanner);
/* Call this after the command has succeeded. True: the scanner is still there, with fewer results,
 * so send the command again. */
bool scanner_set_has_more(const struct command_result *result);

/* What a worker has loaded. */
struct scanner_loaded {
    /* The digests of the loaded manifests; algorithm 0: none, or unknown. */
    struct digest digests[SCANNER_LOAD_N];
    uint64_t built_ms[SCANNER_LOAD_N]; /* 0: none. */
    /* Not 0: no worker has the database of this time any more, so an older one may replace it as
     * the newest. */
    uint64_t abandoned_ms;
};

/* Has the database with this manifest and time been replaced by one that is not newer, or was it
 * never loaded under the present settings? Then nothing may be scanned with it: by their times, its
 * results would pass for current ones. Only from LEVEL_8 on. */
bool scanner_database_is_replaced(const struct scanner_record *scanner, const struct digest *digest,
                                  uint64_t built_ms);
/* Would scanner.loaded change anything? */
bool scanner_loaded_is_news(struct catalog_txn *txn, const struct scanner_record *scanner,
                            const struct scanner_loaded *loaded);
/* Update the newest database, and write each new digest to the audit trail, once. Needs
 * LEVEL_8. ERROR_CONFLICT: the scanner has changed since this record was read.
 * ERROR_INVALID: the database is dated more than a day ahead. */
void command_scanner_loaded(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct scanner_record *scanner,
                            const struct scanner_loaded *loaded);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_SCANNERS. */
void scanner_unpack(struct bytes name, struct bytes value, struct scanner_record *out);
/* Write it. The record may borrow from the one that it replaces. */
void scanner_store(struct catalog_txn *txn, const struct scanner_record *record);

#endif
