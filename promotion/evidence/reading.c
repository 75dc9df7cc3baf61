#include "promotion/evidence/reading.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/document.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sbom.h"
#include "promotion/evidence/source.h"
#include "promotion/evidence/statement.h"
#include "promotion/reports/scan_report.h"

#include <stdio.h>
#include <string.h>

/* An attachment may have millions of values, so it is read in place (base/json_span.h). Only its
 * small parts become trees, for the functions that gates use, too. */

constexpr int ITEMS_MAX = 100000;
constexpr size_t PART_MAX = 4 * 1024 * 1024; /* Bytes of such a part. */

/* The start of a string. It is longer than a text that is shown, so that a cut is noticed, and than
 * a predicateType. */
struct text {
    char data[2 * READING_TEXT_MAX];
};

struct reader {
    json_t *reading;
    const struct reading_filter *filter;
    size_t n_items;
};

const char *reading_kind(const char *type)
{
    static const struct {
        const char *pattern, *kind;
    } kinds[] = {
        {"application/vnd.dsse.envelope*", NULL},
        {"application/vnd.dev.sigstore.bundle*", NULL},
        {"application/vnd.in-toto*", NULL},
        {"application/vnd.dev.cosign.simplesigning*", "signature"},
        {"https://sigstore.dev/cosign/sign/*", "signature"},
        {"application/jose+json", "signature"},
        {"application/cose", "signature"},
        {"https://slsa.dev/provenance/*", "provenance"},
        {"https://*/vuln*", "scan"},
    };

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (wildcard_matches(kinds[i].pattern, type)) {
            return kinds[i].kind;
        }
    }
    return document_is_sbom(type) ? "sbom" : "other";
}

/* --- spans ------------------------------------------------------------------------------------ */

static enum error check(struct bytes text, const char *what, struct bytes *out,
                        struct refusal *refusal)
{
    if (json_span_check(text, out, &refusal->why) != OK) {
        reason_prefix(&refusal->why, "%s", what);
        return ERROR_INVALID;
    }
    return OK;
}

/* Empty unless the span is a string. A NUL follows the text. */
static struct bytes text_of(struct bytes span, struct text *memory)
{
    struct bytes text = json_span_text(span, memory->data, sizeof memory->data - 1);

    memory->data[text.size] = '\0';
    return text;
}

static bool is_text(struct bytes span, const char *wanted)
{
    struct text memory;

    return bytes_equal_string(text_of(span, &memory), wanted);
}

/* The whole text of a string. It overwrites the span, whose document can then no longer be read. */
static struct bytes take_text(struct bytes span)
{
    return json_span_text(span, (void *)(uintptr_t)span.data, span.size);
}

/* A new value. NULL if the span is empty, too large, or not a string, list or object. */
static json_t *tree_of(struct bytes span)
{
    struct text memory;
    json_t *tree = NULL;

    if (json_span_is_string(span)) {
        return json_of_text(text_of(span, &memory));
    }
    return json_parse(span, PART_MAX, &tree, NULL) == OK ? tree : NULL;
}

/* --- the result ------------------------------------------------------------------------------- */

static void begin(struct reader *reader, const char *kind)
{
    reader->reading =
        json_pack("{s:s, s:{}, s:[], s:b}", "kind", kind, "facts", "items", "is_cut", 0);
}

/* Empty texts, and SPDX's word for them, are left out. */
static void set_text(json_t *object, const char *key, struct bytes text)
{
    size_t size = letters_start(text, READING_TEXT_MAX).size;

    if (size > 0 && !bytes_equal_string(text, "NOASSERTION")) {
        json_object_set_new(object, key,
                            json_sprintf("%.*s%s", (int)size, (const char *)text.data,
                                         size < text.size ? "\u2026" : ""));
    }
}

static void set_span(json_t *object, const char *key, struct bytes span)
{
    struct text memory;

    set_text(object, key, text_of(span, &memory));
}

