#include "promotion/gates/checklist.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "base/text/wildcard.h"
#include "promotion/gates/failures.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "store/catalog/level.h"

#include <stdio.h>

/* "checklist": questions that the requester of a promotion answers with the request ("answers":
 * {"ticket": "CHG-1042"}). Approvals are given to a plan with these answers. */

constexpr int QUESTIONS_MAX = 32;
constexpr unsigned TEXT_MAX = 200;

struct question {
    const char *id, *text;
    const char *answer; /* A pattern; NULL: any text that is not blank. */
};

struct checklist_settings {
    struct question questions[QUESTIONS_MAX];
    size_t n;
};

static enum error parse_question(const json_t *object, const char *place, struct question *out,
                                 struct reason *why)
{
    static const char *const allowed[] = {"id", "text", "answer", NULL};
    enum error error = document_check_members(object, place, allowed, NULL, why);

    if (error == OK) {
        error = document_string(object, place, "id", &out->id, why);
    }
    if (error == OK) {
        error = document_string(object, place, "text", &out->text, why);
    }
    if (error == OK) {
        error = document_string(object, place, "answer", &out->answer, why);
    }
    if (error != OK) {
        return error;
    }
    if (out->id == NULL || !pipeline_name_is_valid(bytes_of_string(out->id)) ||
        (out->text != NULL && strlen(out->text) > TEXT_MAX)) {
        return fail(why, ERROR_INVALID,
                    "%s needs an id of " PIPELINE_NAME_CHARACTERS
                    ", and may have a text of at most %u bytes",
                    place, TEXT_MAX);
    }
    if (out->answer != NULL && !pattern_is_valid(out->answer)) {
        return fail(
            why, ERROR_INVALID,
            "%s: answer must be a pattern such as \"CHG-#\", where # is a run of digits and "
            "* any text",
            place);
    }
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct checklist_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *list = json_object_get(document->object, "questions");
    enum error error = OK;
    char place[300];
    size_t i;

    if (!json_is_array(list) || json_array_size(list) == 0 ||
        json_array_size(list) > QUESTIONS_MAX) {
        return fail(why, ERROR_INVALID,
                    "%s: questions must be a list of 1 to %d, such as [{\"id\": \"ticket\", "
                    "\"answer\": \"CHG-#\"}]",
                    document->place, QUESTIONS_MAX);
    }
    for (; settings->n < json_array_size(list) && error == OK; settings->n++) {
        struct question *question = &settings->questions[settings->n];

        snprintf(place, sizeof place, "%s, question %zu", document->place, settings->n + 1);
        error = parse_question(json_array_get(list, settings->n), place, question, why);
        for (i = 0; error == OK && i < settings->n; i++) {
            if (strcmp(settings->questions[i].id, question->id) == 0) {
                error = fail(why, ERROR_INVALID, "%s has the id of another one", place);
            }
        }
    }
    return error;
}

static void refuse(const struct question *question, const char *answer, struct gate_outcome *out)
{
    gate_fail(
        out, answer == NULL ? "ANSWER_MISSING" : "ANSWER_DENIED",
        MESSAGE(answer == NULL ? SAY_ANSWER_MISSING : SAY_ANSWER_DENIED, question->id,
                question->text != NULL ? MESSAGE(SAY_QUOTE, question->text)
                                       : MESSAGE(SAY_NO_QUESTION),
                answer),
        MESSAGE(FIX_ANSWER, question->id, question->answer != NULL ? question->answer : "..."));
}

/* From LEVEL_12 on, spaces are no answer. Unset variables leave them in `--answer "why=$A $B"`. */
static bool is_blank(struct catalog_txn *txn, const char *answer)
{
    return answer[catalog_level(txn) >= LEVEL_12 ? strspn(answer, " \t\r\n") : 0] == '\0';
}

static void list_failures(const struct gate_input *input, const struct failure_visitor *visitor)
{
    const struct checklist_settings *settings = input->gate->settings;
    json_t *answers = NULL;

    if (input->promotion->answers.size == 0 ||
        json_parse(input->promotion->answers, ANSWERS_MAX, &answers, NULL) != OK) {
        answers = NULL;
    }
    for (size_t i = 0; i < settings->n; i++) {
        const struct question *one = &settings->questions[i];
        const char *answer = json_string_value(json_object_get(answers, one->id));
        struct gate_outcome failure = {};

        if (answer == NULL || is_blank(input->txn, answer) ||
            (one->answer != NULL && !pattern_match(one->answer, bytes_of_string(answer)))) {
            refuse(one, answer, &failure);
            visitor->visit(visitor->data, &failure);
        }
    }
    json_decref(answers);
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    gate_say(out, MESSAGE(SAY_ANSWERED));
    list_failures(input, &(struct failure_visitor){failures_keep_first, out});
}

void checklist_list_questions(const struct gate *gate, json_t *list)
{
    const struct checklist_settings *settings = gate->settings;

    for (size_t i = 0; i < gate->n_parts; i++) {
        checklist_list_questions(&gate->parts[i], list);
    }
    for (size_t i = 0; gate->kind == &gate_kind_checklist && i < settings->n; i++) {
        json_array_append_new(list, json_pack("{s:s, s:s*}", "id", settings->questions[i].id,
                                              "text", settings->questions[i].text));
    }
}

static const char *const members[] = {"questions", NULL};

const struct gate_kind gate_kind_checklist = {.name = "checklist",
                                              .members = members,
                                              .is_about_newness = true,
                                              .judges_withdrawals = true,
                                              .parse = parse,
                                              .decide = decide,
                                              .list_failures = list_failures};
