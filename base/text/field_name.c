#include "base/text/field_name.h"

#include <stddef.h>

static thread_local field_spelling current;

field_spelling field_spelling_use(field_spelling spelling)
{
    field_spelling previous = current;

    current = spelling;
    return previous;
}

const char *field_name(const char *key)
{
    return current != NULL ? current(key) : key;
}
