/* Fuzz target: what buckets and sources of credentials write (node/s3/). Input: the text. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "node/s3/answer.h"
#include "node/s3/keys.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_answer(enum s3_operation operation, unsigned status, struct bytes body)
{
    struct s3_reply reply = {
        .operation = operation, .key = "k", .status = status, .body = body, .region = ""};
    struct s3_answer answer = {};
    struct reason why = {""};
    enum s3_result result = s3_answer_read(&reply, &answer, &why);

    CHECK((result == S3_OK) == (why.text[0] == '\0'));
    CHECK(control_find(bytes_of_string(why.text)).size == 0);
    CHECK(result != S3_NO_KEY || status == 404);
    CHECK(result != S3_OK || operation != S3_BEGIN || answer.upload[0] != '\0');
    for (size_t i = 0; i < answer.n_entries; i++) {
        CHECK(strlen(answer.entries[i].key) <= S3_KEY_MAX);
        CHECK(operation != S3_UPLOADS || answer.entries[i].upload[0] != '\0');
    }
    s3_answer_release(&answer);
}

static void check_keys(enum error error, const struct sign_keys *keys)
{
    CHECK(error != OK || (keys->id[0] != '\0' && strpbrk(keys->id, " \r\n") == NULL &&
                          strpbrk(keys->token, " \r\n") == NULL));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct s3_place place = {.endpoint = "http://a", .name = "b"};
    struct bytes text = bytes_of(data, size);
    struct s3_keys keys;

    for (enum s3_operation operation = S3_LIST; operation < S3_OPERATIONS; operation++) {
        read_answer(operation, 200, text);
    }
    read_answer(S3_GET, 404, text);
    check_keys(s3_keys_of_lines(text, &place, &keys, NULL), &keys.keys);
    check_keys(s3_keys_of_json(text, &keys, NULL), &keys.keys);
    check_keys(s3_keys_of_xml(text, &keys, NULL), &keys.keys);
    return 0;
}
