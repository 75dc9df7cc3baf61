#include "node/api/forms/form.h"

#include <string.h>

#define NO_ITEMS .usual = "[]"
#define FOREVER  .usual = "\"forever\"", .words = "forever"
/* clang-format off */
#define NAME    {"name", FORM_TEXT, "Its name"}
#define PATTERN {"name", FORM_TEXT, "A pattern of repositories: dev/**", .api = "repositories"}
#define GRANTS  {"grants", FORM_GRANTS, "Rights: pull,push:dev/**", .api = "bindings", NO_ITEMS}
#define DENY    {"deny", FORM_GRANTS, "Refusals, which win over every grant", NO_ITEMS}
#define CA      {"ca", FORM_TEXT, "The CA of its certificate, as PEM"},                            \
                {"ca_file", FORM_TEXT, "A file with that CA, relative to this one"}
/* clang-format on */

/* --- access ----------------------------------------------------------------------------------- */

static const struct form_field directory[] = {
    NAME,
    {"url", FORM_TEXT, "Its servers, with commas between: ldaps://dc1.example.com"},
    {"user", FORM_TEXT, "The account for searches"},
    {"password", FORM_TEXT, "Of that account; password_file keeps it out of this file"},
    {"password_file", FORM_TEXT, "A file with the password, relative to this one"},
    {"base", FORM_TEXT, "Where people are: dc=example,dc=com"},
    {"group_base", FORM_TEXT, "Where groups are, unless below base"},
    {"login_attribute", FORM_TEXT, "In place of uid or sAMAccountName"},
    {"user_filter", FORM_TEXT, "Only these people have access"},
    {"recheck", FORM_DURATION, "How often people are looked up again"},
    {"offline", FORM_DURATION, "How long passwords work while it is down"},
    {"tls", FORM_BOOL, "False: ldap:// without StartTLS"},
    CA,
    {0},
};

static const struct form_field issuer[] = {
    NAME,
    {"preset", FORM_TEXT, "A known product, such as github"},
    {"url", FORM_TEXT, "As in the claim iss of its tokens"},
    {"audience", FORM_TEXT, "The claim aud that tokens of jobs must have"},
    {"client_id", FORM_TEXT, "For logins of people"},
    {"client_secret", FORM_TEXT, "client_secret_file keeps it out of this file"},
    {"client_secret_file", FORM_TEXT, "A file with the secret, relative to this one"},
    {"client_auth", FORM_TEXT, "How the secret is sent"},
    {"device_client_id", FORM_TEXT, "For logins at a terminal"},
    {"device_client_secret", FORM_TEXT, "device_client_secret_file keeps it out of this file"},
    {"device_client_secret_file", FORM_TEXT, "A file with that secret, relative to this one"},
    {"name_claim", FORM_TEXT, "The claim with a person's name"},
    {"groups_claim", FORM_TEXT, "The claim with a person's groups"},
    {"recheck", FORM_DURATION, "How often the issuer is asked about a person"},
    {"lapse", FORM_DURATION, "How long a login counts that cannot be checked"},
    CA,
    {"jwks", FORM_ANY, "Fixed keys, in place of those that it publishes"},
    {"certificate_ca", FORM_TEXT, "For client certificates: their CA, as PEM"},
    {"certificate_ca_file", FORM_TEXT, "A file with that CA, relative to this one"},
    {0},
};

static const struct form_field account[] = {
    NAME, {"person", FORM_TEXT, "The user who answers for it", .usual = "\"\""}, GRANTS, DENY, {0},
};

static const struct form_field user_link[] = {
    {"name", FORM_TEXT, "A directory or an issuer, and a user: corp:ann", .api = "link"},
    {0},
};

static const struct form_field trust[] = {
    NAME,
    {"issuer", FORM_TEXT, "The issuer of the jobs' tokens"},
    {"claims", FORM_ANY, "Patterns that the claims of a token must match"},
    GRANTS,
    DENY,
    {"expires", FORM_DURATION, "How long the key of a job lasts", .usual = "\"60m\""},
    {"person", FORM_TEXT, "The user who answers for it"},
    {"person_claim", FORM_TEXT, "The claim that names who started a job"},
    {0},
};

