#include "node/remotes/upstream/refusals.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/hop.h"
#include "node/http/error_reason.h"
#include "node/remotes/upstream/answers.h"
#include "node/remotes/upstream/challenge.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/presets.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/transfer.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/content/attachment_tag.h"

#include <stdio.h>

/* The most logins for one request, if each challenge asks for another scope. */
constexpr unsigned LOGINS_MAX = 3;

/* --- not there, or refused -------------------------------------------------------------------- */

static void end_hidden(struct upstream_transfer *transfer)
{
    struct reason why;

    reason_set(&why, "%s has no such repository, or hides it from %s",
               registry_who(transfer->registry),
               transfer->is_own ? registry_login_name(transfer->registry) : "anonymous clients");
    transfer_end_hidden(transfer, &why);
}

/* End with the refusal in transfer->why. */
static void end_refused(struct upstream_transfer *transfer)
{
    const struct reason why = transfer->why;

    transfer->is_well = registry_refuses_one(transfer->registry, transfer->repository);
    transfer_end(transfer, ERROR_UNAUTHORIZED, 0, &why);
}

static void ask_proof(struct upstream_transfer *transfer, enum transfer_proof proof)
{
    transfer->proof = proof;
    transfer_restart(transfer);
    transfer_go_on(transfer);
}

void refusal_judge_proof(struct upstream_transfer *transfer)
{
    unsigned status = hop_status(transfer->hop);

    if (transfer->proof == PROOF_WITHOUT_LOGIN && status == 401) {
        ask_proof(transfer, PROOF_WITH_LOGIN);
    } else if (transfer->proof == PROOF_WITH_LOGIN && status == 200) {
        end_hidden(transfer);
    } else {
        end_refused(transfer);
    }
}

/* Can the refusal be the registry's way to say that the repository does not exist? */
static bool may_hide(const struct upstream_transfer *transfer, const struct challenge *challenge)
{
    return hop_status(transfer->hop) == 401 && login_is_for_repository(transfer->repository) &&
           !transfer->is_api && transfer->serial != 0 && !transfer_has_progress(transfer) &&
           challenge->error != CHALLENGE_INVALID_TOKEN && !challenge_wants_more(challenge);
}

static void judge_own(struct upstream_transfer *transfer, const struct challenge *challenge)
{
    struct registry *registry = transfer->registry;
    /* Harbor asks for Basic if the project exists, and for nothing if it does not. */
    bool wants_password = challenge->has_basic && !challenge->has_bearer;
    const char *refuses = registry->upstream->command != NULL ? "refuses the login"
                                                              : "refuses the remote's login";
    char what[64];

    if (!login_is_for_repository(transfer->repository) ||
        (!transfer->is_bearer && (wants_password || hop_status(transfer->hop) == 403))) {
        answer_refuse(transfer, ERROR_UNAUTHORIZED, refuses);
        return;
    }
    snprintf(what, sizeof what, "%s for this repository", refuses);
    answer_explain(transfer, what, &transfer->why);
    if (wants_password || registry->preset->admits_unknown || !may_hide(transfer, challenge)) {
        end_refused(transfer);
    } else if (transfer->is_bearer && challenge->error == CHALLENGE_INSUFFICIENT_SCOPE) {
        end_hidden(transfer); /* Docker Hub, GitLab: the token is good, and so was the password. */
    } else {
        ask_proof(transfer, PROOF_WITHOUT_LOGIN); /* Harbor gives tokens for wrong passwords. */
    }
}

/* --- all refusals ----------------------------------------------------------------------------- */

/* Some registries answer 403 for a tag that does not exist. That cannot count as "no attachment",
 * because the tag may also hold a failed scan or check, and a gate would then pass without it. */
static bool refuses_attachment_tag(const struct upstream_transfer *transfer)
{
    return hop_status(transfer->hop) == 403 &&
           (transfer->is_fallback ||
            ((transfer->kind == UPSTREAM_TAG || transfer->kind == UPSTREAM_MANIFEST) &&
             attachment_tag_is(bytes_of_string(transfer->reference))));
}

