#ifndef PROMOTION_CHANGES_EXCEPTION_COMMANDS_H
#define PROMOTION_CHANGES_EXCEPTION_COMMANDS_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The commands that change exceptions (store/catalog/scans/exceptions.h). A change that makes an
 * exception cover more, or last longer, is a pending change (promotion/changes/vote.h) for every
 * pipeline with a stage that its pattern can match. From LEVEL_9 on, so is a new reason. All
 * other changes take effect immediately, and withdraw a pending change of the same exception. */

struct catalog_txn;
struct command_context;
struct command_id;
struct digest;
struct exception_record;
struct outcome;
struct pipeline;
struct unpacker;

/* How long before its expiry time an exception causes the event exception.expiring. */
constexpr uint64_t EXCEPTION_WARNING_MS = 7 * 24 * 3600 * 1000;

enum exception_state { EXCEPTION_ACTIVE, EXCEPTION_EXPIRING, EXCEPTION_EXPIRED };
enum exception_state exception_state_at(const struct exception_record *exception, uint64_t now_ms);

/* Returns ERROR_INVALID with a sentence. */
enum error exception_name_check(struct bytes name, struct reason *why);
/* Checks the name and the settings, but does not compare the expiry time with the present. Returns
 * ERROR_INVALID with a sentence. */
enum error exception_check(const struct exception_record *exception, struct reason *why);
/* Returns ERROR_INVALID with a sentence if the exception has expired at now_ms. */
enum error exception_time_check(const struct exception_record *exception, uint64_t now_ms,
                                struct reason *why);
/* Returns ERROR_UNSUPPORTED with a sentence for a new package URL below LEVEL_12, where gates would
 * take it for a name. Only the API asks: apply accepts it there, as the last release did. */
enum error exception_level_check(struct catalog_txn *txn, const struct exception_record *exception,
                                 struct reason *why);
/* Can the glob match a repository of any stage of the pipeline? */
bool exception_reaches(struct bytes glob, const struct pipeline *pipeline);

/* Creates or replaces an exception, which must have passed exception_check(). Its author is the
 * actor. One that has already expired needs no vote, and its expiry is not announced. ERROR_DENIED:
 * there are EXCEPTIONS_MAX already. The result is a policy_result if the change waits for a
 * vote. */
void command_exception_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct exception_record *exception);
/* ERROR_NOT_FOUND. */
void command_exception_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes name);
/* Records some of the events exception.expiring and exception.expired that are due. The exception
 * remembers them, so the command may be repeated by any leader. */
void command_exception_notice(struct buffer *out, const struct command_id *id);
bool exception_notice_is_due(struct catalog_txn *txn, uint64_t now_ms);

/* Reads the body of exception.put, from which *out borrows. False: the outcome has failed. */
bool exception_put_read(struct bytes body, struct exception_record *out, struct outcome *outcome);
/* Applies exception.put. approved: the revision of a pipeline.decide, or NULL for a proposal. */
void exception_put_apply(const struct command_context *context, struct bytes body,
                         const struct digest *approved, struct outcome *outcome);

/* For the table of commands. */
void apply_exception_put(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome);
void apply_exception_delete(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);
void apply_exception_notice(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome);

#endif
