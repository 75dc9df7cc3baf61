#include "base/reason_code.h"

#include "base/assert.h"

static const char *const names[REASON_CODE_N] = {
#define X(name) [REASON_##name] = #name,
    REASON_CODE_LIST(X)
#undef X
};

const char *reason_code_name(enum reason_code code)
{
    PRE(code != REASON_NONE && code < REASON_CODE_N);
    return names[code];
}

enum reason_code reason_code_parse(struct bytes name)
{
    for (unsigned code = REASON_NONE + 1; code < REASON_CODE_N; code++) {
        if (bytes_equal_string(name, names[code])) {
            return (enum reason_code)code;
        }
    }
    return REASON_NONE;
}

void reason_set_code(struct reason *why, enum reason_code code)
{
    if (why != NULL) {
        why->code = code;
    }
}

enum reason_code reason_code_or(const struct reason *why, enum reason_code otherwise)
{
    bool has_code = why != NULL && why->text[0] != '\0' && why->code != REASON_NONE &&
                    why->code < REASON_CODE_N;

    return has_code ? (enum reason_code)why->code : otherwise;
}
