#include "store/catalog/access/account_name.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "store/catalog/table.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr char ESCAPE = '~';
constexpr int HASH_SIZE = 10; /* Bytes: too many to find a text for somebody else's name. */

static bool is_alphanumeric(uint8_t byte)
{
    return isascii(byte) && isalnum(byte);
}

static bool is_punctuation(uint8_t byte)
{
    return byte == '.' || byte == '_' || byte == '-' || byte == '@';
}

static bool is_word(struct bytes name, const char *word)
{
    return name.size == strlen(word) && strncasecmp((const char *)name.data, word, name.size) == 0;
}

/* --- checks ----------------------------------------------------------------------------------- */

bool account_name_is_valid(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t byte = name.data[i];

        if (byte <= ' ' || byte >= 0x7f || byte == ':' || byte == '/') {
            return false;
        }
    }
    return name.size > 0 && name.size <= ACCOUNT_NAME_MAX;
}

bool account_name_is_plain(struct bytes name)
{
    for (size_t i = 1; i < name.size; i++) {
        uint8_t byte = name.data[i];

        if (!is_alphanumeric(byte) && !is_punctuation(byte) && byte != ESCAPE) {
            return false;
        }
    }
    return name.size > 0 && name.size <= ACCOUNT_NAME_PLAIN_MAX && is_alphanumeric(name.data[0]);
}

/* The name itself is not quoted: it may hold anything. */
static enum error refuse(struct bytes name, struct reason *why)
{
    char here[ACCOUNT_NAME_PLAIN_MAX + 1];

    (void)account_name_from_outside(name, here);
    return fail(why, ERROR_INVALID,
                "a name must have 1 to %d ASCII letters, digits and '._-@~', must start with a "
                "letter or digit, and cannot be 'anonymous'%s%s",
                ACCOUNT_NAME_PLAIN_MAX,
                name.size > 0
                    ? "; if this user comes from a directory or an issuer, the account name is "
                    : "",
                here);
}

enum error account_name_check(struct bytes name, struct reason *why)
{
    return account_name_is_valid(name) && !bytes_equal_string(name, "anonymous")
               ? OK
               : refuse(name, why);
}

enum error account_name_check_new(struct bytes name, struct reason *why)
{
    return account_name_is_plain(name) && !is_word(name, "anonymous") ? OK : refuse(name, why);
}

enum error account_name_check_in(struct catalog_txn *txn, enum table table, struct bytes name,
                                 struct reason *why)
{
    char text[ACCOUNT_NAME_MAX];
    struct bytes found = account_name_find(txn, table, name, text);

    if (found.size == 0 && table == TABLE_USERS && is_word(name, "caisson")) {
        return fail(why, ERROR_INVALID,
                    "the name 'caisson' is reserved for the cluster in the audit trail: choose "
                    "another name");
    }
    if (found.size == 0) {
        return account_name_check_new(name, why);
    }
    if (bytes_equal(found, name)) {
        return account_name_check(name, why); /* The rights of everybody are stored as a group. */
    }
    return fail(why, ERROR_EXISTS,
                BYTES_FMT " already exists, and " BYTES_FMT
                          " differs from it only in case: choose another name",
                BYTES_ARG(found), BYTES_ARG(name));
}

/* --- names in any case ------------------------------------------------------------------------ */

struct search {
    struct catalog_txn *txn;
    enum table table;
    struct bytes name;
    char *text; /* The prefix to look for. */
};

/* The size of the first name with this prefix; 0: there is none. */
static size_t first_size(const struct search *search, size_t size)
{
    struct table_key key;

    return table_first_key(
               table_cursor_under(search->txn, search->table, bytes_of(search->text, size)), &key)
               ? key.size
               : 0;
}

