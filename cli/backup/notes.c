#include "cli/backup/notes.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/random.h"
#include "cli/report.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Paths are partial/copy-<time>-<random>, or partial/remove-... */
#define DIRECTORY "partial"
constexpr uint64_t HOUR_MS = 3600 * 1000;

struct kind {
    const char *name;
    uint64_t for_ms; /* How long a note is valid. */
};

static const struct kind kinds[] = {[NOTE_COPYING] = {"copy-", 7 * 24 * HOUR_MS},
                                    [NOTE_REMOVING] = {"remove-", 3 * HOUR_MS}};

struct note_search {
    const struct note *own;
    enum note_kind kind;
    uint64_t now_ms, until_ms;              /* until_ms: end of the conflicting note; 0: none. */
    char expired[1][BACKUP_STORE_PATH_MAX]; /* An expired note; "": none. */
};

static void check_note(void *data, const char *path, uint64_t size)
{
    const char *name = path + sizeof DIRECTORY;
    struct note_search *search = data;

    (void)size;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        size_t prefix = strlen(kinds[i].name);
        uint64_t begun_ms;

        if (strncmp(name, kinds[i].name, prefix) != 0 || strcmp(path, search->own->path) == 0 ||
            bytes_to_uint(bytes_of(name + prefix, strcspn(name + prefix, "-")), &begun_ms) != OK) {
            continue;
        }
        if (begun_ms + kinds[i].for_ms <= search->now_ms ||
            begun_ms >= search->now_ms + kinds[i].for_ms) {
            snprintf(search->expired[0], sizeof search->expired[0], "%s", path);
        } else if (search->kind == NOTE_REMOVING || i == NOTE_REMOVING) {
            search->until_ms = begun_ms + kinds[i].for_ms;
        }
    }
}

static enum error write_note(struct backup_store *store, const struct note *note,
                             struct reason *why)
{
    struct backup_store_draft draft;
    enum error error = backup_store_draft(store, &draft, why);

    if (error != OK) {
        return error;
    }
    /* Some storage refuses empty files. */
    error = durable_write_at(draft.fd, BYTES_LITERAL("caisson backup create\n"), 0, why);
    if (error != OK) {
        backup_store_drop(&draft);
        return error;
    }
    error = backup_store_keep(store, &draft, note->path, why);
    return error == OK ? backup_store_settle(store, why) : error;
}

static enum error check_others(struct backup_store *store, struct note_search *search,
                               struct reason *why)
{
    enum error error = backup_store_list(store, DIRECTORY, check_note, search, why);
    char until[CLOCK_TEXT_MAX];

    if (error == OK && search->expired[0][0] != '\0') {
        error = backup_store_remove(store, (const char (*)[BACKUP_STORE_PATH_MAX])search->expired,
                                    1, why);
    }
    if (error == OK && search->until_ms != 0) {
        clock_format(search->until_ms, until);
        error = fail(why, ERROR_BUSY,
                     "another `caisson backup create` or `delete` is running there, or was "
                     "interrupted; its lock expires by %s",
                     until);
    }
    return error;
}

enum error note_leave(struct backup_store *store, enum note_kind kind, struct note *note,
                      struct reason *why)
{
    struct note_search search = {.own = note, .kind = kind, .now_ms = clock_wall_ms()};
    char letters[17];
    enum error error;

    if (backup_store_has_lock(store)) {
        return OK;
    }
    random_hex(letters, 8);
    snprintf(note->path, sizeof note->path, DIRECTORY "/%s%" PRIu64 "-%s", kinds[kind].name,
             search.now_ms, letters);
    error = write_note(store, note, why);
    if (error == OK) {
        error = check_others(store, &search, why);
    }
    if (error != OK) {
        note_take_back(store, note);
    }
    return error;
}

void note_take_back(struct backup_store *store, struct note *note)
{
    char paths[1][BACKUP_STORE_PATH_MAX];
    struct reason why;

    if (note->path[0] == '\0') {
        return;
    }
    memcpy(paths[0], note->path, sizeof paths[0]);
    if (backup_store_remove(store, (const char (*)[BACKUP_STORE_PATH_MAX])paths, 1, &why) != OK) {
        cli_note("%s could not be removed: %s", note->path, why.text);
    }
    note->path[0] = '\0';
}
