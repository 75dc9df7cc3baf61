#include "base/text/odd_character.h"

#include "base/assert.h"
#include "base/plain_text.h"

#include <unictype.h>
#include <unistr.h>

/* Controls, characters of formatting, and separators. */
constexpr uint32_t INVISIBLE = UC_CATEGORY_MASK_Cc | UC_CATEGORY_MASK_Cf | UC_CATEGORY_MASK_Z;

static enum odd_kind kind_of(ucs4_t code)
{
    if ((code >= ' ' && code <= '~') || code == '\t' || code == '\r' || code == '\n') {
        return ODD_NONE;
    }
    if (uc_is_general_category_withtable(code, INVISIBLE) || code == 0xfffe || code == 0xffff) {
        return ODD_INVISIBLE;
    }
    if (code >= 0x2018 && code <= 0x201f) {
        return ODD_QUOTE;
    }
    return (code >= 0x2010 && code <= 0x2015) || code == 0x2212 ? ODD_DASH : ODD_NONE;
}

struct odd_character odd_character_find(struct bytes text, size_t from)
{
    for (size_t at = from; at < text.size;) {
        ucs4_t code;
        int size = u8_mbtoucr(&code, text.data + at, text.size - at);
        enum odd_kind kind = size < 0 ? ODD_NOT_UTF8 : kind_of(code);

        if (kind != ODD_NONE) {
            return (struct odd_character){kind, at, size < 0 ? 1 : (size_t)size, code};
        }
        at += (size_t)size;
    }
    return (struct odd_character){.kind = ODD_NONE, .at = text.size};
}

void odd_character_describe(struct bytes text, struct odd_character odd, struct reason *out)
{
    static const char *const names[] = {[ODD_INVISIBLE] = "an invisible character",
                                        [ODD_QUOTE] = "a typographic quote",
                                        [ODD_DASH] = "a typographic dash"};
    struct bytes rest = bytes_slice(text, 0, odd.at + 1), last = BYTES_NONE;
    size_t line = 0, column;

    PRE(odd.kind != ODD_NONE && odd.at < text.size);
    for (; rest.size > 0; line++) {
        last = plain_text_take_line(&rest);
    }
    column = u8_mbsnlen(last.data, last.size - 1) + 1;
    if (odd.kind == ODD_NOT_UTF8) {
        reason_set(out,
                   "line %zu, column %zu has a byte that is not UTF-8, as in Latin-1 or "
                   "Windows-1252: save the file as UTF-8",
                   line, column);
    } else {
        reason_set(out, "line %zu, column %zu has %s (U+%04X): delete it or retype it in ASCII",
                   line, column, names[odd.kind], odd.code);
    }
}
