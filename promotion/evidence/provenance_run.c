#include "promotion/evidence/provenance_run.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/commit_id.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/source_url.h"
#include "promotion/evidence/trust.h"

#include <string.h>
#include <strings.h>

#define GITHUB_RUNNER "https://github.com/actions/runner/"
/* These workflows sign for the builder that calls them, and name that in the provenance. */
#define DELEGATORS                                                                                 \
    "https://github.com/slsa-framework/slsa-github-generator/.github/workflows/delegator_"

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* --- repositories ----------------------------------------------------------------------------- */

static bool is_same_name(struct bytes a, struct bytes b)
{
    return a.size == b.size && strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0;
}

/* Fulcio writes gitlab.com into the certificates of other GitLab servers too, unless it is told
 * their address. The issuer of the login has the real one. */
static bool is_certified_repository(const char *url, const struct signer *signer)
{
    struct source_url claimed = source_url_read(url);
    struct source_url certified = source_url_read(signer->run.claims[CI_REPOSITORY]);

    return is_same_name(claimed.path, certified.path) &&
           (is_same_name(claimed.host, certified.host) ||
            is_same_name(claimed.host, source_url_read(signer->issuer).host));
}

/* --- one claim -------------------------------------------------------------------------------- */

/* BuildKit records a ref as it was given: also as a short name, or as the commit. */
static bool is_certified_ref(const char *ref, const struct ci_run *run)
{
    static const char *const prefixes[] = {"", "refs/heads/", "refs/tags/"};
    const char *certified = run->claims[CI_REF];
    struct bytes commit = commit_id_in(bytes_of_string(ref));

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        /* A branch may be called refs/heads/main. */
        if (starts_with(certified, prefixes[i]) && (i == 0 || !starts_with(ref, "refs/")) &&
            strcmp(certified + strlen(prefixes[i]), ref) == 0) {
            return true;
        }
    }
    return commit.size == strlen(ref) &&
           commit_ids_match(commit, bytes_of_string(run->claims[CI_COMMIT]));
}

/* A builder's ID may leave out the ref of its workflow. */
static bool is_certified_workflow(const char *builder, const char *certified)
{
    size_t size = strlen(builder);

    return starts_with(certified, DELEGATORS) ||
           (starts_with(certified, builder) && (certified[size] == '\0' || certified[size] == '@'));
}

static bool agrees(enum ci_claim claim, const char *said, const struct signer *signer)
{
    const char *certified = signer->run.claims[claim];

    if (said == NULL || certified[0] == '\0') {
        return true;
    }
    if (claim == CI_REPOSITORY) {
        const char *ref = source_url_read(said).ref;

        /* A build from local files may list only its base image. */
        return starts_with(said, "pkg:docker/") ||
               (is_certified_repository(said, signer) &&
                (ref == NULL || is_certified_ref(ref, &signer->run)));
    }
    if (claim == CI_REF) {
        return is_certified_ref(said, &signer->run);
    }
    if (claim == CI_WORKFLOW) {
        return is_certified_workflow(said, certified);
    }
    return strcmp(said, certified) == 0;
}

/* said: NULL if the provenance does not say. */
static enum error check_claim(enum ci_claim claim, const char *said, const struct signer *signer,
                              struct refusal *refusal)
{
    if (agrees(claim, said, signer)) {
        return OK;
    }
    return evidence_refuse(refusal, "PROVENANCE_CONTRADICTED",
                           "the provenance has the %s %.150s, but its certificate has %.150s; sign "
                           "it in the run that builds the image",
                           ci_claim_name(claim), said, signer->run.claims[claim]);
}

/* --- the places in a predicate ---------------------------------------------------------------- */

static const json_t *member_at(const json_t *value, const char *const *path)
{
    for (; *path != NULL; path++) {
        value = json_object_get(value, *path);
    }
    return value;
}

