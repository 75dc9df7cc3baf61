/* What cosign, notation and openssl wrote (scripts/signing-tools), verified at the time that stands
 * with it: believed as it is, and not when a byte of it or its subject is another.
 *   unit_promotion_signed [DIRECTORY]    default: tests/signed */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/evidence_fixture.h"

#include <dirent.h>

constexpr int FILE_MAX = 262144;

static const char *directory = "tests/signed";

struct signed_case {
    struct evidence_fixture fixture; /* Its blobs: the subject, then those of the evidence. */
    json_t *document;
    struct trust *trust;
    uint64_t now_ms;
};

static void add_blob(struct signed_case *one, struct bytes content)
{
    json_decref(evidence_blob(&one->fixture, "", content));
}

static void open_case(struct signed_case *one, const char *file)
{
    char path[600];
    const json_t *blob;
    struct buffer raw;
    size_t i;

    snprintf(path, sizeof path, "%s/%s", directory, file);
    one->document = json_load_file(path, 0, NULL);
    assert_non_null(one->document);
    memset(&one->fixture, 0, sizeof one->fixture);
    add_blob(one, json_member_bytes(one->document, "subject"));
    digest_of(DIGEST_SHA256, one->fixture.blobs[0], &one->fixture.subject);
    json_array_foreach(json_object_get(one->document, "blobs"), i, blob)
    {
        buffer_init(&raw, FILE_MAX);
        assert_int_equal(
            base64_decode(bytes_of_string(json_string_value(blob)), BASE64_STANDARD, &raw), OK);
        add_blob(one, buffer_view(&raw));
        buffer_release(&raw);
    }
    assert_int_equal(clock_parse(json_member_bytes(one->document, "now"), &one->now_ms), OK);
    if (trust_open(json_object_get(one->document, "trust"), 1, &one->trust, &one->fixture.why) !=
        OK) {
        fail_msg("%s: %s", file, one->fixture.why.text);
    }
}

static void close_case(struct signed_case *one)
{
    for (size_t i = 0; i < one->fixture.n_blobs; i++) {
        free((void *)(uintptr_t)one->fixture.blobs[i].data);
    }
    trust_free(one->trust);
    json_decref(one->document);
}

/* Verify into facts, which were released; the caller releases them again. */
static void verify(struct signed_case *one, struct bytes manifest, struct evidence_facts *facts)
{
    struct evidence_source source = {
        .data = &one->fixture,
        .fetch = fixture_fetch,
        .subject = one->fixture.subject,
        .subject_media_type = json_member_bytes(one->document, "mediaType"),
        .subject_size = one->fixture.blobs[0].size,
        .manifest = manifest,
        .now_ms = one->now_ms};

    digest_of(DIGEST_SHA256, manifest, &source.evidence);
    evidence_facts_init(facts);
    assert_int_equal(evidence_verify(&source, one->trust, facts, &one->fixture.why), OK);
}

static void check_believed(struct signed_case *one, const char *file)
{
    struct bytes manifest = json_member_bytes(one->document, "manifest");
    struct evidence_facts facts;

    verify(one, manifest, &facts);
    if (facts.n_refused > 0) {
        fail_msg("%s: %s: %s", file, facts.refused[0].refusal.code,
                 facts.refused[0].refusal.why.text);
    }
    assert_int_equal(facts.n_facts, 1);
    assert_true(bytes_equal(facts.facts[0].signer, json_member_bytes(one->document, "signer")));
    assert_true(bytes_equal(facts.facts[0].predicate_type,
                            json_member_bytes(one->document, "predicateType")));
    /* By this it is as old as when it first came, in whatever envelope. */
    assert_int_equal(facts.facts[0].statement.algorithm, DIGEST_SHA256);
    evidence_facts_release(&facts);
}

/* The manifest with the digest of a blob replaced: as if somebody had pushed that blob instead. */
static char *with_digest(struct bytes manifest, const struct digest *old, const struct digest *new)
{
    char *text = bytes_to_string(manifest), from[DIGEST_TEXT_MAX], to[DIGEST_TEXT_MAX], *at;

    digest_format(old, from);
    digest_format(new, to);
    at = strstr(text, from);
    assert_non_null(at);
    memcpy(at, to, strlen(to));
    return text;
}

/* Another letter anywhere in the blob: it is refused, or it was in what nobody signs (spaces,
 * hints, certificates that are not needed) and the same is believed as before. */
static void check_changed(struct signed_case *one, const char *file)
{
    struct bytes blob = one->fixture.blobs[1];
    uint8_t *data = (uint8_t *)(uintptr_t)blob.data;
    struct evidence_facts before, facts;
    size_t n_refused = 0;
    struct digest was, is;
    char *manifest;

    verify(one, json_member_bytes(one->document, "manifest"), &before);
    digest_of(DIGEST_SHA256, blob, &was);
    for (size_t at = 1; at < blob.size; at += blob.size / 40 + 1) {
        uint8_t byte = data[at];

        data[at] = byte == 'A' ? 'B' : 'A';
        digest_of(DIGEST_SHA256, blob, &is);
        manifest = with_digest(json_member_bytes(one->document, "manifest"), &was, &is);
        verify(one, bytes_of_string(manifest), &facts);
        n_refused += facts.n_facts == 0;
        if (facts.n_facts > 0 &&
            (!bytes_equal(facts.facts[0].details, before.facts[0].details) ||
             !bytes_equal(facts.facts[0].predicate_type, before.facts[0].predicate_type) ||
             !bytes_equal(facts.facts[0].identity, before.facts[0].identity) ||
             !digest_equal(&facts.facts[0].statement, &before.facts[0].statement))) {
            fail_msg("%s: a change at %zu was believed", file, at);
        }
        evidence_facts_release(&facts);
        free(manifest);
        data[at] = byte;
    }
    evidence_facts_release(&before);
    assert_true(n_refused > 0);
}

/* The same evidence for an image that it was not made for. */
static void check_other_subject(struct signed_case *one)
{
    struct evidence_facts facts;
    struct digest subject = one->fixture.subject;

    one->fixture.subject.raw[0] ^= 1;
    verify(one, json_member_bytes(one->document, "manifest"), &facts);
    assert_int_equal(facts.n_facts, 0);
    evidence_facts_release(&facts);
    one->fixture.subject = subject;
}

static void test_signed__by_real_tools_is_believed_and_nothing_else(void **)
{
    DIR *entries = opendir(directory);
    const struct dirent *entry;
    size_t n = 0;

    assert_non_null(entries);
    while ((entry = readdir(entries)) != NULL) {
        struct signed_case one;

        if (strstr(entry->d_name, ".json") == NULL) {
            continue;
        }
        open_case(&one, entry->d_name);
        check_believed(&one, entry->d_name);
        check_changed(&one, entry->d_name);
        check_other_subject(&one);
        close_case(&one);
        printf("%s\n", entry->d_name);
        n++;
    }
    closedir(entries);
    assert_true(n > 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_signed__by_real_tools_is_believed_and_nothing_else),
    };

    directory = argc > 1 ? argv[1] : directory;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
