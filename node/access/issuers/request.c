#include "node/access/issuers/request.h"

#include "base/assert.h"
#include "base/json.h"
#include "node/core/secret_file.h"
#include "node/core/worker.h"

#include <stdio.h>

constexpr unsigned HEADERS_MAX = 4;

static void tried_cb(struct outbound_request *http, enum error error, const struct reason *why)
{
    struct issuer_request *request = container_of(http, struct issuer_request, http);
    enum errand_result result = errand_result_of(http, error, why);
    struct reason reason = *why;

    if (!outbound_header(http, "WWW-Authenticate", request->challenge, sizeof request->challenge)) {
        request->challenge[0] = '\0';
    }
    if (error == OK && result != ERRAND_ANSWERED) {
        outbound_status_explain(http, why, &reason);
    }
    request->error = error;
    errand_tried(&request->errand, result, &reason);
}

static enum error try_here(struct errand *errand, struct reason *)
{
    static const char *const wanted[] = {"WWW-Authenticate", NULL};
    struct issuer_request *request = container_of(errand, struct issuer_request, errand);
    const json_t *question = request->question;
    const char *headers[HEADERS_MAX + 1] = {NULL};

    for (size_t i = 0; i < HEADERS_MAX; i++) {
        headers[i] = json_string_value(json_array_get(json_object_get(question, "headers"), i));
    }
    outbound_send(
        errand->worker->outbound, &request->http,
        &(struct outbound_message){.url = json_member_string(question, "url"),
                                   .headers = headers,
                                   .body = errand->may_repeat ? NULL : &request->body_view,
                                   .ca = json_member_bytes(question, "ca"),
                                   .wanted = wanted,
                                   .answer_max = (size_t)json_member_int(question, "answer_max", 0),
                                   .timeout_ms = errand->attempt_ms},
        tried_cb);
    return OK;
}

static json_t *write_question(struct errand *errand)
{
    struct issuer_request *request = container_of(errand, struct issuer_request, errand);
    json_t *question = json_copy(request->question);

    if (!errand->may_repeat) {
        json_object_set_new(question, "body", errand_pack(request->body_view));
    }
    return question;
}

static void end(struct errand *errand, const json_t *answer, const struct reason *why)
{
    struct issuer_request *request = container_of(errand, struct issuer_request, errand);
    enum error error = request->error;
    struct buffer received;

    secret_release(&request->body);
    json_decref(request->question);
    buffer_init(&received, ERRAND_TEXT_MAX);
    if (errand->result != ERRAND_ANSWERED) {
        request->http.status = 0;
        error = error != OK ? error : ERROR_UNAVAILABLE;
    } else if (answer != NULL) {
        bool is_complete = json_is_true(json_object_get(answer, "is_complete"));

        error = is_complete && errand_unpack(answer, "body", &received) ? OK : ERROR_UNAVAILABLE;
        request->http.answer = received;
        request->http.status = (unsigned)json_member_int(answer, "status", 0);
        snprintf(request->challenge, sizeof request->challenge, BYTES_FMT,
                 BYTES_ARG(json_member_bytes(answer, "challenge")));
    }
    request->cb(&request->http, error, why);
    secret_release(&received);
}

/* The request owns its question and its body. */
static void start(struct issuer_request *request, bool is_post, outbound_cb cb)
{
    static const struct errand_kind kind = {ISSUER_ERRAND_PATH, try_here, write_question, end};
    struct reason why;

    request->cb = cb;
    request->error = ERROR_UNAVAILABLE;
    request->body_view = request->body.size > 0 ? buffer_view(&request->body) : BYTES_LITERAL("");
    request->errand.may_repeat = !is_post;
    request->errand.attempt_ms = (uint64_t)json_member_int(request->question, "timeout_ms", 1);
    CHECK(errand_start(&request->errand, &kind, &why) == OK);
}

void issuer_request_send(struct issuer_request *request, const struct outbound_message *message,
                         outbound_cb cb)
{
    json_t *headers = json_array();

    for (size_t i = 0; message->headers != NULL && message->headers[i] != NULL; i++) {
        PRE(i < HEADERS_MAX);
        json_array_append_new(headers, json_string(message->headers[i]));
    }
    request->question =
        json_pack("{s:o, s:o, s:o, s:I, s:I}", "url", json_of_text(bytes_of_string(message->url)),
                  "headers", headers, "ca", json_of_text_or_null(message->ca), "answer_max",
                  (json_int_t)message->answer_max, "timeout_ms", (json_int_t)message->timeout_ms);
    buffer_init(&request->body, ERRAND_TEXT_MAX);
    if (message->body != NULL) {
        buffer_append(&request->body, *message->body);
    }
    start(request, message->body != NULL, cb);
}

enum error issuer_request_serve(struct issuer_request *request, json_t *question, outbound_cb cb,
                                struct reason *why)
{
    buffer_init(&request->body, ERRAND_TEXT_MAX);
    if (json_member_string(question, "url") == NULL ||
        !errand_unpack(question, "body", &request->body)) {
        buffer_release(&request->body);
        return fail(why, ERROR_INVALID, "this is not a request to an issuer");
    }
    request->question = json_incref(question);
    request->errand.is_local = true;
    start(request, json_object_get(question, "body") != NULL, cb);
    return OK;
}

json_t *issuer_request_answer(const struct issuer_request *request, enum error error,
                              const struct reason *why)
{
    json_t *answer = errand_answer(request->errand.result, why);

    json_object_set_new(answer, "status", json_integer(request->http.status));
    json_object_set_new(answer, "is_complete", json_boolean(error == OK));
    if (error == OK) {
        json_object_set_new(answer, "body", errand_pack(buffer_view(&request->http.answer)));
        json_object_set_new(answer, "challenge", json_of_text(bytes_of_string(request->challenge)));
    }
    return answer;
}
