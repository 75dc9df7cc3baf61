#ifndef PROMOTION_WORDING_MIGRATIONS_FORMER_WORDINGS_H
#define PROMOTION_WORDING_MIGRATIONS_FORMER_WORDINGS_H

#include "promotion/wording/message.h"

/* The sentences that apply stores below LEVEL_12. The table is frozen, because members of earlier
 * releases must get the same bytes. The first row that applies is used.
 *
 * The templates are those of promotion/wording/sentences.def. A placeholder may also have a slash
 * and rules for cutting its value:
 *
 *   .N  to N bytes, but only below LEVEL_7
 *   !N  to N bytes
 *   ~N  as letters_mark_cut() does in a buffer of N bytes */

struct former_wording {
    enum message_code code;
    unsigned below; /* It applies below this level. */
    const char *template;
    bool is_for_first_promotions; /* It only applies to those that were created below LEVEL_3. */
};

/* It ends with SAY_NOTHING. */
extern const struct former_wording former_wordings[];

#endif
