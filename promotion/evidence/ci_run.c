#include "promotion/evidence/ci_run.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/letters.h"
#include "promotion/evidence/ci_event.h"
#include "promotion/evidence/source_url.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <string.h>

const char *const ci_run_members[] = {[CI_REPOSITORY] = "repository",
                                      [CI_REPOSITORY_ID] = "repositoryId",
                                      [CI_OWNER] = "owner",
                                      [CI_OWNER_ID] = "ownerId",
                                      [CI_REF] = "ref",
                                      [CI_TRIGGER] = "trigger",
                                      [CI_RUNNER] = "runner",
                                      NULL};

const char *ci_claim_name(enum ci_claim claim)
{
    static const char *const others[CI_CLAIMS] = {[CI_REPOSITORY_ID] = "repository_id",
                                                  [CI_OWNER_ID] = "owner_id",
                                                  [CI_COMMIT] = "commit",
                                                  [CI_WORKFLOW] = "workflow"};

    return others[claim] != NULL ? others[claim] : ci_run_members[claim];
}

static bool is_id(enum ci_claim claim)
{
    return claim == CI_REPOSITORY_ID || claim == CI_OWNER_ID;
}

static bool is_url(enum ci_claim claim)
{
    return claim == CI_REPOSITORY || claim == CI_OWNER;
}

/* --- one value or a list ---------------------------------------------------------------------- */

static size_t count_values(const json_t *member)
{
    return json_is_array(member) ? json_array_size(member) : member != NULL;
}