/* Gates can put conditions on these members of GitHub's two formats. */
static enum error check_parameters(const json_t *predicate, const struct signer *signer,
                                   struct refusal *refusal)
{
#define IN_V1(name) {"buildDefinition", "internalParameters", "github", name}
#define IN_V02(name)                                                                               \
    {                                                                                              \
        "invocation", "environment", name                                                          \
    }
    static const struct {
        enum ci_claim claim;
        const char *path[5];
    } places[] = {
        {CI_TRIGGER, IN_V1("event_name")},
        {CI_RUNNER, IN_V1("runner_environment")},
        {CI_REPOSITORY_ID, IN_V1("repository_id")},
        {CI_OWNER_ID, IN_V1("repository_owner_id")},
        {CI_TRIGGER, IN_V02("github_event_name")},
        {CI_REF, IN_V02("github_ref")},
        {CI_COMMIT, IN_V02("github_sha1")},
        {CI_REPOSITORY_ID, IN_V02("github_repository_id")},
        {CI_OWNER_ID, IN_V02("github_repository_owner_id")},
    };
#undef IN_V1
#undef IN_V02
    enum error error = OK;

    for (size_t i = 0; i < sizeof places / sizeof places[0] && error == OK; i++) {
        error = check_claim(places[i].claim,
                            json_string_value(member_at(predicate, places[i].path)), signer,
                            refusal);
    }
    return error;
}

/* Only a dependency on the run's own repository and ref says which commit the run had. */
static enum error check_dependency(const json_t *dependency, const struct signer *signer,
                                   struct refusal *refusal)
{
    const char *uri = json_member_string(dependency, "uri");
    const char *ref = uri != NULL ? source_url_read(uri).ref : NULL;
    const json_t *digest = json_object_get(dependency, "digest");
    const char *commit = json_member_string(digest, "gitCommit");

    if (ref == NULL || strcmp(ref, signer->run.claims[CI_REF]) != 0 ||
        !is_certified_repository(uri, signer)) {
        return OK;
    }
    return check_claim(CI_COMMIT, commit != NULL ? commit : json_member_string(digest, "sha1"),
                       signer, refusal);
}

static enum error check_commits(const json_t *predicate, const struct signer *signer,
                                struct refusal *refusal)
{
    const json_t *dependencies =
        json_object_get(json_object_get(predicate, "buildDefinition"), "resolvedDependencies");
    enum error error = check_dependency(
        json_object_get(json_object_get(predicate, "invocation"), "configSource"), signer, refusal);

    for (size_t i = 0; i < json_array_size(dependencies) && error == OK; i++) {
        error = check_dependency(json_array_get(dependencies, i), signer, refusal);
    }
    return error;
}

static enum error check_builder(const char *builder, const struct signer *signer,
                                struct refusal *refusal)
{
    if (builder == NULL) {
        return OK;
    }
    if (starts_with(builder, GITHUB_RUNNER)) {
        return check_claim(CI_RUNNER, builder + strlen(GITHUB_RUNNER), signer, refusal);
    }
    return strstr(builder, "/.github/workflows/") != NULL
               ? check_claim(CI_WORKFLOW, builder, signer, refusal)
               : OK;
}

enum error provenance_check_run(const struct statement *statement, const json_t *details,
                                const struct signer *signer, struct refusal *refusal)
{
    enum error error;

    if (!starts_with(statement->predicate_type, "https://slsa.dev/provenance/")) {
        return OK;
    }
    error = check_claim(CI_REPOSITORY, json_member_string(details, "sourceUri"), signer, refusal);
    if (error == OK) {
        error = check_claim(CI_REF, json_member_string(details, "ref"), signer, refusal);
    }
    if (error == OK) {
        error = check_builder(json_member_string(details, "builder"), signer, refusal);
    }
    if (error == OK) {
        error = check_parameters(statement->predicate, signer, refusal);
    }
    return error != OK ? error : check_commits(statement->predicate, signer, refusal);
}