/* The registry refuses the best login that we have. */
static void judge_last(struct upstream_transfer *transfer, const struct challenge *challenge)
{
    struct registry *registry = transfer->registry;
    struct reason why;

    if (hop_status(transfer->hop) == 403 && transfer_is_head(transfer)) {
        transfer_ask_by_get(transfer);
    } else if (refuses_attachment_tag(transfer)) {
        answer_explain(transfer, "refuses a signature tag", &why);
        reason_set(&transfer->why,
                   "%.300s. The image's signatures are therefore unknown. The registry must allow "
                   "the tags sha256-*, and answer 404 for those that do not exist",
                   why.text);
        end_refused(transfer);
    } else if (transfer->is_own) {
        judge_own(transfer, challenge);
    } else if (registry_has_login(registry) && registry->challenge.has_bearer) {
        transfer_end(transfer, registry_explain_distrust(registry, &why), 0, &why);
    } else if (may_hide(transfer, challenge)) {
        end_hidden(transfer);
    } else {
        answer_refuse(transfer, ERROR_UNAUTHORIZED, "refuses anonymous clients");
    }
}

/* Does another Caisson refuse it because of a quarantine? */
static bool says_quarantined(const struct upstream_transfer *transfer)
{
    return hop_status(transfer->hop) == 403 &&
           error_reason_of_body(buffer_view(&transfer->body)) == REASON_QUARANTINED;
}

static void end_quarantined(struct upstream_transfer *transfer)
{
    struct reason why;

    transfer->is_well = transfer->request->answer.is_quarantined = true;
    answer_explain(transfer, "blocks it", &why);
    why.code = REASON_QUARANTINED; /* This registry may be the upstream of a third one. */
    transfer_end(transfer, ERROR_DENIED, 0, &why);
}

static void take_challenge(struct upstream_transfer *transfer, struct challenge *out)
{
    const char *header;
    bool keeps_token;

    *out = (struct challenge){};
    for (size_t n = 0; (header = hop_header(transfer->hop, "WWW-Authenticate", n))[0] != '\0';
         n++) {
        challenge_read(bytes_of_string(header), out);
    }
    /* Harbor asks for Basic whenever it refuses a token, although it takes tokens. */
    keeps_token = transfer->is_bearer && login_is_for_repository(transfer->repository);
    if (login_follows(transfer->registry, transfer->repository, out) &&
        (out->has_bearer || !keeps_token)) {
        transfer->registry->challenge = *out;
    }
}

/* Could a new login change the answer? */
static bool is_worth_a_login(struct upstream_transfer *transfer, const struct challenge *challenge)
{
    struct registry *registry = transfer->registry;

    if (!registry->challenge.has_basic && !registry->challenge.has_bearer) {
        return false;
    }
    if (login_widen(registry, transfer->repository, transfer->serial, challenge->scope)) {
        return transfer->n_logins < LOGINS_MAX;
    }
    /* ECR answers 403 if a login has expired. */
    return transfer->n_logins == 0 && (hop_status(transfer->hop) == 401 || transfer->is_own ||
                                       (transfer->serial == 0 && challenge->has_bearer));
}

void refusal_judge(struct upstream_transfer *transfer)
{
    struct challenge challenge;

    if (!transfer_is_home(transfer)) { /* Perhaps an expired signed URL. */
        answer_refuse(transfer, ERROR_UNAVAILABLE, "refuses us");
        return;
    }
    if (says_quarantined(transfer)) {
        end_quarantined(transfer);
        return;
    }
    take_challenge(transfer, &challenge);
    if (!is_worth_a_login(transfer, &challenge)) {
        judge_last(transfer, &challenge);
    } else if (!transfer_log_in(transfer)) {
        transfer_go_on(transfer);
    }
}
