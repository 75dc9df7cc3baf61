#include "cli/backup/state_inventory.h"

#include "base/digest.h"
#include "base/durable.h"
#include "base/memory.h"
#include "cli/backup/restore_point.h"
#include "cli/backup/server.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

constexpr size_t PIECE_SIZE = 1 << 20;
constexpr size_t TEXT_MAX = SIZE_MAX / 8; /* It is smaller than the state that it describes. */

typedef enum error (*piece_sink)(void *data, struct bytes piece);

static enum error append(void *data, struct bytes piece)
{
    buffer_append(data, piece);
    return buffer_status(data);
}

static enum error hash(void *data, struct bytes piece)
{
    hasher_update(data, piece);
    return OK;
}

/* Pass the file to sink, from the offset to its end. */
static enum error read_from(int fd, uint64_t offset, piece_sink sink, void *data,
                            struct reason *why)
{
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    enum error error = OK;

    for (size_t n = PIECE_SIZE; error == OK && n == PIECE_SIZE; offset += n) {
        error = durable_read_at(fd, piece, PIECE_SIZE, offset, &n, why);
        error = error != OK ? error : sink(data, bytes_of(piece, n));
    }
    free(piece);
    return error;
}

static enum error digest_of_file(int fd, struct digest *out, struct reason *why)
{
    struct hasher hasher;
    enum error error;

    hasher_init(&hasher, DIGEST_SHA256);
    error = read_from(fd, 0, hash, &hasher, why);
    hasher_peek(&hasher, out);
    return error;
}

static enum error check_state(void *data, int fd, struct reason *why)
{
    const struct state_inventory *inventory = data;
    struct digest found;
    enum error error = digest_of_file(fd, &found, why);

    return error != OK || digest_equal(&found, &inventory->head.state)
               ? error
               : fail(why, ERROR_CORRUPT, "the metadata snapshot does not match its digest");
}

static enum error parse(struct state_inventory *out, enum contents_scope scope, struct reason *why)
{
    return contents_of_inventory(buffer_view(&out->text), scope, &out->head, &out->contents, why);
}

enum error state_inventory_fetch(struct server *server, int fd, enum contents_scope scope,
                                 struct state_inventory *out, struct reason *why)
{
    struct saved_state saved;
    enum error error = server_save_state(server, fd, &saved, why);

    buffer_init(&out->text, TEXT_MAX);
    if (error != OK) {
        return error;
    }
    error = read_from(fd, saved.state_size, append, &out->text, why);
    if (error == OK && ftruncate(fd, (off_t)saved.state_size) != 0) {
        error = fail_errno(why, errno, "write the metadata snapshot");
    }
    error = error != OK ? error : parse(out, scope, why);
    return error != OK ? error : check_state(out, fd, why);
}

static enum error read_text(void *data, int fd, struct reason *why)
{
    return read_from(fd, 0, append, data, why);
}

enum error state_inventory_load(struct backup_store *store, const char *name,
                                enum contents_scope scope, struct state_inventory *out,
                                struct reason *why)
{
    enum error error;

    buffer_init(&out->text, TEXT_MAX);
    error =
        restore_point_with_file(store, name, RESTORE_POINT_INVENTORY, read_text, &out->text, why);
    error = error != OK ? error : parse(out, scope, why);
    return error != OK
               ? error
               : restore_point_with_file(store, name, RESTORE_POINT_STATE, check_state, out, why);
}

void state_inventory_release(struct state_inventory *inventory)
{
    buffer_release(&inventory->text);
    contents_release(&inventory->contents);
}
