#include "promotion/approval_advice.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/remedy.h"
#include "store/catalog/access/groups.h"

#include <string.h>

#define NAMES_SHOWN 8

/* Returns NAME for "group:NAME", and NULL for the name of a user. */
static const char *group_of(const json_t *entry)
{
    const char *text = json_string_value(entry);
    size_t size = strlen(SUBJECT_GROUP);

    return strncmp(text, SUBJECT_GROUP, size) == 0 ? text + size : NULL;
}

/* "alice, bob or a member of group sre" */
static void write_names(const struct approvers *approvers, struct buffer *out)
{
    size_t n = json_array_size(approvers->names), shown = n < NAMES_SHOWN ? n : NAMES_SHOWN;
    bool has_more = shown < n || approvers->has_others;

    for (size_t i = 0; i < shown; i++) {
        const json_t *name = json_array_get(approvers->names, i);
        const char *group = group_of(name), *joint = i + 1 == shown && !has_more ? " or " : ", ";

        buffer_print(out, "%s%s%s", i > 0 ? joint : "", group != NULL ? "a member of group " : "",
                     group != NULL ? group : json_string_value(name));
    }
    if (has_more) {
        buffer_append_string(out, " or another approver");
    }
}

static void write_request(const struct promotion *promotion, const struct approvers *approvers,
                          struct buffer *out)
{
    bool is_dry_run = promotion->id.size == 0;

    buffer_append_string(out, is_dry_run ? "request the promotion, and ask " : "ask ");
    write_names(approvers, out);
    buffer_append_string(out, is_dry_run ? " to approve it" : " to run: caisson approve ");
    buffer_append(out, promotion->id);
}

static void write_shortage(const struct gate_input *input, const struct approvers *approvers,
                           struct buffer *out)
{
    const json_t *users = approvers->short_rule->users;
    const char *group = NULL;

    for (size_t i = 0; i < json_array_size(users) && group == NULL; i++) {
        group = group_of(json_array_get(users, i));
    }
    buffer_print(out, "%s can approve this promotion. ",
                 json_array_size(approvers->names) > 0 || approvers->has_others ? "too few people"
                                                                                : "nobody");
    if (approvers->needs_requester) {
        buffer_print(out,
                     "Let another user request it, so that " BYTES_FMT " can approve it. Or ask",
                     BYTES_ARG(input->promotion->requester));
    } else {
        buffer_append_string(out, "Ask");
    }
    buffer_print(out, " an administrator to give another user the approve permission for stage %s",
                 input->stage->name);
    if (group != NULL) {
        buffer_print(out, ", and to run: caisson group update %s --add-member USER", group);
    } else if (users != NULL) {
        buffer_append_string(out, ", and to list that user as an approver in the pipeline");
    }
}

static void replace_fix(struct bytes fix, json_t *gate, json_t *document)
{
    struct bytes old = json_member_bytes(gate, "fix");
    struct bytes summary = json_member_bytes(document, "summary");
    json_t *quoted = json_sprintf("gate %s: " BYTES_FMT "; " BYTES_FMT,
                                  json_member_string(gate, "id"),
                                  BYTES_ARG(json_member_bytes(gate, "detail")), BYTES_ARG(old));

    if (json_equal(quoted, json_object_get(document, "summary"))) {
        json_object_set_new(
            document, "summary",
            json_sprintf(BYTES_FMT BYTES_FMT,
                         BYTES_ARG(bytes_slice(summary, 0, summary.size - old.size)),
                         BYTES_ARG(fix)));
    }
    json_decref(quoted);
    json_object_set_new(gate, "fix", json_of_text(fix));
}

void approval_advice_add(const struct gate_input *input, bool shows_members, json_t *gate,
                         json_t *document)
{
    struct approvers approvers;
    struct buffer fix;

    approvals_find_approvers(input, shows_members, &approvers);
    buffer_init(&fix, REMEDY_SIZE);
    if (json_array_size(approvers.names) > 0) {
        json_object_set(gate, "people", approvers.names);
    }
    if (approvers.short_rule != NULL) {
        json_object_set_new(gate, "lacks_people", json_true());
        write_shortage(input, &approvers, &fix);
    } else if (json_array_size(approvers.names) > 0) {
        write_request(input->promotion, &approvers, &fix);
    }
    if (fix.size > 0) { /* Otherwise, the gate's own advice says all that is known. */
        replace_fix(buffer_view(&fix), gate, document);
    }
    buffer_release(&fix);
    json_decref(approvers.names);
}