static void set_fact(const struct reader *reader, const char *key, struct bytes from,
                     const char *path)
{
    set_span(json_object_get(reader->reading, "facts"), key, json_span_at(from, path));
}

/* Pass the result to add_item(). NULL: it has no name, or there are too many. */
static json_t *new_item(const struct reader *reader, struct bytes name, struct bytes version)
{
    json_t *item;

    if (reader->n_items == ITEMS_MAX) {
        json_object_set_new(reader->reading, "is_cut", json_true());
        return NULL;
    }
    if (name.size == 0) {
        return NULL;
    }
    item = json_object();
    set_text(item, "name", name);
    if (json_object_size(item) == 0) {
        json_decref(item);
        return NULL;
    }
    set_text(item, "version", version);
    return item;
}

static json_t *item_of_spans(const struct reader *reader, struct bytes name, struct bytes version)
{
    struct text memory[2];

    return new_item(reader, text_of(name, &memory[0]), text_of(version, &memory[1]));
}

static void add_item(struct reader *reader, json_t *item_taken)
{
    const struct reading_filter *filter = reader->filter;

    if (item_taken == NULL) {
        return;
    }
    reader->n_items++;
    if (filter == NULL || filter->keeps(filter->data, item_taken)) {
        json_array_append(json_object_get(reader->reading, "items"), item_taken);
    }
    json_decref(item_taken);
}

/* --- SBOMs ------------------------------------------------------------------------------------ */

static void set_purl_text(json_t *item, const char *purl)
{
    struct package_url url;

    set_text(item, "purl", bytes_of_string(purl));
    if (package_url_read(purl, &url)) {
        set_text(item, "type", bytes_of_string(url.type));
    }
}

static void set_purl(json_t *item, struct bytes span)
{
    struct text purl;

    (void)text_of(span, &purl);
    set_purl_text(item, purl.data);
}

static void add_spdx_package(struct reader *reader, struct bytes package)
{
    enum { NAME, VERSION, DECLARED, CONCLUDED, REFERENCES, N };
    static const char *const keys[N + 1] = {"name", "versionInfo", "licenseDeclared",
                                            "licenseConcluded", "externalRefs"};
    struct bytes members[N], reference = BYTES_NONE;
    json_t *item;

    json_span_members(package, keys, members);
    item = item_of_spans(reader, members[NAME], members[VERSION]);
    if (item == NULL) {
        return;
    }
    set_span(item, "license", members[DECLARED]);
    set_span(item, "license", members[CONCLUDED]);
    while (json_span_next(members[REFERENCES], &reference)) {
        if (is_text(json_span_at(reference, "referenceType"), "purl")) {
            set_purl(item, json_span_at(reference, "referenceLocator"));
            break;
        }
    }
    add_item(reader, item);
}

static void read_spdx(struct reader *reader, struct bytes creation, struct bytes packages)
{
    struct bytes creators = json_span_at(creation, "creators"), mark = BYTES_LITERAL("Tool: ");

    set_fact(reader, "created", creation, "created");
    for (struct bytes entry = BYTES_NONE; json_span_next(creators, &entry);) {
        struct text memory;
        struct bytes creator = text_of(entry, &memory);

        if (bytes_starts_with(creator, mark)) {
            set_text(json_object_get(reader->reading, "facts"), "tool",
                     bytes_slice(creator, mark.size, creator.size));
        }
    }
    for (struct bytes entry = BYTES_NONE; json_span_next(packages, &entry);) {
        add_spdx_package(reader, entry);
    }
}

