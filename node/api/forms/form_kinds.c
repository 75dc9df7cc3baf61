#include "node/api/forms/form.h"

#include "base/nearest.h"

#include <string.h>

#define NO_ITEMS .usual = "[]"
#define EXPLICIT .empty = FORM_EMPTY_EXPLICIT
#define HARMLESS .empty = FORM_EMPTY_HARMLESS
#define SAFE     .absent = FORM_ABSENT_SAFE
#define ELSE_ALL .absent = FORM_ABSENT_ALL
#define KEPT     .absent = FORM_ABSENT_KEPT
#define RESET    .is_reset = true
#define SECRET   .is_secret = true
#define LOCAL    .reach = FORM_REACH_LOCAL
#define FOREVER  .usual = "\"forever\"", .words = "forever", RESET
/* Repository patterns. A retention rule, a time for untagged images or a number of copies protects,
 * because it may be the exception from a wider setting that keeps less. Grants and allow lists only
 * permit, so they fail safely. */
#define GLOBS(...) .patterns = {__VA_ARGS__}
/* clang-format off */
#define WORDS(...) (const char *const[]){__VA_ARGS__, NULL}
#define NAME    {"name", FORM_TEXT, "Its name"}
#define PATTERN(...) {"name", FORM_TEXT, "A repository pattern, such as dev/**",                   \
                 .api = "repositories", GLOBS(__VA_ARGS__)}
#define GRANTS  {"grants", FORM_GRANTS, "Rights: pull,push:dev/**", .api = "bindings", NO_ITEMS,   \
                 EXPLICIT, SAFE, RESET, GLOBS("grant")}
#define DENY(...) {"deny", FORM_GRANTS, "Deny rules, which override every grant; kept if omitted", \
                 NO_ITEMS, EXPLICIT, KEPT, GLOBS("deny rule", FORM_PROTECTS | FORM_MAY_BE_BACKED), \
                 __VA_ARGS__}
#define PERSON  {"person", FORM_TEXT, "The user who is responsible for this account; kept if "     \
                 "omitted", .usual = "\"\"", EXPLICIT, KEPT}
#define OWNER   {"owner", FORM_TEXT, "The team that manages it, as a pattern: */shop/**; kept if "  \
                 "omitted", .usual = "\"\"", EXPLICIT, KEPT}
#define CA(o)   {"ca", FORM_TEXT, "The CA certificate that verifies the server, in PEM format",    \
                 EXPLICIT, ELSE_ALL, .option = (o)},                                               \
                {"ca_file", FORM_TEXT, "A file with the CA certificate, relative to this file",    \
                 LOCAL}
/* clang-format on */

/* --- access ----------------------------------------------------------------------------------- */

static const struct form_field directory[] = {
    NAME,
    {"url", FORM_TEXT, "The server URLs, separated by commas: ldaps://dc1.example.com", HARMLESS},
    {"user", FORM_TEXT, "The account that is used for searches (bind DN)", HARMLESS},
    {"password", FORM_TEXT,
     "The search account's password; use password_file to keep it out of this file", HARMLESS,
     SECRET},
    {"password_file", FORM_TEXT, "A file with the password, relative to this file", LOCAL},
    {"base", FORM_TEXT, "The base DN of users: dc=example,dc=com", .usual = "\"\"", EXPLICIT,
     ELSE_ALL},
    {"group_base", FORM_TEXT, "The base DN of groups, if they are not below base", HARMLESS},
    {"login_attribute", FORM_TEXT,
     "The attribute with the login name, instead of uid or sAMAccountName", HARMLESS},
    {"user_filter", FORM_TEXT, "An LDAP filter that users must match to get access",
     .usual = "\"\"", EXPLICIT, ELSE_ALL, .option = "user-filter"},
    {"recheck", FORM_DURATION, "How often users are checked again in the directory", HARMLESS},
    {"offline", FORM_DURATION, "How long passwords keep working while the directory is down",
     HARMLESS},
    {"tls", FORM_BOOL, "Set to false to use ldap:// without StartTLS"},
    CA("directory-ca-file"),
    {},
};

