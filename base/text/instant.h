#ifndef BASE_TEXT_INSTANT_H
#define BASE_TEXT_INSTANT_H

#include "base/bytes.h"
#include "base/error.h"

/* Parse an instant that people look back to, as in --since and ?at=, to milliseconds since 1970: a
 * time as clock_parse() takes it, a day or a minute in UTC ("2026-12-24 18:00"), or a duration
 * before now_ms ("2h"). The '+' of an offset may be a space, which a query makes of it.
 * ERROR_INVALID or ERROR_RANGE, with a sentence. */
enum error instant_parse(struct bytes text, uint64_t now_ms, uint64_t *wall_ms, struct reason *why);

#endif
