#include "node/api/forms/form.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "base/text/user_value.h"

/* The fields of a pipeline. Its parsers (promotion/pipelines/pipeline_parse.h) know them by their
 * names in the API. */

#define EXPLICIT .empty = FORM_EMPTY_EXPLICIT
#define TYPED    .is_typed = true
#define HARMLESS .empty = FORM_EMPTY_HARMLESS
/* clang-format off */
#define PEOPLE {"group", FORM_TEXT, "One of the pipeline's groups"},                               \
               {"users", FORM_TEXTS, "Users, and group:NAME"},                                     \
               {"min", FORM_NUMBER, "How many of them must approve"}
#define SIGNER {"not_after", FORM_TEXT, "When it expires", .api = "notAfter", .read = read_time},  \
               {"revoked", FORM_BOOL, "Reject everything that it signed"},                            \
               {"builders", FORM_TEXTS, "The builders whose provenance it may sign"},              \
               {"verifiers", FORM_TEXTS, "The verifiers whose summaries it may sign"},             \
               {"scanners", FORM_TEXTS, "The scanners whose reports it may sign"}
/* clang-format on */

/* --- one text in place of a list -------------------------------------------------------------- */

/* Reads a list of vulnerabilities, or of time windows with their days. */
static json_t *read_rules(json_t *value)
{
    json_t *rules = user_list_read(value);

    for (size_t i = 0; i < json_array_size(rules); i++) {
        user_list_read_member(json_array_get(rules, i), "days");
    }
    return rules;
}

static json_t *read_sites(json_t *value)
{
    return bytes_equal_string(json_bytes(value), "all") ? json_incref(value)
                                                        : user_list_read(value);
}

static json_t *read_groups(json_t *value)
{
    json_t *groups = json_copy(value), *members;
    const char *name;

    json_object_foreach(value, name, members)
    {
        json_object_set_new(groups, name, user_list_read(members));
    }
    return groups;
}

/* --- times ------------------------------------------------------------------------------------ */

/* Options take a day or a minute in UTC, but the log has only RFC 3339. A time in that form stays
 * as it is written, because it is part of the digest. A duration yields 0, and is refused later. */
static json_t *read_time(json_t *value)
{
    json_t *time = user_text_read(value);
    char text[CLOCK_TEXT_MAX];
    uint64_t ms;

    if (!json_is_string(time) || clock_parse(json_bytes(time), &ms) == OK ||
        instant_parse(json_bytes(time), 0, &ms, NULL) != OK || ms == 0) {
        return time;
    }
    json_decref(time);
    clock_format(ms, text);
    return json_sprintf("%.19sZ", text); /* Without the milliseconds. */
}

void form_gate_read_periods(json_t *gate)
{
    static const char *const lists[] = {"allow", "deny"}, *const ends[] = {"since", "until"};
    json_t *period;
    size_t i;

    /* Beside a time zone, people would take a date for a local one. So it needs its offset. */
    if (json_object_get(gate, "tz") != NULL || json_object_get(gate, "offset") != NULL) {
        return;
    }
    for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
        json_array_foreach(json_object_get(gate, lists[k]), i, period)
        {
            for (size_t e = 0; e < sizeof ends / sizeof ends[0]; e++) {
                json_object_set_new(period, ends[e], read_time(json_object_get(period, ends[e])));
            }
        }
    }
}

/* --- gates ------------------------------------------------------------------------------------ */

static const struct form_field people[] = {PEOPLE, {}};

static const struct form_field context[] = {
    {"name", FORM_TEXT, "The check"},
    {"reporter", FORM_TEXT, "The account that reports it"},
    {"reporters", FORM_TEXTS, "The accounts that may report it"},
    {"max_age", FORM_DURATION, "How long a report is valid", .api = "maxAge"},
    {"any_stage", FORM_BOOL,
     "A report from any stage counts, even if several stages require the check", .api = "anyStage"},
    {},
};

static const struct form_field question[] = {
    {"id", FORM_TEXT, "Its name"},
    {"text", FORM_TEXT, "The question"},
    {"answer", FORM_TEXT, "A pattern; # stands for digits"},
    {},
};

