/* The names of operations and results, and the error of each result. */

#include "base/assert.h"
#include "node/s3/private.h"
#include "node/s3/question.h"

static const struct {
    const char *name;
    enum error error;
} results[S3_RESULTS] = {
    [S3_OK] = {"ok", OK},
    [S3_NO_KEY] = {"no_key", ERROR_NOT_FOUND},
    [S3_BARE_404] = {"not_found", ERROR_PEER},
    [S3_NO_UPLOAD] = {"no_upload", ERROR_UPLOAD_UNKNOWN},
    [S3_REFUSED] = {"refused", ERROR_DENIED},
    [S3_WRONG_CLOCK] = {"wrong_clock", ERROR_DENIED},
    [S3_WRONG_REGION] = {"wrong_region", ERROR_DENIED},
    [S3_WRONG_MD5] = {"wrong_md5", ERROR_DIGEST},
    [S3_WRONG_RANGE] = {"wrong_range", ERROR_RANGE},
    [S3_UNAVAILABLE] = {"unavailable", ERROR_UNAVAILABLE},
    [S3_UNREADABLE] = {"unreadable", ERROR_IO},
};

const char *s3_operation_name(enum s3_operation operation)
{
    return s3_form_of(operation)->name;
}

const char *s3_result_name(enum s3_result result)
{
    PRE(result < S3_RESULTS);
    return results[result].name;
}

enum error s3_result_error(enum s3_result result)
{
    PRE(result < S3_RESULTS);
    return results[result].error;
}
