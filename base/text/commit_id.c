#include "base/text/commit_id.h"

#include "base/error.h"

constexpr unsigned DIGITS_MIN = 7; /* As Git abbreviates them. */
constexpr unsigned DIGITS_MAX = 64;

static bool is_separator(uint8_t c)
{
    return c == '-' || c == '_' || c == '.';
}

/* Takes the next word and its separator from *rest. */
static struct bytes take_word(struct bytes *rest)
{
    struct bytes word = bytes_slice(*rest, 0, 0);

    while (word.size < rest->size && !is_separator(rest->data[word.size])) {
        word.size++;
    }
    *rest = bytes_slice(*rest, word.size + 1, rest->size);
    return word;
}

static size_t count_between(struct bytes word, uint8_t first, uint8_t last)
{
    size_t n = 0;

    for (size_t i = 0; i < word.size; i++) {
        n += word.data[i] >= first && word.data[i] <= last;
    }
    return n;
}

static bool has_number(struct bytes digits, size_t at, uint64_t least, uint64_t most)
{
    uint64_t number;

    return bytes_to_uint(bytes_slice(digits, at, 2), &number) == OK && number >= least &&
           number <= most;
}

static bool has_month_and_day(struct bytes digits, size_t at)
{
    return has_number(digits, at, 1, 12) && has_number(digits, at + 2, 1, 31);
}

/* A job that runs again gets a new time, so a time must not pass for the name of a new build. */
static bool is_time(struct bytes digits)
{
    bool is_date = digits.size >= 8 && has_number(digits, 0, 19, 20) &&
                   has_month_and_day(digits, 4);
    bool has_short_year = (digits.size == 10 || digits.size == 12) && has_month_and_day(digits, 2);
    /* Seconds, milliseconds, microseconds or nanoseconds since 1970, from 2001 until 2065. */
    bool is_unix_time = digits.size >= 10 && digits.size <= 19 && digits.size % 3 == 1 &&
                        has_number(digits, 0, 10, 29);

    return is_date || has_short_year || is_unix_time;
}

struct bytes commit_id_in(struct bytes tag)
{
    struct bytes without_letter = BYTES_NONE;

    while (tag.size > 0) {
        struct bytes word = take_word(&tag);
        size_t n_letters;

        if (bytes_starts_with(word, BYTES_LITERAL("g"))) { /* As git describe writes it. */
            word = bytes_slice(word, 1, word.size);
        }
        n_letters = count_between(word, 'a', 'f');
        if (word.size < DIGITS_MIN || word.size > DIGITS_MAX ||
            n_letters + count_between(word, '0', '9') < word.size) {
            continue;
        }
        if (n_letters > 0) {
            return word;
        }
        if (without_letter.size == 0 && !is_time(word)) {
            without_letter = word;
        }
    }
    return without_letter;
}

bool commit_ids_match(struct bytes a, struct bytes b)
{
    return a.size > 0 && b.size > 0 && (bytes_starts_with(a, b) || bytes_starts_with(b, a));
}
