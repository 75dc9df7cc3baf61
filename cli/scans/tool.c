#include "cli/scans/tool.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/scans/coverage.h"
#include "cli/scans/empty_java_index.h"
#include "cli/scans/languages.h"
#include "cli/scans/package_list.h"
#include "cli/scans/sandbox.h"
#include "cli/search_path.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/reports/scan_gaps.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define DATABASE    "/database" /* In the sandbox. */
#define JAVA_FOLDER "java-db"   /* Trivy looks for its Java index there. */
#define JAVA_FILE   "trivy-java.db"
constexpr unsigned VALUES_MAX = 16000000; /* The most values in a report. */
constexpr unsigned PROBE_MAX = 4096;      /* Bytes of a probe whose outcome is remembered. */
constexpr unsigned PROBES_MAX = 256;      /* So many are remembered; images can name any system. */
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

#define FINDS_NOTHING "it finds no vulnerabilities in %s packages that are known to be vulnerable"

/* --- the drivers ------------------------------------------------------------------------------ */

struct tool_driver {
    const char *name, *uri;
    const char *const *environment;
    /* Arguments. version, status, list and match print JSON. */
    const char *const *version, *const *status, *const *list, *const *match;
    /* A further run for Alpine. Only a search for vulnerabilities logs which release the image
     * takes its packages from, and such a search would not list the packages of unsupported
     * systems. */
    const char *const *log_alpine;
    bool takes_java_index;
    /* Read the log of list. */
    void (*find_gaps)(const struct tool_listing *listing, json_t *gaps);
    /* Read the log of match; may be NULL. */
    void (*find_match_gaps)(struct bytes log, json_t *gaps);
    /* The members that lead to the version, and to the database's time in the status. */
    const char *const *version_at, *const *time_at;
    const char *const *files; /* Those that a database's archive must have. */
    const char *folder;       /* Where they go. */
    /* Make a database of the unpacked files. */
    enum error (*install)(const struct tool *tool, const char *directory, struct reason *why);
    /* -1: it is no report of this tool. */
    int (*has_findings)(const json_t *report);
};

/* No cache outlives a run: a hostile image could poison it for a layer that others share. */
#define TRIVY_OFFLINE                                                                              \
    "--timeout=24h", "--cache-backend=memory", "--skip-db-update", "--skip-java-db-update",        \
        "--skip-version-check", "--disable-telemetry"

/* Trivy fails at the first JAR unless it has a Java index. A real one is mounted over this one. */
static enum error install_trivy(const struct tool *, const char *directory, struct reason *why)
{
    char java[PATH_MAX + sizeof "/" JAVA_FOLDER];
    uint8_t index[EMPTY_JAVA_INDEX_SIZE];
    enum error error;

    empty_java_index(index);
    snprintf(java, sizeof java, "%s/" JAVA_FOLDER, directory);
    error = durable_make_directory(java, why);
    if (error == OK) {
        error = durable_write(java, "metadata.json", 0600, BYTES_LITERAL("{\"Version\":1}"), why);
    }
    return error == OK ? durable_write(java, JAVA_FILE, 0600, bytes_of(index, sizeof index), why)
                       : error;
}

static int trivy_has_findings(const json_t *report)
{
    const json_t *target;
    size_t i;

    json_array_foreach(json_object_get(report, "Results"), i, target)
    {
        if (json_array_size(json_object_get(target, "Vulnerabilities")) > 0) {
            return 1;
        }
    }
    return json_object_get(report, "SchemaVersion") != NULL ? 0 : -1;
}

/* Grype copies the file, and adds the indexes that its archives leave out. */
static enum error install_grype(const struct tool *tool, const char *directory, struct reason *why)
{
    char path[PATH_MAX + sizeof "/new/vulnerability.db"];
    struct buffer output;
    enum error error = sandbox_run(
        &(struct sandbox_call){.name = tool->name,
                               .program = tool->program,
                               .arguments = WORDS("db", "import", DATABASE "/new/vulnerability.db"),
                               .environment = tool->driver->environment,
                               .mounts = {{directory, DATABASE, true}}},
        &output, why);

    buffer_release(&output);
    snprintf(path, sizeof path, "%s/new/vulnerability.db", directory);
    (void)unlink(path);
    return error;
}

