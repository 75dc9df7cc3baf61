#include "cli/scans/package_list.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/package_url.h"

#include <stdio.h>
#include <zlib.h>

constexpr unsigned VALUES_MAX = 4000000;
constexpr size_t PIECE_SIZE = 64 << 10;
constexpr int GZIP_WINDOW = MAX_WBITS + 16; /* zlib's way to ask for the frame of gzip. */
#define ANCIENT "0.0.1-r0"                  /* A version for dpkg, rpm and apk alike. */

#define GAPS_PROPERTY       "caisson:incomplete"
#define REPOSITORY_PROPERTY "caisson:repository"

static bool has(const json_t *object, const char *key, const char *text)
{
    return bytes_equal_string(json_member_bytes(object, key), text);
}

static json_t *find_property(const json_t *owner, const char *name)
{
    json_t *property;
    size_t i;

    json_array_foreach(json_object_get(owner, "properties"), i, property)
    {
        if (has(property, "name", name)) {
            return property;
        }
    }
    return NULL;
}

struct bytes package_list_property(const json_t *owner, const char *name)
{
    return json_member_bytes(find_property(owner, name), "value");
}

enum error package_list_read(struct bytes text, json_t **out, struct reason *why)
{
    json_t *list = NULL, *kept, *component;
    enum error error = json_parse_foreign(text, PACKAGE_LIST_MAX, VALUES_MAX, &list, why);
    size_t i;

    *out = NULL;
    if (error != OK) {
        return error;
    }
    if (!has(list, "bomFormat", "CycloneDX")) {
        json_decref(list);
        return fail(why, ERROR_INVALID, "it is not CycloneDX");
    }
    kept = json_array();
    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        if (!has(component, "type", "file")) {
            json_array_append(kept, component);
        }
    }
    json_object_set_new(list, "components", kept);
    json_object_del(list, "vulnerabilities");
    *out = list;
    return OK;
}

/* --- gzip ------------------------------------------------------------------------------------- */

/* Run deflate() or inflate() over all of input. */
static enum error convert(z_stream *stream, int (*step)(z_stream *stream, int flush), int flush,
                          struct bytes input, struct buffer *out, struct reason *why)
{
    uint8_t piece[PIECE_SIZE];
    int state = input.size <= PACKAGE_LIST_MAX ? Z_OK : Z_DATA_ERROR;

    stream->next_in = (Bytef *)(uintptr_t)input.data;
    stream->avail_in = (uInt)input.size;
    while (state == Z_OK && buffer_status(out) == OK) {
        stream->next_out = piece;
        stream->avail_out = (uInt)sizeof piece;
        state = step(stream, flush);
        buffer_append(out, bytes_of(piece, sizeof piece - stream->avail_out));
    }
    stream->next_out = NULL;
    if (buffer_status(out) != OK) {
        return fail(why, ERROR_TOO_LARGE, "the package list is too large");
    }
    return state == Z_STREAM_END && stream->avail_in == 0
               ? OK
               : fail(why, ERROR_CORRUPT, "the package list is damaged");
}

enum error package_list_pack(struct bytes text, struct buffer *out, struct reason *why)
{
    z_stream stream = {.next_in = NULL};
    int state = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, MAX_MEM_LEVEL,
                             Z_DEFAULT_STRATEGY);
    enum error error;

    CHECK(state == Z_OK);
    error = convert(&stream, deflate, Z_FINISH, text, out, why);
    (void)deflateEnd(&stream);
    return error;
}

enum error package_list_unpack(struct bytes packed, struct buffer *out, struct reason *why)
{
    z_stream stream = {.next_in = NULL};
    int state = inflateInit2(&stream, GZIP_WINDOW);
    enum error error;

    CHECK(state == Z_OK);
    error = convert(&stream, inflate, Z_NO_FLUSH, packed, out, why);
    (void)inflateEnd(&stream);
    return error;
}

/* --- the system ------------------------------------------------------------------------------- */

static json_t *find(const json_t *list, bool (*is_wanted)(const json_t *component))
{
    json_t *component;
    size_t i;

    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        if (is_wanted(component)) {
            return component;
        }
    }
    return NULL;
}

static bool is_system(const json_t *component)
{
    return has(component, "type", "operating-system");
}

