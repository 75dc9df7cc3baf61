#include "node/api/lint_identities.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/evidence/ci_run.h"

#include <string.h>

static bool ends_with(const char *text, const char *end)
{
    return bytes_ends_with(bytes_of_string(text), bytes_of_string(end));
}

/* Returns "" if the identity lacks the member. */
static const char *text_of(const json_t *identity, const char *key)
{
    const char *text = json_member_string(identity, key);

    return text != NULL ? text : "";
}

/* Fulcio names the workflow file of a GitHub job, or the CI file of a GitLab job. */
static bool is_of_ci(const json_t *identity)
{
    const char *issuer = text_of(identity, "issuer"), *subject = text_of(identity, "subject");

    return issuer[0] != '\0' &&
           (strstr(issuer, "://token.actions.") != NULL || strstr(issuer, "gitlab") != NULL ||
            strstr(subject, "/.github/workflows/") != NULL ||
            strstr(subject, ".gitlab-ci.y") != NULL);
}

/* The subject of a job ends with its ref, such as @refs/heads/main. NULL: nothing is wrong. */
static const char *fault_of_subject(const char *subject)
{
    const char *ref = strchr(subject, '@');

    if (strpbrk(subject, "^\\") != NULL || ends_with(subject, "$") || ends_with(subject, ".*")) {
        return "subject is not a regular expression; its only wildcards are * and **";
    }
    if (ends_with(subject, "*") && strstr(subject, "**") == NULL &&
        (ref == NULL || strchr(ref, '/') == NULL)) {
        return "the last * of subject stops at a slash, so it matches no branch or tag; write **";
    }
    return NULL;
}

/* Why the identity will miss the certificates that it is meant for; NULL: it will not. */
static const char *fault_of_match(const json_t *document, const json_t *identity)
{
    const json_t *root =
        json_object_get(json_object_get(document, "roots"), text_of(identity, "root"));
    const char *issuer = text_of(identity, "issuer");

    if (issuer[0] == '\0' &&
        (json_object_get(root, "trustedRoot") != NULL || ci_run_is_required(identity))) {
        return "without an issuer, it matches no certificate of Sigstore; add issuer";
    }
    if (!is_of_ci(identity)) {
        return NULL;
    }
    if (ends_with(issuer, "/")) {
        return "the issuers of GitHub and GitLab do not end with a slash; remove it";
    }
    return fault_of_subject(text_of(identity, "subject"));
}

/* Who else can sign as the identity; NULL: nobody whom its author is likely to have overlooked. */
static const char *fault_of_reach(const json_t *identity)
{
    if (!is_of_ci(identity) || json_is_true(json_object_get(identity, "revoked"))) {
        return NULL;
    }
    if (!ci_run_restricts_repository(identity)) {
        return "a fork, or any other repository that calls the same workflow, can sign as this "
               "identity; add repository: OWNER/NAME, and ref: refs/heads/main to exclude other "
               "branches";
    }
    if (json_object_get(identity, "ref") == NULL) {
        return "any branch or pull request can sign as this identity; add ref: refs/heads/main, or "
               "ref: \"**\" if you mean that";
    }
    return NULL;
}

static void warn(const char *id, const char *fault, json_t *warnings)
{
    if (fault != NULL) {
        json_array_append_new(warnings, json_sprintf("identity %s: %s", id, fault));
    }
}

void lint_identities(const json_t *document, json_t *warnings)
{
    const char *id;
    json_t *identity;

    json_object_foreach(json_object_get(document, "identities"), id, identity)
    {
        warn(id, fault_of_match(document, identity), warnings);
        warn(id, fault_of_reach(identity), warnings);
    }
}