static int grype_has_findings(const json_t *report)
{
    const json_t *matches = json_object_get(report, "matches");

    return json_is_array(matches) ? json_array_size(matches) > 0 : -1;
}

static const struct tool_driver drivers[] = {
    {.name = "trivy",
     .uri = "pkg:github/aquasecurity/trivy",
     .environment = WORDS("HOME=/tmp", "TRIVY_CACHE_DIR=" DATABASE),
     .version = WORDS("version", "--format=json"),
     .status = WORDS("version", "--format=json"),
     /* Without --offline-scan, which may make it guess the names of archives. */
     .list = WORDS("image", TRIVY_OFFLINE, "--debug", (COVERAGE_TRIVY_SKIPS), "--format=cyclonedx",
                   "--input", SANDBOX_INPUT),
     .log_alpine = WORDS("image", TRIVY_OFFLINE, "--scanners=vuln", "--pkg-types=os",
                         "--format=json", "--output=/dev/null", "--input", SANDBOX_INPUT),
     .takes_java_index = true,
     .find_gaps = coverage_of_trivy,
     .find_match_gaps = coverage_of_trivy_match,
     .match = WORDS("sbom", TRIVY_OFFLINE, "--offline-scan", "--scanners=vuln",
                    "--list-all-pkgs=false", "--format=json", SANDBOX_INPUT),
     .version_at = WORDS("Version"),
     .time_at = WORDS("VulnerabilityDB", "UpdatedAt"),
     .files = WORDS("trivy.db", "metadata.json"),
     .folder = "db",
     .install = install_trivy,
     .has_findings = trivy_has_findings},
    /* The registry judges the database's age, and its digest was checked when it was loaded. */
    {.name = "grype",
     .uri = "pkg:github/anchore/grype",
     .environment = WORDS("HOME=/tmp", ("GRYPE_DB_CACHE_DIR=" DATABASE),
                          "GRYPE_DB_AUTO_UPDATE=false", "GRYPE_CHECK_FOR_APP_UPDATE=false",
                          "GRYPE_DB_VALIDATE_AGE=false",
                          "GRYPE_ALERTS_ENABLE_EOL_DISTRO_WARNINGS=true",
                          "GRYPE_DB_VALIDATE_BY_HASH_ON_START=false"),
     .version = WORDS("version", "--output=json"),
     .status = WORDS("db", "status", "--output=json"),
     .list = WORDS("-vvv", "--output=cyclonedx-json", "oci-dir:" SANDBOX_INPUT),
     .find_gaps = coverage_of_grype,
     .match = WORDS("--output=json", "--by-cve", "sbom:" SANDBOX_INPUT),
     .version_at = WORDS("version"),
     .time_at = WORDS("built"),
     .files = WORDS("vulnerability.db"),
     .folder = "new",
     .install = install_grype,
     .has_findings = grype_has_findings},
};

/* --- calls ------------------------------------------------------------------------------------ */

/* database may be NULL. */
static struct sandbox_call call_of(const struct tool *tool, const struct tool_database *database,
                                   const char *const *arguments)
{
    return (struct sandbox_call){
        .name = tool->name,
        .program = tool->program,
        .arguments = arguments,
        .environment = tool->driver->environment,
        .mounts = {{database != NULL ? database->directory : NULL, DATABASE, false}},
        .limits = tool->limits};
}

static enum error read_json(struct bytes text, json_t **out, struct reason *why)
{
    return json_parse_foreign(text, SANDBOX_OUTPUT, VALUES_MAX, out, why);
}

/* Run the tool, and parse what it prints. */
static enum error ask(const struct sandbox_call *call,
                      enum error (*parse)(struct bytes text, json_t **out, struct reason *why),
                      json_t **out, struct reason *why)
{
    struct buffer output;
    enum error error = sandbox_run(call, &output, why);

    *out = NULL;
    if (error == OK && output.size == 0) {
        error = fail(why, ERROR_INVALID, "%s printed nothing", call->name);
    } else if (error == OK && parse(buffer_view(&output), out, why) != OK) {
        reason_prefix(why, "cannot read what %s printed", call->name);
        error = ERROR_INVALID;
    }
    buffer_release(&output);
    return error;
}

/* Copy one text from what the tool prints; "" if it is not there. The limits of a scan are for
 * images, so they do not apply. */
