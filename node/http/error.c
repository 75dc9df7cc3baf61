#include "node/http/error.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"

#include <string.h>

struct row {
    unsigned status;
    const char *oci, *api;
    enum reason_code reason;
};

/* In the order of ERROR_LIST, one row each (checked by tests/unit/registry/node_oci_error.c). */
static const struct row rows[ERROR_N] = {
    [ERROR_INVALID] = {400, "UNSUPPORTED", "INVALID", REASON_INVALID},
    [ERROR_UNSUPPORTED] = {400, "UNSUPPORTED", "UNSUPPORTED", REASON_UNSUPPORTED},
    [ERROR_TOO_LARGE] = {413, "MANIFEST_INVALID", "TOO_LARGE", REASON_TOO_LARGE},
    /* A number or a duration; for bytes of content, handlers answer 416 themselves. */
    [ERROR_RANGE] = {400, "BLOB_UPLOAD_INVALID", "INVALID", REASON_INVALID},
    [ERROR_NOT_FOUND] = {404, "NAME_UNKNOWN", "NOT_FOUND", REASON_NOT_FOUND},
    [ERROR_EXISTS] = {409, "DENIED", "EXISTS", REASON_EXISTS},
    [ERROR_CONFLICT] = {412, "DENIED", "CONFLICT", REASON_CONFLICT},
    [ERROR_BUSY] = {409, "BLOB_UPLOAD_INVALID", "BUSY", REASON_BUSY},
    [ERROR_UNAUTHORIZED] = {401, "UNAUTHORIZED", "UNAUTHORIZED", REASON_UNAUTHORIZED},
    [ERROR_DENIED] = {403, "DENIED", "DENIED", REASON_DENIED},
    [ERROR_REPOSITORY_UNKNOWN] = {404, "NAME_UNKNOWN", "NAME_UNKNOWN", REASON_NAME_UNKNOWN},
    [ERROR_MANIFEST_UNKNOWN] = {404, "MANIFEST_UNKNOWN", "MANIFEST_UNKNOWN",
                                REASON_MANIFEST_UNKNOWN},
    [ERROR_BLOB_UNKNOWN] = {404, "BLOB_UNKNOWN", "BLOB_UNKNOWN", REASON_BLOB_UNKNOWN},
    [ERROR_UPLOAD_UNKNOWN] = {404, "BLOB_UPLOAD_UNKNOWN", "BLOB_UPLOAD_UNKNOWN",
                              REASON_BLOB_UPLOAD_UNKNOWN},
    [ERROR_MANIFEST_BLOB_UNKNOWN] = {400, "MANIFEST_BLOB_UNKNOWN", "MANIFEST_BLOB_UNKNOWN",
                                     REASON_MANIFEST_BLOB_UNKNOWN},
    [ERROR_MANIFEST_INVALID] = {400, "MANIFEST_INVALID", "MANIFEST_INVALID",
                                REASON_MANIFEST_INVALID},
    [ERROR_DIGEST] = {400, "DIGEST_INVALID", "DIGEST_INVALID", REASON_DIGEST_INVALID},
    [ERROR_PROMOTION_ONLY] = {403, "DENIED", "DENIED", REASON_PROMOTION_ONLY},
    [ERROR_GATE] = {412, "DENIED", "GATE_FAILED", REASON_GATE_FAILED},
    [ERROR_NOT_ELIGIBLE] = {403, "DENIED", "NOT_ELIGIBLE", REASON_NOT_ELIGIBLE},
    [ERROR_IDEMPOTENCY] = {422, "DENIED", "IDEMPOTENCY_MISMATCH", REASON_IDEMPOTENCY_MISMATCH},
    [ERROR_UNAVAILABLE] = {503, "UNAVAILABLE", "UNAVAILABLE", REASON_UNAVAILABLE},
    [ERROR_TIMEOUT] = {503, "UNAVAILABLE", "UNAVAILABLE", REASON_UNAVAILABLE},
    [ERROR_CANCELED] = {503, "UNAVAILABLE", "UNAVAILABLE", REASON_UNAVAILABLE},
    [ERROR_PEER] = {503, "UNAVAILABLE", "UNAVAILABLE", REASON_UNAVAILABLE},
    [ERROR_FULL] = {507, "UNAVAILABLE", "NO_SPACE", REASON_NO_SPACE},
    [ERROR_IO] = {500, "UNKNOWN", "UNKNOWN", REASON_UNKNOWN},
    [ERROR_CORRUPT] = {500, "UNKNOWN", "UNKNOWN", REASON_UNKNOWN},
    [ERROR_FOREIGN] = {500, "UNKNOWN", "FOREIGN", REASON_FOREIGN},
    [ERROR_NAME_TAKEN] = {403, "DENIED", "NAME_TAKEN", REASON_NAME_TAKEN},
};

