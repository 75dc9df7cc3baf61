#include "promotion/evidence/fulcio.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "promotion/evidence/ci_run.h"

#include <stdio.h>
#include <string.h>

/* The last number of each OID. Those below FIRST_IN_DER are deprecated, and hold plain bytes. */
constexpr unsigned FIRST_IN_DER = 8;
constexpr unsigned ISSUER = 8;
constexpr unsigned OLD_ISSUER = 1;
constexpr unsigned OLD_REPOSITORY = 5; /* Only GitHub had it, as "acme/shop". */

static const struct {
    unsigned number, old_number;
} extensions[CI_CLAIMS] = {
    [CI_REPOSITORY] = {12}, [CI_REPOSITORY_ID] = {15}, [CI_OWNER] = {16},
    [CI_OWNER_ID] = {17},   [CI_REF] = {14, 6},        [CI_TRIGGER] = {20, 2},
    [CI_RUNNER] = {11},     [CI_COMMIT] = {13, 3},     [CI_WORKFLOW] = {9},
};

static struct bytes bytes_of_asn1(const ASN1_STRING *text)
{
    return bytes_of(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text));
}

/* A NUL would hide the rest of the text. The name of a branch need not be ASCII. */
static bool copy_text(struct bytes text, char *out, size_t size)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < 0x20 || text.data[i] == 0x7f) {
            return false;
        }
    }
    return snprintf(out, size, BYTES_FMT, BYTES_ARG(text)) < (int)size;
}

static bool copy_der(struct bytes value, char *out, size_t size)
{
    const uint8_t *end = value.data;
    ASN1_UTF8STRING *text = d2i_ASN1_UTF8STRING(NULL, &end, (long)value.size);
    bool is_read = text != NULL && end == value.data + value.size &&
                   copy_text(bytes_of_asn1(text), out, size);

    ASN1_UTF8STRING_free(text);
    return is_read;
}

/* Writes an empty text if the certificate lacks the extension. */
static bool read_extension(const X509 *certificate, unsigned number, char *out, size_t size)
{
    ASN1_OBJECT *object;
    struct bytes value;
    char oid[32];
    bool is_twice;
    int at;

    snprintf(oid, sizeof oid, "1.3.6.1.4.1.57264.1.%u", number);
    object = OBJ_txt2obj(oid, 1);
    CHECK(object != NULL);
    at = X509_get_ext_by_OBJ(certificate, object, -1);
    is_twice = at >= 0 && X509_get_ext_by_OBJ(certificate, object, at) >= 0;
    ASN1_OBJECT_free(object);
    out[0] = '\0';
    if (at < 0 || is_twice) {
        return !is_twice;
    }
    value = bytes_of_asn1(X509_EXTENSION_get_data(X509_get_ext(certificate, at)));
    return value.size == 0 || (number < FIRST_IN_DER ? copy_text : copy_der)(value, out, size);
}

/* old_number: 0 if there is no deprecated extension. */
static bool read_either(const X509 *certificate, unsigned number, unsigned old_number, char *out,
                        size_t size)
{
    return read_extension(certificate, number, out, size) &&
           (out[0] != '\0' || old_number == 0 ||
            read_extension(certificate, old_number, out, size));
}

bool fulcio_read_issuer(const X509 *certificate, char *out, size_t size)
{
    return read_either(certificate, ISSUER, OLD_ISSUER, out, size);
}

static bool read_old_repository(const X509 *certificate, struct ci_run *out)
{
    char name[CI_CLAIM_MAX + 1 - sizeof "https://github.com/"];

    if (!read_extension(certificate, OLD_REPOSITORY, name, sizeof name)) {
        return false;
    }
    if (name[0] != '\0') {
        snprintf(out->claims[CI_REPOSITORY], CI_CLAIM_MAX + 1, "https://github.com/%s", name);
        snprintf(out->claims[CI_OWNER], CI_CLAIM_MAX + 1, "https://github.com/%.*s",
                 (int)strcspn(name, "/"), name);
    }
    return true;
}

bool fulcio_read_run(const X509 *certificate, struct ci_run *out)
{
    for (enum ci_claim claim = 0; claim < CI_CLAIMS; claim++) {
        if (!read_either(certificate, extensions[claim].number, extensions[claim].old_number,
                         out->claims[claim], sizeof out->claims[claim])) {
            return false;
        }
    }
    return out->claims[CI_REPOSITORY][0] != '\0' || read_old_repository(certificate, out);
}
