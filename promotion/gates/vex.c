#include "promotion/gates/vex.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/platform.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/vex.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <string.h>

struct vex_search {
    const struct gate_input *input;
    const json_t *signers;
    const struct digest *subject;
    const struct findings *findings; /* The evidence attached to it. */
    struct vex_list *out;
    json_t *documents; /* In all versions. */
    size_t size;       /* Bytes that were read. */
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

/* An unread statement could say that the image is affected, so no other one may exempt it. */
static void note_excess(const struct vex_search *search, struct message why)
{
    search->out->is_too_much = true;
    if (catalog_level(search->input->txn) >= LEVEL_12) {
        message_write(search->out->excess, sizeof search->out->excess, why);
    }
}

static void add_document(struct vex_search *search, const struct evidence_fact *fact, json_t *vex)
{
    const char *id = json_member_string(vex, "id");
    int64_t version = json_member_int(vex, "version", 0);
    bool is_here = findings_are_of(search->findings, &fact->evidence);
    json_t *source = NULL;

    if (vex == NULL || json_object_get(vex, "cut") != NULL) {
        if (is_here) {
            note_excess(search, MESSAGE(vex != NULL ? SAY_VEX_TOO_LONG : SAY_VEX_WITHOUT_ROOM,
                                        fact->signer, &fact->evidence, VEX_SIZE_MAX));
        }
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
            message_write(search->out->why, sizeof search->out->why,
                          MESSAGE(SAY_CSAF_IGNORED, fact->signer));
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
            note_excess(search, MESSAGE(SAY_TOO_MUCH_VEX, FINDINGS_DETAILS_MAX));
            return;
        }
        if (json_parse(fact.details, EVIDENCE_PACKAGES_MAX, &details, NULL) == OK) {
            add_document(search, &fact, json_object_get(details, "vex"));
            json_decref(details);
        }
    }
}

bool vex_is_outdone(const json_t *newest, const char *source, int64_t version)
{
    return source != NULL && json_member_int(newest, source, version) > version;
}

static bool is_document_outdone(const struct vex_list *list, const json_t *document)
{
    return vex_is_outdone(list->newest, json_member_string(document, "source"),
                          json_member_int(json_object_get(document, "vex"), "version", 0));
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
    json_t *document;
    size_t i;

    *out = (struct vex_list){.documents = json_array(), .newest = json_object()};
    FINDING_FOR_EACH (finding, input->txn, subject, &input->stage->trust, input->now_ms) {
        if (finding_counts(input->txn, findings, subject, &finding)) {
            add_documents(&search, finding.facts);
        }
    }
    json_array_foreach(search.documents, i, document)
    {
        const char *why = json_member_string(json_object_get(document, "vex"), "why");

        if (is_document_outdone(out, document)) {
            continue;
        }
        json_array_append(out->documents, document);
        if (why != NULL && json_is_true(json_object_get(document, "attached"))) {
            message_write(out->why, sizeof out->why,
                          MESSAGE(SAY_VEX_REFUSED, json_member_string(document, "signer"), why));
        }
    }
    if (!replays_below(input->txn, LEVEL_11)) {
        note_csaf(&search);
    }
    json_decref(search.documents);
}

static void list_release(struct vex_list *list)
{
    json_decref(list->documents);
    json_decref(list->newest);
    *list = (struct vex_list){.documents = NULL};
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
    vex->is_of_index = one->is_index || !is_root;
    vex->n_former_steps = 0;
}

void vex_release(struct vex *vex)
{
    list_release(&vex->of_root);
    list_release(&vex->of_image);
}

/* The documents of a list, without those that have a later version in the other. */
static json_t *current_documents(const struct vex_list *list, const struct vex_list *other)
{
    json_t *current = json_array(), *document;
    size_t i;

    json_array_foreach(list->documents, i, document)
    {
        if (!is_document_outdone(other, document)) {
            json_array_append(current, document);
        }
    }
    return current;
}

json_t *vex_question(const struct vex *vex)
{
    if (vex->of_root.is_too_much || vex->of_image.is_too_much ||
        json_array_size(vex->of_root.documents) + json_array_size(vex->of_image.documents) == 0) {
        return NULL;
    }
    return json_pack("{s:o, s:o, s:o}", vex->is_of_index ? "index" : "root",
                     current_documents(&vex->of_root, &vex->of_image), "image",
                     current_documents(&vex->of_image, &vex->of_root), "platform",
                     json_of_text(bytes_of_string(vex->platform)));
}

const char *vex_why(const struct vex *vex)
{
    const char *const messages[] = {vex->of_root.excess, vex->of_image.excess, vex->of_root.why,
                                    vex->of_image.why};

    for (size_t i = 0; i < sizeof messages / sizeof messages[0]; i++) {
        if (messages[i][0] != '\0') {
            return messages[i];
        }
    }
    return "";
}

/* --- architectures ---------------------------------------------------------------------------- */

bool vex_platform_has_arch(const char *platform, const char *arch)
{
    struct platform image = platform_read(bytes_of_string(platform));

    return platform_includes(platform_of(image.os, bytes_of_string(arch), BYTES_NONE), image);
}

bool vex_is_same_arch(const char *image, const char *package)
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
