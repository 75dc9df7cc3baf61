/* The decision of `caisson cluster prepare`: the rows of its table, and what holds in every case.
 */

#include "cli/prepare/decision.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

/* A case in short. Ids are the letters 'a' and 'b', and '-' is none.
 *   volume   '-' empty, id: a node, 'd' damaged, 'c' in a recovery, 's' in a restore; a new node
 *            of cluster b: 'F' founded, 'R' in the place of a
 *   secret   '-' missing, id, '?' unknown, 'u' unused; 'k' without keys, 'j' only with the id a
 *   peers    '-' empty, '?' silent, id: a member; in upper case if it does not know the secret
 *   options  '0' first, 'f' --found, id: --cluster-id; --recover-of a with 'r' this node, 'o'
 *            another or 'n' none; 'k' --backup */
struct sketch {
    char volume, secret;
    const char *peers, *options;
};

static const char *id_of(char letter)
{
    return letter == 'a' || letter == 'A' ? A : letter == 'b' || letter == 'B' ? B : "";
}

static bool has(const char *letters, char letter)
{
    return strchr(letters, letter) != NULL;
}

static enum volume_state volume_of(char letter)
{
    return has("ab", letter)   ? VOLUME_NODE
           : has("FR", letter) ? VOLUME_NEW_NODE
           : letter == 'd'     ? VOLUME_DAMAGED
           : letter == 'c'     ? VOLUME_RECOVERING
           : letter == 's'     ? VOLUME_RESTORING
                               : VOLUME_EMPTY;
}

static void decide(const struct sketch *sketch, struct prepare_decision *out)
{
    static const char addresses[][80] = {"peer-1:5200", "peer-2:5200"};
    static struct discovered peers[2];
    const char *options = sketch->options;
    const struct prepare_facts facts = {
        .name = "me",
        .is_first = has(options, '0'),
        .may_found = has(options, 'f'),
        .cluster_id = has(options, 'a')   ? A
                      : has(options, 'b') ? B
                                          : "",
        .recover_of = strpbrk(options, "ron") != NULL ? A : "",
        .recover_node = has(options, 'r')   ? "me"
                        : has(options, 'o') ? "peer-1"
                                            : "",
        .has_backup = has(options, 'k'),
        .volume = volume_of(sketch->volume),
        .volume_cluster = has("FR", sketch->volume) ? B : id_of(sketch->volume),
        .replaces = sketch->volume == 'R' ? A : "",
        .secret = sketch->secret == '-'   ? SECRET_MISSING
                  : sketch->secret == '?' ? SECRET_UNKNOWN
                  : sketch->secret == 'u' ? SECRET_UNUSED
                                          : SECRET_PRESENT,
        .secret_name = sketch->secret == 'u' ? "" : "the-identity",
        .secret_cluster = sketch->secret == 'j' ? A : id_of(sketch->secret),
        .has_join_secret = has("abu", sketch->secret),
        .peers = peers,
        .addresses = addresses,
        .n_peers = strlen(sketch->peers),
    };

    for (size_t i = 0; i < facts.n_peers; i++) {
        char letter = sketch->peers[i];

        peers[i] = (struct discovered){
            .state = letter == '-'   ? PEER_EMPTY
                     : letter == '?' ? PEER_SILENT
                                     : PEER_MEMBER,
            .is_proven = has("ab", letter) && facts.has_join_secret,
        };
        snprintf(peers[i].name, sizeof peers[i].name, "peer-%zu", i + 1);
        snprintf(peers[i].cluster, sizeof peers[i].cluster, "%s", id_of(letter));
    }
    prepare_decide(&facts, out);
}

static void expect(bool holds, const struct sketch *sketch, const struct prepare_decision *decision)
{
    if (!holds) {
        fail_msg("volume %c, secret %c, peers '%s', options '%s': %s", sketch->volume,
                 sketch->secret, sketch->peers, sketch->options, decision->text);
    }
}

