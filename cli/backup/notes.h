#ifndef CLI_BACKUP_NOTES_H
#define CLI_BACKUP_NOTES_H

#include "base/error.h"
#include "cli/backup/backup_store.h"

/* Buckets have no lock, so every run that copies into one, or removes old backups from it, leaves a
 * note there meanwhile. Otherwise a removal could delete content that a new backup relies on.
 * Several runs may copy at the same time.
 *
 * A run writes its note before it reads the others, so if two start at once, at least one gives up.
 * A note that was never removed, as after Ctrl-C, expires. */

enum note_kind { NOTE_COPYING, NOTE_REMOVING };

/* All zeros: no note. */
struct note {
    char path[BACKUP_STORE_PATH_MAX];
};

/* Leave a note in a backup store that is open for writing; does nothing if the backup store has a
 * lock. ERROR_BUSY: another run's note conflicts. */
enum error note_leave(struct backup_store *store, enum note_kind kind, struct note *note,
                      struct reason *why);
void note_take_back(struct backup_store *store, struct note *note);

#endif
