#include "promotion/evidence/facts.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/trust.h"

#include <stdlib.h>

constexpr int FACT_VERSION = 2;
constexpr int FACT_FIELDS = 18;

void evidence_facts_init(struct evidence_facts *facts)
{
    memset(facts, 0, sizeof *facts);
}

void evidence_facts_release(struct evidence_facts *facts)
{
    for (size_t i = 0; i < facts->n_facts; i++) {
        free(facts->packed[i]);
    }
    for (size_t i = 0; i < facts->n_reports; i++) {
        buffer_release(&facts->reports[i].blob);
    }
    free(facts->reports);
    free(facts->packed);
    free(facts->facts);
    free(facts->refused);
    evidence_facts_init(facts);
}

void evidence_fact_pack(struct buffer *out, const struct evidence_fact *fact)
{
    pack_array(out, FACT_FIELDS);
    pack_uint(out, FACT_VERSION);
    pack_digest(out, &fact->subject);
    pack_digest(out, &fact->evidence);
    pack_digest(out, &fact->blob);
    pack_digest(out, &fact->statement);
    pack_uint(out, fact->format);
    pack_uint(out, fact->signer_kind);
    pack_string(out, fact->signer);
    pack_digest(out, &fact->key);
    pack_string(out, fact->issuer);
    pack_string(out, fact->identity);
    pack_string(out, fact->predicate_type);
    pack_uint(out, fact->verified_at_ms);
    pack_uint(out, fact->valid_until_ms);
    pack_uint(out, fact->trust_revision);
    pack_uint(out, fact->verifier_revision);
    pack_bool(out, fact->has_unverified_extras);
    pack_string(out, fact->details);
}

/* Unpack a number from min to max; others are an error that sticks. */
static unsigned unpack_choice(struct unpacker *in, unsigned min, unsigned max)
{
    uint64_t value = unpack_uint(in);

    if (value < min || value > max) {
        in->error = ERROR_INVALID;
        return min;
    }
    return (unsigned)value;
}

/* evidence_fact_pack() never writes an unsigned fact with a signer, or a signed one without. */
static bool is_coherent(const struct evidence_fact *fact)
{
    bool is_signed = fact->signer_kind != SIGNER_NONE;

    return fact->subject.algorithm != 0 && fact->evidence.algorithm != 0 &&
           is_signed == (fact->format != EVIDENCE_UNSIGNED) &&
           is_signed == (fact->signer.size > 0) &&
           is_signed == (fact->key.algorithm == DIGEST_SHA256);
}

void evidence_fact_unpack(struct unpacker *in, struct evidence_fact *out)
{
    memset(out, 0, sizeof *out);
    unpack_array_of(in, FACT_FIELDS);
    unpack_choice(in, FACT_VERSION, FACT_VERSION);
    unpack_digest(in, &out->subject);
    unpack_digest(in, &out->evidence);
    unpack_digest(in, &out->blob);
    unpack_digest(in, &out->statement);
    out->format = unpack_choice(in, EVIDENCE_COSIGN, EVIDENCE_UNSIGNED);
    out->signer_kind = unpack_choice(in, SIGNER_NONE, SIGNER_CERTIFICATE);
    out->signer = unpack_string(in, TRUST_ID_MAX);
    unpack_digest(in, &out->key);
    out->issuer = unpack_string(in, TRUST_ISSUER_MAX);
    out->identity = unpack_string(in, TRUST_IDENTITY_MAX);
    out->predicate_type = unpack_string(in, EVIDENCE_PREDICATE_MAX);
    out->verified_at_ms = unpack_uint(in);
    out->valid_until_ms = unpack_uint(in);
    out->trust_revision = unpack_uint(in);
    out->verifier_revision = unpack_uint(in);
    out->has_unverified_extras = unpack_bool(in);
    out->details = unpack_string(in, EVIDENCE_PACKAGES_MAX);
    if (unpack_status(in) == OK && !is_coherent(out)) {
        in->error = ERROR_INVALID;
    }
}

