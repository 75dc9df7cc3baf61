#include "promotion/evidence/identity.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/ci_run.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/fulcio.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "store/catalog/name.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <stdio.h>

/* The owner that a certificate names, and the identities of the trust that match it. */

/* Fulcio puts a user name, such as ci!acme.example, into an otherName of this type. */
#define OTHER_NAME "1.3.6.1.4.1.57264.1.7"

struct names {
    char issuer[TRUST_ISSUER_MAX + 1];         /* "": the certificate names no login. */
    char subject[TRUST_IDENTITY_MAX + 1];      /* URI or mail address; "": none, or several. */
    char x509_subject[TRUST_IDENTITY_MAX + 1]; /* RFC 2253. */
};

/* Accept only printable ASCII, which URIs, mail addresses and escaped names consist of; a NUL would
 * hide the rest of the text. */
static bool copy_text(struct bytes text, char *out, size_t size)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < 0x20 || text.data[i] > 0x7e) {
            return false;
        }
    }
    if (text.size == 0 || text.size >= size) {
        return false;
    }
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return true;
}

/* NULL: it is no URI, mail address or user name. */
static const ASN1_STRING *address_of(const GENERAL_NAME *name)
{
    ASN1_OBJECT *kind;
    ASN1_TYPE *value;
    char oid[64] = "";
    int type;
    const ASN1_STRING *text = GENERAL_NAME_get0_value(name, &type);

    if (type == GEN_URI || type == GEN_EMAIL) {
        return text;
    }
    if (GENERAL_NAME_get0_otherName(name, &kind, &value) != 1) {
        return NULL;
    }
    (void)OBJ_obj2txt(oid, sizeof oid, kind, 1);
    return strcmp(oid, OTHER_NAME) == 0 && value->type == V_ASN1_UTF8STRING
               ? value->value.utf8string
               : NULL;
}

void identity_address(const X509 *certificate, char *out, size_t size)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    int n = 0;

    out[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const ASN1_STRING *text = address_of(sk_GENERAL_NAME_value(names, i));

        if (text != NULL) {
            struct bytes value =
                bytes_of(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text));

            if (++n > 1 || !copy_text(value, out, size)) {
                out[0] = '\0';
            }
        }
    }
    GENERAL_NAMES_free(names);
}

static void read_x509_subject(const X509 *certificate, char *out, size_t size)
{
    BIO *text = BIO_new(BIO_s_mem());
    char *data;
    long length;

    CHECK(text != NULL);
    out[0] = '\0';
    if (X509_NAME_print_ex(text, X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253) > 0) {
        length = BIO_get_mem_data(text, &data);
        (void)copy_text(bytes_of(data, (size_t)length), out, size);
    }
    BIO_free(text);
}

/* True if the subject has this part exactly once, with this value. */
static bool has_part(const X509 *certificate, const char *part, const char *value)
{
    X509_NAME *name = X509_get_subject_name(certificate);
    int nid = OBJ_sn2nid(part), at = X509_NAME_get_index_by_NID(name, nid, -1), size;
    uint8_t *text = NULL;
    bool is_equal;

    if (at < 0 || X509_NAME_get_index_by_NID(name, nid, at) >= 0) {
        return false;
    }
    size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    is_equal = size >= 0 && bytes_equal_string(bytes_of(text, (size_t)size), value);
    OPENSSL_free(text);
    return is_equal;
}

static bool is_revoked(const json_t *identity)
{
    return json_is_true(json_object_get(identity, "revoked"));
}

static struct bytes lower(const char *text, char out[TRUST_IDENTITY_MAX + 1])
{
    snprintf(out, TRUST_IDENTITY_MAX + 1, "%s", text);
    letters_lower(out);
    return bytes_of_string(out);
}

/* People write the names of repositories in any case, which must not defeat a revocation. */
static bool matches(const char *pattern, const char *subject, bool ignores_case)
{
    char a[TRUST_IDENTITY_MAX + 1], b[TRUST_IDENTITY_MAX + 1];

    return repository_glob_match(bytes_of_string(pattern), bytes_of_string(subject)) ||
           (ignores_case && repository_glob_match(lower(pattern, a), lower(subject, b)));
}

static bool has_issuer(const json_t *identity, const struct names *names)
{
    const char *issuer = json_member_string(identity, "issuer");

    return strcmp(names->issuer, issuer == NULL ? "" : issuer) == 0;
}

static bool has_subject(const json_t *identity, const X509 *certificate, const struct names *names)
{
    const char *subject = json_member_string(identity, "subject"), *part;
    json_t *parts = json_object_get(identity, "x509Subject"), *value;

    if (subject != NULL) {
        return names->subject[0] != '\0' && matches(subject, names->subject, is_revoked(identity));
    }
    json_object_foreach(parts, part, value)
    {
        if (names->x509_subject[0] == '\0' ||
            !has_part(certificate, part, json_string_value(value))) {
            return false;
        }
    }
    return true;
}

/* The names may be longer than a sentence: the signer's gives way to the remedy. */
static enum error refuse_unknown(const struct names *names, const char *root, const char *setting,
                                 struct refusal *refusal)
{
    static const char start[] = "the signer is ";
    const char *signer = names->subject[0] != '\0' ? names->subject : names->x509_subject;
    struct reason name, rest;
    size_t room;