static bool is_type_of_system(const char *type)
{
    return type != NULL && (strcmp(type, "deb") == 0 || strcmp(type, "rpm") == 0 ||
                            strcmp(type, "apk") == 0 || strcmp(type, "alpm") == 0);
}

static bool is_of_system(const json_t *component)
{
    const char *text = json_member_string(component, "purl");
    struct package_url url;

    return text != NULL && package_url_read(text, &url) && is_type_of_system(url.type);
}

/* In an image that names no system, Grype gives such a package no URL. */
static bool needs_system(const json_t *component)
{
    const json_t *type = find_property(component, "syft:package:type");

    return type != NULL ? is_type_of_system(json_member_string(type, "value"))
                        : is_of_system(component);
}

static bool is_unmatchable(const json_t *component)
{
    return has(component, "type", "library") && json_member_string(component, "purl") == NULL;
}

void package_list_summarize(const json_t *list, struct package_summary *out)
{
    const json_t *system = find(list, is_system), *component;
    const char *name = json_member_string(system, "name");
    const char *version = json_member_string(system, "version");
    size_t i;

    *out = (struct package_summary){.n_packages = 0};
    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        out->n_packages += json_member_string(component, "purl") != NULL;
    }
    /* "none" is Trivy's name for a system that it does not know. */
    if (name != NULL && strcmp(name, "none") != 0) {
        snprintf(out->system, sizeof out->system, "%.31s%s%.31s", name, version != NULL ? " " : "",
                 version != NULL ? version : "");
        controls_hide(out->system);
    }
    out->is_system_unknown = system == NULL ? find(list, needs_system) != NULL
                                            : find(list, is_of_system) == NULL &&
                                                  find(list, is_unmatchable) != NULL;
    out->is_system_unread = system != NULL && !out->is_system_unknown &&
                            find(list, is_of_system) == NULL;
}

/* --- what only the layers show ---------------------------------------------------------------- */

static void set_property(json_t *list, const char *name, struct bytes value)
{
    json_t *property = find_property(list, name);

    if (!json_is_array(json_object_get(list, "properties"))) {
        json_object_set_new(list, "properties", json_array());
    }
    if (property == NULL) {
        property = json_pack("{s:s}", "name", name);
        json_array_append_new(json_object_get(list, "properties"), property);
    }
    json_object_set_new(property, "value", json_of_text(value));
}

void package_list_set_gaps(json_t *list, const json_t *gaps)
{
    struct buffer text;

    buffer_init(&text, PACKAGE_LIST_MAX);
    json_write(&text, gaps);
    set_property(list, GAPS_PROPERTY, buffer_view(&text));
    buffer_release(&text);
}

json_t *package_list_gaps(const json_t *list)
{
    struct bytes text = package_list_property(list, GAPS_PROPERTY);
    json_t *gaps = text.size > 0 ? json_loadb((const char *)text.data, text.size, 0, NULL) : NULL;

    if (!json_is_array(gaps)) {
        json_decref(gaps);
        return NULL;
    }
    return gaps;
}

void package_list_set_repository(json_t *list, struct bytes release)
{
    if (release.size > 0) {
        set_property(list, REPOSITORY_PROPERTY, release);
    }
}

bool package_list_use_repository(json_t *list)
{
    struct bytes release = package_list_property(list, REPOSITORY_PROPERTY);
    json_t *system = find(list, is_system);
    struct bytes version = json_member_bytes(system, "version");

    /* "3.22.1" is of the release "3.22", but not of "3.2". */
    if (system == NULL || release.size == 0 ||
        (bytes_starts_with(version, release) &&
         (version.size == release.size || version.data[release.size] == '.'))) {
        return false;
    }
    json_object_set_new(system, "version", json_of_text(release));
    return true;
}

/* --- names and versions ----------------------------------------------------------------------- */

static void append_plain(struct buffer *line, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        buffer_append_byte(line, text.data[i] >= ' ' ? text.data[i] : (uint8_t)'?');
    }
}

/* Lists take apart what reports name "@babel/core" and "org.apache.logging.log4j:log4j-core". */
static void write_installed(const json_t *component, struct buffer *line)
{
    struct bytes group = json_member_bytes(component, "group");
    struct bytes name = json_member_bytes(component, "name");

    if (group.size > 0 && !bytes_starts_with(name, BYTES_LITERAL("@"))) {
        append_plain(line, group);
        buffer_append_string(line, group.data[0] == '@' ? "/" : ":");
    }
    append_plain(line, name);
    buffer_append_string(line, "\t");
    append_plain(line, json_member_bytes(component, "version"));
    buffer_append_string(line, "\n");
}