/* Returns false if the value is neither a text that fits nor the number of an ID. */
static bool read_value(const json_t *member, size_t index, enum ci_claim claim,
                       char out[CI_CLAIM_MAX + 1])
{
    const json_t *value = json_is_array(member) ? json_array_get(member, index) : member;
    size_t size = json_string_length(value);

    if (is_id(claim) && json_is_integer(value)) {
        snprintf(out, CI_CLAIM_MAX + 1, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        return true;
    }
    if (size == 0 || size > CI_CLAIM_MAX || strlen(json_string_value(value)) != size) {
        return false;
    }
    memcpy(out, json_string_value(value), size + 1);
    return true;
}

/* "acme/shop" of https://github.com/acme/shop. In an identity, a text without a scheme is a path.
 */
static const char *path_of(const char *pattern)
{
    const char *rest = strstr(pattern, "://");

    return rest != NULL ? (const char *)source_url_read(rest).path.data : pattern;
}

/* --- the document ----------------------------------------------------------------------------- */

/* Not the address of a clone, a host without its scheme, or a name without its owner. */
static bool is_repository(const char *value)
{
    struct bytes text = bytes_of_string(value);

    return (strchr(path_of(value), '/') != NULL || strstr(value, "**") != NULL) &&
           !bytes_ends_with(text, BYTES_LITERAL(".git")) &&
           !bytes_ends_with(text, BYTES_LITERAL("/")) &&
           !bytes_starts_with(text, BYTES_LITERAL("github.com/")) &&
           !bytes_starts_with(text, BYTES_LITERAL("gitlab.com/"));
}

static enum error check_member(const json_t *member, enum ci_claim claim, const char *place,
                               struct reason *why)
{
    const char *name = field_name(ci_run_members[claim]);
    size_t n = count_values(member);
    char value[CI_CLAIM_MAX + 1];

    if (n == 0 || n > DOCUMENT_NAMES_MAX) {
        return fail(why, ERROR_INVALID, "%s: %s must have 1 to %d values", place, name,
                    DOCUMENT_NAMES_MAX);
    }
    for (size_t i = 0; i < n; i++) {
        if (!read_value(member, i, claim, value)) {
            return fail(why, ERROR_INVALID,
                        "%s: %s must be a text of 1 to %d characters, or a list of such texts",
                        place, name, CI_CLAIM_MAX);
        }
        /* These would match nothing, and a revoked identity would not say so. */
        if (claim == CI_REPOSITORY && !is_repository(value)) {
            return fail(why, ERROR_INVALID,
                        "%s: repository must be a name such as acme/shop, or a URL such as "
                        "https://github.com/acme/shop",
                        place);
        }
        if (claim == CI_REF && strncmp(value, "refs/", strlen("refs/")) != 0 && value[0] != '*') {
            return fail(why, ERROR_INVALID,
                        "%s: ref must be a full name, such as refs/heads/main or refs/tags/v*",
                        place);
        }
    }
    return OK;
}

enum error ci_run_check_members(const json_t *identity, const char *place, struct reason *why)
{
    enum error error = OK;

    for (enum ci_claim claim = 0; ci_run_members[claim] != NULL && error == OK; claim++) {
        const json_t *member = json_object_get(identity, ci_run_members[claim]);

        error = member != NULL ? check_member(member, claim, place, why) : OK;
    }
    return error;
}

bool ci_run_is_required(const json_t *identity)
{
    for (enum ci_claim claim = 0; ci_run_members[claim] != NULL; claim++) {
        if (json_object_get(identity, ci_run_members[claim]) != NULL) {
            return true;
        }
    }
    return false;
}

bool ci_run_states_repository(const json_t *identity)
{
    for (enum ci_claim claim = CI_REPOSITORY; claim <= CI_OWNER_ID; claim++) {
        if (json_object_get(identity, ci_run_members[claim]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Anybody can create an account whose name matches a pattern that has no fixed owner. */
static bool has_fixed_owners(const json_t *member, enum ci_claim claim)
{
    char value[CI_CLAIM_MAX + 1];

    for (size_t i = 0; i < count_values(member); i++) {
        const char *path = read_value(member, i, claim, value) ? path_of(value) : "*";

        if (path[0] == '\0' || path[strcspn(path, "/*")] == '*') {
            return false;
        }
    }
    return member != NULL;
}

bool ci_run_restricts_repository(const json_t *identity)
{
    for (enum ci_claim claim = CI_REPOSITORY; claim <= CI_OWNER_ID; claim++) {
        if (has_fixed_owners(json_object_get(identity, ci_run_members[claim]), claim)) {
            return true;
        }
    }
    return false;
}

/* --- matching --------------------------------------------------------------------------------- */

/* "github.com/acme/shop" */
static struct bytes host_and_path(const struct source_url *url, char out[CI_CLAIM_MAX + 2])
{
    snprintf(out, CI_CLAIM_MAX + 2, BYTES_FMT "%s" BYTES_FMT, BYTES_ARG(url->host),
             url->path.size > 0 ? "/" : "", BYTES_ARG(url->path));
    return bytes_of_string(out);
}

/* GitHub and GitLab certify a URL, and CircleCI the same without a scheme. All of them ignore the
 * case of names, so both texts are in lower case. */
static bool matches_url(const char *pattern, const char *certified)
{
    struct source_url wanted = source_url_read(pattern), actual = source_url_read(certified);
    char a[CI_CLAIM_MAX + 2], b[CI_CLAIM_MAX + 2];

    if (wanted.has_scheme) {
        return wanted.ref == NULL &&
               repository_glob_match(host_and_path(&wanted, a), host_and_path(&actual, b));
    }
    return repository_glob_match(bytes_of_string(pattern), actual.path) ||
           (!actual.has_scheme &&
            repository_glob_match(bytes_of_string(pattern), bytes_of_string(certified)));
}

static bool meets(const json_t *member, enum ci_claim claim, const char *certified)
{
    char wanted[CI_CLAIM_MAX + 1], actual[CI_CLAIM_MAX + 1];
    bool is_met = false;

    snprintf(actual, sizeof actual, "%s", certified);
    for (size_t i = 0; !is_met && actual[0] != '\0' && i < count_values(member) &&
                       read_value(member, i, claim, wanted);
         i++) {
        if (is_url(claim)) {
            letters_lower(wanted);
            letters_lower(actual);
            is_met = matches_url(wanted, actual);
        } else {
            is_met = is_id(claim)
                         ? strcmp(wanted, actual) == 0
                         : repository_glob_match(bytes_of_string(wanted), bytes_of_string(actual));
        }
    }
    return is_met;
}

void ci_run_describe(const json_t *identity, enum ci_claim claim, char *out, size_t size)
{
    const json_t *member = json_object_get(identity, ci_run_members[claim]);
    char value[CI_CLAIM_MAX + 1];
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0;
         used < size && i < count_values(member) && read_value(member, i, claim, value); i++) {
        used += (size_t)snprintf(out + used, size - used, "%s%s", i > 0 ? " or " : "", value);
    }
    letters_mark_cut(out, size);
}

unsigned ci_run_count_unmet(const json_t *identity, const struct ci_run *run, enum ci_claim *first)
{
    unsigned n = 0;

    for (enum ci_claim claim = 0; ci_run_members[claim] != NULL; claim++) {
        const json_t *member = json_object_get(identity, ci_run_members[claim]);

        if (member != NULL && !meets(member, claim, run->claims[claim]) && n++ == 0) {
            *first = claim;
        }
    }
    return n;
}

/* --- what an identity leaves unsaid ----------------------------------------------------------- */

/* Would the pattern also match the workflow if it were in the run's own repository? The host stays
 * as it is, because Fulcio writes gitlab.com into the claims of other GitLab servers too. */
static bool covers_repository(const char *pattern, const char *subject, const struct ci_run *run)
{
    const char *path = (const char *)source_url_read(subject).path.data;
    char moved[2 * (CI_CLAIM_MAX + 1)];

    snprintf(moved, sizeof moved, "%.*s" BYTES_FMT "%s", (int)(path - subject), subject,
             BYTES_ARG(source_url_read(run->claims[CI_REPOSITORY]).path),
             source_url_workflow_file(subject));
    return repository_glob_match(bytes_of_string(pattern), bytes_of_string(moved));
}

json_t *ci_run_complete(const json_t *identity, const char *subject, const struct ci_run *run)
{
    const char *pattern = json_member_string(identity, "subject");
    const char *file = source_url_workflow_file(subject);
    json_t *whole = json_deep_copy(identity);

    if (pattern == NULL || file == NULL) {
        return whole;
    }
    if (run->claims[CI_REPOSITORY][0] != '\0' && !ci_run_states_repository(identity) &&
        !covers_repository(pattern, subject, run)) {
        const char *path = (const char *)source_url_read(subject).path.data;

        json_object_set_new(whole, "repository", json_stringn(path, (size_t)(file - path)));
    }
    if (run->claims[CI_REF][0] != '\0' && json_object_get(identity, "ref") == NULL &&
        source_url_workflow_ref(pattern) != NULL) {
        json_object_set_new(whole, "ref", json_string(source_url_workflow_ref(pattern)));
    }
    return whole;
}

/* Does the run's ref match a value that only the refs of pull requests can match? */
static bool names_pull_request(const json_t *member, const char *ref)
{
    char value[CI_CLAIM_MAX + 1];

    for (size_t i = 0; i < count_values(member) && read_value(member, i, CI_REF, value); i++) {
        if (bytes_starts_with(bytes_of_string(value), BYTES_LITERAL("refs/pull/")) &&
            repository_glob_match(bytes_of_string(value), bytes_of_string(ref))) {
            return true;
        }
    }
    return false;
}

bool ci_run_is_of_outsider(const json_t *identity, const char *subject, const struct ci_run *run)
{
    const char *event = run->claims[CI_TRIGGER];
    enum ci_event_cause cause = ci_event_cause(event);

    if (event[0] == '\0' || json_object_get(identity, "trigger") != NULL ||
        names_pull_request(json_object_get(identity, "ref"), run->claims[CI_REF])) {
        return false;
    }
    /* Only GitHub and GitLab name a workflow. Others, such as Buildkite, have their own events. */
    return cause == CI_EVENT_OF_OUTSIDERS ||
           (cause == CI_EVENT_UNKNOWN && source_url_workflow_file(subject) != NULL);
}