    snprintf(rest.text, sizeof rest.text,
             " (login: %s), and no identity of the root %.*s has this %s; add one to identities if "
             "it may sign",
             names->issuer[0] != '\0' ? names->issuer : "none", TRUST_ID_MAX, root, setting);
    room = sizeof name.text - strlen(start) - strlen(rest.text);
    letters_copy(name.text, room, signer, strlen(signer));
    letters_mark_cut(name.text, room);
    return evidence_refuse(refusal, "IDENTITY_UNTRUSTED", "%s%s%s", start, name.text, rest.text);
}

/* The identity that the certificate comes closest to, without matching it. */
struct near_miss {
    const char *id;      /* NULL: there is none. */
    unsigned n_unmet;    /* The subject counts as one. */
    enum ci_claim claim; /* The first that is unmet; CI_CLAIMS: only the subject is. */
    bool is_unsaid;      /* The identity does not state that claim. */
    char accepted[160];  /* What it accepts for that claim. */
};

static enum error refuse_run(const struct near_miss *miss, const struct ci_run *run,
                             struct refusal *refusal)
{
    const char *key = ci_claim_name(miss->claim), *value = run->claims[miss->claim];

    if (value[0] == '\0') {
        return evidence_refuse(refusal, "IDENTITY_UNTRUSTED",
                               "the certificate has no %s, which the identity %s requires", key,
                               miss->id);
    }
    if (miss->is_unsaid) {
        return evidence_refuse(refusal, "IDENTITY_UNTRUSTED",
                               "it was signed in a run with the %s %.180s, which the identity %s "
                               "does not name; add %s to the identity if such runs may sign",
                               key, value, miss->id, key);
    }
    return evidence_refuse(refusal, "IDENTITY_UNTRUSTED",
                           "it was signed in a run with the %s %.180s, but the identity %s accepts "
                           "only %s; sign in such a run",
                           key, value, miss->id, miss->accepted);
}

/* subject: the certificate's, if the identity also requires what it leaves unsaid; else NULL. */
static struct near_miss compare_run(const char *id, const json_t *identity, const char *subject,
                                    const struct ci_run *run)
{
    json_t *whole = subject != NULL ? ci_run_complete(identity, subject, run) : NULL;
    struct near_miss miss = {.id = id, .claim = CI_CLAIMS};

    miss.n_unmet = ci_run_count_unmet(whole != NULL ? whole : identity, run, &miss.claim);
    if (subject != NULL && ci_run_is_of_outsider(whole, subject, run) && miss.n_unmet++ == 0) {
        miss.claim = CI_TRIGGER;
    }
    if (miss.claim != CI_CLAIMS) {
        miss.is_unsaid = json_object_get(identity, ci_run_members[miss.claim]) == NULL;
        ci_run_describe(identity, miss.claim, miss.accepted, sizeof miss.accepted);
    }
    json_decref(whole);
    return miss;
}

static void add_if_matching(const json_t *identity, const struct near_miss *miss,
                            struct signer *out, struct near_miss *nearest)
{
    if (miss->n_unmet == 0) {
        CHECK(out->n_names < TRUST_KEYS_MAX);
        out->names[out->n_names++] = (struct signer_name){miss->id, identity};
    } else if (!is_revoked(identity) && (nearest->id == NULL || miss->n_unmet < nearest->n_unmet)) {
        *nearest = *miss;
    }
}

enum error identity_find(const struct trust *trust, const char *root, X509 *certificate,
                         struct signer *out, struct refusal *refusal)
{
    json_t *identities = (json_t *)(uintptr_t)trust->identities, *entry;
    struct near_miss nearest = {.claim = CI_CLAIMS};
    struct names names;
    const char *id, *unknown = "issuer";

    if (!fulcio_read_issuer(certificate, names.issuer, sizeof names.issuer)) {
        return evidence_refuse(
            refusal, "CERTIFICATE_INVALID",
            "the certificate names the issuer of a login that is no text of up to %d characters",
            TRUST_ISSUER_MAX);
    }
    if (!fulcio_read_run(certificate, &out->run)) {
        return evidence_refuse(refusal, "CERTIFICATE_INVALID",
                               "a claim of the certificate about its CI run, such as the ref, is "
                               "not one text of up to %d bytes",
                               CI_CLAIM_MAX);
    }
    identity_address(certificate, names.subject, sizeof names.subject);
    read_x509_subject(certificate, names.x509_subject, sizeof names.x509_subject);
    ERR_clear_error();
    out->n_names = 0;
    json_object_foreach(identities, id, entry)
    {
        struct near_miss miss;
        bool is_subject, is_strict;

        if (strcmp(json_member_string(entry, "root"), root) != 0 || !has_issuer(entry, &names)) {
            continue;
        }
        unknown = "subject";
        is_subject = has_subject(entry, certificate, &names);
        /* A revocation covers every run of its workflow, whoever calls it. */
        is_strict = is_subject && !is_revoked(entry) &&
                    trust->verifier_revision >= EVIDENCE_LEVEL_12_VERIFIER;
        miss = compare_run(id, entry, is_strict ? names.subject : NULL, &out->run);
        miss.n_unmet += !is_subject;
        add_if_matching(entry, &miss, out, &nearest);
    }
    if (out->n_names == 0) {
        return nearest.claim != CI_CLAIMS ? refuse_run(&nearest, &out->run, refusal)
                                          : refuse_unknown(&names, root, unknown, refusal);
    }
    out->id = out->names[0].id;
    out->grant = out->names[0].grant;
    memcpy(out->issuer, names.issuer, sizeof out->issuer);
    memcpy(out->identity,
           json_object_get(out->grant, "x509Subject") != NULL ? names.x509_subject : names.subject,
           sizeof out->identity);
    return OK;
}