static void set_licenses(json_t *item, struct bytes licenses)
{
    static const char *const paths[] = {"expression", "license.id", "license.name"};
    struct bytes entry = BYTES_NONE;
    struct buffer all;

    buffer_init(&all, EVIDENCE_BLOB_MAX);
    while (all.size <= READING_TEXT_MAX && json_span_next(licenses, &entry)) {
        struct bytes name = BYTES_NONE;
        struct text memory;

        for (size_t k = 0; k < sizeof paths / sizeof paths[0] && name.size == 0; k++) {
            name = text_of(json_span_at(entry, paths[k]), &memory);
        }
        if (name.size > 0) {
            buffer_print(&all, "%s" BYTES_FMT, all.size > 0 ? ", " : "", BYTES_ARG(name));
        }
    }
    set_text(item, "license", buffer_view(&all));
    buffer_release(&all);
}

/* json_span_check() limits the depth. */
static void add_component(struct reader *reader, struct bytes component)
{
    enum { TYPE, NAME, VERSION, LICENSES, PURL, COMPONENTS, N };
    static const char *const keys[N + 1] = {"type",     "name", "version",
                                            "licenses", "purl", "components"};
    struct bytes members[N];
    json_t *item = NULL;

    json_span_members(component, keys, members);
    if (!is_text(members[TYPE], "file")) {
        item = item_of_spans(reader, members[NAME], members[VERSION]);
    }
    if (item != NULL) {
        set_licenses(item, members[LICENSES]);
        set_purl(item, members[PURL]);
        add_item(reader, item);
    }
    for (struct bytes part = BYTES_NONE; json_span_next(members[COMPONENTS], &part);) {
        add_component(reader, part);
    }
}

static void read_cyclonedx(struct reader *reader, struct bytes metadata, struct bytes components)
{
    struct bytes tools = json_span_at(metadata, "tools"), tool = BYTES_NONE;

    set_fact(reader, "created", metadata, "timestamp");
    if (json_span_next(tools, &tool) || json_span_next(json_span_at(tools, "components"), &tool)) {
        set_fact(reader, "tool", tool, "name");
    }
    if (is_text(json_span_at(metadata, "component.type"), SBOM_MODEL_TYPE)) {
        add_component(reader, json_span_at(metadata, "component"));
    }
    for (struct bytes component = BYTES_NONE; json_span_next(components, &component);) {
        add_component(reader, component);
    }
}

static enum error read_sbom(struct reader *reader, struct bytes document, struct refusal *refusal)
{
    enum { SPDX, CREATION, PACKAGES, FORMAT, METADATA, COMPONENTS, N };
    static const char *const keys[N + 1] = {"spdxVersion", "creationInfo", "packages",
                                            "bomFormat",   "metadata",     "components"};
    struct bytes members[N];

    /* Some tools put it into a statement as a string. */
    if (json_span_is_string(document) &&
        check(take_text(document), "the SBOM", &document, refusal) != OK) {
        return ERROR_INVALID;
    }
    json_span_members(document, keys, members);
    if (json_span_is_string(members[SPDX])) {
        set_fact(reader, "format", members[SPDX], "");
        read_spdx(reader, members[CREATION], members[PACKAGES]);
    } else if (is_text(members[FORMAT], "CycloneDX")) {
        set_fact(reader, "format", members[FORMAT], "");
        read_cyclonedx(reader, members[METADATA], members[COMPONENTS]);
    } else {
        return evidence_refuse(refusal, "PREDICATE_INVALID",
                               "the SBOM is neither SPDX 2 nor CycloneDX in JSON");
    }
    return OK;
}

json_t *reading_of_packages(const struct scan_report *report, const struct reading_filter *filter)
{
    struct reader reader = {.filter = filter};

    begin(&reader, "sbom");
    for (size_t i = 0; i < report->n_packages; i++) {
        const struct scan_package *package = &report->packages[i];
        json_t *item =
            new_item(&reader, bytes_of_string(package->name), bytes_of_string(package->version));

        if (item != NULL && package->purls.first != package->purls.end) {
            set_purl_text(item, package->purls.first);
        }
        add_item(&reader, item);
    }
    return reader.reading;
}

/* --- provenance ------------------------------------------------------------------------------- */

