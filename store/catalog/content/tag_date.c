#include "store/catalog/content/tag_date.h"

#include "base/bytes.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"

void tag_date_pack(struct buffer *out, struct tag_date date)
{
    if (date.ms > 0) {
        pack_uint(out, date.ms);
        pack_bool(out, date.is_loose);
    }
}

struct tag_date tag_date_unpack(struct unpacker *in)
{
    uint64_t ms = unpack_uint(in);

    return (struct tag_date){ms, unpack_bool(in)};
}

struct tag_date tag_date_settle(const struct command_context *context, struct tag_date date,
                                bool is_moved)
{
    if (date.ms == 0 || date.ms >= context->stamp_ms || replays_below(context->txn, LEVEL_7)) {
        return TAG_DATE_NONE;
    }
    date.is_loose = date.is_loose || is_moved || date.ms == TAG_DATE_UNKNOWN;
    return date;
}
