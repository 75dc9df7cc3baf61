#include "base/turn_cause.h"

#include <stddef.h>

static thread_local struct turn_cause own_cause;
static thread_local void (*own_listener)(struct turn_cause before, struct turn_cause cause);

void turn_set_listener(void (*listener)(struct turn_cause before, struct turn_cause cause))
{
    own_listener = listener;
}

struct turn_cause turn_set_cause(struct turn_cause cause)
{
    struct turn_cause before = own_cause;

    own_cause = cause;
    if (own_listener != NULL) {
        own_listener(before, cause);
    }
    return before;
}

struct turn_cause turn_cause(void)
{
    return own_cause;
}
