#include "node/s3/answer.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/escape.h"
#include "base/memory.h"
#include "node/core/peers/retry.h"
#include "node/s3/xml.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int64_t CLOCK_OFF_S = 840; /* S3 allows 15 minutes. */
constexpr int TOKEN_MAX = 4096;

/* --- refusals --------------------------------------------------------------------------------- */

struct refusal {
    bool is_there;
    char code[64], message[240], region[64];
};

static bool refusal_cb(void *data, const char *path, const char *text)
{
    struct refusal *refusal = data;

    if (strcmp(path, "Error/Code") == 0) {
        snprintf(refusal->code, sizeof refusal->code, "%s", text);
    } else if (strcmp(path, "Error/Message") == 0) {
        snprintf(refusal->message, sizeof refusal->message, "%s", text);
    } else if (strcmp(path, "Error/Region") == 0) {
        snprintf(refusal->region, sizeof refusal->region, "%s", text);
    }
    refusal->is_there = strcmp(path, "Error") == 0;
    return strncmp(path, "Error", 5) == 0;
}

static enum s3_result classify(const struct s3_reply *reply, const char *code)
{
    static const struct {
        const char *code;
        unsigned status; /* 0: any. */
        enum s3_result result;
    } codes[] = {
        {"NoSuchKey", 404, S3_NO_KEY},
        {"NoSuchUpload", 0, S3_NO_UPLOAD},
        {"RequestTimeTooSkewed", 0, S3_WRONG_CLOCK},
        {"AuthorizationHeaderMalformed", 0, S3_WRONG_REGION},
        {"IllegalLocationConstraintException", 0, S3_WRONG_REGION},
        {"InvalidRegion", 0, S3_WRONG_REGION},
        {"BadDigest", 0, S3_WRONG_MD5},
        {"InvalidDigest", 0, S3_WRONG_MD5},
        {"RequestTimeout", 0, S3_UNAVAILABLE},
        {"IncompleteBody", 0, S3_UNAVAILABLE},
        {"OperationAborted", 0, S3_UNAVAILABLE},
        {"SlowDown", 0, S3_UNAVAILABLE},
    };
    unsigned status = reply->status;

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (strcmp(code, codes[i].code) == 0 &&
            (codes[i].status == 0 || codes[i].status == status)) {
            return codes[i].result;
        }
    }
    /* A full bucket (507) is an outage, and no mistake in the settings. */
    if (status < 300 || retry_status_may_pass(status) || status == 507) {
        return S3_UNAVAILABLE;
    }
    if (status == 404 || status == 416) {
        return status == 404 ? S3_BARE_404 : S3_WRONG_RANGE;
    }
    if (status == 301 || (status <= 400 && reply->region[0] != '\0')) {
        return S3_WRONG_REGION;
    }
    /* Answers to HEAD have no code. */
    return code[0] == '\0' && imaxabs(reply->clock_ahead_s) > CLOCK_OFF_S ? S3_WRONG_CLOCK
                                                                          : S3_REFUSED;
}

/* Does the refusal only say that things are as the request wants them, or that nothing is set? */
static bool is_harmless(const struct s3_reply *reply, enum s3_result result, const char *code)
{
    return (reply->operation == S3_DELETE && result == S3_NO_KEY) ||
           (reply->operation == S3_ABORT && (result == S3_NO_KEY || result == S3_NO_UPLOAD)) ||
           /* Garage sends no body. */
           (reply->operation == S3_LIFECYCLE && result == S3_BARE_404 &&
            (reply->body.size == 0 || strstr(code, "NoSuchLifecycle") == code));
}

static enum s3_result refuse(const struct s3_reply *reply, const struct refusal *refusal,
                             struct s3_answer *out, struct reason *why)
{
    enum s3_result result = classify(reply, refusal->code);
    const char *region = reply->region[0] != '\0' ? reply->region : refusal->region;
    char hint[100] = "";

    if (is_harmless(reply, result, refusal->code)) {
        return S3_OK;
    }
    if (result == S3_WRONG_CLOCK && reply->clock_ahead_s != 0) {
        snprintf(hint, sizeof hint, " (this node's clock is %jd s %s the bucket's)",
                 imaxabs(reply->clock_ahead_s), reply->clock_ahead_s > 0 ? "ahead of" : "behind");
    } else if (result == S3_WRONG_REGION && region[0] != '\0') {
        snprintf(hint, sizeof hint, " (its region is %.63s)", region);
    }
    reason_set(why, "it responded with status %u%s%s%s", reply->status,
               refusal->code[0] != '\0' ? " " : "", refusal->code, hint);
    controls_hide(why->text);
    if (refusal->message[0] != '\0') {
        out->message_at = strlen(why->text);
        snprintf(why->text + out->message_at, sizeof why->text - out->message_at,
                 ", with the message: %s", refusal->message);
        controls_hide(why->text + out->message_at);
    }
    out->is_archived = strcmp(refusal->code, "InvalidObjectState") == 0;
    return result;
}

/* --- documents -------------------------------------------------------------------------------- */

