#include "promotion/gates/vex.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"
#include "base/text/platform.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/scan_list.h"
#include "promotion/evidence/vex.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "store/catalog/replay.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

/* The limit on comparisons for one image, over all questions. Real documents need a few
 * thousand. */
constexpr int STEPS_MAX = 500000;

struct vex_search {
    const struct gate_input *input;
    const json_t *signers;
    const struct digest *subject;
    const struct findings *findings; /* The evidence attached to it. */
    struct vex_list *out;
    /* {"vex": .., "source": signer and id, "signer": .., "attached": true} */
    json_t *documents;
    size_t size; /* Bytes that were read. */
};

/* --- documents -------------------------------------------------------------------------------- */

static bool is_trusted(const struct vex_search *search, const struct evidence_fact *fact)
{
    const json_t *name;
    size_t i;

    json_array_foreach(search->signers, i, name)
    {
        if (fact->signer_kind != SIGNER_NONE &&
            bytes_equal_string(fact->signer, json_string_value(name))) {
            return true;
        }
    }
    return false;
}

static void add_document(struct vex_search *search, const struct evidence_fact *fact, json_t *vex)
{
    const char *id = json_member_string(vex, "id");
    int64_t version = json_member_int(vex, "version", 0);
    bool is_here = findings_are_of(search->findings, &fact->evidence);
    json_t *source = NULL;

    if (vex == NULL || json_object_get(vex, "cut") != NULL) {
        search->out->is_too_much = search->out->is_too_much || is_here;
        return;
    }
    /* Without an id, no other document is a version of it. */
    if (id != NULL && *id != '\0') {
        source = json_sprintf("%.*s %s", BYTES_ARG(fact->signer), id);
        if (json_member_int(search->out->newest, json_string_value(source), INT64_MIN) < version) {
            json_object_set_new(search->out->newest, json_string_value(source),
                                json_integer(version));
        }
    }
    json_array_append_new(
        search->documents,
        json_pack("{s:O, s:o, s:o*, s:o, s:b}", "vex", vex, "blob", json_of_digest(&fact->blob),
                  "source", source, "signer",
                  json_stringn((const char *)fact->signer.data, fact->signer.size), "attached",
                  is_here));
}

/* By its type, or by a member that CSAF requires. */
static bool is_csaf(const struct evidence_fact *fact)
{
    static const char member[] = "\"csaf_version\":";

    return (fact->predicate_type.size > 0 &&
            memmem(fact->predicate_type.data, fact->predicate_type.size, "csaf", 4) != NULL) ||
           memmem(fact->details.data, fact->details.size, member, sizeof member - 1) != NULL;
}

/* Tell users about a document that is no OpenVEX, although its signer may exempt. */
static void note_csaf(const struct vex_search *search)
{
    for (size_t i = 0; i < search->findings->n_facts; i++) {
        const struct evidence_fact *fact = &search->findings->facts[i];

        if (is_trusted(search, fact) && is_csaf(fact)) {
            snprintf(search->out->why, sizeof search->out->why,
                     "the CSAF document of " BYTES_FMT " is ignored: attach it as OpenVEX",
                     BYTES_ARG(fact->signer));
        }
    }
}

static void add_documents(struct vex_search *search, struct bytes facts)
{
    const struct gate_input *input = search->input;
    uint64_t trust = finding_trust_number(&input->stage->trust);
    struct evidence_fact fact;
    struct unpacker in;
    json_t *details;
    size_t n;

    unpack_start(&in, facts);
    for (n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        CHECK(unpack_status(&in) == OK);
        if (!vex_is_type(fact.predicate_type) || !is_trusted(search, &fact) ||
            !evidence_fact_holds(&fact, search->subject, trust, input->now_ms)) {
            continue;
        }
        search->size += fact.details.size;
        if (search->size > FINDINGS_DETAILS_MAX) {
            search->out->is_too_much = true;
            return;
        }
        if (json_parse(fact.details, EVIDENCE_DETAILS_MAX, &details, NULL) == OK) {
            add_document(search, &fact, json_object_get(details, "vex"));
            json_decref(details);
        }
    }
}

/* Each version of a document replaces the earlier ones. */
static bool is_outdone(const struct vex_list *list, const char *source, int64_t version)
{
    return source != NULL && json_member_int(list->newest, source, version) > version;
}

/* --- statements ------------------------------------------------------------------------------- */

