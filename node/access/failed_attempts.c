/* A set-associative table of fixed size, with a record for each person. Each attempt in a record is
 *
 *   free --agreed to--> open --refused by the directory--> refused
 *    ^                   |                                    |
 *    +--right, or lost---'                                    |
 *    `--a later password was right, or FAILED_ATTEMPTS_MS without another attempt
 *
 * Open and refused attempts count against the limit. One that stays open for GUESS_OPEN_MS still
 * counts, but nobody waits for its answer any more. The owner of the table does the locking. */

#include "node/access/failed_attempts.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/tls/seal.h"
#include "node/core/cluster_seal.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned PEOPLE = 16384;
constexpr unsigned WAYS = 8; /* Places where a person's record may be. */
/* Attempts in a record. The last one is for a password that worked recently. */
constexpr unsigned PLACES = FAILED_ATTEMPTS_MAX + 1u;

struct attempt {
    uint8_t password[8];
    uint64_t vote;
    uint64_t time_ms; /* The time of the last event; 0: the slot is free. */
    bool is_refused;
};

struct record {
    uint8_t person[8];
    uint64_t used; /* The person's last event; 0: the record is free. */
    struct attempt attempts[PLACES];
    uint8_t right[2][8];    /* The last passwords that worked; 0: none. */
    uint64_t ended[PLACES]; /* Votes that a login ended while this node waited for their answer. */
};

struct failed_attempts {
    struct record records[PEOPLE];
    uint64_t n_events;
    uint64_t now_ms; /* Time of the last attempt. */
};

struct failed_attempts *failed_attempts_open(void)
{
    return memory_zero(sizeof(struct failed_attempts));
}

void failed_attempts_close(struct failed_attempts *failed_attempts)
{
    free(failed_attempts);
}

static size_t place_of(const struct guess *guess, size_t way)
{
    return ((size_t)(guess->person[0] << 8 | guess->person[1]) + way) % PEOPLE;
}

static struct record *find(const struct failed_attempts *failed_attempts, const struct guess *guess)
{
    for (size_t way = 0; way < WAYS; way++) {
        const struct record *record = &failed_attempts->records[place_of(guess, way)];

        if (memcmp(record->person, guess->person, sizeof record->person) == 0) {
            return (struct record *)(uintptr_t)record;
        }
    }
    return NULL;
}

static enum attempt_state state_of(const struct attempt *attempt, uint64_t now_ms)
{
    return attempt->time_ms == 0                       ? ATTEMPT_NONE
           : attempt->is_refused                       ? ATTEMPT_REFUSED
           : attempt->time_ms + GUESS_OPEN_MS > now_ms ? ATTEMPT_OPEN
                                                       : ATTEMPT_UNANSWERED;
}

/* The last time at which the directory may have seen a wrong password; 0: never. */
static uint64_t newest(const struct record *record)
{
    uint64_t time_ms = 0;

    for (size_t i = 0; i < PLACES; i++) {
        const struct attempt *attempt = &record->attempts[i];
        uint64_t seen_ms = attempt->time_ms + (attempt->is_refused ? 0 : GUESS_OPEN_MS);

        time_ms = attempt->time_ms != 0 && seen_ms > time_ms ? seen_ms : time_ms;
    }
    return time_ms;
}

/* Directories reset their count after a while without a wrong password, and so does this. The
 * caller may have read the clock before the previous caller did. */
static bool is_over(const struct record *record, uint64_t now_ms)
{
    return newest(record) + FAILED_ATTEMPTS_MS <= now_ms;
}

/* Should the first be replaced rather than the second? Attempts that still count are kept longest:
 * without them, a directory would be asked too often. */
static bool is_staler(const struct failed_attempts *failed_attempts, const struct record *first,
                      const struct record *second)
{
    uint64_t first_ms = is_over(first, failed_attempts->now_ms) ? 0 : newest(first);
    uint64_t second_ms = is_over(second, failed_attempts->now_ms) ? 0 : newest(second);

    return first_ms != second_ms ? first_ms < second_ms : first->used < second->used;
}