bool evidence_fact_holds(const struct evidence_fact *fact, const struct digest *subject,
                         uint64_t trust_revision, uint64_t now_ms)
{
    return digest_equal(&fact->subject, subject) && fact->trust_revision == trust_revision &&
           (fact->valid_until_ms == 0 || now_ms < fact->valid_until_ms);
}

static bool is_signature(const struct evidence_fact *fact)
{
    return fact->predicate_type.size == 0 ||
           bytes_equal_string(fact->predicate_type, "https://sigstore.dev/cosign/sign/v1");
}

bool evidence_fact_is_failure(const struct evidence_fact *fact)
{
    /* The keys of details are sorted, and no other key of a summary comes before this one. */
    return bytes_equal_string(fact->predicate_type, EVIDENCE_VSA) &&
           bytes_starts_with(fact->details, BYTES_LITERAL("{\"failed\":true"));
}

bool evidence_fact_matches(const struct evidence_fact *fact, const struct evidence_filter *filter)
{
    const char *const *signer = filter->signers;

    if (filter->subject != NULL && !digest_equal(filter->subject, &fact->subject)) {
        return false;
    }
    if (filter->format != 0 && filter->format != fact->format) {
        return false;
    }
    if (filter->predicate_type != NULL &&
        !(filter->predicate_type[0] == '\0'
              ? is_signature(fact)
              : bytes_equal_string(fact->predicate_type, filter->predicate_type))) {
        return false;
    }
    while (signer != NULL && *signer != NULL && !bytes_equal_string(fact->signer, *signer)) {
        signer++;
    }
    return signer == NULL || (*signer != NULL && fact->signer_kind != SIGNER_NONE);
}

bool evidence_type_is_provenance(struct bytes predicate_type)
{
    return bytes_equal_string(predicate_type, "https://slsa.dev/provenance/v1") ||
           bytes_equal_string(predicate_type, "https://slsa.dev/provenance/v0.2");
}

/* --- counting signers ------------------------------------------------------------------------- */

/* The signed facts, in groups that each stand for one holder of a key or a certificate. */
struct holders {
    const struct evidence_fact *facts[EVIDENCE_SIGNATURES_MAX];
    size_t groups[EVIDENCE_SIGNATURES_MAX]; /* The place of the last fact of each one's group. */
    size_t n;
};

/* Several repositories can call one workflow. Their certificates then have the same subject, and
 * only their names in the pipeline tell them apart. */
static bool is_same_holder(const struct evidence_fact *a, const struct evidence_fact *b,
                           bool has_names)
{
    return digest_equal(&a->key, &b->key) ||
           (a->identity.size > 0 && bytes_equal(a->identity, b->identity) &&
            bytes_equal(a->issuer, b->issuer) && (!has_names || bytes_equal(a->signer, b->signer)));
}

/* A key with two identities, or an identity with two keys, merges the groups found so far. */
static void find_holders(const struct evidence_fact *facts, size_t n,
                         const struct evidence_filter *filter, bool has_names, struct holders *out)
{
    out->n = 0;
    for (size_t i = 0; i < n && out->n < EVIDENCE_SIGNATURES_MAX; i++) {
        size_t own = out->n;

        if (facts[i].signer_kind == SIGNER_NONE || !evidence_fact_matches(&facts[i], filter)) {
            continue;
        }
        out->facts[own] = &facts[i];
        out->groups[own] = own;
        for (size_t j = 0; j < own; j++) {
            size_t other = out->groups[j];

            if (!is_same_holder(out->facts[j], &facts[i], has_names)) {
                continue;
            }
            for (size_t k = 0; k < own; k++) {
                out->groups[k] = out->groups[k] == other ? own : out->groups[k];
            }
        }
        out->n++;
    }
}