static void add_materials(struct reader *reader, struct bytes materials)
{
    static const char *const digests[] = {"digest.sha512", "digest.sha1", "digest.gitCommit",
                                          "digest.sha256"};

    for (struct bytes material = BYTES_NONE; json_span_next(materials, &material);) {
        struct bytes uri = json_span_at(material, "uri");
        bool has_uri = json_span_is_string(uri) && !is_text(uri, "");
        json_t *item =
            item_of_spans(reader, has_uri ? uri : json_span_at(material, "name"), BYTES_NONE);

        for (size_t k = 0; item != NULL && k < sizeof digests / sizeof digests[0]; k++) {
            set_span(item, "digest", json_span_at(material, digests[k]));
        }
        add_item(reader, item);
    }
}

/* parent: the buildDefinition of version 1, or the predicate of version 0.2. */
static void set_source(const struct reader *reader, struct bytes parent, bool is_v1)
{
    const char *where = is_v1 ? "externalParameters" : "invocation.configSource";
    struct bytes span = json_span_at(parent, where);
    json_t *place = tree_of(span), *facts = json_object_get(reader->reading, "facts");
    json_t *parts, *source;

    if (place == NULL && span.size > JSON_TOKENS_MAX) {
        return; /* It is too large. Without it, a dependency would be taken for the source. */
    }
    source = json_object();
    parts = json_pack("{s:o*}", "buildType", tree_of(json_span_at(parent, "buildType")));
    if (is_v1) {
        json_object_set_new(parts, where, place);
        json_object_set_new(parts, "resolvedDependencies",
                            tree_of(json_span_at(parent, "resolvedDependencies")));
        source_of_v1(source, parts);
    } else {
        json_object_set_new(parts, "invocation", json_pack("{s:o*}", "configSource", place));
        json_object_set_new(parts, "materials", tree_of(json_span_at(parent, "materials")));
        source_of_v02(source, parts);
    }
    set_text(facts, "source", json_member_bytes(source, "sourceUri"));
    set_text(facts, "ref", json_member_bytes(source, "ref"));
    json_decref(source);
    json_decref(parts);
}

static void read_provenance(struct reader *reader, struct bytes predicate)
{
    static const struct {
        const char *key, *v1, *v02;
    } facts[] = {
        {"builder", "runDetails.builder.id", "builder.id"},
        {"build_type", "buildDefinition.buildType", "buildType"},
        {"run", "runDetails.metadata.invocationId", "metadata.buildInvocationId"},
        {"started", "runDetails.metadata.startedOn", "metadata.buildStartedOn"},
        {"finished", "runDetails.metadata.finishedOn", "metadata.buildFinishedOn"},
    };
    struct bytes build = json_span_at(predicate, "buildDefinition");
    bool is_v1 = build.size > 0;

    set_source(reader, is_v1 ? build : predicate, is_v1);
    for (size_t i = 0; i < sizeof facts / sizeof facts[0]; i++) {
        set_fact(reader, facts[i].key, predicate, is_v1 ? facts[i].v1 : facts[i].v02);
    }
    add_materials(reader, is_v1 ? json_span_at(build, "resolvedDependencies")
                                : json_span_at(predicate, "materials"));
}

/* --- statements and envelopes ----------------------------------------------------------------- */

/* Checks that the statement is about the subject, and finds its predicate and the type of that. */
static enum error open_statement(struct bytes document, const struct digest *subject,
                                 struct text *type, struct bytes *predicate,
                                 struct refusal *refusal)
{
    enum { N_HEAD = 3, PREDICATE = N_HEAD, N };
    static const char *const keys[N + 1] = {"_type", "subject", "predicateType", "predicate"};
    json_t *head = json_object();
    struct statement statement;
    struct bytes members[N];
    enum error error;

