/* Fuzz target: the grammars of digests, names of accounts and repositories, tags, globs and the
 * URLs of webhooks. Input: a text, or a glob, a newline and a text. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool has(struct bytes text, char byte)
{
    return bytes_find(text, byte) >= 0;
}

static void check_digest(struct bytes text)
{
    uint8_t packed[DIGEST_RAW_MAX + 1];
    struct digest digest, again;
    char formatted[DIGEST_TEXT_MAX];

    if (digest_parse(text, &digest) == OK) {
        digest_format(&digest, formatted);
        CHECK(bytes_equal_string(text, formatted));
        CHECK(digest_unpack(bytes_of(packed, digest_pack(&digest, packed)), &again) == OK);
        CHECK(digest_equal(&digest, &again));
    }
    (void)!digest_unpack(text, &digest);
}

static void check_account(struct bytes text)
{
    char name[ACCOUNT_NAME_PLAIN_MAX + 1];

    CHECK((account_name_check_new(account_name_from_outside(text, name), NULL) == OK) ==
          (text.size > 0));
    CHECK(!account_name_is_plain(text) || account_name_is_valid(text));
}

/* What is shown of a URL has no user, path or query, and is its own origin. */
static void check_url(struct bytes text)
{
    struct buffer origin, again;

    buffer_init(&origin, WEBHOOK_URL_MAX);
    buffer_init(&again, WEBHOOK_URL_MAX);
    if (webhook_url_origin(text, &origin)) {
        CHECK(strpbrk(strstr(buffer_string(&origin), "//") + 2, "@/?#\\") == NULL);
        CHECK(webhook_url_origin(buffer_view(&origin), &again));
    }
    CHECK(bytes_equal(buffer_view(&origin), buffer_view(&again)));
    buffer_release(&origin);
    buffer_release(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = bytes_of(data, size), glob = BYTES_NONE;
    ptrdiff_t end = bytes_find(text, '\n');

    if (end >= 0) {
        glob = bytes_slice(text, 0, (size_t)end);
        text = bytes_slice(text, (size_t)end + 1, text.size);
    }
    check_digest(text);
    check_account(text);
    check_url(text);
    /* Both become paths and URLs. */
    if (repository_name_is_valid(text)) {
        CHECK(text.size > 0 && text.size <= 255 && text.data[0] != '/' && !has(text, '\0'));
        CHECK(text.data[0] != '.');
        CHECK(repository_glob_match(text, text));
        CHECK(repository_glob_match(BYTES_LITERAL("**"), text));
    }
    if (tag_is_valid(text)) {
        CHECK(text.size > 0 && text.size <= 128 && !has(text, '/') && !has(text, '\0'));
        CHECK(text.data[0] != '.' && text.data[0] != '-');
    }
    if (!has(glob, '*')) {
        CHECK(repository_glob_match(glob, text) == bytes_equal(glob, text));
    } else {
        (void)repository_glob_match(glob, text);
    }
    return 0;
}