/* Try each letter in both cases, as long as a name has the prefix. */
static bool find(const struct search *search, size_t size)
{
    size_t found = first_size(search, size);
    uint8_t letter;

    if (found == 0 || size == search->name.size) {
        return found > 0 && found == size;
    }
    letter = search->name.data[size];
    search->text[size] = (char)tolower(letter);
    if (find(search, size + 1)) {
        return true;
    }
    search->text[size] = (char)toupper(letter);
    return isalpha(letter) && find(search, size + 1);
}

struct bytes account_name_find(struct catalog_txn *txn, enum table table, struct bytes name,
                               char out[ACCOUNT_NAME_MAX])
{
    const struct search search = {.txn = txn, .table = table, .name = name, .text = out};
    struct bytes value;

    out[0] = '\0';
    if (!account_name_is_valid(name)) {
        return BYTES_NONE;
    }
    if (table_get(txn, table, name, &value) == OK) {
        return name;
    }
    return find(&search, 0) ? bytes_of(out, name.size) : BYTES_NONE;
}

/* --- names from outside ----------------------------------------------------------------------- */

/* Two escapes never touch, so "~~" is free to mark a prefix and a hash. */
static void append_escaped(struct buffer *out, struct bytes text)
{
    bool is_reserved = is_word(text, "anonymous") || is_word(text, "caisson"), is_open = false;

    for (size_t i = 0; i < text.size; i++) {
        uint8_t byte = isascii(text.data[i]) ? (uint8_t)tolower(text.data[i]) : text.data[i];
        bool is_kept = i == 0 ? is_alphanumeric(byte) && !is_reserved
                              : is_alphanumeric(byte) || is_punctuation(byte);

        if (i == 0 && !is_kept) {
            buffer_append_string(out, "u~");
        }
        if (is_kept == is_open) {
            buffer_append_byte(out, ESCAPE);
            is_open = !is_open;
        }
        if (is_kept) {
            buffer_append_byte(out, byte);
        } else {
            buffer_print(out, "%02x", byte);
        }
    }
    if (is_open) {
        buffer_append_byte(out, ESCAPE);
    }
}

struct bytes account_name_from_outside(struct bytes text, char out[ACCOUNT_NAME_PLAIN_MAX + 1])
{
    const size_t kept = ACCOUNT_NAME_PLAIN_MAX - 2 - 2 * HASH_SIZE;
    uint8_t hash[SHA256_SIZE];
    struct buffer escaped;
    struct bytes whole;

    buffer_init(&escaped, 4 * text.size + 8);
    append_escaped(&escaped, text);
    CHECK(buffer_status(&escaped) == OK);
    whole = buffer_view(&escaped);
    if (whole.size <= ACCOUNT_NAME_PLAIN_MAX) {
        snprintf(out, ACCOUNT_NAME_PLAIN_MAX + 1, BYTES_FMT, BYTES_ARG(whole));
    } else {
        sha256_of(&whole, 1, hash);
        memcpy(out, whole.data, kept);
        memset(out + kept, ESCAPE, 2);
        hex_format(bytes_of(hash, HASH_SIZE), out + kept + 2);
    }
    buffer_release(&escaped);
    return bytes_of_string(out);
}

struct bytes account_name_of_person(struct catalog_txn *txn, struct bytes text,
                                    char out[ACCOUNT_NAME_MAX + 1])
{
    char mapped[ACCOUNT_NAME_PLAIN_MAX + 1], similar[ACCOUNT_NAME_MAX];
    struct bytes name = account_name_from_outside(text, mapped);
    struct bytes found = account_name_find(txn, TABLE_USERS, name, similar);

    /* A plain text with a '~' must not lead to the account of the person that it encodes. */
    if (found.size == 0 && !account_name_is_plain(text)) {
        found = account_name_find(txn, TABLE_USERS, text, similar);
    }
    name = found.size > 0 ? found : name;
    snprintf(out, ACCOUNT_NAME_MAX + 1, BYTES_FMT, BYTES_ARG(name));
    return bytes_of_string(out);
}