static const struct {
    struct sketch sketch;
    enum prepare_action action;
    const char *says;
} rows[] = {
    /* A volume with a node. */
    {{'a', 'a', "??", ""}, PREPARE_START, A},
    {{'a', '?', "??", "a"}, PREPARE_START, A},
    {{'a', 'u', "--", "0f"}, PREPARE_START, A},
    {{'d', '-', "--", "0"}, PREPARE_START, "damaged"},
    {{'a', '-', "?-", ""}, PREPARE_WRITE_SECRET, A},
    {{'a', 'k', "aa", ""}, PREPARE_WRITE_SECRET, A},
    {{'a', 'j', "aa", ""}, PREPARE_WRITE_SECRET, A},
    {{'a', '-', "?b", ""}, PREPARE_WAIT, A ", but peer-2 runs in cluster " B},
    {{'a', '-', "?b", "a"}, PREPARE_WRITE_SECRET, A},
    {{'a', 'b', "bb", ""}, PREPARE_STOP, A ", but the secret the-identity names cluster " B},
    {{'a', '?', "??", "b"}, PREPARE_STOP, A ", but cluster.id is " B},
    /* An empty volume, where a cluster exists. */
    {{'-', 'a', "?a", "0"}, PREPARE_JOIN, A},
    {{'-', 'b', "ab", ""}, PREPARE_JOIN, B},
    {{'-', 'b', "a?", ""}, PREPARE_WAIT, "a node of cluster " B},
    {{'-', 'a', "A?", ""}, PREPARE_WAIT, "peer-1 runs in cluster " A ", but does not know"},
    {{'-', 'a', "--", "0"}, PREPARE_WAIT, "reattach the old volumes"},
    {{'-', 'a', "", "0"}, PREPARE_WAIT, "delete the secret the-identity"},
    {{'-', '-', "--", "0a"}, PREPARE_WAIT, "unset cluster.id"},
    {{'-', 'a', "aa", "b"}, PREPARE_STOP, A ", but cluster.id is " B},
    {{'-', 'k', "--", "0"}, PREPARE_WAIT, "no valid key cluster-id"},
    {{'-', 'j', "aa", ""}, PREPARE_WAIT, "no valid key join-secret"},
    {{'-', '?', "--", "0"}, PREPARE_WAIT, "waiting for Kubernetes"},
    /* Founding. */
    {{'-', '-', "--", "0"}, PREPARE_FOUND, ""},
    {{'-', '-', "", "0"}, PREPARE_FOUND, ""},
    {{'-', '-', "--", ""}, PREPARE_WAIT, "the first node"},
    {{'-', '-', "-?", "0"}, PREPARE_WAIT, "peer-2:5200"},
    {{'-', '-', "-a", "0"}, PREPARE_WAIT, "delete the pod peer-2"},
    {{'F', '-', "--", "0"}, PREPARE_WRITE_SECRET, B},
    {{'F', '-', "a-", "0"}, PREPARE_WAIT, A},
    {{'F', '?', "--", "0"}, PREPARE_WAIT, "waiting for Kubernetes"},
    {{'F', 'a', "--", "0"}, PREPARE_STOP, A},
    {{'F', 'b', "??", "0"}, PREPARE_START, B},
    /* Without the API server. */
    {{'-', 'u', "--", "0f"}, PREPARE_FOUND, ""},
    {{'-', 'u', "--", "0"}, PREPARE_WAIT, "cluster.found"},
    {{'-', 'u', "--", "0"}, PREPARE_WAIT, "only after you delete it"},
    {{'-', 'u', "--", "0fa"}, PREPARE_WAIT, "reattach the old volumes"},
    {{'-', 'u', "-a", "0f"}, PREPARE_JOIN, A},
    {{'-', 'u', "ab", ""}, PREPARE_WAIT, "two clusters"},
    {{'-', 'u', "ab", "oa"}, PREPARE_JOIN, B},
    {{'a', 'u', "?-", "ra"}, PREPARE_RECOVER, A},
    {{'R', 'u', "?-", "ra"}, PREPARE_START, B},
    /* Recovery. */
    {{'a', 'a', "?-", "n"}, PREPARE_COMPARE, "Set recovery.node"},
    {{'a', 'a', "?-", "ra"}, PREPARE_RECOVER, A},
    {{'a', 'a', "a-", "r"}, PREPARE_WAIT, "delete the pod peer-1"},
    {{'a', '?', "--", "r"}, PREPARE_WAIT, "waiting for Kubernetes"},
    {{'a', '?', "--", "o"}, PREPARE_STOP, "recovery.of replaces"},
    {{'a', 'b', "??", "r"}, PREPARE_STOP, B},
    {{'-', 'a', "a-", "o"}, PREPARE_WAIT, "waiting for peer-1"},
    {{'-', 'a', "--", "r"}, PREPARE_WAIT, "nothing can be recovered"},
    {{'c', '?', "??", ""}, PREPARE_RECOVER, "interrupted"},
    {{'R', 'a', "?-", "ra"}, PREPARE_WRITE_SECRET, B},
    {{'R', 'a', "?-", ""}, PREPARE_STOP, A},
    {{'b', 'b', "--", "ra"}, PREPARE_START, B},
    {{'-', 'b', "ab", "rka"}, PREPARE_JOIN, B},
    /* Restore. */
    {{'-', 'a', "?-", "rk"}, PREPARE_RESTORE, A},
    {{'-', '-', "--", "rka"}, PREPARE_RESTORE, A},
    {{'-', '-', "?-", "rk"}, PREPARE_WAIT, "peer-1:5200"},
    {{'-', '-', "b-", "rk"}, PREPARE_WAIT, "waiting for the secret"},
    {{'-', 'b', "--", "rk"}, PREPARE_WAIT, "reattach the old volumes"},
    {{'a', 'a', "--", "rk"}, PREPARE_STOP, "needs an empty volume"},
    {{'s', 'a', "--", "rk"}, PREPARE_RESTORE, A},
    {{'s', 'a', "aa", ""}, PREPARE_STOP, "an incomplete restore"},
};

