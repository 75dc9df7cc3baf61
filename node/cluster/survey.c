#include "node/cluster/survey.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "base/text/shell_word.h"
#include "store/catalog/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int SURVEY_MS = 3000;
/* A longer path would not leave room for the rest of the refusal. */
constexpr int SHOWN_DIRECTORY_MAX = 120;

void survey_address(struct member_call *call, const struct member_record *member)
{
    call->id = member->id;
    snprintf(call->name, sizeof call->name, BYTES_FMT, BYTES_ARG(member->name));
    snprintf(call->address, sizeof call->address, BYTES_FMT, BYTES_ARG(member->data_address));
}

void survey_ask(const char *directory, const char *cluster, struct bytes cas,
                struct member_call *members, size_t n)
{
    member_calls_run(&(struct member_request){.cluster = cluster,
                                              .cas = cas,
                                              .directory = directory,
                                              .path = SURVEY_PATH,
                                              .timeout_ms = SURVEY_MS},
                     members, n);
}

/* --- who has more ----------------------------------------------------------------------------- */

static uint64_t number_of(const struct member_call *member, const char *key)
{
    return (uint64_t)json_member_int(member->answer, key, 0);
}

struct log_end survey_log_end(const struct member_call *member)
{
    return (struct log_end){.term = number_of(member, "last_term"),
                            .index = number_of(member, "last_index")};
}

bool survey_is_newer(const struct log_end *other, const struct log_end *own, uint64_t before)
{
    /* Committed entries are the same everywhere, so their terms, which a member without its log may
     * not know, do not matter. */
    if (other->index <= own->committed || (before > 0 && own->committed >= before - 1)) {
        return false;
    }
    /* Only a later leader can have replaced entries that this log has. */
    if (before > 0 && own->index >= before - 1) {
        return other->term > own->term;
    }
    /* As in an election, the later term wins, and then the higher index. */
    return other->term != own->term ? other->term > own->term : other->index > own->index;
}

static bool has_damaged_log(const struct member_call *member)
{
    return json_is_true(json_object_get(member->answer, "has_damaged_log"));
}

static bool is_better(const struct member_call *member, const struct member_call *best)
{
    struct log_end end = survey_log_end(member), best_end = survey_log_end(best);

    return survey_is_newer(&end, &best_end, 0) ||
           (has_damaged_log(best) && !has_damaged_log(member) &&
            !survey_is_newer(&best_end, &end, 0));
}

const struct member_call *survey_find_newer(const struct member_call *members, size_t n,
                                            const struct log_end *own, uint64_t before)
{
    const struct member_call *newest = NULL;

    for (size_t i = 0; i < n; i++) {
        struct log_end state = survey_log_end(&members[i]);

        if (members[i].answer != NULL && (own == NULL || survey_is_newer(&state, own, before)) &&
            (newest == NULL || is_better(&members[i], newest))) {
            newest = &members[i];
        }
    }
    return newest;
}

const struct member_call *survey_find_newest(const struct member_call *members, size_t n)
{
    return survey_find_newer(members, n, NULL, 0);
}

const struct member_call *survey_find_newer_data(const struct member_call *members, size_t n,
                                                 const struct log_end *own, uint64_t own_change_ms)
{
    struct member_call latest[MEMBERS_MAX] = {};
    uint64_t latest_ms = own_change_ms;
    const struct member_call *found;

    PRE(n <= MEMBERS_MAX);
    for (size_t i = 0; i < n; i++) {
        uint64_t change_ms = number_of(&members[i], "client_change_ms");

        latest_ms = change_ms > latest_ms ? change_ms : latest_ms;
    }
    /* A member that tells no time may have any, so its log decides. */
    for (size_t i = 0; i < n; i++) {
        uint64_t change_ms = number_of(&members[i], "client_change_ms");

        if (change_ms == 0 || change_ms == latest_ms) {
            latest[i] = members[i];
        }
    }
    found = survey_find_newer(latest, n,
                              own_change_ms > 0 && own_change_ms < latest_ms ? NULL : own, 0);
    return found != NULL ? &members[found - latest] : NULL;
}

const struct member_call *survey_find_led(const struct member_call *members, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (json_is_true(json_object_get(members[i].answer, "hears_leader"))) {
            return &members[i];
        }
    }
    return NULL;
}

void survey_describe_newer(const struct member_call *newer, const char *own_name,
                           const struct log_end *own, uint64_t before, struct reason *out)
{
    const char *directory = json_member_string(newer->answer, "directory");
    struct log_end state = survey_log_end(newer);
    char option[40] = "";

    if (directory == NULL || strlen(SHELL_WORD(directory)) > SHOWN_DIRECTORY_MAX) {
        directory = "DIR";
    }
    if (before == 0 && !survey_is_newer(&state, own, 0)) {
        reason_set(out,
                   "%s has a later change by a client than %s. To keep it, stop that node, and run "
                   "`caisson cluster recover --data-dir %s` there",
                   newer->name, own_name, SHELL_WORD(directory));
        return;
    }
    if (before > 0) {
        snprintf(option, sizeof option, " --before %" PRIu64, before);
    }
    reason_set(out,
               "%s has newer changes than %s: its log ends with entry %" PRIu64 " of term %" PRIu64
               ", instead of entry %" PRIu64 " of term %" PRIu64 ". To keep them, stop that node, "
               "and run `caisson cluster recover --data-dir %s%s` there",
               newer->name, own_name, state.index, state.term, own->index, own->term,
               SHELL_WORD(directory), option);
}

enum error survey_refuse_newer(const struct reason *description, struct reason *why)
{
    return fail(why, ERROR_CONFLICT, "%.470s. To give them up, use --force", description->text);
}

/* --- who can restart -------------------------------------------------------------------------- */

static enum error check_space(const struct member_call *member, const struct member_call *founder,
                              struct reason *why)
{
    uint64_t own = number_of(member, "needed_bytes"), sent = number_of(founder, "needed_bytes");
    uint64_t needed = own > sent ? own : sent, available = number_of(member, "free_bytes");
    char needed_text[BYTE_SIZE_TEXT_MAX], available_text[BYTE_SIZE_TEXT_MAX];

    if (available >= needed) {
        return OK;
    }
    byte_size_format(needed, needed_text);
    byte_size_format(available, available_text);
    return fail(why, ERROR_CONFLICT,
                "%s needs %s of free disk space for a second copy of the metadata and a new log, "
                "but has %s: enlarge its disk, or remove files that are not the registry's",
                member->name, needed_text, available_text);
}

enum error survey_check_ready(const struct member_call *member, const struct member_call *founder,
                              struct reason *why)
{
    const char *obstacle = json_member_string(member->answer, "obstacle");
    uint64_t level = number_of(member, "level");

    if (obstacle != NULL) {
        return fail(why, ERROR_CONFLICT, "%s could not restart in the new cluster: %.400s",
                    member->name, obstacle);
    }
    /* The founder reads the old state from its disk after a restart. A clean stop keeps the
     * catalog. */
    if (member == founder && has_damaged_log(member)) {
        return fail(why, ERROR_CONFLICT,
                    "%s has the newest state, but files of its Raft log are lost or damaged: try "
                    "again in a minute. If this persists, stop that node, and run `caisson cluster "
                    "recover` there",
                    member->name);
    }
    if (level < number_of(founder, "cluster_level")) {
        return fail(why, ERROR_CONFLICT,
                    "the version of %s is too old for the data of %s, which is at feature level "
                    "%" PRIu64 ": upgrade that node",
                    member->name, founder->name, number_of(founder, "cluster_level"));
    }
    return check_space(member, founder, why);
}
