#include "cli/transfer/target_check.h"

#include "base/assert.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/transfer/endpoint.h"
#include "cli/transfer/target.h"

#include <stdio.h>
#include <stdlib.h>

static enum error read_verdict(struct bytes text, struct target_verdict *out, struct reason *why)
{
    json_t *body = NULL;
    bool is_valid = json_parse(text, text.size, &body, NULL) == OK &&
                    json_is_boolean(json_object_get(body, "is_release"));

    out->is_release = json_is_true(json_object_get(body, "is_release"));
    out->needs_release = json_is_true(json_object_get(body, "needs_release"));
    out->needs_vote = json_is_true(json_object_get(body, "needs_vote"));
    out->allows_sparse = json_is_true(json_object_get(body, "allows_sparse"));
    snprintf(out->untagged_limit, sizeof out->untagged_limit, "%s",
             cli_text_or(body, "untagged_limit", ""));
    reason_set(&out->refusal, "%s", cli_text_or(body, "refusal", ""));
    json_decref(body);
    return is_valid ? OK
                    : fail(why, ERROR_INVALID,
                           "the cluster's answer to the check of the import cannot be read");
}

enum error target_check(struct target *target, const struct target_question *question,
                        struct target_verdict *out, struct reason *why)
{
    json_t *body = json_pack("{s:s, s:b, s:O*, s:O*}", "repository", question->repository,
                             "as_release", (int)question->as_release, "tags", question->tags,
                             "digests", question->digests);
    char *text = json_dumps(body, JSON_COMPACT);
    struct endpoint_ask ask = {.method = "POST",
                               .path = "/api/v1/imports/check",
                               .headers = {"Content-Type: application/json"}};
    struct endpoint *endpoint = target_endpoint(target);
    struct endpoint_answer answer;
    enum error error;

    CHECK(text != NULL);
    *out = (struct target_verdict){};
    ask.body = bytes_of_string(text);
    error = endpoint_ask(endpoint, &ask, &answer, why);
    if (error == OK) {
        error = answer.status == 200
                    ? read_verdict(buffer_view(&answer.body), out, why)
                    : endpoint_refused(endpoint, &answer, "to check the import", why);
    }
    endpoint_answer_release(&answer);
    free(text);
    json_decref(body);
    return error;
}

enum error target_check_passes(struct target *target, const struct target_question *question,
                               struct reason *why)
{
    struct target_verdict verdict;
    enum error error = target_check(target, question, &verdict, why);

    return error == OK && verdict.refusal.text[0] != '\0'
               ? fail(why, ERROR_DENIED, "%s", verdict.refusal.text)
               : error;
}