static void add_claim(struct vex_list *out, const char *id, json_t *claim)
{
    char key[160];
    json_t *claims;

    snprintf(key, sizeof key, "%s", id);
    letters_to_capitals(key);
    claims = json_object_get(out->claims, key);
    if (claims == NULL) {
        claims = json_array();
        /* The key may be cut within a character. */
        json_object_set_new_nocheck(out->claims, key, claims);
    }
    json_array_append(claims, claim);
}

/* key: the name of the list in the document. */
static void add_statements(struct vex_list *out, const json_t *document, const char *key)
{
    const json_t *vex = json_object_get(document, "vex"), *statement, *id;
    bool is_here = json_is_true(json_object_get(document, "attached"));
    size_t i, k;

    json_array_foreach(json_object_get(vex, key), i, statement)
    {
        const char *status = json_member_string(statement, "status");
        bool excuses = status != NULL &&
                       (strcmp(status, "not_affected") == 0 || strcmp(status, "fixed") == 0);
        json_t *claim;

        if (excuses && !is_here) {
            continue;
        }
        claim = json_pack(
            "{s:O*, s:b, s:O*, s:O*, s:O*, s:O*}", "time", json_object_get(statement, "time"),
            "excuses", excuses, "arch", json_object_get(statement, "arch"), "packages",
            json_object_get(statement, "packages"), "source", json_object_get(document, "source"),
            "version", json_object_get(vex, "version"));
        json_object_set(claim, "module", json_object_get(statement, "module"));
        if (excuses) {
            json_object_set_new(claim, "origin",
                                json_pack("{s:O, s:O, s:s}", "signer",
                                          json_object_get(document, "signer"), "document",
                                          json_object_get(document, "blob"), "status", status));
        }
        json_array_foreach(json_object_get(statement, "ids"), k, id)
        {
            if (json_is_string(id)) {
                add_claim(out, json_string_value(id), claim);
            }
        }
        json_decref(claim);
    }
}

static void list_load(const struct evidence_case *one, const json_t *signers,
                      const struct digest *subject, const struct findings *findings,
                      struct vex_list *out)
{
    const struct gate_input *input = one->input;
    struct vex_search search = {.input = input,
                                .signers = signers,
                                .subject = subject,
                                .findings = findings,
                                .out = out,
                                .documents = json_array()};
    struct evidence_finding finding;
    const json_t *document;
    size_t i;

    *out = (struct vex_list){.claims = json_object(), .newest = json_object()};
    FINDING_FOR_EACH (finding, input->txn, subject, &input->stage->trust, input->now_ms) {
        if (finding_counts(input->txn, findings, subject, &finding)) {
            add_documents(&search, finding.facts);
        }
    }
    json_array_foreach(search.documents, i, document)
    {
        const json_t *vex = json_object_get(document, "vex");
        const char *why = json_member_string(vex, "why");

        if (is_outdone(out, json_member_string(document, "source"),
                       json_member_int(vex, "version", 0))) {
            continue;
        }
        add_statements(out, document, "statements");
        if (!replays_below(input->txn, LEVEL_11)) {
            add_statements(out, document, "inModules");
        }
        if (why != NULL && json_is_true(json_object_get(document, "attached"))) {
            snprintf(out->why, sizeof out->why, "the OpenVEX of %.*s does not count: %.*s",
                     gate_width(one->out, 40), json_member_string(document, "signer"),
                     gate_width(one->out, 100), why);
        }
    }
    if (!replays_below(input->txn, LEVEL_11)) {
        note_csaf(&search);
    }
    json_decref(search.documents);
}

static void list_release(struct vex_list *list)
{
    json_decref(list->claims);
    json_decref(list->newest);
    *list = (struct vex_list){.claims = NULL};
}

void vex_load(struct vex *vex, const struct evidence_case *one, const json_t *signers,
              const struct findings *of_root)
{
    bool is_root = digest_equal(one->subject, &one->item->root);

    if (vex->item != one->item) {
        list_release(&vex->of_root);
        list_load(one, signers, &one->item->root, of_root, &vex->of_root);
        vex->item = one->item;
    }
    list_release(&vex->of_image);
    if (!is_root) {
        list_load(one, signers, one->subject, &one->findings, &vex->of_image);
    }
    vex->platform = one->platform;
    vex->knows_spellings = !replays_below(one->input->txn, LEVEL_7);
    vex->has_modules = !replays_below(one->input->txn, LEVEL_11);
    vex->is_of_index = one->is_index || !is_root;
    vex->n_steps = 0;
}

