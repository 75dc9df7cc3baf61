#include "promotion/evidence/cose.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/cbor.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/notation.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

/* Notation's COSE: a tagged COSE_Sign1 (RFC 9052). The signed bytes are a list of a context string,
 * the protected headers as received, an empty string, and the payload. */

constexpr int TAG_SIGN1 = 18;
constexpr int TAG_TIME = 1;

/* The numeric header labels. */
enum { LABEL_ALGORITHM = 1, LABEL_CRITICAL = 2, LABEL_CONTENT_TYPE = 3, LABEL_CHAIN = 33 };

static enum error refuse_cbor(struct refusal *refusal, const char *what)
{
    return evidence_refuse(refusal, "PAYLOAD_INVALID", "%s of the COSE signature cannot be read",
                           what);
}

/* The JOSE name of a COSE algorithm number. */
static const char *algorithm_of(const struct cbor_item *item)
{
    static const struct {
        uint64_t value; /* The COSE number is negative: -1 - value. */
        const char *name;
    } names[] = {{6, "ES256"},  {34, "ES384"}, {35, "ES512"},
                 {36, "PS256"}, {37, "PS384"}, {38, "PS512"}};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (item->type == CBOR_NEGATIVE && item->value == names[i].value) {
            return names[i].name;
        }
    }
    return "unknown";
}

static enum error read_critical(struct cbor_reader *in, struct notation *out,
                                struct refusal *refusal)
{
    uint64_t n = cbor_expect(in, CBOR_ARRAY).value;
    enum error error = OK;

    while (n-- > 0 && !in->is_bad && error == OK) {
        error = notation_add_critical(out, cbor_next(in).data, refusal);
    }
    return error;
}

static void read_named(struct cbor_reader *in, struct bytes name, struct notation *out)
{
    enum notation_header header = notation_header(name);

    in->is_bad |= header != NOTATION_HEADERS && (out->present >> header & 1) != 0;
    out->present |= 1U << header;
    switch (header) {
    case NOTATION_SCHEME:
        out->scheme = cbor_expect(in, CBOR_TEXT).data;
        break;
    case NOTATION_EXPIRY:
        in->is_bad |= cbor_expect(in, CBOR_TAG).value != TAG_TIME;
        out->expiry_ms = cbor_expect(in, CBOR_NUMBER).value;
        in->is_bad |= out->expiry_ms == 0 || out->expiry_ms > UINT32_MAX * 1000ULL;
        out->expiry_ms *= 1000;
        break;
    case NOTATION_STATED_TIME:
    case NOTATION_HEADERS:
        cbor_skip(in);
        break;
    }
}

/* Duplicate labels are refused, since it would be unclear which one counts. */
static enum error read_protected(struct bytes text, struct notation *out, struct refusal *refusal)
{
    struct cbor_reader in = {.rest = text};
    uint64_t n = cbor_expect(&in, CBOR_MAP).value, seen = 0;
    enum error error = OK;
    struct cbor_item label, item;

    while (n-- > 0 && !in.is_bad && error == OK) {
        label = cbor_next(&in);
        if (label.type == CBOR_TEXT) {
            read_named(&in, label.data, out);
            continue;
        }
        if (label.type != CBOR_NUMBER || label.value >= 64 || (seen >> label.value & 1) != 0) {
            return refuse_cbor(refusal, "a protected header");
        }
        seen |= (uint64_t)1 << label.value;
        if (label.value == LABEL_ALGORITHM) {
            item = cbor_next(&in);
            out->algorithm = algorithm_of(&item);
        } else if (label.value == LABEL_CRITICAL) {
            error = read_critical(&in, out, refusal);
        } else if (label.value == LABEL_CONTENT_TYPE) {
            out->content_type = cbor_expect(&in, CBOR_TEXT).data;
        } else {
            cbor_skip(&in);
        }
    }
    if (error == OK && (!cbor_is_done(&in) || out->algorithm == NULL)) {
        error = refuse_cbor(refusal, "the protected header");
    }
    return error;
}

static void add_paper(struct cbor_reader *in, const struct cbor_item *item,
                      struct buffer *verification, size_t *n)
{
    if (item->type != CBOR_BYTES || *n == MATERIAL_MAX || item->data.size > MATERIAL_SIZE_MAX) {
        in->is_bad = true;
        return;
    }
    buffer_append(&verification[(*n)++], item->data);
}

/* A single certificate is a byte string, several are a list. */
static void read_chain(struct cbor_reader *in, struct verification_material *out)
{
    struct cbor_item item = cbor_next(in);
    uint64_t n = item.value;

    if (item.type != CBOR_ARRAY) {
        add_paper(in, &item, out->certificates, &out->n_certificates);
        return;
    }
    while (n-- > 0 && !in->is_bad) {
        item = cbor_next(in);
        add_paper(in, &item, out->certificates, &out->n_certificates);
    }
}

static void read_unprotected(struct cbor_reader *in, struct verification_material *out)
{
    uint64_t n = cbor_expect(in, CBOR_MAP).value;
    struct cbor_item label, item;

    while (n-- > 0 && !in->is_bad) {
        label = cbor_next(in);
        if (label.type == CBOR_NUMBER && label.value == LABEL_CHAIN) {
            read_chain(in, out);
        } else if (bytes_equal_string(label.data, "io.cncf.notary.timestampSignature")) {
            item = cbor_next(in);
            add_paper(in, &item, out->timestamps, &out->n_timestamps);
        } else {
            cbor_skip(in);
        }
    }
}

static void append_bytes(struct buffer *out, enum cbor_type type, struct bytes bytes)
{
    cbor_append_head(out, type, bytes.size);
    buffer_append(out, bytes);
}

static enum error verify(const struct evidence_layer *layer,
                         struct verification_material *verification, struct refusal *refusal)
{
    struct cbor_reader in = {.rest = layer->content};
    struct notation notation = {.algorithm = NULL};
    struct bytes protected;
    struct buffer message;
    enum error error;

    if (cbor_expect(&in, CBOR_TAG).value != TAG_SIGN1 || cbor_expect(&in, CBOR_ARRAY).value != 4) {
        return evidence_refuse(refusal, "FORMAT_UNSUPPORTED",
                               "the signature is no tagged COSE_Sign1");
    }
    protected = cbor_expect(&in, CBOR_BYTES).data;
    read_unprotected(&in, verification);
    notation.payload = cbor_expect(&in, CBOR_BYTES).data;
    notation.signature = cbor_expect(&in, CBOR_BYTES).data;
    if (!cbor_is_done(&in)) {
        return refuse_cbor(refusal, "a part");
    }
    error = read_protected(protected, &notation, refusal);
    if (error != OK) {
        return error;
    }
    buffer_init(&message, 2 * EVIDENCE_BLOB_MAX);
    cbor_append_head(&message, CBOR_ARRAY, 4);
    append_bytes(&message, CBOR_TEXT, BYTES_LITERAL("Signature1"));
    append_bytes(&message, CBOR_BYTES, protected);
    append_bytes(&message, CBOR_BYTES, BYTES_NONE);
    append_bytes(&message, CBOR_BYTES, notation.payload);
    notation.message = buffer_view(&message);
    error = evidence_notation(layer, &notation, refusal);
    buffer_release(&message);
    return error;
}

enum error evidence_cose(const struct evidence_layer *layer, struct refusal *refusal)
{
    struct evidence_layer inner = *layer;
    struct verification_material verification;
    enum error error;

    material_init(&verification);
    inner.verification = &verification;
    error = verify(&inner, &verification, refusal);
    material_release(&verification);
    return error;
}