static enum error ask_text(struct sandbox_call call, const char *const *members,
                           char text[TOOL_VERSION_MAX], struct reason *why)
{
    const json_t *value;
    json_t *answer;
    enum error error;

    call.limits = (struct sandbox_limits){.time_ms = 0};
    error = ask(&call, read_json, &answer, why);
    for (value = answer; *members != NULL; members++) {
        value = json_object_get(value, *members);
    }
    snprintf(text, TOOL_VERSION_MAX, "%s", json_is_string(value) ? json_string_value(value) : "");
    controls_hide(text);
    json_decref(answer);
    return error;
}

static void begin_log(const struct tool *tool, struct buffer *log)
{
    buffer_init(log, (size_t)(tool->limits.output != 0 ? tool->limits.output : SANDBOX_OUTPUT));
}

static enum error check_log(const struct tool *tool, const struct buffer *log, struct reason *why)
{
    return buffer_status(log) == OK
               ? OK
               : fail(why, ERROR_TOO_LARGE, "the log of %s is too long to be read", tool->name);
}

/* gaps, which may be NULL, gets those that the tool's log shows. */
static enum error match(const struct tool *tool, const struct tool_database *database,
                        struct bytes list, uint64_t start_ms, json_t **report, json_t *gaps,
                        struct reason *why)
{
    struct sandbox_call call = call_of(tool, database, tool->driver->match);
    bool reads_log = gaps != NULL && tool->driver->find_match_gaps != NULL;
    struct buffer log;
    enum error error;

    begin_log(tool, &log);
    call.input = list;
    call.start_ms = start_ms;
    call.log = reads_log ? &log : NULL;
    error = ask(&call, read_json, report, why);
    error = error != OK ? error : check_log(tool, &log, why);
    if (error == OK && reads_log) {
        tool->driver->find_match_gaps(buffer_view(&log), gaps);
    }
    buffer_release(&log);
    return error == OK && tool->driver->has_findings(*report) < 0
               ? fail(why, ERROR_INVALID, "what %s printed is not its report", tool->name)
               : error;
}

/* Does the database find anything in a probe (package_list.h, languages.h)? */
static enum error knows(const struct tool *tool, struct tool_database *database, const char *probe,
                        bool *is_known, struct reason *why)
{
    const json_t *remembered = json_object_get(database->probes, probe);
    json_t *report;
    enum error error;

    *is_known = json_is_true(remembered);
    if (remembered != NULL) {
        return OK;
    }
    error = match(tool, database, bytes_of_string(probe), 0, &report, NULL, why);
    *is_known = error == OK && tool->driver->has_findings(report) > 0;
    if (error == OK && strlen(probe) <= PROBE_MAX &&
        json_object_size(database->probes) < PROBES_MAX) {
        json_object_set_new(database->probes, probe, json_boolean(*is_known));
    }
    json_decref(report);
    return error;
}

/* --- the program ------------------------------------------------------------------------------ */

static enum error read_version(struct tool *tool, struct reason *why)
{
    enum error error = ask_text(call_of(tool, NULL, tool->driver->version),
                                tool->driver->version_at, tool->version, why);
    struct stat status;

    if (error == OK && tool->version[0] == '\0') {
        return fail(why, ERROR_INVALID, "%.300s reports no version: is it %s?", tool->program,
                    tool->name);
    }
    /* Builds of others than its makers are all "dev", but layers must be read anew after an
     * upgrade. The size tells them apart. */
    if (strcmp(tool->version, "dev") == 0 && stat(tool->program, &status) == 0) {
        snprintf(tool->version, sizeof tool->version, "dev-%lld", (long long)status.st_size);
    }
    return error;
}

enum error tool_open(struct tool *tool, const char *name, const char *program,
                     const struct sandbox_limits *limits, struct reason *why)
{
    *tool = (struct tool){.limits = *limits};
    for (size_t i = 0; i < sizeof drivers / sizeof drivers[0]; i++) {
        if (strcmp(name, drivers[i].name) == 0) {
            tool->driver = &drivers[i];
        }
    }
    if (tool->driver == NULL) {
        return fail(why, ERROR_UNSUPPORTED, "this version supports trivy and grype, not %.64s",
                    name);
    }
    tool->name = tool->driver->name;
    tool->uri = tool->driver->uri;
    if (!search_path_find(program != NULL ? program : name, tool->program)) {
        return program != NULL
                   ? fail(why, ERROR_NOT_FOUND, "there is no program %.300s", program)
                   : fail(why, ERROR_NOT_FOUND,
                          "%s is not in PATH: install it, or set `program` in the worker's file",
                          name);
    }
    return read_version(tool, why);
}

