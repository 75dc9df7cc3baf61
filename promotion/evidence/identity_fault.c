#include "promotion/evidence/identity_fault.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/evidence/ci_event.h"
#include "promotion/evidence/ci_run.h"
#include "promotion/evidence/source_url.h"

#include <string.h>

#define FAULT(...) ((struct identity_fault){__VA_ARGS__})

static bool starts_with(const char *text, const char *start)
{
    return bytes_starts_with(bytes_of_string(text), bytes_of_string(start));
}

static bool ends_with(const char *text, const char *end)
{
    return bytes_ends_with(bytes_of_string(text), bytes_of_string(end));
}

static bool has(const json_t *identity, const char *key)
{
    return json_object_get(identity, key) != NULL;
}

/* Returns "" if the identity lacks the member. */
static const char *text_of(const json_t *identity, const char *key)
{
    const char *text = json_member_string(identity, key);

    return text != NULL ? text : "";
}

static bool is_revoked(const json_t *identity)
{
    return json_is_true(json_object_get(identity, "revoked"));
}

static bool is_of_github(const json_t *identity)
{
    return strstr(text_of(identity, "issuer"), "://token.actions.") != NULL;
}

static bool is_of_gitlab(const json_t *identity)
{
    return strstr(text_of(identity, "issuer"), "gitlab") != NULL;
}

/* Its certificates name a workflow. GitLab also signs in people, whose subject is a mail address.
 */
static bool is_of_workflow(const json_t *identity)
{
    const char *subject = text_of(identity, "subject");

    if (is_of_gitlab(identity)) {
        return strchr(subject, '@') == NULL || strchr(subject, '/') != NULL;
    }
    return is_of_github(identity) ||
           (has(identity, "issuer") && source_url_workflow_file(subject) != NULL);
}

/* --- the issuer ------------------------------------------------------------------------------- */

/* Fulcio names an issuer in every certificate. A trusted root without logs may hold another CA. */
static bool is_of_fulcio(const json_t *trust, const json_t *identity)
{
    const json_t *root =
        json_object_get(json_object_get(trust, "roots"), text_of(identity, "root"));
    const json_t *file = json_object_get(root, "trustedRoot");

    return ci_run_is_required(identity) ||
           (file != NULL && has(identity, "subject") &&
            (json_array_size(json_object_get(file, "tlogs")) > 0 ||
             json_array_size(json_object_get(file, "ctlogs")) > 0 ||
             source_url_workflow_file(text_of(identity, "subject")) != NULL));
}

static struct identity_fault fault_of_issuer(const json_t *trust, const json_t *identity)
{
    const char *issuer = text_of(identity, "issuer");

    if (issuer[0] == '\0' && is_of_fulcio(trust, identity)) {
        return FAULT("without an issuer, it matches no certificate of Sigstore",
                     "add issuer, or give a CA of another kind as pem");
    }
    if (is_of_workflow(identity) && ends_with(issuer, "/")) {
        return FAULT("the issuers of GitHub and GitLab do not end with a slash", "remove it");
    }
    if (starts_with(issuer, "https://oidc.circleci.com") &&
        (has(identity, "repositoryId") || has(identity, "owner") || has(identity, "ownerId") ||
         has(identity, "trigger"))) {
        return FAULT("the certificates of CircleCI have no owner, trigger or repository_id",
                     "use repository, as in acme/*");
    }
    return FAULT();
}

/* --- the subject ------------------------------------------------------------------------------ */

/* A caller may name a reusable workflow by its commit, which is then the ref in the subject. */
static struct identity_fault fault_of_subject_ref(const json_t *identity, const char *ref)
{
    bool is_commit = ref[0] != '\0' && ref[strspn(ref, "0123456789abcdef")] == '\0';

    if (strchr(ref, '/') != NULL || strstr(ref, "**") != NULL) {
        return FAULT();
    }
    if (ends_with(ref, "*")) {
        return has(identity, "ref") && !is_revoked(identity)
                   ? FAULT()
                   : FAULT("the last * of subject stops at a slash, so it matches no branch or tag",
                           "write **");
    }
    if (!is_commit) {
        return FAULT("the ref in subject is not a full name", "write it as in @refs/heads/main");
    }
    return has(identity, "ref") || is_revoked(identity)
               ? FAULT()
               : FAULT(
                     "subject ends with a commit, which is the ref of no run",
                     "add the ref of the runs that call the workflow, as in ref: refs/heads/main");
}

static struct identity_fault fault_of_subject(const json_t *identity)
{
    const char *subject = text_of(identity, "subject"), *ref = source_url_workflow_ref(subject);