static const struct form_field issuer[] = {
    NAME,
    {"preset", FORM_TEXT, "A preset for a known provider, such as github", HARMLESS},
    {"url", FORM_TEXT, "The issuer URL, as in the iss claim of its tokens", HARMLESS},
    {"audience", FORM_TEXT, "The aud claim that the tokens of jobs must have", ELSE_ALL},
    {"client_id", FORM_TEXT, "The OAuth client id for user logins", HARMLESS},
    {"client_secret", FORM_TEXT,
     "The client secret; use client_secret_file to keep it out of this file", HARMLESS, SECRET},
    {"client_secret_file", FORM_TEXT, "A file with the secret, relative to this file", LOCAL},
    {"client_auth", FORM_TEXT, "How the secret is sent", HARMLESS},
    {"device_client_id", FORM_TEXT, "The OAuth client id for logins from a terminal", HARMLESS},
    {"device_client_secret", FORM_TEXT,
     "The device client's secret; use device_client_secret_file to keep it out of this file",
     HARMLESS, SECRET},
    {"device_client_secret_file", FORM_TEXT,
     "A file with the device client's secret, relative to this file", LOCAL},
    {"name_claim", FORM_TEXT, "The claim with the user's name", HARMLESS},
    {"groups_claim", FORM_TEXT, "The claim with the user's groups", HARMLESS},
    {"recheck", FORM_DURATION, "How often a user is checked again with the issuer", HARMLESS},
    {"lapse", FORM_DURATION, "How long a login remains valid if it cannot be checked", HARMLESS},
    CA("issuer-ca-file"),
    {"jwks", FORM_ANY, "Fixed keys to use instead of the keys that the issuer publishes", SAFE,
     .is_typed = true},
    {"certificate_ca", FORM_TEXT, "The CA of client certificates, in PEM format", HARMLESS},
    {"certificate_ca_file", FORM_TEXT, "A file with the CA certificate, relative to this file",
     LOCAL},
    {},
};

static const struct form_field user[] = {NAME, PERSON, GRANTS, DENY(), {}};

static const struct form_field robot[] = {
    NAME, OWNER, PERSON, GRANTS, DENY(.reach = FORM_REACH_FILES), {},
};

static const struct form_field user_link[] = {
    {"name", FORM_TEXT, "A directory or issuer and a user name: corp:ann", .api = "link",
     .reach = FORM_REACH_FILES},
    {},
};

static enum error refuse_job_claim(const char *update, const char *claim, struct reason *why)
{
    return fail(why, ERROR_INVALID,
                "without the claim %s, more jobs could log in: state it, or lift the restriction "
                "on purpose with the value \"**\" or `%s --remove-claim '%s'`",
                claim, update, claim);
}

static const struct form_field trust[] = {
    NAME,
    {"issuer", FORM_TEXT, "The issuer of the jobs' tokens"},
    {"claims", FORM_ANY, "Patterns that the claims of a token must match", ELSE_ALL,
     .refuse_entry = refuse_job_claim, .has_json_texts = true},
    GRANTS,
    DENY(),
    {"expires", FORM_DURATION, "How long a job's key is valid", .usual = "\"60m\""},
    {"person", FORM_TEXT, "The user who is responsible for this account", ELSE_ALL},
    {"person_claim", FORM_TEXT, "The claim that identifies who started a job", ELSE_ALL,
     .option = "person-claim"},
    {},
};

static const struct form_field group[] = {
    NAME,
    OWNER,
    {"members", FORM_TEXTS, "Users, robots and group:NAME", NO_ITEMS, EXPLICIT, SAFE, RESET},
    {"outside", FORM_ANY, "Directory and issuer groups whose users are members", NO_ITEMS, EXPLICIT,
     SAFE, RESET},
    GRANTS,
    DENY(),
    {},
};

static const struct form_field everybody[] = {
    {"name", FORM_TEXT, "Always anonymous", .words = "anonymous"},
    GRANTS,
    DENY(),
    {},
};

/* --- other registries ------------------------------------------------------------------------- */

static const struct form_field remote_keep[] = {
    {"unused", FORM_DURATION, "Evict images that nobody pulled for this long", HARMLESS},
    {"bytes", FORM_SIZE, "Above this size, evict the least recently pulled images", HARMLESS},
    {"gone", FORM_DURATION, "How long a tag is kept after the upstream deletes it", HARMLESS},
    {},
};