/* --- databases -------------------------------------------------------------------------------- */

const char *const *tool_database_files(const struct tool *tool,
                                       const struct tool_database *database, const char **folder)
{
    static const char *const of_java[] = {JAVA_FILE, "metadata.json", NULL};

    *folder = database->is_java_index ? JAVA_FOLDER : tool->driver->folder;
    return database->is_java_index ? of_java : tool->driver->files;
}

static enum error must_know(const struct tool *tool, struct tool_database *database,
                            const char *probe, struct reason *why)
{
    struct package_summary summary;
    struct bytes language;
    bool is_known;
    json_t *list = NULL;
    enum error error = knows(tool, database, probe, &is_known, why);

    if (error == OK && !is_known) {
        error = package_list_read(bytes_of_string(probe), &list, why);
    }
    if (list == NULL) {
        return error;
    }
    package_list_summarize(list, &summary);
    language = package_list_property(list, LANGUAGE_PROPERTY);
    if (language.size > 0) {
        snprintf(summary.system, sizeof summary.system, BYTES_FMT, BYTES_ARG(language));
    }
    json_decref(list);
    return fail(why, ERROR_INVALID, FINDS_NOTHING, summary.system);
}

enum error tool_database_check(const struct tool *tool, const struct tool_database *database,
                               struct reason *why)
{
    struct buffer debian;
    json_t *report;
    enum error error;

    buffer_init(&debian, PROBE_MAX);
    package_list_probe_debian(&debian);
    error = match(tool, database, buffer_view(&debian), 0, &report, NULL, why);
    if (error == OK && tool->driver->has_findings(report) == 0) {
        error = fail(why, ERROR_INVALID, FINDS_NOTHING, "debian 12");
    }
    json_decref(report);
    buffer_release(&debian);
    return error;
}

static enum error check_systems(const struct tool *tool, struct tool_database *database,
                                const struct tool_database *earlier, struct reason *why)
{
    enum error error = tool_database_check(tool, database, why);
    const json_t *was_known;
    const char *probe;

    json_object_foreach(earlier->probes, probe, was_known)
    {
        if (error == OK && json_is_true(was_known)) {
            error = must_know(tool, database, probe, why);
        }
    }
    return error;
}

/* An index that is damaged further in shows as unidentified archives. */
static enum error check_java_index(const struct tool *tool, const char *directory,
                                   struct reason *why)
{
    static const char magic[] = "SQLite format 3";
    char path[PATH_MAX + sizeof "/" JAVA_FOLDER "/" JAVA_FILE], start[sizeof magic] = "";
    enum error error;
    size_t n = 0;
    int file;

    if (!tool->driver->takes_java_index) {
        return fail(why, ERROR_INVALID, "%s does not use a Java index", tool->name);
    }
    snprintf(path, sizeof path, "%s/" JAVA_FOLDER "/" JAVA_FILE, directory);
    file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return fail_errno(why, errno, "open " JAVA_FILE);
    }
    error = durable_read_at(file, start, sizeof start, 0, &n, why);
    close(file);
    return error == OK && memcmp(start, magic, sizeof magic) != 0
               ? fail(why, ERROR_INVALID, "its " JAVA_FILE " is not an SQLite file")
               : error;
}

enum error tool_database_open(const struct tool *tool, struct tool_database *database,
                              const struct tool_database *earlier, struct reason *why)
{
    char time[TOOL_VERSION_MAX];
    bool is_java = database->is_java_index;
    enum error error = is_java ? check_java_index(tool, database->directory, why)
                               : tool->driver->install(tool, database->directory, why);

    database->probes = json_object();
    if (error == OK) {
        error = ask_text(call_of(tool, database, tool->driver->status),
                         is_java ? WORDS("JavaDB", "UpdatedAt") : tool->driver->time_at, time, why);
    }
    if (error == OK &&
        (clock_parse(bytes_of_string(time), &database->time_ms) != OK || database->time_ms == 0)) {
        error = fail(why, ERROR_INVALID, "it has no build time");
    }
    return error == OK && !is_java ? check_systems(tool, database, earlier, why) : error;
}