    json_span_members(document, keys, members);
    for (size_t i = 0; i < N_HEAD; i++) {
        json_object_set_new(head, keys[i], tree_of(members[i]));
    }
    error = statement_read(head, subject, &statement, refusal);
    snprintf(type->data, sizeof type->data, "%s", error == OK ? statement.predicate_type : "");
    *predicate = members[PREDICATE];
    json_decref(head);
    return error;
}

static enum error read_statement(struct reader *reader, struct bytes document,
                                 const struct digest *subject, struct refusal *refusal)
{
    struct bytes predicate;
    struct text type;
    const char *kind;
    enum error error = open_statement(document, subject, &type, &predicate, refusal);

    if (error != OK) {
        return error;
    }
    kind = reading_kind(type.data);
    kind = kind != NULL ? kind : "other";
    begin(reader, kind);
    set_text(reader->reading, "type", bytes_of_string(type.data));
    if (strcmp(kind, "provenance") == 0) {
        read_provenance(reader, predicate);
    }
    return strcmp(kind, "sbom") == 0 ? read_sbom(reader, predicate, refusal) : OK;
}

/* Replace an envelope, or a bundle with one, by the statement in it, which is kept in payload. */
static enum error unwrap(struct bytes *document, struct buffer *payload, struct refusal *refusal)
{
    struct bytes inner = json_span_at(*document, "dsseEnvelope");
    struct bytes text = json_span_at(inner.size > 0 ? inner : *document, "payload");
    enum error error;

    if (text.size == 0) {
        return OK;
    }
    error = payload_decode(take_text(text), "the DSSE payload", BASE64_EITHER, payload, refusal);
    return error != OK ? error : check(buffer_view(payload), "the statement", document, refusal);
}

static enum error read_document(struct reader *reader, struct bytes document,
                                const struct digest *subject, struct refusal *refusal)
{
    enum { SIGNATURE, TYPE, N };
    static const char *const keys[N + 1] = {"messageSignature", "_type"};
    struct bytes members[N];

    json_span_members(document, keys, members);
    if (members[SIGNATURE].size > 0) {
        begin(reader, "signature");
        return OK;
    }
    if (members[TYPE].size > 0) {
        return read_statement(reader, document, subject, refusal);
    }
    begin(reader, "sbom");
    return read_sbom(reader, document, refusal);
}

enum error reading_make(struct bytes content, const struct digest *subject,
                        const struct reading_filter *filter, json_t **out, struct reason *why)
{
    struct refusal refusal = {.code = ""};
    struct reader reader = {.filter = filter};
    struct bytes document;
    struct buffer payload;
    enum error error = check(content, "the attachment", &document, &refusal);

    *out = NULL;
    buffer_init(&payload, EVIDENCE_PAYLOAD_MAX);
    error = error != OK ? error : unwrap(&document, &payload, &refusal);
    error = error != OK ? error : read_document(&reader, document, subject, &refusal);
    buffer_release(&payload);
    if (error != OK) {
        json_decref(reader.reading);
        return fail(why, ERROR_INVALID, "%s", refusal.why.text);
    }
    *out = reader.reading;
    return OK;
}

enum error reading_unwrap(struct bytes content, const struct digest *subject, struct buffer *out,
                          struct reason *why)
{
    struct refusal refusal = {.code = ""};
    struct bytes document;
    struct buffer payload;
    struct text type;
    enum error error = check(content, "the attachment", &document, &refusal);

    buffer_init(&payload, EVIDENCE_PAYLOAD_MAX);
    error = error != OK ? error : unwrap(&document, &payload, &refusal);
    if (error == OK && json_span_at(document, "_type").size > 0) {
        error = open_statement(document, subject, &type, &document, &refusal);
    }
    if (error == OK) { /* Some tools put an SBOM into a statement as a string. */
        buffer_append(out, json_span_is_string(document) ? take_text(document) : document);
    }
    buffer_release(&payload);
    return error == OK ? OK : fail(why, ERROR_INVALID, "%s", refusal.why.text);
}