static const struct form_field remote[] = {
    NAME,
    {"upstream", FORM_TEXT, "The URL of the registry", HARMLESS},
    {"preset", FORM_TEXT, "A preset for a known registry, such as docker-hub",
     .words = "docker-hub ghcr quay mcr ecr-public k8s gitlab ecr acr gar caisson generic",
     HARMLESS},
    {"serves", FORM_TEXTS, "The registry hosts that this remote is a mirror for", HARMLESS, SAFE},
    {"credentials", FORM_TEXT, "A file in the nodes' remote_credentials", HARMLESS},
    {"auth_hosts", FORM_TEXTS, "Other hosts that may receive the credentials", NO_ITEMS, HARMLESS,
     SAFE},
    {"fresh", FORM_DURATION, "How long a tag is cached", .usual = "\"1m\"", HARMLESS},
    {"fixed", FORM_TEXTS, "Patterns of tags that never move; # stands for digits", NO_ITEMS,
     HARMLESS, SAFE},
    {"allow", FORM_TEXTS, "Serve only these upstream repositories", NO_ITEMS, ELSE_ALL,
     GLOBS("allow list", FORM_FOREIGN)},
    {"deny", FORM_TEXTS, "Never serve these upstream repositories", NO_ITEMS, EXPLICIT, KEPT,
     GLOBS("deny list", FORM_FOREIGN | FORM_PROTECTS)},
    {"rate", FORM_SIZE, "The download limit, in bytes per second", .usual = "0", HARMLESS},
    {"copies", FORM_NUMBER, "How many nodes store its content", .usual = "2", HARMLESS},
    {"direct", FORM_BOOL, "Set to false to allow its images only through promotions",
     .usual = "true", ELSE_ALL},
    {"offline", FORM_BOOL, "Never contact the upstream", .usual = "false", ELSE_ALL},
    {"keep", FORM_OBJECT, "Limits of the cache", remote_keep, .usual = "{}", HARMLESS},
    {"remote", FORM_SHOWN},
    {"state", FORM_SHOWN},
    {},
};

static enum error refuse_member_claim(const char *update, const char *member, struct reason *why)
{
    return fail(
        why, ERROR_INVALID,
        "without a claim of %s, other members could serve its names: give it one, or lift "
        "the restriction on purpose with `%s --unset claim=%s` (in the API: ?unset=claims.%s)",
        member, update, member, member);
}

static const struct form_field virtual[] = {
    NAME,
    {"members", FORM_TEXTS, "Namespaces and remotes, in order", SAFE},
    {"claims", FORM_ANY, "The name patterns that each member owns", EXPLICIT, ELSE_ALL,
     GLOBS("claim", FORM_FOREIGN | FORM_PROTECTS), .refuse_entry = refuse_member_claim},
    {"push", FORM_TEXT, "The member that receives pushes", HARMLESS},
    {"changed", FORM_SHOWN},
    {},
};

static const struct form_field mirror_tags[] = {
    {"match", FORM_TEXTS, "Patterns of the tags to fetch", NO_ITEMS, EXPLICIT, ELSE_ALL,
     .option = "tags"},
    {"deny", FORM_TEXTS, "Patterns of the tags to skip", NO_ITEMS, EXPLICIT, KEPT},
    {"from", FORM_ANY, "The oldest version to fetch", SAFE},
    {"newest", FORM_NUMBER, "Fetch only this many versions"},
    {},
};

static const struct form_field mirror[] = {
    NAME,
    {"remote", FORM_TEXT, "The remote that the mirror fills", HARMLESS},
    {"follow", FORM_TEXT, "The URL of another cluster to follow, instead of a remote", HARMLESS},
    {"credentials", FORM_TEXT,
     "A file in the nodes' remote_credentials with the login for that cluster", HARMLESS},
    {"repositories", FORM_TEXTS, "Names or patterns at the upstream", SAFE,
     GLOBS("mirror", FORM_FOREIGN)},
    {"tags", FORM_OBJECT, "Which tags", mirror_tags, .usual = "{}", EXPLICIT},
    {"platforms", FORM_TEXTS, "Fetch only these platforms: linux/amd64", NO_ITEMS, EXPLICIT,
     ELSE_ALL, .option = "platform"},
    {"every", FORM_DURATION, "How often the mirror checks the upstream", .usual = "\"6h\"",
     .unless = "follow", HARMLESS},
    {"budget", FORM_NUMBER, "A limit on its pulls from the upstream", HARMLESS},
    {"mirror", FORM_SHOWN},
    {"state", FORM_SHOWN},
    {},
};

static const struct form_field signing_key[] = {
    NAME,
    {"key", FORM_TEXT, "The other cluster's public key, 64 hex digits"},
    {},
};

