#include "promotion/evidence/identity.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "store/catalog/name.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <stdio.h>

/* The owner that a certificate names, and the identity of the trust that matches it. */

/* Fulcio's extensions for the issuer of the login: the first holds a DER string, the older one the
 * plain bytes. */
#define OIDC_ISSUER     "1.3.6.1.4.1.57264.1.8"
#define OIDC_ISSUER_OLD "1.3.6.1.4.1.57264.1.1"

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

static struct bytes extension_of(const X509 *certificate, const char *oid)
{
    ASN1_OBJECT *object = OBJ_txt2obj(oid, 1);
    int at = X509_get_ext_by_OBJ(certificate, object, -1);
    const ASN1_OCTET_STRING *value =
        at < 0 ? NULL : X509_EXTENSION_get_data(X509_get_ext(certificate, at));

    ASN1_OBJECT_free(object);
    return value == NULL
               ? BYTES_NONE
               : bytes_of(ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value));
}

/* Returns false if the issuer is unreadable. A certificate without one is fine. */
static bool read_issuer(const X509 *certificate, char *out, size_t size)
{
    struct bytes value = extension_of(certificate, OIDC_ISSUER);
    const uint8_t *end = value.data;
    ASN1_UTF8STRING *text;
    bool is_read;

    out[0] = '\0';
    if (value.size == 0) {
        value = extension_of(certificate, OIDC_ISSUER_OLD);
        return value.size == 0 || copy_text(value, out, size);
    }
    text = d2i_ASN1_UTF8STRING(NULL, &end, (long)value.size);
    is_read = text != NULL && end == value.data + value.size &&
              copy_text(bytes_of(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text)),
                        out, size);
    ASN1_UTF8STRING_free(text);
    return is_read;
}

void identity_address(const X509 *certificate, char *out, size_t size)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    int n = 0;

    out[0] = '\0';
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        int type;
        const ASN1_STRING *text = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);

        if (type == GEN_URI || type == GEN_EMAIL) {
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

/* How closely the identity matches; 0 if it does not. */
static size_t fit(const json_t *identity, const X509 *certificate, const struct names *names)
{
    const char *issuer = json_member_string(identity, "issuer");
    const char *subject = json_member_string(identity, "subject"), *part;
    json_t *parts = json_object_get(identity, "x509Subject"), *value;
    size_t length = 1;

    if (strcmp(names->issuer, issuer == NULL ? "" : issuer) != 0) {
        return 0;
    }
    if (subject != NULL) {
        return names->subject[0] != '\0' && repository_glob_match(bytes_of_string(subject),
                                                                  bytes_of_string(names->subject))
                   ? strlen(subject)
                   : 0;
    }
    json_object_foreach(parts, part, value)
    {
        if (names->x509_subject[0] == '\0' ||
            !has_part(certificate, part, json_string_value(value))) {
            return 0;
        }
        length += json_string_length(value);
    }
    return length;
}

/* The names may be longer than a sentence: the signer's gives way to the remedy. */
static enum error refuse_unknown(const struct names *names, const char *root,
                                 struct refusal *refusal)
{
    static const char start[] = "the signer is ";
    const char *signer = names->subject[0] != '\0' ? names->subject : names->x509_subject;
    struct reason name, rest;
    size_t room;

    snprintf(rest.text, sizeof rest.text,
             " (login: %s), whom no identity of the root %.*s fits; add one to identities if it "
             "may sign",
             names->issuer[0] != '\0' ? names->issuer : "none", TRUST_ID_MAX, root);
    room = sizeof name.text - strlen(start) - strlen(rest.text);
    letters_copy(name.text, room, signer, strlen(signer));
    letters_mark_cut(name.text, room);
    return evidence_refuse(refusal, "IDENTITY_UNTRUSTED", "%s%s%s", start, name.text, rest.text);
}

enum error identity_find(const struct trust *trust, const char *root, X509 *certificate,
                         struct signer *out, struct refusal *refusal)
{
    json_t *identities = (json_t *)(uintptr_t)trust->identities, *entry;
    size_t best = 0, length;
    struct names names;
    const char *id;

    if (!read_issuer(certificate, names.issuer, sizeof names.issuer)) {
        return evidence_refuse(
            refusal, "CERTIFICATE_INVALID",
            "the certificate names the issuer of a login that is no text of up to %d characters",
            TRUST_ISSUER_MAX);
    }
    identity_address(certificate, names.subject, sizeof names.subject);
    read_x509_subject(certificate, names.x509_subject, sizeof names.x509_subject);
    ERR_clear_error();
    json_object_foreach(identities, id, entry)
    {
        if (strcmp(json_member_string(entry, "root"), root) != 0) {
            continue;
        }
        length = fit(entry, certificate, &names);
        if (length > best) {
            best = length;
            out->id = id;
            out->grant = entry;
        }
    }
    if (best == 0) {
        return refuse_unknown(&names, root, refusal);
    }
    memcpy(out->issuer, names.issuer, sizeof out->issuer);
    memcpy(out->identity,
           json_object_get(out->grant, "subject") != NULL ? names.subject : names.x509_subject,
           sizeof out->identity);
    return OK;
}