static void test_prepare_decide__follows_the_table(void **)
{
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct prepare_decision decision;

        decide(&rows[i].sketch, &decision);
        expect(decision.action == rows[i].action && strstr(decision.text, rows[i].says) != NULL,
               &rows[i].sketch, &decision);
    }
}

static bool is_allowed(const struct sketch *sketch, const struct prepare_decision *decision)
{
    const char *options = sketch->options;
    bool are_empty = strspn(sketch->peers, "-") == strlen(sketch->peers);
    bool none_runs = strspn(sketch->peers, "-?") == strlen(sketch->peers);
    bool may_replace = has(options, 'r') && !has("b?", sketch->secret) && none_runs;

    switch (decision->action) {
    case PREPARE_FOUND:
        return sketch->volume == '-' && are_empty && has(options, '0') &&
               strpbrk(options, "abron") == NULL &&
               (sketch->secret == '-' || (sketch->secret == 'u' && has(options, 'f')));
    case PREPARE_RESTORE:
        return has("-s", sketch->volume) && may_replace && has(options, 'k') &&
               (are_empty || has("aj", sketch->secret));
    case PREPARE_RECOVER:
        return sketch->volume == 'c' || (sketch->volume == 'a' && may_replace);
    case PREPARE_JOIN:
        return sketch->volume == '-' && has(sketch->peers, decision->cluster[0]) &&
               (sketch->secret == 'u' || sketch->secret == decision->cluster[0]) &&
               (decision->cluster[0] == 'b' || strpbrk(options, "ron") == NULL);
    case PREPARE_WRITE_SECRET: /* Only a recovery or a restore changes the id in it. */
        return has("-k", sketch->secret) || (sketch->secret == 'j' && sketch->volume == 'a') ||
               (sketch->volume == 'R' && may_replace);
    case PREPARE_START:
        return has("abdFR", sketch->volume) &&
               (!has("FR", sketch->volume) || has("ub", sketch->secret));
    default:
        return true;
    }
}

static void check_with_any_peers(struct sketch sketch)
{
    static const char kinds[] = "-?abAB";
    struct prepare_decision alone, decision;
    bool is_final;

    sketch.peers = "";
    decide(&sketch, &alone);
    expect(is_allowed(&sketch, &alone), &sketch, &alone);
    is_final = alone.action == PREPARE_START || alone.action == PREPARE_STOP;
    for (size_t i = 0; i < strlen(kinds) * strlen(kinds); i++) {
        const char peers[] = {kinds[i / strlen(kinds)], kinds[i % strlen(kinds)], '\0'};

        sketch.peers = peers;
        decide(&sketch, &decision);
        expect(is_allowed(&sketch, &decision), &sketch, &decision);
        expect(!is_final || decision.action == alone.action, &sketch, &decision);
    }
}

static void test_prepare_decide__never_makes_a_second_cluster_or_takes_a_volume(void **)
{
    static const char *const roles[] = {"", "0", "0f", "f"}, *const pins[] = {"", "a", "b"};
    static const char *const recoveries[] = {"", "n", "r", "o", "rk", "ok"};

    for (size_t i = 0; i < COUNT(roles) * COUNT(pins) * COUNT(recoveries); i++) {
        char options[8];

        snprintf(options, sizeof options, "%s%s%s", roles[i % COUNT(roles)],
                 pins[i / COUNT(roles) % COUNT(pins)], recoveries[i / COUNT(roles) / COUNT(pins)]);
        for (const char *volume = "-abdcsFR"; *volume != '\0'; volume++) {
            for (const char *secret = "-ab?ukj"; *secret != '\0'; secret++) {
                check_with_any_peers((struct sketch){*volume, *secret, "", options});
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_prepare_decide__follows_the_table),
        cmocka_unit_test(test_prepare_decide__never_makes_a_second_cluster_or_takes_a_volume),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