/* --- storage ---------------------------------------------------------------------------------- */

static const struct form_field bucket[] = {
    {"name", FORM_TEXT, "The bucket and a prefix: s3://images/prod", .api = "url"},
    {"endpoint", FORM_TEXT, "The S3 endpoint: https://s3.example.com", HARMLESS},
    {"region", FORM_TEXT, "The bucket's region: us-east-1", HARMLESS},
    {"path_style", FORM_BOOL, "Set to false to put the bucket's name in the host name",
     .usual = "true"},
    {"storage_class", FORM_TEXT, "The storage class of new objects", .usual = "\"\"", HARMLESS},
    {"encryption", FORM_TEXT, "Server-side encryption: AES256, aws:kms or aws:kms:dsse",
     .usual = "\"\"", HARMLESS, ELSE_ALL},
    {"kms_key", FORM_TEXT, "The id, alias or ARN of the key for aws:kms", .usual = "\"\"", HARMLESS,
     ELSE_ALL, .option = "kms-key"},
    {"keep_deleted", FORM_DURATION, "How long objects are kept after garbage collection",
     .usual = "\"7d\""},
    {"read_only", FORM_BOOL, "Never write or delete objects", .usual = "false", ELSE_ALL,
     .option = "read-only"},
    {"redirect_networks", FORM_TEXTS,
     "Networks whose clients download large cold layers directly from the bucket", NO_ITEMS,
     HARMLESS, SAFE},
    {"public_endpoint", FORM_TEXT, "The S3 endpoint for redirected clients", .usual = "\"\"",
     HARMLESS},
    {"adopt_prefix", FORM_TEXT, "The root directory of an old registry", .usual = "\"\"", HARMLESS},
    {"delete_adopted", FORM_BOOL,
     "Let garbage collection delete adopted layers; this cannot be undone", .usual = "false"},
    {"state", FORM_SHOWN},
    {},
};

static const struct form_field replication[] = {
    PATTERN("replication setting", FORM_PROTECTS),
    {"copies", FORM_NUMBER, "How many nodes store each blob", .usual = "3", HARMLESS},
    {"write_quorum", FORM_NUMBER, "How many copies a push waits for", .usual = "2", HARMLESS},
    {"store", FORM_TEXT, "Where content is kept", .usual = "\"disk\"", .words = "disk both bucket",
     HARMLESS},
    {},
};

static const struct form_field quota[] = {
    PATTERN("quota", FORM_PROTECTS),
    {"max_bytes", FORM_SIZE, "The maximum total size of the repositories: 500GiB"},
    {"max_tags", FORM_NUMBER, "The maximum total number of tags"},
    {},
};

static const struct form_field site[] = {
    NAME,
    {"copies", FORM_NUMBER, "The most copies of a blob that it keeps as the standby site",
     HARMLESS},
    {"stale_for", FORM_DURATION, "How long it serves pulls as a standby site that is cut off",
     HARMLESS},
    {},
};

static const struct form_field cache[] = {
    PATTERN("cache"),
    {"max_bytes", FORM_SIZE, "The size above which images are evicted: 20GiB"},
    {},
};

static const struct form_field gc[] = {
    PATTERN("time for untagged images", FORM_PROTECTS),
    {"lease", FORM_DURATION, "How long blobs are kept until their manifest is pushed",
     .usual = "\"1h\""},
    {"untagged", FORM_DURATION, "How long untagged images are kept", .api = "kept",
     .words = "forever"},
    {"audit", FORM_DURATION, "How long the audit trail is kept", FOREVER},
    {"tag_history", FORM_DURATION, "How long tag history is kept", FOREVER},
    {"promotions", FORM_DURATION, "How long finished promotions are kept", FOREVER},
    {},
};

static const struct form_field retention_keep[] = {
    {"all", FORM_BOOL, "Every tag"},
    {"newest", FORM_NUMBER, "Keep this many of the newest tags in each repository"},
    {"images", FORM_NUMBER, "Keep this many of the newest images, with all their tags"},
    {"versions", FORM_NUMBER, "Keep the highest versions"},
    {"within", FORM_DURATION, "Keep tags that were pushed within this time"},
    {"pulled", FORM_DURATION, "Keep tags that were pulled within this time"},
    {},
};

