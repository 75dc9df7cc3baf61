#include "cli/member_check.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/client.h"
#include "cli/own_keys.h"
#include "node/access/robot_key.h"
#include "node/cluster/member_proof.h"
#include "node/core/peers/blocking.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

constexpr int REQUEST_MS = 3000;
constexpr int ANSWER_MAX = 4096;

/* Returns the status; 0: no answer began. body: NULL if it is not wanted. */
static long get(struct blocking *http, const struct member_question *question, const char *path,
                json_t **body)
{
    int size = (int)strlen(question->url) - (question->url[strlen(question->url) - 1] == '/');
    const struct blocking_request request = {.url = CLI_PATH("%.*s%s", size, question->url, path),
                                             .agent = BLOCKING_AGENT,
                                             .ca_file = question->ca_file,
                                             .has_alternative = question->wants_ready,
                                             .connect_ms = REQUEST_MS,
                                             .timeout_ms = REQUEST_MS};
    struct buffer text;

    buffer_init(&text, ANSWER_MAX);
    blocking_begin(http, &request);
    if (blocking_run(http, &text) && body != NULL &&
        json_parse(buffer_view(&text), ANSWER_MAX, body, NULL) != OK) {
        *body = NULL;
    }
    buffer_release(&text);
    return http->status;
}

static enum member_state state_of(long status)
{
    return status == 0 ? MEMBER_SILENT : status >= 500 ? MEMBER_NOT_READY : MEMBER_UNPROVEN;
}

static enum member_state ask_proof(struct blocking *http, const struct member_question *question,
                                   json_t **facts)
{
    char key[2 * MEMBER_PROOF_KEY_SIZE + 1], nonce[2 * MEMBER_PROOF_NONCE_SIZE + 1];
    char *host = own_key_host(question->url);
    enum member_state state;
    json_t *answer = NULL;
    uint8_t sha256[32];

    robot_key_hash(bytes_of_string(question->password), sha256);
    hex_format(bytes_of(sha256, MEMBER_PROOF_KEY_SIZE), key);
    random_hex(nonce, MEMBER_PROOF_NONCE_SIZE);
    state = state_of(
        get(http, question, CLI_PATH(MEMBER_PROOF_PATH "?key=%s&nonce=%s", key, nonce), &answer));
    if (member_proof_is_right(answer, bytes_of(sha256, sizeof sha256), bytes_of_string(nonce))) {
        const char *cluster = json_member_string(answer, "cluster");

        if (cluster != NULL && question->cluster != NULL &&
            strcmp(cluster, question->cluster) != 0) {
            state = MEMBER_FOREIGN;
        } else {
            *facts = json_pack("{s:O, s:s*}", "members", json_object_get(answer, "members"),
                               "cluster", cluster);
            state = strcasecmp(json_member_string(answer, "address"), host) == 0 ? MEMBER_PROVEN
                                                                                 : state;
        }
    }
    memory_wipe(sha256, sizeof sha256);
    json_decref(answer);
    free(host);
    return state;
}

enum member_state cli_member_check(const struct member_question *question, json_t **facts)
{
    struct blocking *http = blocking_new_sharing();
    enum member_state state = MEMBER_UNPROVEN;

    *facts = NULL;
    if (question->wants_ready) {
        state = state_of(get(http, question, "/readyz", NULL));
    }
    /* Part of the hash of an ordinary password would help to guess it. */
    if (state == MEMBER_UNPROVEN && robot_key_is_one(bytes_of_string(question->password))) {
        state = ask_proof(http, question, facts);
        state = state == MEMBER_SILENT && question->wants_ready ? MEMBER_SLOW : state;
    }
    blocking_free(http);
    return state;
}
