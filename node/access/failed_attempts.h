#ifndef NODE_ACCESS_FAILED_ATTEMPTS_H
#define NODE_ACCESS_FAILED_ATTEMPTS_H

#include "base/bytes.h"
#include "node/access/guess_tally.h"

#include <stdint.h>

/* Counts the wrong passwords that a company's directory was asked about. Directories lock an
 * account after a few of them, and nobody may lock out a colleague through the registry. After
 * FAILED_ATTEMPTS_MAX different wrong passwords, no new password of this person is sent there for a
 * while, wherever it comes from, except once more a password that worked recently. The directory
 * thus sees at most FAILED_ATTEMPTS_MAX + 1 wrong passwords, since all nodes decide together
 * (node/access/lockout_guard.h). Not thread-safe. */

constexpr unsigned FAILED_ATTEMPTS_MS = 600 * 1000; /* After the last wrong password. */
/* If the directory has not answered by then, its answer is lost. */
constexpr unsigned GUESS_OPEN_MS = 10000;

/* A password that is tried for a person. Keyed hashes: the same on every node, and nobody else
 * can compute them. */
struct guess {
    uint8_t person[8], password[8];
};

struct catalog;

/* id: of a person in an identity provider. stamp: changes with the person's password, so that the
 * same text then counts as another guess. */
void guess_make(struct catalog *catalog, const char *provider, struct bytes id, const char *stamp,
                struct bytes password, struct guess *out);

struct failed_attempts;

struct failed_attempts *failed_attempts_open(void);
void failed_attempts_close(struct failed_attempts *failed_attempts);

/* The decision by this table alone. most: how many may be wrong, at most FAILED_ATTEMPTS_MAX + 1.
 */
enum guess_decision failed_attempts_judge(const struct failed_attempts *failed_attempts,
                                          const struct guess *guess, unsigned most, uint64_t now_ms,
                                          uint64_t *retry_ms);
/* Add the person's attempts to a tally. */
void failed_attempts_tally(const struct failed_attempts *failed_attempts, const struct guess *guess,
                           uint64_t now_ms, struct guess_tally *tally);

/* Each attempt is named by the id of its vote, so that news of one never changes another, however
 * late it comes. With a vote of 0, as from node/access/timing_mask.h, the password is the name. */

/* Count a guess: the directory is about to be asked, here or at another node, or (is_wrong) has
 * refused it. */
void failed_attempts_add(struct failed_attempts *failed_attempts, const struct guess *guess,
                         uint64_t vote, bool is_wrong, uint64_t now_ms);
/* The directory was not asked after all, or did not check the password. */
void failed_attempts_remove(struct failed_attempts *failed_attempts, const struct guess *guess,
                            uint64_t vote);
/* The person logged in with guess, which ends the attempt of this vote: their own, or one that the
 * directory had refused before, and now forgets. Until the right password changes, it stays
 * GUESS_NEW whatever strangers try, or they could lock the person out. The last two right ones are
 * stored, since the same password can be two guesses (STAMP_FIRST). */
void failed_attempts_worked(struct failed_attempts *failed_attempts, const struct guess *guess,
                            uint64_t vote);

#endif
