#include "promotion/wording/migrations/former_sentence.h"

#include "base/assert.h"
#include "base/text/letters.h"
#include "promotion/wording/migrations/former_wordings.h"
#include "promotion/wording/template.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The buffers of earlier releases, with the NUL. Below LEVEL_7, they were smaller. */
constexpr size_t DETAIL_SIZE = 2048;
constexpr size_t FIX_SIZE = 1024;
constexpr size_t ABRIDGED_DETAIL_SIZE = 400;
constexpr size_t ABRIDGED_FIX_SIZE = 300;

static_assert(DETAIL_SIZE <= MESSAGE_SIZE && FIX_SIZE <= MESSAGE_SIZE / 2);

struct former_set {
    struct template_set set; /* First, so that the callbacks find the rest. */
    unsigned level;
    bool is_first_promotion;
};

static const char *find(const struct template_set *set, enum message_code code)
{
    const struct former_set *former = (const struct former_set *)set;

    for (const struct former_wording *row = former_wordings; row->code != SAY_NOTHING; row++) {
        if (row->code == code && former->level < row->below &&
            (former->is_first_promotion || !row->is_for_first_promotions)) {
            return row->template;
        }
    }
    /* Earlier releases lack this message, so it should not occur below the level. */
    return template_sentences.find(set, code);
}

static void cut(const struct template_set *set, struct bytes rule, size_t start, struct buffer *out)
{
    const struct former_set *former = (const struct former_set *)set;
    char *next;

    /* The template goes on after the rule, with a character that is no digit. */
    for (const char *at = (const char *)rule.data; at < (const char *)rule.data + rule.size;
         at = next) {
        const size_t n = strtoul(at + 1, &next, 10), most = *at == '~' ? n - 1 : n;

        if (out->size - start < most || (*at == '.' && former->level >= LEVEL_7)) {
            continue;
        }
        buffer_set_size(out, start + most);
        if (*at == '~') {
            letters_mark_cut((char *)out->data + start, n);
            buffer_set_size(out, start + strlen((char *)out->data + start));
        }
    }
}

static void replace(const struct former_set *former, char *text, size_t size, size_t abridged_size)
{
    struct buffer sentence;

    buffer_init(&sentence, 16 * MESSAGE_SIZE);
    if (message_is_written(bytes_of_string(text))) {
        template_fill(&former->set, bytes_of_string(text), &sentence);
    } else {
        buffer_append_string(&sentence, text);
    }
    snprintf(text, former->level < LEVEL_7 ? abridged_size : size, "%s", buffer_string(&sentence));
    letters_mark_cut(text, size);
    buffer_release(&sentence);
}

void former_sentences_write(struct catalog_txn *txn, uint64_t created_ms, char *detail, char *fix)
{
    const struct former_set former = {
        .set = {find, cut},
        .level = catalog_level(txn),
        .is_first_promotion = replays_below(txn, LEVEL_3) ||
                              (created_ms != 0 && created_ms < catalog_level_since(txn, LEVEL_3))};

    PRE(former.level < LEVEL_12);
    replace(&former, detail, DETAIL_SIZE, ABRIDGED_DETAIL_SIZE);
    replace(&former, fix, FIX_SIZE, ABRIDGED_FIX_SIZE);
}
