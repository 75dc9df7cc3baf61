#include "promotion/retention/explain.h"

#include "base/error.h"

#include <stdarg.h>
#include <stdio.h>

void explain(struct reason *why, const char *format, ...)
{
    va_list args;

    if (why != NULL) {
        why->code = 0;
        va_start(args, format);
        vsnprintf(why->text, sizeof why->text, format, args);
        va_end(args);
    }
}