size_t evidence_count_signers(const struct evidence_fact *facts, size_t n,
                              const struct evidence_filter *filter)
{
    struct holders holders;
    size_t n_groups = 0;

    find_holders(facts, n, filter, false, &holders);
    for (size_t i = 0; i < holders.n; i++) {
        n_groups += holders.groups[i] == i;
    }
    return n_groups;
}

/* Gives each name to at most one holder. A name is known by the place of its first fact. */
struct assignment {
    struct holders holders;
    size_t names[EVIDENCE_SIGNATURES_MAX];  /* The name of each fact. */
    size_t owners[EVIDENCE_SIGNATURES_MAX]; /* The group that has each name; SIZE_MAX: none. */
    bool is_tried[EVIDENCE_SIGNATURES_MAX];
};

/* Finds a name for the group, and moves other groups to other names of theirs to make room. This is
 * the usual search for a maximum matching. It tries each name once, which bounds the recursion. */
static bool assign(struct assignment *assignment, size_t group)
{
    for (size_t i = 0; i < assignment->holders.n; i++) {
        size_t name = assignment->names[i];

        if (assignment->holders.groups[i] != group || assignment->is_tried[name]) {
            continue;
        }
        assignment->is_tried[name] = true;
        if (assignment->owners[name] == SIZE_MAX || assign(assignment, assignment->owners[name])) {
            assignment->owners[name] = group;
            return true;
        }
    }
    return false;
}

static void name_holders(const struct evidence_fact *facts, size_t n,
                         const struct evidence_filter *filter, struct assignment *out)
{
    const struct holders *holders = &out->holders;

    find_holders(facts, n, filter, true, &out->holders);
    for (size_t i = 0; i < holders->n; i++) {
        size_t first = 0;

        while (!bytes_equal(holders->facts[first]->signer, holders->facts[i]->signer)) {
            first++;
        }
        out->names[i] = first;
        out->owners[i] = SIZE_MAX;
    }
}

static size_t assign_all(struct assignment *assignment)
{
    size_t n_names = 0;

    for (size_t group = 0; group < assignment->holders.n; group++) {
        memset(assignment->is_tried, 0, sizeof assignment->is_tried);
        n_names += assign(assignment, group);
    }
    return n_names;
}

size_t evidence_count_names(const struct evidence_fact *facts, size_t n,
                            const struct evidence_filter *filter)
{
    struct assignment assignment;

    name_holders(facts, n, filter, &assignment);
    return assign_all(&assignment);
}

/* The pipeline cannot tell two holders with the same names apart, so they become one. */
static void merge_namesakes(struct assignment *assignment)
{
    bool has_name[EVIDENCE_SIGNATURES_MAX][EVIDENCE_SIGNATURES_MAX] = {};
    struct holders *holders = &assignment->holders;

    for (size_t i = 0; i < holders->n; i++) {
        has_name[holders->groups[i]][assignment->names[i]] = true;
    }
    for (size_t i = 0; i < holders->n; i++) {
        size_t first = 0;

        while (memcmp(has_name[first], has_name[holders->groups[i]], sizeof has_name[0]) != 0) {
            first++;
        }
        holders->groups[i] = first;
    }
}

size_t evidence_count_distinct(const struct evidence_fact *facts, size_t n,
                               const struct evidence_filter *filter)
{
    struct assignment assignment;
    size_t n_read = n < EVIDENCE_SIGNATURES_MAX ? n : EVIDENCE_SIGNATURES_MAX;

    /* A certificate with only some of its names would look like another signer. */
    while (n_read < n && n_read > 1 && facts[n_read].signer_kind == SIGNER_CERTIFICATE &&
           digest_equal(&facts[n_read - 1].key, &facts[n_read].key)) {
        n_read--;
    }
    name_holders(facts, n_read, filter, &assignment);
    merge_namesakes(&assignment);
    return assign_all(&assignment);
}