/* The person's record. If there is none, it replaces the stalest one. */
static struct record *record_of(struct failed_attempts *failed_attempts, const struct guess *guess)
{
    struct record *record = find(failed_attempts, guess);

    if (record == NULL) {
        record = &failed_attempts->records[place_of(guess, 0)];
        for (size_t way = 1; way < WAYS; way++) {
            struct record *other = &failed_attempts->records[place_of(guess, way)];

            record = is_staler(failed_attempts, other, record) ? other : record;
        }
        *record = (struct record){.person = {}};
        memcpy(record->person, guess->person, sizeof record->person);
    }
    record->used = ++failed_attempts->n_events;
    return record;
}

/* NULL: the password did not work recently. */
static uint8_t *find_right(const struct record *record, const struct guess *guess)
{
    for (size_t i = 0; i < 2; i++) {
        if (memcmp(record->right[i], guess->password, sizeof guess->password) == 0) {
            return (uint8_t *)(uintptr_t)record->right[i];
        }
    }
    return NULL;
}

static bool has_password(const struct attempt *attempt, const struct guess *guess)
{
    return attempt->time_ms != 0 &&
           memcmp(attempt->password, guess->password, sizeof guess->password) == 0;
}

static uint64_t name_of(const struct guess *guess, uint64_t vote)
{
    if (vote == 0) {
        memcpy(&vote, guess->password, sizeof vote);
    }
    return vote;
}

/* NULL: the record does not have it. */
static struct attempt *find_attempt(struct record *record, uint64_t vote)
{
    for (size_t i = 0; i < PLACES; i++) {
        if (record->attempts[i].time_ms != 0 && record->attempts[i].vote == vote) {
            return &record->attempts[i];
        }
    }
    return NULL;
}

/* News of a refusal and of the login that ended it come from two nodes, in any order. */
static bool has_ended(const struct record *record, uint64_t vote)
{
    for (size_t i = 0; vote != 0 && i < PLACES; i++) {
        if (record->ended[i] == vote) {
            return true;
        }
    }
    return false;
}

enum guess_decision failed_attempts_judge(const struct failed_attempts *failed_attempts,
                                          const struct guess *guess, unsigned most, uint64_t now_ms,
                                          uint64_t *retry_ms)
{
    const struct record *record = find(failed_attempts, guess);
    bool was_right, is_asked = false, is_any_open = false;
    unsigned n = 0;

    PRE(most <= PLACES);
    *retry_ms = 0;
    if (record == NULL || is_over(record, now_ms)) {
        return most > 0 ? GUESS_NEW : GUESS_TOO_MANY;
    }
    was_right = find_right(record, guess) != NULL;
    for (size_t i = 0; i < PLACES; i++) {
        enum attempt_state state = state_of(&record->attempts[i], now_ms);

        if (!was_right && has_password(&record->attempts[i], guess)) {
            if (state == ATTEMPT_REFUSED) {
                return GUESS_KNOWN;
            }
            is_asked |= state == ATTEMPT_OPEN;
        }
        n += state != ATTEMPT_NONE;
        is_any_open |= state == ATTEMPT_OPEN;
    }
    if (!is_asked && n < (was_right ? PLACES : most)) {
        return GUESS_NEW;
    }
    if (is_any_open) {
        return GUESS_WAIT;
    }
    *retry_ms = newest(record) + FAILED_ATTEMPTS_MS - now_ms;
    return GUESS_TOO_MANY;
}