    /* No part of a ref begins with a dot, but "v1.*" is a proper pattern. */
    if (strpbrk(subject, "^\\") != NULL || ends_with(subject, "$") || ends_with(subject, "/.*") ||
        ends_with(subject, "@.*") || strcmp(subject, ".*") == 0) {
        return FAULT("subject is not a regular expression", "use only the wildcards * and **");
    }
    if (subject[0] == '\0' || !is_of_workflow(identity)) {
        return FAULT();
    }
    if (subject[0] != '*' && !source_url_read(subject).has_scheme) {
        return FAULT("the subject of a job is a URL", "begin it with https://");
    }
    if (ref != NULL) {
        return fault_of_subject_ref(identity, ref);
    }
    return strstr(subject, "**") != NULL
               ? FAULT()
               : FAULT(
                     "the subject of a job ends with its workflow and ref, and * stops at a slash",
                     "write **, or end it as in @refs/heads/main");
}

/* --- the run ---------------------------------------------------------------------------------- */

static size_t count_slashes(struct bytes text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.size; i++) {
        n += text.data[i] == '/';
    }
    return n;
}

static bool is_misspelled_event(const json_t *identity, const char *pattern)
{
    return (is_of_github(identity) || is_of_gitlab(identity)) && strchr(pattern, '*') == NULL &&
           ci_event_is_misspelled(pattern);
}

/* Can the pattern match a repository, an owner, a ref or a trigger with this issuer? */
static bool may_match(const json_t *identity, enum ci_claim claim, const char *pattern)
{
    struct source_url url = source_url_read(pattern);
    size_t n = count_slashes(url.has_scheme ? url.path : bytes_of_string(pattern));
    bool is_open = strstr(pattern, "**") != NULL;

    if (claim == CI_TRIGGER) {
        return !is_misspelled_event(identity, pattern);
    }
    if (claim == CI_REF) {
        return is_open || n >= 2 || !is_of_workflow(identity);
    }
    if (url.has_scheme ? url.ref != NULL
                       : strpbrk(pattern, ":@") != NULL || ends_with(pattern, "/")) {
        return false;
    }
    return is_open || !is_of_github(identity) || n == (claim == CI_REPOSITORY ? 1 : 0);
}

static bool has_dead_value(const json_t *identity, enum ci_claim claim, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (has_dead_value(identity, claim, json_array_get(value, i))) {
            return true;
        }
    }
    return json_is_string(value) && !may_match(identity, claim, json_string_value(value));
}

static struct identity_fault fault_of_run(const json_t *identity)
{
    static const struct {
        enum ci_claim claim;
        struct identity_fault fault;
    } rows[] = {
        {CI_REPOSITORY,
         {"its repository can never match",
          "write it as in acme/shop or https://github.com/acme/shop"}},
        {CI_OWNER, {"its owner can never match", "write it as in acme or https://github.com/acme"}},
        {CI_REF,
         {"its ref can never match, because * stops at a slash",
          "write it as in refs/heads/* or **"}},
        {CI_TRIGGER,
         {"its trigger can never match, because it misspells an event",
          "write it as in push, or end it with * if the event is new"}},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (has_dead_value(identity, rows[i].claim,
                           json_object_get(identity, ci_run_members[rows[i].claim]))) {
            return rows[i].fault;
        }
    }
    return FAULT();
}

/* --- who else can sign ------------------------------------------------------------------------ */

/* A subject stands for the repository and the ref, but only if it names them. */
static struct identity_fault fault_of_reach(const json_t *identity)
{
    const json_t *parts = json_object_get(identity, "x509Subject");
    struct bytes path = source_url_read(text_of(identity, "subject")).path;

    if (parts != NULL) {
        return has(parts, "O") ? FAULT()
                               : FAULT("any organization can have a certificate with its CN",
                                       "add O to x509_subject", true);
    }
    if (!is_of_workflow(identity)) {
        return FAULT();
    }
    if (!ci_run_states_repository(identity) &&
        (path.size == 0 || path.data[strcspn((const char *)path.data, "/*")] == '*')) {
        return FAULT("its subject names no owner, so anybody's repository can sign as it",
                     "add repository, as in acme/shop", true);
    }
    return has(identity, "subject") || has(identity, "ref")
               ? FAULT()
               : FAULT("any branch or tag can sign as it",
                       "add ref: refs/heads/main, or ref: \"**\" if you mean that", true);
}

struct identity_fault identity_fault_find(const json_t *trust, const json_t *identity)
{
    struct identity_fault fault = fault_of_issuer(trust, identity);

    fault = fault.cause != NULL ? fault : fault_of_subject(identity);
    fault = fault.cause != NULL ? fault : fault_of_run(identity);
    return fault.cause != NULL || is_revoked(identity) ? fault : fault_of_reach(identity);
}
