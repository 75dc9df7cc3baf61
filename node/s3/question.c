#include "node/s3/question.h"

#include "base/assert.h"
#include "node/s3/sign.h"
#include "node/s3/xml.h"

const struct s3_form *s3_form_of(enum s3_operation operation)
{
    static const struct s3_form forms[S3_OPERATIONS] = {
        [S3_GET] = {.name = "get", .method = "GET"},
        [S3_HEAD] = {.name = "head", .method = "HEAD"},
        [S3_PUT] = {.name = "put", .method = "PUT", .has_body = true, .makes_object = true},
        [S3_DELETE] = {.name = "delete", .method = "DELETE"},
        [S3_LIST] = {.name = "list", .method = "GET", .is_of_bucket = true},
        [S3_BEGIN] = {.name = "begin", .method = "POST", .has_body = true, .makes_object = true},
        [S3_PART] = {.name = "part", .method = "PUT", .has_body = true},
        [S3_COMPLETE] = {.name = "complete", .method = "POST", .has_body = true},
        [S3_ABORT] = {.name = "abort", .method = "DELETE"},
        [S3_UPLOADS] = {.name = "uploads", .method = "GET", .is_of_bucket = true},
        [S3_VERSIONING] = {.name = "versioning", .method = "GET", .is_of_bucket = true},
        [S3_LIFECYCLE] = {.name = "lifecycle", .method = "GET", .is_of_bucket = true},
    };

    PRE(operation < S3_OPERATIONS);
    return &forms[operation];
}

static void add(struct buffer *out, const char *name, const char *value)
{
    buffer_print(out, "%s%s=", out->size > 0 ? "&" : "", name);
    sign_escape(out, value);
}

void s3_question_query(const struct s3_ask *ask, struct buffer *out)
{
    enum s3_operation operation = ask->operation;

    if (operation == S3_LIST) {
        if (ask->token != NULL && ask->token[0] != '\0') {
            add(out, "continuation-token", ask->token);
        }
        add(out, "encoding-type", "url"); /* XML cannot carry every key. */
        add(out, "list-type", "2");
    }
    if (operation == S3_LIST || operation == S3_UPLOADS) {
        add(out, "prefix", ask->key);
    }
    if (operation == S3_BEGIN || operation == S3_UPLOADS) {
        add(out, "uploads", "");
    }
    if (operation == S3_PART) {
        buffer_print(out, "partNumber=%u", ask->part);
    }
    if (operation == S3_PART || operation == S3_COMPLETE || operation == S3_ABORT) {
        PRE(ask->upload != NULL && ask->upload[0] != '\0');
        add(out, "uploadId", ask->upload);
    }
    if (operation == S3_VERSIONING || operation == S3_LIFECYCLE) {
        add(out, s3_operation_name(operation), "");
    }
}

void s3_question_parts(const struct s3_ask *ask, struct buffer *out)
{
    PRE(ask->n_etags <= S3_PARTS_MAX);
    buffer_append_string(out, "<CompleteMultipartUpload>");
    for (size_t i = 0; i < ask->n_etags; i++) {
        buffer_print(out, "<Part><PartNumber>%zu</PartNumber><ETag>", i + 1);
        xml_escape(out, ask->etags[i].text);
        buffer_append_string(out, "</ETag></Part>");
    }
    buffer_append_string(out, "</CompleteMultipartUpload>");
}