static const struct form_field platforms[] = {
    {"require", FORM_TEXTS, "Platforms: linux/amd64"},
    {"exact", FORM_BOOL, "Allow no other values"},
    {},
};

static const struct form_field condition[] = {
    {"pointer", FORM_TEXT, "A JSON pointer into the predicate", HARMLESS},
    {"op", FORM_TEXT, "The comparison", .words = "== != < <= > >= in matches exists"},
    {"value", FORM_ANY, "The value to compare with", HARMLESS, TYPED},
    {},
};

static const struct form_field package[] = {
    {"purl", FORM_TEXT, "A package URL"},
    {"versions", FORM_TEXTS, "Patterns of versions"},
    {},
};

static const struct form_field exception[] = {
    {"cve", FORM_TEXT, "The vulnerability"},
    {"until", FORM_TEXT, "When the exception expires", .read = read_time},
    {"reason", FORM_TEXT, "Why it is ignored"},
    {"by", FORM_TEXT, "Who decided to ignore it", HARMLESS},
    {},
};

const struct form_field form_gate_fields[] = {
    {"id", FORM_TEXT, "The gate's name within the stage"},
    {"type", FORM_TEXT, "What the gate checks"},
    {"mode", FORM_TEXT, "Whether the gate blocks promotions", .words = "enforce warn dry-run"},
    {"mandatory", FORM_BOOL, "Nobody can override the gate"},
    {"applies_to", FORM_TEXTS,
     "The kinds that the gate applies to: image, chart, model, or an artifact type",
     .api = "appliesTo"},
    {"gates", FORM_OBJECTS, "One of these must pass", form_gate_fields},
    {"rules", FORM_OBJECTS, "Who must approve", people},
    {"distinct", FORM_BOOL, "Each person counts only once in the stage; true by default"},
    {"requester_may_approve", FORM_BOOL, "Accept the requester's approval",
     .api = "requesterMayApprove"},
    {"builder_may_approve", FORM_BOOL, "Accept the approval of the user who pushed the image",
     .api = "builderMayApprove"},
    {"expire", FORM_DURATION, "How long an approval is valid"},
    {"min", FORM_NUMBER_OR_DURATION,
     "For soak, a duration; otherwise the number of different signers"},
    {"basis", FORM_TEXT, "How the time is measured", .words = "current-continuous"},
    {"contexts", FORM_OBJECTS, "The checks that must succeed", context},
    {"questions", FORM_OBJECTS, "What the requester must answer", question},
    {"min_age", FORM_DURATION, "The minimum time in the previous stage", .api = "minAge"},
    {"max_age", FORM_DURATION, "The maximum age", .api = "maxAge"},
    {"max_image", FORM_SIZE, "The maximum image size", .api = "maxImage"},
    {"max_layer", FORM_SIZE, "The maximum layer size", .api = "maxLayer"},
    {"max_growth_vs_current", FORM_TEXT, "The maximum growth of an image: 20%",
     .api = "maxGrowthVsCurrent"},
    {"scheme", FORM_TEXT, "The version format", .words = "semver numbers any"},
    {"line", FORM_TEXT, "Compare versions only within a release line", .words = "major minor"},
    {"bases", FORM_TEXTS, "The approved base images"},
    {"registries", FORM_TEXTS, "The hosts by which charts refer to this registry"},
    {"external", FORM_TEXTS, "Patterns of images that charts may use from outside the pipeline"},
    {"allow_empty", FORM_BOOL, "Charts that declare no images pass", .api = "allowEmpty"},
    {"kinds", FORM_TEXTS, "The accepted kinds of drills"},
    {"max_write_gap", FORM_DURATION, "The longest allowed pause of writes in the drill",
     .api = "maxWriteGap"},
    {"media_types", FORM_TEXTS, "The allowed types of manifests", .api = "mediaTypes"},
    {"artifact_types", FORM_TEXTS, "The allowed types of artifacts", .api = "artifactTypes"},
    {"platforms", FORM_OBJECT, "The platforms of an index", platforms},
    {"top_level_only", FORM_BOOL, "Reject a single image that was taken out of an index",
     .api = "topLevelOnly"},
    {"no_foreign_layers", FORM_BOOL, "Reject layers that are stored elsewhere",
     .api = "noForeignLayers"},
    {"max_layers", FORM_NUMBER, "The maximum number of layers", .api = "maxLayers"},
    {"nodes", FORM_NUMBER, "How many nodes must have the content"},
    {"sites", FORM_ANY, "The sites in each of which that many nodes must have it, or all",
     .read = read_sites},
    {"verify", FORM_TEXT, "Make the nodes read and verify their copies", .words = "rehash"},
    {"verified_within", FORM_DURATION, "How long that verification is valid",
     .api = "verifiedWithin"},
    {"require", FORM_ANY, "Required annotations, with patterns for their values"},
    {"allow", FORM_ANY, "Time windows: {days, from, to} or {since, until}", .read = read_rules},
    {"deny", FORM_ANY, "The annotations, time windows or vulnerabilities that are denied",
     .read = read_rules},
    {"tz", FORM_TEXT, "The time zone of weekly times: Europe/Zurich"},
    {"tz_rule", FORM_TEXT, "The time zone's rule, which the cluster adds automatically",
     .api = "tzRule"},
    {"tz_exceptions", FORM_ANY,
     "The periods in which that rule is wrong, which the cluster adds too", .api = "tzExceptions"},
    {"offset", FORM_TEXT, "A UTC offset, instead of a time zone: +01:00"},
    {"issuer", FORM_TEXT, "The issuer of the job's token"},
    {"rule", FORM_TEXT, "The trust rule of the job"},
    {"person", FORM_TEXT, "Who started the job"},
    {"repository", FORM_TEXT, "The job's source repository"},
    {"repository_id", FORM_TEXT, "The id of that repository"},
    {"run", FORM_TEXT, "The job's run"},
    {"commit", FORM_TEXT, "The job's commit"},
    {"ref", FORM_TEXT, "The branch or tag of the source: refs/heads/main",
     .empty = FORM_EMPTY_TEXT},
    {"url", FORM_TEXT, "The service that decides; an export shows only its host"},
    {"secret", FORM_TEXT, "A file in the nodes' webhook_secrets"},
    {"timeout", FORM_DURATION, "The timeout of each attempt"},
    {"retries", FORM_NUMBER, "Further attempts"},
    {"backoff", FORM_DURATION, "The first pause between attempts"},
    {"answer", FORM_TEXT, "How the service responds", .words = "sync callback"},
    {"deadline", FORM_DURATION, "How long to wait for a callback, or for a scan by this registry"},
    {"cache_for", FORM_DURATION, "How long a decision is valid", .api = "cacheFor"},
    {"keys", FORM_TEXTS, "The keys and identities that may sign"},
    {"signers", FORM_TEXTS, "The keys and identities that may sign"},
    {"annotations", FORM_ANY, "Annotations that the signature must have", EXPLICIT},
    {"level", FORM_TEXT, "What must be signed", .words = "root all-platforms"},
    {"format", FORM_TEXT, "The signature format", .words = "any cosign notation"},
    {"predicate_type", FORM_TEXT, "The type of the statement", .api = "predicateType"},
    {"conditions", FORM_OBJECTS, "What the statement must say", condition, EXPLICIT},
    {"statements", FORM_TEXT, "Which statements of a signer must meet the conditions",
     .words = "newest any"},
    {"builder_ids", FORM_TEXTS, "The accepted builders", .api = "builderIds",
     .keeps_one_text = true, .empty = FORM_EMPTY_TEXT},
    {"build_types", FORM_TEXTS, "The accepted types of builds", .api = "buildTypes",
     .keeps_one_text = true, .empty = FORM_EMPTY_TEXT},
    {"source_uri", FORM_TEXT, "The accepted source", .api = "sourceUri", .empty = FORM_EMPTY_TEXT},
    {"verifier_ids", FORM_TEXTS, "The accepted verifiers", .api = "verifierIds",
     .keeps_one_text = true, .empty = FORM_EMPTY_TEXT},
    {"resource_uri", FORM_TEXT, "What the summary must be about", .api = "resourceUri",
     .empty = FORM_EMPTY_TEXT},
    {"levels", FORM_TEXTS, "The levels that it must state"},
    {"formats", FORM_TEXTS, "spdx, cyclonedx"},
    {"signed", FORM_BOOL, "Set to false to accept unsigned SBOMs"},
    {"per_platform", FORM_BOOL, "Each image of an index needs its own SBOM", .api = "perPlatform"},
    {"deny_licenses", FORM_TEXTS, "The denied licenses", .api = "denyLicenses"},
    {"deny_packages", FORM_OBJECTS, "The denied packages", package, .api = "denyPackages",
     EXPLICIT},
    {"max", FORM_ANY, "The maximum number of vulnerabilities, by severity: {critical: 0}", EXPLICIT,
     TYPED},
    {"max_fixable", FORM_ANY, "The maximum number of vulnerabilities that have a fix, by severity",
     .api = "maxFixable", EXPLICIT, TYPED},
    {"max_unfixable", FORM_ANY,
     "The maximum number of vulnerabilities that have no fix, by severity", .api = "maxUnfixable",
     EXPLICIT, TYPED},
    {"ignore", FORM_OBJECTS, "Vulnerabilities to ignore", exception, HARMLESS},
    {"vex", FORM_TEXTS, "The keys whose OpenVEX statements are accepted"},
    {"scanners", FORM_TEXTS, "The accepted scanners"},
    {"scanned_within", FORM_DURATION, "How long a report is valid; 7d by default",
     .api = "scannedWithin", .words = "unlimited"},
    {"db_max_age", FORM_DURATION, "The maximum age of the scanner's database", .api = "dbMaxAge",
     .words = "unlimited"},
    {"allow_incomplete", FORM_TEXTS, "The reasons for which an incomplete scan may pass",
     .api = "allowIncomplete"},
    {"all_platforms", FORM_BOOL, "Each image of an index needs a report", .api = "allPlatforms"},
    {"allow_warnings", FORM_BOOL, "Tests with warnings pass. Default: false",
     .api = "allowWarnings"},
    {"on_missing", FORM_TEXT, "The result if there is no evidence", .words = "fail pass warn",
     .api = "onMissing"},
    {},
};

