#ifndef STORE_CATALOG_CONTENT_TAG_DATE_H
#define STORE_CATALOG_CONTENT_TAG_DATE_H

#include "base/bytes.h"

#include <stdint.h>

struct command_context;
struct unpacker;

/* A tag that was imported or restored is older than the entry that set it. Its date gives it its
 * place among the newest. Clients state it, so it serves for nothing else: ages, gates, the history
 * and the audit trail go by the log's time. Tags have dates from LEVEL_7 on. */
struct tag_date {
    uint64_t ms;   /* 0: none, as for a push. Never after the entry's time. */
    bool is_loose; /* The tag is at least this new, and may be as new as the entry. */
};
#define TAG_DATE_NONE ((struct tag_date){.ms = 0})
constexpr unsigned TAG_DATE_UNKNOWN = 1; /* For ms: before all others, and always loose. */
/* Two items of an array; tag_date_pack() writes nothing for none. */
void tag_date_pack(struct buffer *out, struct tag_date date);
struct tag_date tag_date_unpack(struct unpacker *in);

/* The date to store for a tag that this command sets, or moves to another image. */
struct tag_date tag_date_settle(const struct command_context *context, struct tag_date date,
                                bool is_moved);

#endif