void vex_release(struct vex *vex)
{
    list_release(&vex->of_root);
    list_release(&vex->of_image);
}

bool vex_is_empty(const struct vex *vex)
{
    return json_object_size(vex->of_root.claims) + json_object_size(vex->of_image.claims) == 0;
}

static json_t *list_to_json(const struct vex_list *list)
{
    return json_pack("{s:O*, s:O*, s:b}", "claims", list->claims, "newest", list->newest,
                     "is_too_much", list->is_too_much);
}

static struct vex_list list_of_json(const json_t *json)
{
    return (struct vex_list){.claims = json_object_get(json, "claims"),
                             .newest = json_object_get(json, "newest"),
                             .is_too_much = json_is_true(json_object_get(json, "is_too_much"))};
}

json_t *vex_to_json(const struct vex *vex)
{
    if (vex_is_empty(vex)) {
        return json_null();
    }
    return json_pack("{s:o, s:o, s:o, s:b}", "root", list_to_json(&vex->of_root), "image",
                     list_to_json(&vex->of_image), "platform", json_string_nocheck(vex->platform),
                     "is_of_index", vex->is_of_index);
}

struct vex vex_of_json(const json_t *json)
{
    return (struct vex){.of_root = list_of_json(json_object_get(json, "root")),
                        .of_image = list_of_json(json_object_get(json, "image")),
                        .platform = json_member_string(json, "platform"),
                        .knows_spellings = true,
                        .has_modules = true,
                        .is_of_index = json_is_true(json_object_get(json, "is_of_index"))};
}

const char *vex_why(const struct vex *vex)
{
    return vex->of_root.why[0] != '\0' ? vex->of_root.why : vex->of_image.why;
}

/* --- questions -------------------------------------------------------------------------------- */

/* True if name is the package "debian/openssl" as "openssl", or "org.apache/log4j" as
 * "org.apache:log4j": scanners leave out the namespace, or write it in their own way. */
static bool is_called(const char *full, size_t size, const char *name)
{
    size_t n = strlen(name), i;

    if (n == 0 || n > size || (n < size && full[size - n - 1] != '/')) {
        return false;
    }
    full += size - n;
    for (i = 0; i < n && (tolower((unsigned char)full[i]) == tolower((unsigned char)name[i]) ||
                          (full[i] == '/' && name[i] == ':'));
         i++) {
    }
    return i == n;
}

static bool has_version(const json_t *versions, const char *version)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(versions, i, entry)
    {
        if (version != NULL && strcmp(json_string_value(entry), version) == 0) {
            return true;
        }
    }
    return json_array_size(versions) == 0;
}

/* arch "": any. */
static bool is_for_arch(const char *arch, const struct vex_package *package, bool excuses)
{
    return *arch == '\0' || (package->arch == NULL ? !excuses : strcmp(arch, package->arch) == 0);
}

/* packages: NULL is the whole image. If the scanner leaves out a detail, only claims against the
 * image match. */
static bool is_about(struct vex *vex, const json_t *packages, const struct vex_package *package,
                     bool excuses)
{
    bool is_any_package = !excuses && package->name[0] == '\0';
    bool is_any_version = !excuses && package->version == NULL;
    const json_t *versions;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)packages, name, versions)
    {
        size_t size = strcspn(name, "?");

        vex->n_steps += 1 + json_array_size(versions);
        if ((is_any_package || is_called(name, size, package->name)) &&
            (is_any_version || has_version(versions, package->version)) &&
            is_for_arch(name + size + (name[size] == '?'), package, excuses)) {
            return true;
        }
    }
    return packages == NULL;
}

/* Compare an image's architecture with a distribution's name for it. */
static bool is_same_arch(const char *image, const char *package)
{
    static const char *const names[][2] = {
        {"amd64", "x86_64"}, {"arm64", "aarch64"}, {"386", "i386"},  {"386", "i686"},
        {"386", "x86"},      {"arm", "armhf"},     {"arm", "armv7"}, {"ppc64le", "ppc64el"}};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(image, names[i][0]) == 0 && strcmp(package, names[i][1]) == 0) {
            return true;
        }
    }
    return strcmp(image, package) == 0;
}