/* --- stages ----------------------------------------------------------------------------------- */

static const struct form_field some_gates[] = {
    {"gates", FORM_TEXTS, "The ids of the gates that apply", EXPLICIT},
    {},
};

static const struct form_field override[] = {
    PEOPLE,
    {"ttl", FORM_DURATION, "How long an override is valid"},
    {"freezes", FORM_BOOL, "These users can also exempt a promotion from a freeze"},
    {},
};

static const struct form_field tags[] = {
    {"version", FORM_TEXT, "The pattern of the tags that never move"},
    {"channels", FORM_TEXTS, "The tags that can move, such as stable"},
    {"keep_revisions", FORM_NUMBER, "How many revisions can be rolled back to",
     .api = "keepRevisions"},
    {},
};

static const struct form_field stage[] = {
    {"name", FORM_TEXT, "Its name"},
    {"repositories", FORM_TEXT, "A repository pattern: prod/shop/*", .api = "repos",
     .read = user_text_read},
    {"write", FORM_TEXT,
     "How images enter the stage. Default: open in the first stage, else promotion-only",
     .words = "open promotion-only remote"},
    {"from", FORM_TEXTS,
     "The source stage, or a list of stages that must all have the image. Default: the stage above",
     .keeps_one_text = true},
    {"auto", FORM_TEXT, "Request promotions automatically", .words = "newest"},
    {"channel", FORM_TEXT, "A tag that promotions move to each new release, such as stable"},
    {"supersede", FORM_TEXT, "What a new promotion does to older open ones",
     .words = "supersede-pending fail"},
    {"late_referrers", FORM_TEXT, "How attachments that are added later are handled",
     .words = "reevaluate include", .api = "lateReferrers"},
    {"receipts", FORM_TEXT,
     "The repository for signed receipts of the images that entered the stage"},
    {"tags", FORM_OBJECT, "The stage's versions and channels", tags},
    {"gates", FORM_OBJECTS, "The gates that an image must pass", form_gate_fields, EXPLICIT},
    {"rollback", FORM_OBJECT, "The gates that apply to rollbacks; by default, the approvals",
     some_gates},
    {"sync", FORM_OBJECT, "The gates that apply to attachments that are added later", some_gates},
    {"override", FORM_OBJECT, "Who may override gates", override},
    {},
};