static const struct form_field retention[] = {
    {"name", FORM_TEXT, "Its name", .api = "retention"},
    OWNER,
    {"repositories", FORM_TEXTS, "Repository patterns: dev/**", SAFE,
     GLOBS("retention rule", FORM_PROTECTS)},
    {"tags", FORM_TEXTS, "Tag patterns: pr-*", .usual = "[\"*\"]", ELSE_ALL},
    {"stages", FORM_TEXTS, "The stages that the rule may remove tags from", NO_ITEMS, HARMLESS,
     ELSE_ALL, .option = "stage"},
    {"kinds", FORM_TEXTS, "Apply only to these kinds: image, chart, model, or a media type",
     ELSE_ALL, .option = "kind"},
    {"keep", FORM_OBJECT, "Which tags to keep", retention_keep, .words = "all"},
    {"undo", FORM_DURATION, "How long a removed tag can be restored; kept if omitted",
     .usual = "\"7d\"", KEPT},
    {"changed", FORM_SHOWN},
    {"by", FORM_SHOWN},
    {"removes", FORM_SHOWN},
    {"unranked", FORM_SHOWN},
    {},
};

static const struct form_field scanner[] = {
    NAME,
    {"tool", FORM_TEXT, "The tool that its workers run; without a tool, the scanner gets no jobs",
     .words = "trivy grype", HARMLESS},
    {"database", FORM_TEXT, "The tool's database in this registry: ghcr/aquasecurity/trivy-db:2",
     HARMLESS},
    {"java_database", FORM_TEXT, "Trivy's Java index: ghcr/aquasecurity/trivy-java-db:1", HARMLESS},
    {"database_max_age", FORM_DURATION, "The database age above which an alert is raised",
     .usual = "\"3d\"", HARMLESS},
    {"repositories", FORM_TEXTS, "Scan only these repositories: prod/**", .usual = "[\"**\"]",
     ELSE_ALL, GLOBS("scanner", FORM_PROTECTS)},
    {"key", FORM_TEXT, "The public Ed25519 key of its workers, as PEM", HARMLESS},
    {},
};

static const struct form_field exception[] = {
    NAME,
    OWNER,
    {"vulnerability", FORM_TEXT, "The id of the accepted vulnerability: CVE-2026-1111"},
    {"repositories", FORM_TEXT, "A pattern of the repositories that images are promoted to",
     GLOBS("exception")},
    {"package", FORM_TEXT, "Accept the vulnerability only in this package", ELSE_ALL},
    {"until", FORM_TEXT, "When it expires: 2099-01-31 (at 00:00 UTC) or 2099-01-31T18:00:00Z"},
    {"reason", FORM_TEXT, "Why the vulnerability is acceptable"},
    {"author", FORM_SHOWN},
    {"changed", FORM_SHOWN},
    {"state", FORM_SHOWN},
    {"standing", FORM_SHOWN},
    {},
};

/* --- events ----------------------------------------------------------------------------------- */

static const struct form_field webhook[] = {
    NAME,
    OWNER,
    {"url", FORM_TEXT, "The receiver's URL; an export shows only its host", HARMLESS},
    {"url_secret", FORM_TEXT, "A file in the nodes' webhook_secrets with the URL, instead of url",
     HARMLESS},
    {"format", FORM_TEXT, "The format of the request body; use slack for Mattermost",
     .usual = "\"cloudevents\"", .words = "cloudevents docker-registry slack teams json", RESET},
    {"events", FORM_TEXTS, "Send only these event types: promotion.*", NO_ITEMS, EXPLICIT, ELSE_ALL,
     RESET},
    {"repositories", FORM_TEXTS, "Send only events about these repositories: prod/**", NO_ITEMS,
     EXPLICIT, ELSE_ALL, RESET, GLOBS("webhook")},
    {"min_severity", FORM_TEXT, "Send vulnerability events only at this severity or higher",
     .words = "critical high medium low unknown"},
    {"registry", FORM_TEXT, "The name that clients pull from: registry.example", HARMLESS},
    {"secret", FORM_TEXT,
     "A file in the nodes' webhook_secrets with the secret that signs the requests", HARMLESS,
     ELSE_ALL},
    {"secret_header", FORM_TEXT, "A header in which that secret is also sent", HARMLESS},
    {"paused", FORM_BOOL, "Pause delivery and queue events; if omitted, the current state is kept",
     .usual = "false", KEPT},
    {"state", FORM_SHOWN},
    {},
};

/* --- all kinds -------------------------------------------------------------------------------- */

