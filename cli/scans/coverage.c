#include "cli/scans/coverage.h"

#include "base/json.h"
#include "cli/scans/package_list.h"
#include "cli/scans/zip_files.h"
#include "promotion/reports/scan_gaps.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr int NAME_SIZE = 256; /* The size of a file's name, with its NUL. */
constexpr int PATH_SHOWN = 80; /* A gap shows only the end of a longer path. */

/* --- the image -------------------------------------------------------------------------------- */

static bool is_layer_type(const char *type)
{
    static const char *const known[] = {
        "application/vnd.oci.image.layer.v1.tar",
        "application/vnd.oci.image.layer.v1.tar+gzip",
        "application/vnd.oci.image.layer.v1.tar+zstd",
        "application/vnd.oci.image.layer.nondistributable.v1.tar",
        "application/vnd.oci.image.layer.nondistributable.v1.tar+gzip",
        "application/vnd.oci.image.layer.nondistributable.v1.tar+zstd",
        "application/vnd.docker.image.rootfs.diff.tar",
        "application/vnd.docker.image.rootfs.diff.tar.gzip",
        "application/vnd.docker.image.rootfs.diff.tar.zstd",
        "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip",
    };

    for (size_t i = 0; type != NULL && i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(type, known[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Trivy finds layers by their diff_ids, and reads only one layer for each. Some runtimes do not
 * verify them, and unpack every layer. */
static void check_diff_ids(const json_t *layers, const json_t *config, json_t *gaps)
{
    const json_t *ids = json_object_get(json_object_get(config, "rootfs"), "diff_ids");
    char text[SCAN_GAP_TEXT_MAX + 1];
    json_t *blobs = json_object(); /* Their digests, by diff_id. */

    if (json_array_size(ids) != json_array_size(layers)) {
        snprintf(text, sizeof text,
                 "the numbers of layers (%zu) and of diff_ids in the image's config (%zu) differ",
                 json_array_size(layers), json_array_size(ids));
        scan_gaps_add(gaps, SCAN_GAP_UNKNOWN_LAYERS, text);
    }
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        json_t *blob = json_object_get(json_array_get(layers, i), "digest");
        const json_t *earlier = id != NULL ? json_object_get(blobs, id) : NULL;

        if (id == NULL || (earlier != NULL && !json_equal(earlier, blob))) {
            snprintf(text, sizeof text, "layer %zu has no diff_id of its own in the image's config",
                     i + 1);
            scan_gaps_add(gaps, SCAN_GAP_UNKNOWN_LAYERS, text);
            break;
        }
        json_object_set(blobs, id, blob);
    }
    json_decref(blobs);
}

void coverage_of_image(const json_t *manifest, const json_t *config, json_t *gaps)
{
    const json_t *layers = json_object_get(manifest, "layers"), *layer;
    const char *system = json_member_string(config, "os");
    char text[SCAN_GAP_TEXT_MAX + 1];
    size_t i;

    json_array_foreach(layers, i, layer)
    {
        const char *type = json_member_string(layer, "mediaType");

        if (!is_layer_type(type)) {
            snprintf(text, sizeof text, "layer %zu has the unknown media type %.120s", i + 1,
                     type != NULL ? type : "(none)");
            scan_gaps_add(gaps, SCAN_GAP_UNKNOWN_LAYERS, text);
        }
    }
    check_diff_ids(layers, config, gaps);
    if (system != NULL && system[0] != '\0' && strcmp(system, "linux") != 0 &&
        strcmp(system, "unknown") != 0) {
        snprintf(text, sizeof text,
                 "the image is for %.40s, and the scanner only reads the system packages of Linux",
                 system);
        scan_gaps_add(gaps, SCAN_GAP_UNSUPPORTED_SYSTEM, text);
    }
}

/* --- texts ------------------------------------------------------------------------------------ */

/* What follows the first occurrence of words; data is NULL if there is none. */
static struct bytes after(struct bytes text, const char *words)
{
    const uint8_t *at = text.size > 0 ? memmem(text.data, text.size, words, strlen(words)) : NULL;

    return at != NULL ? bytes_slice(text, (size_t)(at - text.data) + strlen(words), text.size)
                      : BYTES_NONE;
}

static bool contains(struct bytes text, const char *words)
{
    return text.size > 0 && memmem(text.data, text.size, words, strlen(words)) != NULL;
}

/* Take the text up to the separator, or all of it, from the front of rest. */
static struct bytes take_until(struct bytes *rest, char separator)
{
    ptrdiff_t at = bytes_find(*rest, (uint8_t)separator);
    struct bytes part = at >= 0 ? bytes_slice(*rest, 0, (size_t)at) : *rest;

    *rest = at >= 0 ? bytes_slice(*rest, (size_t)at + 1, rest->size) : BYTES_NONE;
    return part;
}

/* The text between opening, which ends with a quote, and the next quote. */
static struct bytes quoted(struct bytes line, const char *opening)
{
    struct bytes rest = after(line, opening);

    return take_until(&rest, '"');
}

/* The last part of a path. Grype puts a colon before a path within an archive. */
static void file_name(struct bytes path, char out[NAME_SIZE])
{
    size_t start = path.size;

    while (start > 0 && path.data[start - 1] != '/' && path.data[start - 1] != ':') {
        start--;
    }
    path = bytes_slice(path, start, path.size);
    snprintf(out, NAME_SIZE, BYTES_FMT, BYTES_ARG(path));
}

/* --- archives --------------------------------------------------------------------------------- */

/* These two take any bytes as a key. */
static json_int_t count_of(const json_t *counts, struct bytes key)
{
    return key.size > 0
               ? json_integer_value(json_object_getn(counts, (const char *)key.data, key.size))
               : 0;
}

static void count(json_t *counts, struct bytes key, json_int_t more)
{
    key = key.size > 0 ? key : BYTES_LITERAL("?");
    json_object_setn_new_nocheck(counts, (const char *)key.data, key.size,
                                 json_integer(count_of(counts, key) + more));
}

/* archives: a set of paths. Every Java runtime has jrt-fs.jar, which is no library. */
static void add_archive(json_t *archives, struct bytes path)
{
    char name[NAME_SIZE];

    file_name(path, name);
    if (strcmp(name, "jrt-fs.jar") != 0) {
        count(archives, path, 1);
    }
}

/* The example is the first by path, so that the same image always gets the same sentence. */
static void report_archives(json_t *archives, const char *remedy, json_t *gaps)
{
    size_t n = json_object_size(archives);
    char text[SCAN_GAP_TEXT_MAX + 1];
    const char *name, *first = NULL;
    const json_t *value;

    json_object_foreach(archives, name, value)
    {
        first = first == NULL || strcmp(name, first) < 0 ? name : first;
    }
    if (first != NULL) {
        first += strlen(first) > PATH_SHOWN ? strlen(first) - PATH_SHOWN : 0;
        snprintf(text, sizeof text, "%zu Java archive%s could not be identified%s %s%s", n,
                 n > 1 ? "s" : "", n > 1 ? ", such as" : ":", first, remedy);
        scan_gaps_add(gaps, SCAN_GAP_UNIDENTIFIED_ARCHIVES, text);
    }
}

static bool has_extension(struct bytes path, const char *const *extensions)
{
    for (; *extensions != NULL; extensions++) {
        size_t n = strlen(*extensions);

        if (path.size >= n &&
            strncasecmp((const char *)path.data + path.size - n, *extensions, n) == 0) {
            return true;
        }
    }
    return false;
}

/* One of the kinds that Trivy opens. */
static bool is_java_archive(struct bytes path)
{
    return has_extension(path, (const char *const[]){".jar", ".war", ".ear", ".par", NULL});
}

/* One of the kinds in COVERAGE_TRIVY_SKIPS. */
static bool is_skipped_archive(struct bytes path)
{
    return has_extension(path, (const char *const[]){".hpi", ".jpi", ".nar", ".sar", ".kar", ".far",
                                                     ".rar", ".lpkg", NULL});
}

/* As in "spring-beans-5.3.17.jar". */
static bool has_version(const char *file)
{
    const char *dash = strchr(file, '-');

    while (dash != NULL && (dash[1] < '0' || dash[1] > '9')) {
        dash = strchr(dash + 1, '-');
    }
    return dash != NULL;
}

/* --- Trivy ------------------------------------------------------------------------------------ */

struct trivy_log {
    json_t *opened; /* How often it opened each path; several layers may have one. */
    json_t
        *unnamed;   /* How often it looked in vain for each file name. The log has no path there. */
    json_t *missed; /* The paths of the archives that are not identified. */
    bool has_skipped; /* Some of them are of kinds that it does not open. */
    bool has_zip_files;
};

/* A line is "TIME\tLEVEL\t[PART] MESSAGE\tKEY=\"VALUE\" ...". Values have no tab or line break. */
static void read_trivy_line(struct bytes line, const struct tool_listing *listing,
                            struct trivy_log *log, json_t *gaps)
{
    char text[SCAN_GAP_TEXT_MAX + 1], file[NAME_SIZE];
    struct bytes message;

    (void)take_until(&line, '\t');
    (void)take_until(&line, '\t');
    message = take_until(&line, '\t');
    if (contains(message, "[jar] Parsing Java artifacts")) {
        count(log->opened, quoted(line, "file_path=\""), 1);
    } else if (contains(message, "[jar] No such POM")) {
        file_name(quoted(line, "file=\""), file);
        count(log->unnamed, bytes_of_string(file), 1);
    } else if (bytes_equal_string(message, "[jar] Failed to parse")) {
        add_archive(log->missed, quoted(line, "file=\""));
    } else if (contains(message, "Walk error") && is_java_archive(quoted(line, "file_path=\""))) {
        add_archive(log->missed, quoted(line, "file_path=\""));
    } else if (contains(message, "Skipping path") && is_skipped_archive(quoted(line, "path=\""))) {
        add_archive(log->missed, quoted(line, "path=\""));
        log->has_skipped = true;
    } else if (contains(message, "Skipping path") && zip_files_is_zip(quoted(line, "path=\""))) {
        log->has_zip_files = true;
    } else if (contains(message, "[dpkg] Invalid version") ||
               contains(message, "[apk] Invalid version")) {
        scan_gaps_add(gaps, SCAN_GAP_UNREAD_SYSTEM,
                      "Trivy left out a package of the system, because its version is malformed");
    } else if (contains(message, "Skipping path")) {
        struct bytes path = quoted(line, "path=\"");
        struct bytes first = take_until(&path, '/'), second = take_until(&path, '/');
        struct bytes third = bytes_equal_string(second, "store") ? BYTES_NONE
                                                                 : take_until(&path, '/');

        snprintf(text, sizeof text,
                 "Trivy cannot read the system's packages in /" BYTES_FMT "/" BYTES_FMT
                 "/" BYTES_FMT,
                 BYTES_ARG(first), BYTES_ARG(second), BYTES_ARG(third));
        scan_gaps_add(gaps, SCAN_GAP_UNREAD_SYSTEM, text);
    } else if (contains(message, "[alpine] Detecting vulnerabilities")) {
        package_list_set_repository(listing->list, quoted(line, "repository=\""));
    }
}

/* A file with a version in its name, such as "spring-beans-5.3.17.jar", must be named after the
 * package. Otherwise that is only one of the libraries that were merged into it. */
static bool is_named_after(const char *file, const json_t *component)
{
    const char *name = json_member_string(component, "name");

    return !has_version(file) || (name != NULL && strstr(file, name) != NULL);
}

/* The paths of the archives that the list has a package for. The caller owns them. */
static json_t *listed_archives(const json_t *list, struct trivy_log *log)
{
    json_t *listed = json_object();
    const json_t *component;
    char file[NAME_SIZE];
    size_t i;

    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        struct bytes path = package_list_property(component, "aquasecurity:trivy:FilePath");

        file_name(path, file);
        if (is_java_archive(path) && json_object_size(log->opened) == 0) {
            /* The log has a form that this code does not know, so its silence proves nothing. */
            add_archive(log->missed, path);
        } else if (is_java_archive(path) && is_named_after(file, component)) {
            count(listed, path, 1);
        }
    }
    return listed;
}

/* Trivy also looks for the name of an archive that has described itself, if the file has another
 * name, such as "app.jar". So every archive with such a file name must be in the list. */
static void compare_with_list(const json_t *list, struct trivy_log *log)
{
    json_t *listed = listed_archives(list, log), *opened_names = json_object();
    char file[NAME_SIZE];
    const json_t *times;
    const char *key;

    json_object_foreach(log->opened, key, times)
    {
        file_name(bytes_of_string(key), file);
        count(opened_names, bytes_of_string(file), json_integer_value(times));
        if (json_object_get(log->unnamed, file) != NULL && json_object_get(listed, key) == NULL) {
            add_archive(log->missed, bytes_of_string(key));
        }
    }
    json_object_foreach(log->unnamed, key, times)
    {
        /* The path of one of them could not be read from the log. */
        if (json_integer_value(times) > count_of(opened_names, bytes_of_string(key))) {
            add_archive(log->missed, bytes_of_string(key));
        }
    }
    json_decref(opened_names);
    json_decref(listed);
}

static bool is_any_archive(struct bytes path)
{
    return is_java_archive(path) || is_skipped_archive(path);
}

static void add_zipped_archives(const char *layout, struct trivy_log *log, json_t *gaps)
{
    size_t n_before = json_object_size(log->missed), i;
    char text[SCAN_GAP_TEXT_MAX + 1];
    const json_t *names, *name;
    struct reason why = {""};
    struct buffer inner;
    const char *path;
    json_t *found;

    if (zip_files_search(layout, is_any_archive, &found, &why) != OK) {
        snprintf(text, sizeof text, "ZIP files could not be searched for Java archives: %.140s",
                 why.text);
        scan_gaps_add(gaps, SCAN_GAP_UNIDENTIFIED_ARCHIVES, text);
    }
    buffer_init(&inner, SIZE_MAX / 8);
    json_object_foreach(found, path, names)
    {
        json_array_foreach(names, i, name)
        {
            buffer_clear(&inner);
            buffer_print(&inner, "%s:%s", path, json_string_value(name));
            add_archive(log->missed, buffer_view(&inner));
        }
    }
    log->has_skipped = log->has_skipped || json_object_size(log->missed) > n_before;
    buffer_release(&inner);
    json_decref(found);
}

void coverage_of_trivy(const struct tool_listing *listing, json_t *gaps)
{
    struct trivy_log log = {
        .opened = json_object(), .unnamed = json_object(), .missed = json_object()};

    for (struct bytes rest = listing->log; rest.size > 0;) {
        read_trivy_line(take_until(&rest, '\n'), listing, &log, gaps);
    }
    compare_with_list(listing->list, &log);
    if (log.has_zip_files) {
        add_zipped_archives(listing->layout, &log, gaps);
    }
    report_archives(log.missed,
                    log.has_skipped           ? "; Trivy opens only JAR, WAR, EAR and PAR files"
                    : listing->has_java_index ? ""
                                              : "; the scanner has no Java index (--java-database)",
                    gaps);
    json_decref(log.opened);
    json_decref(log.unnamed);
    json_decref(log.missed);
}

void coverage_of_trivy_match(struct bytes log, json_t *gaps)
{
    while (log.size > 0) {
        struct bytes line = take_until(&log, '\n');

        /* The same message with "constraint error" is about an advisory, not about the image. */
        if (contains(line, "\tVersion matching error\t") && contains(line, "version error (")) {
            scan_gaps_add(
                gaps, SCAN_GAP_UNSUPPORTED_LANGUAGE,
                "a package that has advisories has a version that Trivy cannot compare with them");
        }
    }
}

/* --- Grype ------------------------------------------------------------------------------------ */

/* What precedes the last colon. */
static struct bytes without_last_part(struct bytes path)
{
    const uint8_t *colon = path.size > 0 ? memrchr(path.data, ':', path.size) : NULL;

    return colon != NULL ? bytes_slice(path, 0, (size_t)(colon - path.data)) : BYTES_NONE;
}

/* Without a pom.properties, Grype names a package after its file. If it finds no group either, it
 * repeats that name: "lib.jar" becomes lib:lib. A file with a version has its name from Maven. */
static bool is_guessed(const json_t *component, struct bytes path)
{
    struct bytes rest = after(json_member_bytes(component, "purl"), "pkg:maven/");
    struct bytes group = take_until(&rest, '/'), name = take_until(&rest, '@');
    char file[NAME_SIZE];

    file_name(path, file);
    return name.size > 0 && bytes_equal(group, name) && !has_version(file);
}

static void add_guessed_archives(const json_t *list, json_t *archives)
{
    const json_t *components = json_object_get(list, "components"), *component;
    json_t *described = json_object();
    size_t i;

    json_array_foreach(components, i, component)
    {
        struct bytes path = package_list_property(component, "syft:metadata:virtualPath");

        /* The path of a pom.properties is "ARCHIVE" or "ARCHIVE:GROUP:ARTIFACT". */
        if (package_list_property(component, "syft:metadata:-:artifactID").size > 0) {
            count(described, path, 1);
            if (!is_java_archive(path) && !is_skipped_archive(path)) {
                count(described, without_last_part(without_last_part(path)), 1);
            }
        }
    }
    json_array_foreach(components, i, component)
    {
        struct bytes path = package_list_property(component, "syft:metadata:virtualPath");

        if (path.size > 0 && is_guessed(component, path) && count_of(described, path) == 0) {
            add_archive(archives, path);
        }
    }
    json_decref(described);
}

/* A line is "[0001] LEVEL MESSAGE KEY=VALUE ...", with the keys in alphabetical order. */
void coverage_of_grype(const struct tool_listing *listing, json_t *gaps)
{
    json_t *archives = json_object();

    for (struct bytes rest = listing->log; rest.size > 0;) {
        struct bytes line = take_until(&rest, '\n');
        struct bytes place = after(line, " location="), more = after(place, " pkg=Pkg(");
        struct bytes inner = after(line, "unable to process nested java archive (");

        if (contains(line, " package with missing ") && contains(more, "type=\"java-archive\"")) {
            add_archive(archives,
                        bytes_slice(place, 0, place.size - more.size - strlen(" pkg=Pkg(")));
        } else if (contains(line, " unable to discover java packages ")) {
            add_archive(archives, inner.size > 0 ? take_until(&inner, ')') : place);
        } else if (contains(line, " cataloger returned errors cataloger=java-archive-cataloger ")) {
            add_archive(archives, place);
        }
    }
    add_guessed_archives(listing->list, archives);
    report_archives(archives, "", gaps);
    json_decref(archives);
}