/* --- the pipeline ----------------------------------------------------------------------------- */

static const struct form_field changes[] = {
    PEOPLE,
    {"expire", FORM_DURATION, "How long a change waits"},
    {},
};

static const struct form_field key[] = {
    {"pem", FORM_TEXT, "The public key"},
    {"scanner", FORM_TEXT, "A scanner of this registry, instead of a key"},
    {"hash", FORM_TEXT, "The hash algorithm of its signatures", .words = "sha256 sha384 sha512"},
    SIGNER,
    {},
};

static const struct form_field identity[] = {
    {"root", FORM_TEXT, "One of the roots"},
    {"issuer", FORM_TEXT, "The issuer of the login in the certificate"},
    {"subject", FORM_TEXT, "The URI or email address in the certificate"},
    {"x509_subject", FORM_ANY, "Parts of the certificate's subject: {O: Acme}",
     .api = "x509Subject"},
    {"repository", FORM_ANY, "The repositories whose CI runs may sign, such as acme/shop"},
    {"repository_id", FORM_ANY, "The same by their IDs", .api = "repositoryId", TYPED},
    {"owner", FORM_ANY, "The owners or groups of those repositories"},
    {"owner_id", FORM_ANY, "The same by their IDs", .api = "ownerId", TYPED},
    {"ref", FORM_ANY, "The branches or tags of those runs, such as refs/heads/main"},
    {"trigger", FORM_ANY, "The events that started them, such as push"},
    {"runner", FORM_ANY, "Their kinds of runner, such as github-hosted"},
    SIGNER,
    {},
};