struct rule {
    bool removes;     /* It deletes or archives objects. */
    bool is_harmless; /* It is disabled, or only applies to old versions or to tagged objects. */
    bool has_prefix, has_our_prefix;
};

struct reading {
    const struct s3_reply *reply;
    struct s3_answer *answer;
    bool is_encoded;
    /* The entry or rule that is being read. */
    char *key, *upload;
    uint64_t size;
    bool has_size, is_archived, is_restored;
    struct rule rule;
};

static bool keep(char **out, const char *text, size_t most)
{
    free(*out);
    *out = memory_string(text);
    return strlen(text) <= most;
}

static bool add_entry(struct reading *reading)
{
    struct s3_answer *answer = reading->answer;

    if (reading->key == NULL || answer->n_entries == S3_PAGE_MAX) {
        return false;
    }
    if (answer->entries == NULL) {
        answer->entries = memory_alloc_array(S3_PAGE_MAX, sizeof *answer->entries);
    }
    answer->entries[answer->n_entries++] =
        (struct s3_entry){reading->key, reading->upload, reading->size,
                          reading->is_archived && !reading->is_restored};
    reading->key = reading->upload = NULL;
    reading->has_size = reading->is_archived = reading->is_restored = false;
    return true;
}

static bool visit_list(struct reading *reading, const char *path, const char *text)
{
    if (strcmp(path, "Contents/Key") == 0) {
        return keep(&reading->key, text, (size_t)3 * S3_KEY_MAX);
    }
    if (strcmp(path, "Contents/Size") == 0) {
        reading->has_size = true;
        return bytes_to_uint(bytes_of_string(text), &reading->size) == OK;
    }
    /* GLACIER_IR, and Google's ARCHIVE, can be read at once. */
    reading->is_archived |= strcmp(path, "Contents/StorageClass") == 0 &&
                            (strcmp(text, "GLACIER") == 0 || strcmp(text, "DEEP_ARCHIVE") == 0);
    reading->is_restored |= strcmp(path, "Contents/RestoreStatus/RestoreExpiryDate") == 0;
    if (strcmp(path, "NextContinuationToken") == 0) {
        return keep(&reading->answer->token, text, TOKEN_MAX);
    }
    if (strcmp(path, "EncodingType") == 0) {
        reading->is_encoded = strcmp(text, "url") == 0;
    }
    return strcmp(path, "Contents") != 0 || (reading->has_size && add_entry(reading));
}

static bool is_asked_for(const char *key, const char *asked)
{
    return bytes_ends_with(bytes_of_string(asked), BYTES_LITERAL("/"))
               ? strncmp(key, asked, strlen(asked)) == 0
               : strcmp(key, asked) == 0;
}

static bool visit_uploads(struct reading *reading, const char *path, const char *text)
{
    if (strcmp(path, "Upload/Key") == 0) {
        return keep(&reading->key, text, S3_KEY_MAX);
    }
    if (strcmp(path, "Upload/UploadId") == 0) {
        return keep(&reading->upload, text, S3_UPLOAD_MAX);
    }
    if (strcmp(path, "Upload") != 0) {
        return true;
    }
    /* An abort without an id would be a DELETE of the object. */
    if (reading->key == NULL || reading->upload == NULL || reading->upload[0] == '\0') {
        return false;
    }
    return !is_asked_for(reading->key, reading->reply->key) || add_entry(reading);
}

static bool visit_begin(struct reading *reading, const char *path, const char *text)
{
    return strcmp(path, "UploadId") != 0 ||
           (text[0] != '\0' && keep(&reading->answer->upload, text, S3_UPLOAD_MAX));
}

static bool visit_versioning(struct reading *reading, const char *path, const char *text)
{
    reading->answer->is_set |= strcmp(path, "Status") == 0 &&
                               (strcmp(text, "Enabled") == 0 || strcmp(text, "Suspended") == 0);
    return true;
}

/* Amazon's rules have a Status, a Filter, and an Expiration or Transition. Google's have an Action
 * and a Condition, with any number of prefixes; all its storage classes can be read at once. */
static bool visit_lifecycle(struct reading *reading, const char *path, const char *text)
{
    struct bytes ours = bytes_of_string(reading->reply->key), its = bytes_of_string(text);
    struct rule *rule = &reading->rule;

    if (strcmp(path, "Rule") == 0) {
        reading->answer->is_set |= rule->removes && !rule->is_harmless &&
                                   (!rule->has_prefix || rule->has_our_prefix);
        *rule = (struct rule){};
    } else if (bytes_ends_with(bytes_of_string(path), BYTES_LITERAL("/Prefix"))) {
        rule->has_prefix = true;
        rule->has_our_prefix |= bytes_starts_with(ours, its) || bytes_starts_with(its, ours);
    }
    rule->removes |= strcmp(path, "Rule/Expiration/Days") == 0 ||
                     strcmp(path, "Rule/Expiration/Date") == 0 ||
                     strcmp(path, "Rule/Action/Delete") == 0 ||
                     (strcmp(path, "Rule/Transition/StorageClass") == 0 &&
                      (strcmp(text, "GLACIER") == 0 || strstr(text, "ARCHIVE") != NULL));
    rule->is_harmless |=
        (strcmp(path, "Rule/Status") == 0 && strcmp(text, "Disabled") == 0) ||
        (strcmp(path, "Rule/Condition/IsLive") == 0 && strcmp(text, "false") == 0) ||
        (strcmp(path, "Rule/Condition/NumberOfNewerVersions") == 0 && strcmp(text, "0") != 0) ||
        strcmp(path, "Rule/Filter/Tag/Key") == 0 || strcmp(path, "Rule/Filter/And/Tag/Key") == 0 ||
        strcmp(path, "Rule/Condition/DaysSinceNoncurrentTime") == 0 ||
        strcmp(path, "Rule/Condition/NoncurrentTimeBefore") == 0;
    return true;
}