/* --- scans ------------------------------------------------------------------------------------ */

static enum error match_list(const struct tool *tool, const struct tool_database *database,
                             const json_t *list, uint64_t start_ms, struct tool_result *result,
                             struct reason *why)
{
    struct buffer text;
    enum error error;

    buffer_init(&text, PACKAGE_LIST_MAX);
    json_write(&text, list);
    error = buffer_status(&text) == OK
                ? match(tool, database, buffer_view(&text), start_ms, &result->report, result->gaps,
                        why)
                : fail(why, ERROR_TOO_LARGE, "the package list is too large");
    buffer_release(&text);
    return error;
}

/* Were the packages of the image's system read, and does the database know that system? */
static enum error judge_system(const struct tool *tool, struct tool_database *database,
                               const json_t *list, struct tool_result *result, struct reason *why)
{
    char text[SCAN_GAP_TEXT_MAX + 1];
    struct package_summary summary;
    struct buffer probe;
    bool is_known = true;
    enum error error = OK;

    package_list_summarize(list, &summary);
    buffer_init(&probe, PACKAGE_LIST_MAX);
    package_list_probe(list, &probe);
    if (probe.size > 0) {
        error = knows(tool, database, buffer_string(&probe), &is_known, why);
    }
    buffer_release(&probe);
    result->nothing = summary.is_system_unknown ? "the scanner does not know the image's system"
                      : !is_known ? "the database has no advisories for the image's system"
                                  : NULL;
    if (result->gaps != NULL && (result->nothing != NULL || summary.is_system_unread)) {
        snprintf(text, sizeof text, "%s%s%s",
                 result->nothing != NULL ? result->nothing
                                         : "the scanner found no packages of the image's system",
                 summary.system[0] != '\0' ? ", " : "", summary.system);
        scan_gaps_add(
            result->gaps,
            result->nothing != NULL ? SCAN_GAP_UNSUPPORTED_SYSTEM : SCAN_GAP_UNREAD_SYSTEM, text);
    }
    return error;
}

/* Does the database know the languages of the image's other packages? */
static enum error judge_languages(const struct tool *tool, struct tool_database *database,
                                  const json_t *list, json_t *gaps, struct reason *why)
{
    char text[SCAN_GAP_TEXT_MAX + 1] = "the database has no advisories for the image's packages of";
    size_t n_unknown = 0;
    enum error error = OK;

    for (size_t i = 0; i < LANGUAGES_N && error == OK; i++) {
        size_t used = strlen(text);
        struct buffer probe;
        bool is_known;

        if (!language_is_in(i, list)) {
            continue;
        }
        buffer_init(&probe, PROBE_MAX);
        language_probe(i, &probe);
        error = knows(tool, database, buffer_string(&probe), &is_known, why);
        buffer_release(&probe);
        if (!is_known) {
            snprintf(text + used, sizeof text - used, "%s %s", n_unknown > 0 ? "," : "",
                     language_name(i));
            n_unknown++;
        }
    }
    if (n_unknown > 0) {
        scan_gaps_add(gaps, SCAN_GAP_UNSUPPORTED_LANGUAGE, text);
    }
    return error;
}

/* The second step of every scan. It may change the list. */
static enum error judge(const struct tool *tool, struct tool_database *database, json_t *list,
                        uint64_t start_ms, struct tool_result *result, struct reason *why)
{
    struct package_summary summary;
    enum error error;

    package_list_summarize(list, &summary);
    snprintf(result->system, sizeof result->system, "%s", summary.system);
    result->n_packages = summary.n_packages;
    result->installed = package_list_installed(list);
    result->gaps = package_list_gaps(list);
    error = match_list(tool, database, list, start_ms, result, why);
    if (error == OK && result->gaps != NULL) {
        scan_gaps_add_reported(result->gaps, result->report);
    }
    /* The end of life is that of the system, and the advisories are those of its repository. */
    if (error == OK && package_list_use_repository(list)) {
        json_decref(result->report);
        result->report = NULL;
        error = match_list(tool, database, list, start_ms, result, why);
    }
    if (error == OK && result->gaps != NULL) {
        error = judge_languages(tool, database, list, result->gaps, why);
    }
    return error != OK ? error : judge_system(tool, database, list, result, why);
}

