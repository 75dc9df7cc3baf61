#include "promotion/evidence/statement.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sbom.h"

#include <stdio.h>

/* in-toto Statement v0.1 and v1: the subjects' digests, and a predicate about them. Its signature
 * was verified before, but the signer may have got the format wrong. */

constexpr int SUBJECTS_MAX = 1000;

/* The subject with this digest (algorithm and value); NULL if there is none. */
static const json_t *find_subject(const json_t *subjects, const struct digest *subject)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(subjects, i, entry)
    {
        const json_t *hex = json_object_get(json_object_get(entry, "digest"),
                                            digest_algorithm_name(subject->algorithm));
        char text[DIGEST_TEXT_MAX];
        struct digest digest;

        if (!json_is_string(hex) || json_string_length(hex) >= DIGEST_HEX_MAX) {
            continue;
        }
        snprintf(text, sizeof text, "%s:%s", digest_algorithm_name(subject->algorithm),
                 json_string_value(hex));
        if (digest_parse(bytes_of_string(text), &digest) == OK && digest_equal(&digest, subject)) {
            return entry;
        }
    }
    return NULL;
}

static bool is_statement(const json_t *document)
{
    const char *type = json_string_value(json_object_get(document, "_type"));

    return type != NULL && (strcmp(type, "https://in-toto.io/Statement/v1") == 0 ||
                            strcmp(type, "https://in-toto.io/Statement/v0.1") == 0);
}

enum error statement_read(const json_t *document, const struct digest *subject,
                          struct statement *out, struct refusal *refusal)
{
    const json_t *subjects = json_object_get(document, "subject");
    const json_t *type = json_object_get(document, "predicateType"), *entry;
    char text[DIGEST_TEXT_MAX];

    if (!is_statement(document)) {
        return evidence_refuse(
            refusal, "STATEMENT_INVALID",
            "the signed payload is not an in-toto statement of version 0.1 or 1");
    }
    if (!json_is_array(subjects) || json_array_size(subjects) == 0 ||
        json_array_size(subjects) > SUBJECTS_MAX) {
        return evidence_refuse(refusal, "STATEMENT_INVALID",
                               "the statement must have 1 to %d subjects", SUBJECTS_MAX);
    }
    entry = find_subject(subjects, subject);
    if (entry == NULL) {
        digest_format(subject, text);
        return evidence_refuse(refusal, "SUBJECT_MISMATCH", "the signed statement is not about %s",
                               text);
    }
    if (!json_is_string(type) || json_string_length(type) == 0 ||
        json_string_length(type) > EVIDENCE_PREDICATE_MAX) {
        return evidence_refuse(refusal, "STATEMENT_INVALID",
                               "predicateType must be text of 1 to %d characters",
                               EVIDENCE_PREDICATE_MAX);
    }
    out->predicate_type = json_string_value(type);
    out->predicate = json_object_get(document, "predicate");
    out->is_shortened = false;
    out->subject = entry;
    out->annotations = json_object_get(entry, "annotations");
    return OK;
}

void statement_keep_only_sbom(json_t *document, struct statement *statement)
{
    const char *key;
    json_t *value;
    void *next;

    if (!sbom_is_type(bytes_of_string(statement->predicate_type))) {
        return;
    }
    json_object_foreach_safe(document, next, key, value)
    {
        if (value != statement->predicate && strcmp(key, "predicateType") != 0) {
            json_object_del(document, key);
        }
    }
    statement->subject = statement->annotations = NULL;
}