static const struct {
    const char *root; /* NULL: the operation has no document. */
    bool (*visit)(struct reading *reading, const char *path, const char *text);
} documents[S3_OPERATIONS] = {
    [S3_LIST] = {"ListBucketResult", visit_list},
    [S3_BEGIN] = {"InitiateMultipartUploadResult", visit_begin},
    [S3_COMPLETE] = {"CompleteMultipartUploadResult", NULL},
    [S3_UPLOADS] = {"ListMultipartUploadsResult", visit_uploads},
    [S3_VERSIONING] = {"VersioningConfiguration", visit_versioning},
    [S3_LIFECYCLE] = {"LifecycleConfiguration", visit_lifecycle},
};

static bool document_cb(void *data, const char *path, const char *text)
{
    struct reading *reading = data;
    enum s3_operation operation = reading->reply->operation;
    const char *slash = strchr(path, '/');

    if (slash == NULL) {
        return strcmp(path, documents[operation].root) == 0;
    }
    if (strcmp(slash + 1, "IsTruncated") == 0) {
        reading->answer->has_more = strcmp(text, "false") != 0;
    }
    return documents[operation].visit == NULL ||
           documents[operation].visit(reading, slash + 1, text);
}

/* Undo encoding-type=url in place. A key with a NUL is left encoded: it is none of ours. */
static void decode(char *key)
{
    if (strstr(key, "%00") == NULL) {
        escape_undo(key, strlen(key));
    }
}

static bool read_document(const struct s3_reply *reply, struct s3_answer *out)
{
    struct reading reading = {.reply = reply, .answer = out};
    bool is_good = xml_read(reply->body, document_cb, &reading) == OK;

    free(reading.key);
    free(reading.upload);
    for (size_t i = 0; reading.is_encoded && i < out->n_entries; i++) {
        char *key = (char *)(uintptr_t)out->entries[i].key;

        decode(key);
        is_good = is_good && strlen(key) <= S3_KEY_MAX;
    }
    if (reply->operation == S3_UPLOADS) {
        /* Longer keys come later: without an entry, asking again would bring nothing. */
        out->has_more = out->has_more && out->n_entries > 0;
    } else if (reply->operation == S3_LIST && out->has_more) {
        return is_good && out->token != NULL && out->token[0] != '\0';
    }
    return is_good && (reply->operation != S3_BEGIN || out->upload != NULL);
}

/* A proxy may show a page with status 200, and a static page has an ETag, too. S3 answers a write
 * with an ETag and without a body. The ETag is opaque: with encryption it is not the MD5. */
static bool is_receipt(const struct s3_reply *reply)
{
    for (size_t i = 0; i < reply->body.size; i++) {
        if (reply->body.data[i] > ' ') {
            return false;
        }
    }
    return reply->has_etag || (reply->operation != S3_PUT && reply->operation != S3_PART);
}

enum s3_result s3_answer_read(const struct s3_reply *reply, struct s3_answer *out,
                              struct reason *why)
{
    struct refusal refusal = {};

    if (xml_read(reply->body, refusal_cb, &refusal) != OK || !refusal.is_there) {
        refusal = (struct refusal){};
    }
    if (reply->status / 100 != 2 || refusal.is_there) {
        return refuse(reply, &refusal, out, why);
    }
    if (documents[reply->operation].root != NULL && !read_document(reply, out)) {
        s3_answer_release(out);
        reason_set(why, "its response is not a valid %s: is this an S3 endpoint?",
                   documents[reply->operation].root);
        return S3_UNAVAILABLE;
    }
    if (documents[reply->operation].root == NULL && !is_receipt(reply)) {
        reason_set(why, "its response %u %s: is this an S3 endpoint?", reply->status,
                   reply->body.size > 0 ? "has an unexpected body" : "has no ETag");
        return S3_UNAVAILABLE;
    }
    out->is_set |= reply->operation == S3_PUT && reply->expires;
    return S3_OK;
}

void s3_answer_release(struct s3_answer *answer)
{
    for (size_t i = 0; i < answer->n_entries; i++) {
        free((void *)(uintptr_t)answer->entries[i].key);
        free((void *)(uintptr_t)answer->entries[i].upload);
    }
    free(answer->entries);
    free(answer->upload);
    free(answer->token);
    *answer = (struct s3_answer){};
}