static const struct form_field group[] = {
    NAME,
    {"members", FORM_TEXTS, "Users, robots and group:NAME", NO_ITEMS},
    {"outside", FORM_ANY, "Groups of directories and issuers whose people are members", NO_ITEMS},
    GRANTS,
    DENY,
    {0},
};

static const struct form_field everybody[] = {
    {"name", FORM_TEXT, "Always anonymous", .words = "anonymous"},
    GRANTS,
    DENY,
    {0},
};

/* --- other registries ------------------------------------------------------------------------- */

static const struct form_field remote_keep[] = {
    {"unused", FORM_DURATION, "Evict images that nobody pulled for this long"},
    {"bytes", FORM_SIZE, "Beyond this, evict the least recently pulled"},
    {"gone", FORM_DURATION, "How long a tag stays that the upstream has deleted"},
    {0},
};

static const struct form_field remote[] = {
    NAME,
    {"upstream", FORM_TEXT, "The URL of the registry"},
    {"preset", FORM_TEXT, "A known registry, such as docker-hub",
     .words = "docker-hub ghcr quay mcr ecr-public k8s gitlab ecr acr gar caisson generic"},
    {"serves", FORM_TEXTS, "The hosts that it is a mirror for"},
    {"credentials", FORM_TEXT, "A file in the nodes' remote_credentials"},
    {"auth_hosts", FORM_TEXTS, "Other hosts that may get the credentials", NO_ITEMS},
    {"fresh", FORM_DURATION, "How long a tag is cached", .usual = "\"1m\""},
    {"fixed", FORM_TEXTS, "Patterns of tags that never move; # stands for digits", NO_ITEMS},
    {"allow", FORM_TEXTS, "Only these repositories of the upstream", NO_ITEMS},
    {"deny", FORM_TEXTS, "Never these repositories", NO_ITEMS},
    {"rate", FORM_SIZE, "The most that is downloaded in a second", .usual = "0"},
    {"copies", FORM_NUMBER, "How many nodes store its content", .usual = "2"},
    {"direct", FORM_BOOL, "False: only promotions take its images", .usual = "true"},
    {"offline", FORM_BOOL, "Never contact the upstream", .usual = "false"},
    {"keep", FORM_OBJECT, "Limits of the cache", remote_keep, .usual = "{}"},
    {"remote", FORM_SHOWN},
    {"state", FORM_SHOWN},
    {0},
};

static const struct form_field virtual[] = {
    NAME,
    {"members", FORM_TEXTS, "Namespaces and remotes, in order"},
    {"claims", FORM_ANY, "For a member, the patterns of the names that it owns"},
    {"push", FORM_TEXT, "The member that takes pushes"},
    {"changed", FORM_SHOWN},
    {0},
};

static const struct form_field mirror_tags[] = {
    {"match", FORM_TEXTS, "Patterns of the tags to fetch", NO_ITEMS},
    {"deny", FORM_TEXTS, "Patterns of the tags to leave", NO_ITEMS},
    {"from", FORM_ANY, "The oldest version to fetch"},
    {"newest", FORM_NUMBER, "Fetch only this many versions"},
    {0},
};

static const struct form_field mirror[] = {
    NAME,
    {"remote", FORM_TEXT, "The remote that it fills"},
    {"follow", FORM_TEXT, "In place of a remote: the URL of another cluster"},
    {"credentials", FORM_TEXT, "For that cluster: a file in the nodes' remote_credentials"},
    {"repositories", FORM_TEXTS, "Names or patterns at the upstream"},
    {"tags", FORM_OBJECT, "Which tags", mirror_tags, .usual = "{}"},
    {"platforms", FORM_TEXTS, "Only these: linux/amd64", NO_ITEMS},
    {"every", FORM_DURATION, "How often it looks", .usual = "\"6h\"", .unless = "follow"},
    {"budget", FORM_NUMBER, "A limit on its pulls from the upstream"},
    {"mirror", FORM_SHOWN},
    {"state", FORM_SHOWN},
    {0},
};

static const struct form_field signing_key[] = {
    NAME,
    {"key", FORM_TEXT, "The other cluster's public key, 64 hex digits"},
    {0},
};