char *package_list_installed(const json_t *list)
{
    json_t *seen = json_object(), *component;
    struct buffer lines, line;
    char *text;
    size_t i;

    /* A line is shorter than its component. */
    buffer_init(&lines, PACKAGE_LIST_MAX);
    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        if ((json_member_string(component, "purl") == NULL && !is_unmatchable(component)) ||
            json_member_bytes(component, "name").size == 0) {
            continue;
        }
        buffer_init(&line, PACKAGE_LIST_MAX);
        write_installed(component, &line);
        if (json_object_get(seen, buffer_string(&line)) == NULL) {
            json_object_set_new(seen, buffer_string(&line), json_true());
            buffer_append(&lines, buffer_view(&line));
        }
        buffer_release(&line);
    }
    text = bytes_to_string(buffer_view(&lines));
    buffer_release(&lines);
    json_decref(seen);
    return text;
}

/* --- probes ----------------------------------------------------------------------------------- */

/* Advisories for rpm name architectures, so a probe needs a real one. Keys only look like packages.
 */
static bool is_compiled(const json_t *component)
{
    char arch[PACKAGE_URL_MAX];

    return is_of_system(component) && !has(component, "name", "gpg-pubkey") &&
           package_url_arch(json_member_string(component, "purl"), arch);
}

/* The properties by which Trivy chooses among the advisories of Red Hat. */
static json_t *origin_of(const json_t *sample)
{
    json_t *kept = json_array(), *property;
    size_t i;

    json_array_foreach(json_object_get(sample, "properties"), i, property)
    {
        if (has(property, "name", "aquasecurity:trivy:ContentSet") ||
            has(property, "name", "aquasecurity:trivy:NVR") ||
            has(property, "name", "aquasecurity:trivy:Arch")) {
            json_array_append(kept, property);
        }
    }
    return kept;
}

/* Takes over system. sample: one of its packages. Images of one system and architecture give the
 * same text. */
static void write_probe(json_t *system, const json_t *sample, struct buffer *out)
{
    static const char *const names[] = {"openssl", "curl", "glibc", "expat", "busybox"};
    const char *model = json_member_string(sample, "purl");
    char arch[PACKAGE_URL_MAX], distro[PACKAGE_URL_MAX];
    bool has_arch = package_url_arch(model, arch);
    bool has_distro = package_url_qualifier(model, "distro", distro);
    json_t *components = json_array(), *origin = origin_of(sample), *probe;
    size_t start = strcspn(model, "@?"); /* Then of the name, after "pkg:deb/debian/". */

    while (start > 0 && model[start - 1] != '/') {
        start--;
    }
    json_object_set_new(system, "bom-ref", json_string("system"));
    json_array_append_new(components, system);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        json_t *url = json_sprintf("%.*s%s@" ANCIENT "?arch=%s&distro=%s", (int)start, model,
                                   names[i], has_arch ? arch : "", has_distro ? distro : "");

        json_array_append_new(components, json_pack("{ss ss ss ss sO so*}", "bom-ref", names[i],
                                                    "type", "library", "name", names[i], "version",
                                                    ANCIENT, "properties", origin, "purl", url));
    }
    probe = json_pack("{ss ss si so}", "bomFormat", "CycloneDX", "specVersion", "1.6", "version", 1,
                      "components", components);
    json_write(out, probe);
    json_decref(probe);
    json_decref(origin);
}

void package_list_probe(const json_t *list, struct buffer *out)
{
    json_t *system = find(list, is_system), *sample = find(list, is_compiled);

    sample = sample != NULL ? sample : find(list, is_of_system);
    if (system != NULL && sample != NULL) {
        write_probe(json_copy(system), sample, out);
    }
}

void package_list_probe_debian(struct buffer *out)
{
    json_t *sample = json_pack("{ss}", "purl", "pkg:deb/debian/bash?arch=amd64&distro=debian-12");

    write_probe(
        json_pack("{ss ss ss}", "type", "operating-system", "name", "debian", "version", "12"),
        sample, out);
    json_decref(sample);
}
