#include "node/remotes/troubles.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/peers.h"
#include "node/remotes/answer.h"

#include <stdio.h>
#include <string.h>

constexpr size_t NAMES_MAX = (size_t)MEMBERS_MAX * (sizeof(struct peer_name) + 2) + 16;
constexpr unsigned CAUSE_MIN = 80; /* So much of a cause is kept, however many names follow. */

void troubles_add(struct troubles *troubles, uint64_t member, struct remote_answer *answer_taken)
{
    PRE(troubles->n < MEMBERS_MAX);
    troubles->members[troubles->n] = member;
    troubles->answers[troubles->n++] = answer_taken;
}

void troubles_release(struct troubles *troubles)
{
    for (; troubles->n > 0; troubles->n--) {
        remote_answer_release(troubles->answers[troubles->n - 1]);
    }
}

/* A refused login says more about the upstream than a member that did not reach it. */
static struct remote_answer *best_answer(const struct troubles *troubles)
{
    static const enum error preferred[] = {OK, ERROR_UNAUTHORIZED};

    for (size_t k = 0; k < sizeof preferred / sizeof preferred[0]; k++) {
        for (size_t i = 0; i < troubles->n; i++) {
            if (troubles->answers[i]->error == preferred[k]) {
                return troubles->answers[i];
            }
        }
    }
    return troubles->answers[0];
}

/* The index of the first answer with the same cause. */
static size_t first_alike(const struct troubles *troubles, size_t at)
{
    size_t i = 0;

    while (strcmp(troubles->answers[i]->why.text, troubles->answers[at]->why.text) != 0) {
        i++;
    }
    return i;
}

/* Append "CAUSE (on node-1, node-2)", with the cause shortened so that both take about room bytes.
 * first: the members are those with the cause of this answer; SIZE_MAX: all. */
static void append_cause(const struct troubles *troubles, struct peers *peers, size_t first,
                         const char *cause, size_t room, struct buffer *out)
{
    struct buffer names;

    buffer_init(&names, NAMES_MAX);
    for (size_t i = 0; i < troubles->n; i++) {
        if (first == SIZE_MAX || first_alike(troubles, i) == first) {
            struct peer_name name = peers_name(peers, troubles->members[i]);

            buffer_print(&names, "%s%s", names.size == 0 ? " (on " : ", ", name.text);
        }
    }
    buffer_append_byte(&names, ')');
    room = room > names.size + CAUSE_MIN ? room - names.size : CAUSE_MIN;
    buffer_print(out, "%.*s%s", (int)room, cause, buffer_string(&names));
    buffer_release(&names);
}

static void append_causes(const struct troubles *troubles, struct peers *peers, struct buffer *out)
{
    size_t firsts[MEMBERS_MAX], n = 0;

    for (size_t i = 0; i < troubles->n; i++) {
        if (first_alike(troubles, i) == i) {
            firsts[n++] = i;
        }
    }
    for (size_t i = 0; i < n; i++) {
        const struct reason *why = &troubles->answers[firsts[i]]->why;

        buffer_append_string(out, i > 0 ? "; " : "");
        append_cause(troubles, peers, firsts[i], why->text, sizeof why->text / n - 3, out);
    }
}

struct remote_answer *troubles_answer(const struct troubles *troubles, struct peers *peers)
{
    struct remote_answer *answer;
    uint64_t members[PEERS_MAX];
    struct reason warning;
    struct buffer text;

    PRE(troubles->n > 0);
    answer = best_answer(troubles);
    remote_answer_hold(answer);
    if (peers_members(peers, members) <= 1) {
        return answer;
    }
    buffer_init(&text, MEMBERS_MAX * (NAMES_MAX + sizeof warning.text));
    if (answer->error == OK) {
        remote_warning_read(answer->warning, &warning);
        append_cause(troubles, peers, SIZE_MAX, warning.text, REMOTE_WARNING_MAX - 10, &text);
        remote_answer_warn(answer, "%s", buffer_string(&text));
    } else {
        append_causes(troubles, peers, &text);
        snprintf(answer->why.text, sizeof answer->why.text, "%s", buffer_string(&text));
    }
    buffer_release(&text);
    return answer;
}
