#include "cli/transfer/counted.h"

#include "base/assert.h"
#include "base/memory.h"
#include "cli/progress.h"
#include "cli/transfer/source.h"

#include <stdlib.h>

struct counted {
    struct source_stream stream;
    struct source_stream *inner;
    struct progress_item *item;
};

static enum error read_counted(struct source_stream *stream, void *data, size_t size, size_t *n,
                               struct reason *why)
{
    struct counted *self = container_of(stream, struct counted, stream);
    enum error error = self->inner->read(self->inner, data, size, n, why);

    if (error == OK) {
        progress_item_add(self->item, *n);
    }
    return error;
}

static void close_counted(struct source_stream *stream)
{
    struct counted *self = container_of(stream, struct counted, stream);

    self->inner->close(self->inner);
    free(self);
}

struct source_stream *counted_stream(struct source_stream *inner, uint64_t offset,
                                     struct progress_item *item)
{
    struct counted *self = memory_alloc(sizeof *self);

    *self = (struct counted){{read_counted, close_counted}, inner, item};
    progress_item_seek(item, offset);
    return &self->stream;
}