/* --- storage ---------------------------------------------------------------------------------- */

static const struct form_field bucket[] = {
    {"name", FORM_TEXT, "The bucket and a prefix: s3://images/prod", .api = "url"},
    {"endpoint", FORM_TEXT, "The service: https://s3.example.com"},
    {"region", FORM_TEXT, "Its region: us-east-1"},
    {"path_style", FORM_BOOL, "False: the bucket is part of the host name", .usual = "true"},
    {"storage_class", FORM_TEXT, "For new objects", .usual = "\"\""},
    {"encryption", FORM_TEXT, "Server-side: AES256, aws:kms or aws:kms:dsse", .usual = "\"\""},
    {"kms_key", FORM_TEXT, "The id, alias or ARN of the key for aws:kms", .usual = "\"\""},
    {"keep_deleted", FORM_DURATION, "How long collected content stays", .usual = "\"7d\""},
    {"read_only", FORM_BOOL, "Write and delete nothing", .usual = "false"},
    {"redirect_networks", FORM_TEXTS, "Clients that fetch large cold layers themselves", NO_ITEMS},
    {"public_endpoint", FORM_TEXT, "The service's address for those clients", .usual = "\"\""},
    {"adopt_prefix", FORM_TEXT, "The root directory of an old registry", .usual = "\"\""},
    {"delete_adopted", FORM_BOOL, "Collect its layers too; this is final", .usual = "false"},
    {"state", FORM_SHOWN},
    {0},
};

static const struct form_field replication[] = {
    PATTERN,
    {"copies", FORM_NUMBER, "How many nodes store each blob", .usual = "3"},
    {"write_quorum", FORM_NUMBER, "How many copies a push waits for", .usual = "2"},
    {"store", FORM_TEXT, "Where content is kept", .usual = "\"disk\"", .words = "disk both bucket"},
    {0},
};

static const struct form_field quota[] = {
    PATTERN,
    {"max_bytes", FORM_SIZE, "The most that they hold together: 500GiB"},
    {"max_tags", FORM_NUMBER, "The most tags that they have together"},
    {0},
};

static const struct form_field cache[] = {
    PATTERN,
    {"max_bytes", FORM_SIZE, "Beyond this, images are evicted: 20GiB"},
    {0},
};

static const struct form_field gc[] = {
    PATTERN,
    {"lease", FORM_DURATION, "How long blobs wait for their manifest", .usual = "\"1h\""},
    {"untagged", FORM_DURATION, "How long images without a tag stay", .api = "kept",
     .words = "forever"},
    {"audit", FORM_DURATION, "How long the audit trail stays", FOREVER},
    {"tag_history", FORM_DURATION, "How long the history of tags stays", FOREVER},
    {"promotions", FORM_DURATION, "How long ended promotions stay", FOREVER},
    {0},
};

static const struct form_field retention_keep[] = {
    {"all", FORM_BOOL, "Every tag"},
    {"newest", FORM_NUMBER, "The newest tags of each repository"},
    {"images", FORM_NUMBER, "The newest images, with all their tags"},
    {"versions", FORM_NUMBER, "The highest versions"},
    {"within", FORM_DURATION, "Tags that were pushed within this time"},
    {"pulled", FORM_DURATION, "Tags that were pulled within this time"},
    {0},
};

static const struct form_field retention[] = {
    {"name", FORM_TEXT, "Its name", .api = "retention"},
    {"repositories", FORM_TEXTS, "Patterns of repositories: dev/**"},
    {"tags", FORM_TEXTS, "Patterns of tags: pr-*", .usual = "[\"*\"]"},
    {"stages", FORM_TEXTS, "The stages that it may remove tags from", NO_ITEMS},
    {"kinds", FORM_TEXTS, "Only these: image, chart, or a media type"},
    {"keep", FORM_OBJECT, "What stays", retention_keep, .words = "all"},
    {"undo", FORM_DURATION, "How long a removed tag can be restored", .usual = "\"3d\""},
    {"changed", FORM_SHOWN},
    {"by", FORM_SHOWN},
    {"removes", FORM_SHOWN},
    {"unranked", FORM_SHOWN},
    {0},
};