static const struct form_field root[] = {
    {"pem", FORM_TEXT, "The root CA and its intermediate CAs"},
    {"crls", FORM_TEXT, "Their revocation lists"},
    {"trusted_root", FORM_ANY, "The content of Sigstore's trusted_root.json", .api = "trustedRoot",
     TYPED},
    {"trusted_root_file", FORM_TEXT, "A file with that content, relative to this file"},
    {},
};

static const struct form_field witness[] = {
    {"pem", FORM_TEXT, "Its certificates or its public key"},
    {},
};

const struct form_field form_pipeline_fields[] = {
    {"name", FORM_TEXT, "Its name", .api = "pipeline"},
    /* It is stored beside the document, so it changes no revision. */
    {"owner", FORM_TEXT, "The team that manages it, as a pattern: */shop/**; kept if omitted",
     .usual = "\"\"", EXPLICIT, .absent = FORM_ABSENT_KEPT},
    {"groups", FORM_ANY, "Lists of users, by name", EXPLICIT, .read = read_groups},
    {"changes", FORM_OBJECT, "Who must approve changes of this document", changes},
    {"forward_only", FORM_BOOL,
     "Refuse promotions that would undo a release or a rollback. Default: true",
     .api = "forwardOnly"},
    {"stages", FORM_OBJECTS, "Its stages", stage, .patterns = {"stage", FORM_PROTECTS}},
    {"keys", FORM_NAMED, "The keys that may sign", key},
    {"identities", FORM_NAMED, "The certificates that may sign", identity},
    {"roots", FORM_NAMED, "The CAs of those certificates", root},
    {"timestamps", FORM_NAMED, "Timestamp authorities", witness},
    {"logs", FORM_NAMED, "Transparency logs", witness},
    {},
};