static void begin(struct tool_result *result)
{
    *result = (struct tool_result){.report = NULL};
    buffer_init(&result->packages, SCAN_PACKAGES_MAX);
}

static enum error log_alpine(const struct tool *tool, struct sandbox_call call, const json_t *list,
                             struct reason *why)
{
    struct package_summary summary;
    struct buffer output;
    enum error error;

    package_list_summarize(list, &summary);
    if (tool->driver->log_alpine == NULL ||
        !bytes_starts_with(bytes_of_string(summary.system), BYTES_LITERAL("alpine"))) {
        return OK;
    }
    call.arguments = tool->driver->log_alpine;
    error = sandbox_run(&call, &output, why);
    buffer_release(&output);
    return error;
}

/* The first step: *list is the caller's in any case, and has the gaps. */
static enum error list_packages(const struct tool *tool, struct sandbox_call call,
                                struct tool_listing listing, const json_t *known_gaps,
                                json_t **list, struct reason *why)
{
    struct buffer log;
    enum error error;

    begin_log(tool, &log);
    call.log = &log;
    error = ask(&call, package_list_read, list, why);
    error = error != OK ? error : log_alpine(tool, call, *list, why);
    error = error != OK ? error : check_log(tool, &log, why);
    if (error == OK) {
        json_t *gaps = json_deep_copy(known_gaps);

        listing.list = *list;
        listing.log = buffer_view(&log);
        tool->driver->find_gaps(&listing, gaps);
        package_list_set_gaps(*list, gaps);
        json_decref(gaps);
    }
    buffer_release(&log);
    return error;
}

enum error tool_scan_image(const struct tool *tool, struct tool_database *database,
                           const struct tool_database *java_index, const char *layout,
                           const json_t *gaps, struct tool_result *result, struct reason *why)
{
    struct sandbox_call call = call_of(tool, database, tool->driver->list);
    const struct tool_listing listing = {.has_java_index = java_index != NULL, .layout = layout};
    char java[PATH_MAX + sizeof "/" JAVA_FOLDER];
    struct buffer text;
    json_t *list;
    enum error error;

    begin(result);
    call.mounts[1] = (struct sandbox_mount){layout, SANDBOX_INPUT, false};
    if (java_index != NULL) {
        snprintf(java, sizeof java, "%s/" JAVA_FOLDER, java_index->directory);
        call.mounts[2] = (struct sandbox_mount){java, DATABASE "/" JAVA_FOLDER, false};
    }
    call.start_ms = clock_monotonic_ms();
    error = list_packages(tool, call, listing, gaps, &list, why);
    if (error != OK) {
        json_decref(list);
        return error;
    }
    buffer_init(&text, PACKAGE_LIST_MAX);
    json_write(&text, list);
    error = buffer_status(&text) == OK
                ? package_list_pack(buffer_view(&text), &result->packages, why)
                : fail(why, ERROR_TOO_LARGE, "the package list is too large");
    buffer_release(&text);
    if (error == OK) {
        error = judge(tool, database, list, call.start_ms, result, why);
    }
    json_decref(list);
    return error;
}

enum error tool_scan_packages(const struct tool *tool, struct tool_database *database,
                              struct bytes packages, struct tool_result *result, struct reason *why)
{
    struct buffer text;
    json_t *list = NULL;
    enum error error;

    begin(result);
    buffer_init(&text, PACKAGE_LIST_MAX);
    error = package_list_unpack(packages, &text, why);
    if (error == OK && package_list_read(buffer_view(&text), &list, NULL) != OK) {
        error = fail(why, ERROR_INVALID, "the package list is not CycloneDX");
    }
    buffer_release(&text);
    if (error == OK) {
        error = judge(tool, database, list, clock_monotonic_ms(), result, why);
    }
    json_decref(list);
    return error;
}

void tool_result_release(struct tool_result *result)
{
    json_decref(result->report);
    result->report = NULL;
    json_decref(result->gaps);
    result->gaps = NULL;
    free(result->installed);
    result->installed = NULL;
    buffer_release(&result->packages);
}
