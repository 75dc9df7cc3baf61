#ifndef PROMOTION_EVIDENCE_PRIVATE_H
#define PROMOTION_EVIDENCE_PRIVATE_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Types that the readers of all evidence formats share. A reader takes one layer and adds facts. It
 * returns OK, ERROR_DENIED with the refusal, or an error of fetch with its sentence in the
 * refusal. */

struct evidence_facts;
struct evidence_source;
struct verification_material;
struct trust;

struct evidence_layer {
    const struct evidence_source *source;
    const struct trust *trust;
    struct evidence_facts *out;
    const json_t *descriptor; /* The layer's descriptor, with mediaType and annotations. */
    struct bytes media_type;
    struct digest blob;
    struct digest statement; /* See struct evidence_fact. */
    struct bytes content;    /* Its digest was checked. Writable. */
    struct buffer *memory;   /* The content's memory: a reader may release it early. */
    json_t *envelope;        /* The parsed content of an envelope or a bundle, which likewise may be
                                emptied. */
    struct verification_material *verification; /* Certificates and timestamps of its signatures. */
    const json_t *entries;                      /* List of transparency log entries; NULL: none. */
    struct bytes logged;  /* The payload in the log entries; empty: the signed message. */
    struct bytes stamped; /* See struct signature_claim. */
};

/* Signed headers that a signer may mark as critical. */
enum notation_header {
    NOTATION_SCHEME,
    NOTATION_EXPIRY,
    NOTATION_STATED_TIME,
    NOTATION_HEADERS, /* The number of headers. */
};

/* A signature of the Notary Project, read from its envelope and not verified yet. */
struct notation {
    struct bytes message, signature, payload;
    const char *algorithm;             /* The JOSE name, also for COSE. */
    struct bytes content_type, scheme; /* Empty: absent. */
    uint64_t expiry_ms;                /* 0: none. */
    unsigned present, critical;        /* Bits, by enum notation_header. */
};

/* A verified statement. */
struct statement {
    const char *predicate_type;
    const json_t *predicate;
    const json_t *subject;     /* The statement's entry for the image. */
    const json_t *annotations; /* The subject's annotations; NULL: none. */
    bool is_shortened;         /* The predicate lacks some members: scan_text.h. */
};

#endif