#define FORCIBLE .in_requests = WORDS("force")
#define GC_PART(...)                                                                               \
    "How long unused content and history are kept", gc, WORDS(__VA_ARGS__), .may_lack_name = true

const struct form_kind form_kinds[KINDS + 1] = {
    [KIND_DIRECTORY] = {"directory", "directories", "An LDAP directory whose users may log in",
                        directory},
    [KIND_ISSUER] = {"issuer", "issuers", "An issuer of tokens or certificates", issuer},
    [KIND_USER] = {"user", "users", "A user's permissions", user, .in_requests = WORDS("password")},
    [KIND_LINK] = {"link", "links", "A user who comes from a directory or an issuer", user_link,
                   .in_requests = WORDS("id")},
    [KIND_ROBOT] = {"robot", "robots", "An account for a program", robot,
                    .in_requests = WORDS("expires")},
    [KIND_TRUST] = {"trust", "trust", "A rule that lets jobs log in with their own tokens", trust,
                    .one = "trust rule"},
    [KIND_GROUP] = {"group", "groups", "A group of users", group,
                    .in_requests = WORDS("add_members", "remove_members")},
    [KIND_EVERYBODY] = {"everybody", "everybody", "The permissions of anonymous clients", everybody,
                        .always = "{\"name\": \"anonymous\"}", .one = "rights of everybody"},
    [KIND_REMOTE] = {"remote", "remotes", "Another registry, whose images are served and cached",
                     remote},
    [KIND_VIRTUAL] = {"virtual", "virtuals", "One name for the repositories of several members",
                      virtual, .one = "virtual repository"},
    [KIND_SITE] = {"site", "sites", "The standby site, or settings for the active site", site},
    [KIND_PIPELINE] = {"pipeline", "pipelines", "Stages, and the gates between them",
                       form_pipeline_fields, .is_verbatim = true},
    [KIND_BUCKET] = {"bucket", "buckets",
                     "An S3-compatible bucket for content; a cluster has at most one", bucket,
                     FORCIBLE, .is_single = true},
    [KIND_COPIES] = {"replication", "copies", "How many nodes store each blob", replication,
                     .always = "{}", .one = "number of copies", FORCIBLE, .may_lack_name = true},
    [KIND_QUOTA] = {"quota", "quotas", "A limit on the size and the tags of repositories", quota,
                    FORCIBLE},
    [KIND_GC_GRACE] = {"gc", "leases", GC_PART("lease"), .always = "{\"lease\": \"1h\"}",
                       .one = "lease"},
    [KIND_GC_UNTAGGED] = {"gc", "untagged", GC_PART("kept", "repositories"),
                          .one = "time for untagged images"},
    [KIND_GC_HISTORY] = {"gc", "history", GC_PART("audit", "tag_history", "promotions"),
                         .always = "{}", .one = "times for the history"},
    [KIND_CACHE] = {"cache", "caches",
                    "Repositories for build caches, whose content can be rebuilt", cache, FORCIBLE},
    [KIND_MIRROR] = {"mirror", "mirrors", "A schedule for fetching images of another registry",
                     mirror},
    [KIND_RETENTION] = {"retention", "retention", "A rule for the tags to keep", retention,
                        .one = "retention rule"},
    [KIND_SCANNER] = {"scanner", "scanners",
                      "An account that scans images; its pulls are not recorded as usage", scanner},
    [KIND_EXCEPTION] = {"exception", "exceptions",
                        "A vulnerability that is accepted for a limited time", exception},
    [KIND_SIGNING_KEY] = {"signing-key", "signing-keys",
                          "Another cluster whose exports are trusted", signing_key,
                          .one = "signing key"},
    [KIND_WEBHOOK] = {"webhook", "webhooks", "A receiver that events are sent to", webhook},
};

const struct form_kind *form_kind_find(const char *word)
{
    FORM_KIND_FOR_EACH (kind) {
        if (strcmp(kind->noun, word) == 0 || strcmp(kind->list, word) == 0) {
            return kind;
        }
    }
    return NULL;
}

const char *form_kind_one(const struct form_kind *kind)
{
    return kind->one != NULL ? kind->one : kind->noun;
}

bool form_kind_has(const struct form_kind *kind, const struct form_field *field)
{
    return field->reach != FORM_REACH_LOCAL &&
           (kind->part == NULL || name_is_listed(form_api_name(field), kind->part));
}