struct oci_error oci_error_of(enum error error, bool is_oci)
{
    PRE(error != OK && error < ERROR_N);
    CHECK(rows[error].status != 0);
    return (struct oci_error){rows[error].status, is_oci ? rows[error].oci : rows[error].api,
                              rows[error].reason};
}

/* Hints for the specification's errors. The message has the problem of this request; 5xx codes and
 * those of /api/v1 have no hint. */
const char *oci_error_hint(const char *code)
{
    static const struct {
        const char *code, *hint;
    } hints[] = {
        {"BLOB_UNKNOWN", "check the digest and the repository, or push the blob; blobs of other "
                         "repositories have to be mounted first"},
        {"BLOB_UPLOAD_INVALID", "get the upload's offset (GET its Location), and continue from "
                                "there with one request at a time"},
        {"BLOB_UPLOAD_UNKNOWN", "start the upload again: POST /v2/<name>/blobs/uploads/"},
        {"DENIED", "ask an administrator for the right, or do what the message says"},
        {"DIGEST_INVALID", "send sha256: or sha512: with lower-case hex digits, computed over the "
                           "exact bytes that are sent; start again if the bytes were damaged"},
        {"MANIFEST_BLOB_UNKNOWN", "push what the manifest refers to into this repository first, "
                                  "then the manifest again"},
        {"MANIFEST_INVALID", "correct the manifest (OCI image specification) or its Content-Type "
                             "and push it again"},
        {"MANIFEST_UNKNOWN", "check the tag or digest: GET /v2/<name>/tags/list lists the tags"},
        {"NAME_INVALID", "use a name that is valid under the OCI distribution specification"},
        {"NAME_UNKNOWN",
         "check the path and the repository's name; a repository is created by the first push"},
        {"SIZE_INVALID", "send exactly the bytes that Content-Length and Content-Range announce"},
        {"TOOMANYREQUESTS", "wait for the seconds in Retry-After, then send the request again"},
        {"UNAUTHORIZED", "log in with a user of this registry"},
        {"UNSUPPORTED", "send the request in the form that the message describes"},
    };
    size_t i;

    for (i = 0; i < sizeof hints / sizeof hints[0]; i++) {
        if (strcmp(hints[i].code, code) == 0) {
            return hints[i].hint;
        }
    }
    return NULL;
}

json_t *oci_error_detail(const char *code)
{
    return json_pack("{s:s*}", "hint", oci_error_hint(code));
}

void oci_error_add_reason(json_t *error, enum reason_code reason)
{
    json_t *detail;

    if (reason == REASON_NONE) {
        reason = reason_code_parse(json_member_bytes(error, "code"));
    }
    if (json_object_get(error, "detail") == NULL) {
        json_object_set_new(error, "detail", json_object());
    }
    detail = json_object_get(error, "detail");
    if (json_object_get(detail, "reason") == NULL) {
        json_object_set_new(
            detail, "reason",
            json_string(reason_code_name(reason != REASON_NONE ? reason : REASON_UNKNOWN)));
    }
}

json_t *oci_error_body(const char *code, enum reason_code reason, const char *message,
                       json_t *detail_taken)
{
    json_t *text = json_string(message);
    json_t *error = json_object();

    if (text == NULL) { /* The sentence quotes bytes that are not UTF-8. */
        text = json_string("invalid input (the detailed message is not valid UTF-8)");
    }
    json_object_set_new(error, "code", json_string(code));
    json_object_set_new(error, "message", text);
    json_object_set_new(error, "detail",
                        detail_taken != NULL ? detail_taken : oci_error_detail(code));
    oci_error_add_reason(error, reason);
    return json_pack("{s:[o]}", "errors", error);
}

const char *http_status_text(unsigned status)
{
    static const struct {
        unsigned status;
        const char *text;
    } texts[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {206, "Partial Content"},
        {302, "Found"},
        {304, "Not Modified"},
        {307, "Temporary Redirect"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {408, "Request Timeout"},
        {409, "Conflict"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {414, "URI Too Long"},
        {415, "Unsupported Media Type"},
        {416, "Range Not Satisfiable"},
        {417, "Expectation Failed"},
        {422, "Unprocessable Content"},
        {423, "Locked"},
        {429, "Too Many Requests"},
        {431, "Request Header Fields Too Large"},
        {500, "Internal Server Error"},
        {501, "Not Implemented"},
        {502, "Bad Gateway"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {505, "HTTP Version Not Supported"},
        {507, "Insufficient Storage"},
    };
    size_t i;

    for (i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (texts[i].status == status) {
            return texts[i].text;
        }
    }
    return "";
}