void failed_attempts_tally(const struct failed_attempts *failed_attempts, const struct guess *guess,
                           uint64_t now_ms, struct guess_tally *tally)
{
    const struct record *record = find(failed_attempts, guess);

    if (record == NULL) {
        return;
    }
    tally->has_worked |= find_right(record, guess) != NULL;
    for (size_t i = 0; i < PLACES && !is_over(record, now_ms); i++) {
        const struct attempt *attempt = &record->attempts[i];

        if (attempt->time_ms != 0) {
            guess_tally_add(tally, attempt->vote, state_of(attempt, now_ms),
                            newest(record) + FAILED_ATTEMPTS_MS - now_ms);
        }
    }
}

void failed_attempts_add(struct failed_attempts *failed_attempts, const struct guess *guess,
                         uint64_t vote, bool is_wrong, uint64_t now_ms)
{
    struct record *record;
    struct attempt *attempt;
    uint8_t *right;

    failed_attempts->now_ms = now_ms;
    record = record_of(failed_attempts, guess);
    right = find_right(record, guess);
    if (is_over(record, now_ms)) {
        memset(record->attempts, 0, sizeof record->attempts);
    }
    if (is_wrong && right != NULL) {
        memset(right, 0, sizeof guess->password);
    }
    if (has_ended(record, vote)) {
        return;
    }
    attempt = find_attempt(record, name_of(guess, vote));
    for (size_t i = 0; attempt == NULL && i < PLACES; i++) {
        attempt = record->attempts[i].time_ms == 0 ? &record->attempts[i] : NULL;
    }
    /* News that finds no place replaces nothing: the members that agreed to it count it. */
    if (attempt != NULL) {
        *attempt = (struct attempt){
            .vote = name_of(guess, vote), .time_ms = now_ms, .is_refused = is_wrong};
        memcpy(attempt->password, guess->password, sizeof guess->password);
    }
}

void failed_attempts_remove(struct failed_attempts *failed_attempts, const struct guess *guess,
                            uint64_t vote)
{
    struct record *record = find(failed_attempts, guess);
    struct attempt *attempt = record != NULL ? find_attempt(record, name_of(guess, vote)) : NULL;

    if (attempt != NULL && !attempt->is_refused) {
        attempt->time_ms = 0;
    }
}

void failed_attempts_worked(struct failed_attempts *failed_attempts, const struct guess *guess,
                            uint64_t vote)
{
    struct record *record = record_of(failed_attempts, guess);
    struct attempt *attempt = find_attempt(record, name_of(guess, vote));

    if (attempt != NULL && !attempt->is_refused && !has_password(attempt, guess)) {
        memmove(record->ended + 1, record->ended, sizeof record->ended - sizeof vote);
        record->ended[0] = vote;
    }
    if (attempt != NULL) {
        attempt->time_ms = 0;
    }
    if (memcmp(record->right[0], guess->password, sizeof guess->password) != 0) {
        memcpy(record->right[1], record->right[0], sizeof guess->password);
        memcpy(record->right[0], guess->password, sizeof guess->password);
    }
}

/* Gives the same result on all nodes, since they share the cluster's key. */
void guess_make(struct catalog *catalog, const char *provider, struct bytes id, const char *stamp,
                struct bytes password, struct guess *out)
{
    struct catalog_txn txn;
    uint8_t key[SEAL_KEY_SIZE] = {}, mac[32];
    struct buffer text;

    catalog_read(catalog, &txn);
    (void)!cluster_seal_key(&txn, "guesses", key); /* Not in a cluster: no others. */
    catalog_read_end(&txn);
    buffer_init(&text, 4096);
    buffer_append_string(&text, provider);
    buffer_append_byte(&text, '\0');
    buffer_append(&text, id);
    password_mac(bytes_of(key, sizeof key), buffer_view(&text), mac);
    memcpy(out->person, mac, sizeof out->person);
    buffer_append_string(&text, stamp);
    buffer_append_byte(&text, '\0');
    buffer_append(&text, password);
    password_mac(bytes_of(key, sizeof key), buffer_view(&text), mac);
    memcpy(out->password, mac, sizeof out->password);
    memory_wipe(text.data, text.size);
    buffer_release(&text);
    memory_wipe(key, sizeof key);
}
