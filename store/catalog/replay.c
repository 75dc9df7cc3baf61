/* The feature levels of earlier releases. See store/catalog/replay.h. */

#include "store/catalog/replay.h"

#include "base/assert.h"
#include "store/catalog/level.h"

bool replays_below(struct catalog_txn *txn, unsigned level)
{
    PRE(level <= LEVEL_FLOOR);
    return catalog_level(txn) < level;
}

unsigned needs_level_3(void)
{
    return LEVEL_3;
}

unsigned needs_level_4(void)
{
    return LEVEL_4;
}

unsigned needs_level_6(void)
{
    return LEVEL_6;
}

unsigned needs_level_7(void)
{
    return LEVEL_7;
}

unsigned needs_level_8(void)
{
    return LEVEL_8;
}

unsigned needs_level_9(void)
{
    return LEVEL_9;
}

unsigned needs_level_11(void)
{
    return LEVEL_11;
}