/* True if the claim is about the scanned image. Claims name an image of an index by the digest of
 * the index and the architecture. If the image's platform is unknown, the architecture in the scan
 * report decides. */
static bool is_for_image(const struct vex *vex, const struct vex_list *list, const json_t *claim,
                         const struct vex_package *package)
{
    const char *wanted = json_member_string(claim, "arch"), *arch = strchr(vex->platform, '/');

    if (wanted == NULL) {
        return true;
    }
    if (arch != NULL && vex->knows_spellings) {
        struct platform image = platform_read(bytes_of_string(vex->platform));

        return platform_includes(platform_of(image.os, bytes_of_string(wanted), BYTES_NONE), image);
    }
    if (arch != NULL) {
        return strcspn(arch + 1, "/") == strlen(wanted) &&
               strncmp(arch + 1, wanted, strlen(wanted)) == 0;
    }
    /* A claim about the image's own digest needs no architecture. */
    return !json_is_true(json_object_get(claim, "excuses")) || list != &vex->of_root ||
           !vex->is_of_index || (package->arch != NULL && is_same_arch(wanted, package->arch));
}

/* True if the claim is about all modules, or about this one. module: NULL if it is unknown. */
static bool is_for_module(const json_t *claim, const char *module)
{
    const char *text = json_member_string(claim, "module");
    struct package_url wanted, found;

    if (text == NULL) {
        return true;
    }
    return module != NULL && package_url_read(text, &wanted) && package_url_read(module, &found) &&
           strcmp(wanted.type, found.type) == 0 && strcasecmp(wanted.name, found.name) == 0 &&
           (wanted.version[0] == '\0' ||
            strcmp(scan_version(wanted.version), scan_version(found.version)) == 0);
}

/* The newest claim so far about the package in one module. */
struct newest {
    const char *module;
    enum vex_answer answer;
    const char *time;
};

/* Returns false if that is too much work. */
static bool ask_list(struct vex *vex, const struct vex_list *list, const char *id,
                     const struct vex_package *package, struct newest *newest)
{
    const struct vex_list *other = list == &vex->of_root ? &vex->of_image : &vex->of_root;
    const json_t *claim;
    size_t i;

    json_array_foreach(json_object_get(list->claims, id), i, claim)
    {
        const char *time = json_member_string(claim, "time");
        bool excuses = json_is_true(json_object_get(claim, "excuses"));
        int order = strcmp(time != NULL ? time : "", newest->time);

        vex->n_steps++;
        if (list->is_too_much || other->is_too_much || vex->n_steps > STEPS_MAX) {
            return false;
        }
        if (order < 0 || !is_for_module(claim, newest->module) ||
            !is_for_image(vex, list, claim, package) ||
            is_outdone(other, json_member_string(claim, "source"),
                       json_member_int(claim, "version", 0)) ||
            !is_about(vex, json_object_get(claim, "packages"), package, excuses)) {
            continue;
        }
        if (order > 0 || newest->answer == VEX_SILENT || !excuses) {
            newest->answer = excuses ? VEX_EXCUSED : VEX_AFFECTED;
            vex->origin = json_object_get(claim, "origin");
        }
        newest->time = order > 0 ? time : newest->time;
    }
    return true;
}

static enum vex_answer ask_in_module(struct vex *vex, const json_t *ids,
                                     const struct vex_package *package, const char *module)
{
    struct newest newest = {module, VEX_SILENT, ""};
    const json_t *id;
    size_t i;

    json_array_foreach(ids, i, id)
    {
        if (++vex->n_steps > STEPS_MAX ||
            !ask_list(vex, &vex->of_root, json_string_value(id), package, &newest) ||
            !ask_list(vex, &vex->of_image, json_string_value(id), package, &newest)) {
            return VEX_AFFECTED;
        }
    }
    return newest.answer;
}

enum vex_answer vex_ask(struct vex *vex, const json_t *ids, const struct vex_package *package)
{
    size_t n = vex->has_modules ? json_array_size(package->modules) : 0;
    enum vex_answer all = VEX_EXCUSED;

    if (n == 0) {
        return ask_in_module(vex, ids, package, NULL);
    }
    for (size_t i = 0; i < n && all != VEX_AFFECTED; i++) {
        enum vex_answer one = ask_in_module(vex, ids, package,
                                            json_string_value(json_array_get(package->modules, i)));

        all = one == VEX_EXCUSED ? all : one;
    }
    return all;
}
