#include "promotion/record/bad_copies.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/record/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/members.h"

#include <inttypes.h>
#include <stdio.h>

/* copies.bad: [member, [[digest, is missing], ...]] */

void command_copies_bad(struct buffer *out, const struct command_id *id, uint64_t member,
                        const struct bad_copy *copies, size_t n)
{
    char actor[32];

    PRE(n <= BAD_COPIES_MAX);
    snprintf(actor, sizeof actor, "node/%016" PRIx64, member);
    command_begin(out, COMMAND_COPIES_BAD, id, bytes_of_string(actor));
    pack_array(out, 2);
    pack_uint(out, member);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_digest(out, &copies[i].digest);
        pack_bool(out, copies[i].is_missing);
    }
}

/* Skip content that was deleted meanwhile: the catalog has no record of it. */
static void audit_copy(const struct command_context *context, const struct bad_copy *copy,
                       struct bytes member)
{
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;

    if (copy->digest.algorithm == 0 || catalog_blob(context->txn, &copy->digest, &blob) != OK) {
        return;
    }
    digest_format(&copy->digest, text);
    audit_append(context, copy->is_missing ? "copy.missing" : "copy.damaged", BYTES_NONE,
                 BYTES_NONE,
                 json_pack("{s:s, s:I, s:s%}", "digest", text, "size", (json_int_t)blob.size,
                           "node", (const char *)member.data, member.size));
}

void apply_copies_bad(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct bad_copy copies[BAD_COPIES_MAX] = {};
    struct member_record member;
    uint64_t id;
    size_t n, i;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    n = unpack_array(body);
    for (i = 0; i < n && i < BAD_COPIES_MAX && unpack_status(body) == OK; i++) {
        unpack_array_of(body, 2);
        unpack_digest(body, &copies[i].digest);
        copies[i].is_missing = unpack_bool(body);
    }
    if (unpack_end(body) != OK || n > BAD_COPIES_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "copies.bad: malformed command");
        return;
    }
    if (catalog_member(context->txn, id, &member) != OK) {
        (void)outcome_fail(outcome, ERROR_DENIED, "only a node can report its own copies");
        return;
    }
    for (i = 0; i < n; i++) {
        audit_copy(context, &copies[i], member.name);
    }
}