static const struct form_field scanner[] = {
    NAME,
    {"tool", FORM_TEXT, "What its workers run; without one it gets no jobs",
     .words = "trivy grype"},
    {"database", FORM_TEXT, "The tool's database in this registry: ghcr/aquasecurity/trivy-db:2"},
    {"java_database", FORM_TEXT, "Trivy's Java index: ghcr/aquasecurity/trivy-java-db:1"},
    {"database_max_age", FORM_DURATION, "An older database raises an alert", .usual = "\"3d\""},
    {"repositories", FORM_TEXTS, "Scan only these: prod/**", .usual = "[\"**\"]"},
    {"key", FORM_TEXT, "The public Ed25519 key of its workers, as PEM"},
    {0},
};

/* --- events ----------------------------------------------------------------------------------- */

static const struct form_field webhook[] = {
    NAME,
    {"url", FORM_TEXT, "The receiver; an export has only its host"},
    {"url_secret", FORM_TEXT, "In place of url: a file with it in the nodes' webhook_secrets"},
    {"format", FORM_TEXT, "The form of the bodies; slack is also for Mattermost",
     .usual = "\"cloudevents\"", .words = "cloudevents docker-registry slack teams"},
    {"events", FORM_TEXTS, "Only these types of events: promotion.*", NO_ITEMS},
    {"repositories", FORM_TEXTS, "Only events about these repositories: prod/**", NO_ITEMS},
    {"min_severity", FORM_TEXT, "No events about less severe vulnerabilities",
     .words = "critical high medium low unknown"},
    {"registry", FORM_TEXT, "The name that clients pull from: registry.example"},
    {"secret", FORM_TEXT, "A file in the nodes' webhook_secrets that signs the requests"},
    {"secret_header", FORM_TEXT, "A header in which that secret is also sent"},
    {"paused", FORM_BOOL, "Events wait; if omitted, it stays as it is", .usual = "false"},
    {"state", FORM_SHOWN},
    {0},
};

/* --- all kinds -------------------------------------------------------------------------------- */

#define GC_PART(...)                                                                               \
    "How long unused content and history stay", gc, (const char *const[]){__VA_ARGS__, NULL},      \
        .may_lack_name = true

const struct form_kind form_kinds[] = {
    {"directory", "directories", "A company's directory, whose people may log in", directory},
    {"issuer", "issuers", "An issuer of tokens or certificates", issuer},
    {"user", "users", "A user's rights", account},
    {"link", "links", "A user who comes from a directory or an issuer", user_link},
    {"robot", "robots", "An account for a program", account},
    {"trust", "trust", "A rule that lets jobs log in with their own tokens", trust},
    {"group", "groups", "A group of users", group},
    {"everybody", "everybody", "The rights of callers without a login", everybody,
     .always = "{\"name\": \"anonymous\"}"},
    {"remote", "remotes", "Another registry, whose images are served and cached", remote},
    {"virtual", "virtuals", "One name for the repositories of several members", virtual},
    {"pipeline", "pipelines", "Stages, and the gates between them", form_pipeline_fields,
     .is_verbatim = true},
    {"bucket", "buckets", "An S3-compatible store for content; at most one", bucket},
    {"replication", "copies", "How many nodes store each blob", replication, .always = "{}",
     .may_lack_name = true},
    {"quota", "quotas", "A limit on the size and the tags of repositories", quota},
    {"gc", "leases", GC_PART("lease"), .always = "{\"lease\": \"1h\"}"},
    {"gc", "untagged", GC_PART("kept", "repositories")},
    {"gc", "history", GC_PART("audit", "tag_history", "promotions"), .always = "{}"},
    {"cache", "caches", "Repositories for content that builds can make again", cache},
    {"mirror", "mirrors", "A schedule for fetching images of another registry", mirror},
    {"retention", "retention", "A rule for the tags to keep", retention},
    {"scanner", "scanners", "An account that scans images; its pulls are no use", scanner},
    {"signing-key", "signing-keys", "Another cluster whose exports are trusted", signing_key},
    {"webhook", "webhooks", "A receiver that is told of events", webhook},
    {0},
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
