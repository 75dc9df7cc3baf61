#include "node/access/attempts.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "base/sha256.h"

#include <stdlib.h>
#include <string.h>

constexpr int SETS = 1024;
constexpr int WAYS = 4;
constexpr int LOADS = 1024;
constexpr int LOAD_MS = 5000; /* After this time, a load counts half. */
constexpr uint64_t KNOWN_MS = 24 * 3600 * 1000;
constexpr int MAC_PART = 8;

struct record {
    uint8_t pair[16];
    uint8_t macs[ATTEMPTS_REMEMBERED][MAC_PART]; /* Parts of the last passwords' MACs. */
    unsigned next;                               /* Index of the oldest in macs. */
    unsigned n_wrong;
    uint64_t due_ms;    /* When the next password may be checked. */
    uint64_t last_ms;   /* 0: the record is free. */
    uint64_t worked_ms; /* 0: never. */
};

struct attempts {
    struct record records[SETS][WAYS];
    unsigned accounts[LOADS], networks[LOADS];
    uint64_t halved_ms;
};

struct attempts *attempts_open(void)
{
    return memory_zero(sizeof(struct attempts));
}

void attempts_close(struct attempts *attempts)
{
    free(attempts);
}

static uint16_t short_hash(struct bytes text)
{
    uint8_t hash[SHA256_SIZE];

    sha256_of(&text, 1, hash);
    return (uint16_t)(hash[0] << 8 | hash[1]);
}

void attempt_origin_of(struct bytes user, const uint8_t network[16], uint64_t revision,
                       struct attempt_origin *out)
{
    struct bytes where = bytes_of(network, 16);
    const struct bytes parts[] = {where, bytes_of(&revision, sizeof revision), user};
    uint8_t hash[SHA256_SIZE];

    sha256_of(parts, 3, hash);
    memcpy(out->pair, hash, sizeof out->pair);
    out->account = short_hash(user);
    out->network = short_hash(where);
}

/* --- records ---------------------------------------------------------------------------------- */

static bool is_old(const struct record *record, uint64_t now_ms)
{
    return record->last_ms == 0 || now_ms - record->last_ms > ATTEMPTS_FORGOTTEN_MS;
}

static const struct record *find(const struct attempts *attempts, const uint8_t pair[16])
{
    const struct record *set = attempts->records[(pair[0] << 8 | pair[1]) % SETS];

    for (size_t i = 0; i < WAYS; i++) {
        if (set[i].last_ms != 0 && memcmp(set[i].pair, pair, 16) == 0) {
            return &set[i];
        }
    }
    return NULL;
}

/* The pair's record. If there is none, it replaces the least useful one: pairs that logged in are
 * kept longest, then those with the latest mistakes. */
static struct record *record_of(struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms)
{
    struct record *set = attempts->records[(pair[0] << 8 | pair[1]) % SETS], *out = &set[0];

    for (size_t i = 0; i < WAYS; i++) {
        bool is_less = (set[i].worked_ms != 0) != (out->worked_ms != 0)
                           ? set[i].worked_ms == 0
                           : set[i].last_ms < out->last_ms;

        if (set[i].last_ms != 0 && memcmp(set[i].pair, pair, 16) == 0) {
            out = &set[i];
            break;
        }
        out = is_less ? &set[i] : out;
    }
    if (memcmp(out->pair, pair, 16) != 0) {
        *out = (struct record){};
        memcpy(out->pair, pair, 16);
    } else if (is_old(out, now_ms)) {
        out->n_wrong = 0;
        out->due_ms = 0;
    }
    out->last_ms = now_ms;
    return out;
}

static void count_wrong(struct record *record, uint64_t now_ms)
{
    unsigned steps = record->n_wrong < ATTEMPTS_FREE ? 0 : record->n_wrong - ATTEMPTS_FREE + 1;
    uint64_t delay_ms = steps == 0 ? 0 : steps > 9 ? ATTEMPTS_DELAY_MAX_MS : 500ull << steps;

    record->n_wrong++;
    record->due_ms = now_ms + delay_ms > record->due_ms ? now_ms + delay_ms : record->due_ms;
}

uint64_t attempts_wait_ms(const struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms)
{
    const struct record *record = find(attempts, pair);

    return record != NULL && record->due_ms > now_ms ? record->due_ms - now_ms : 0;
}

/* Is the password one of the last wrong ones? If not, it replaces the oldest. */
static bool is_repeated(struct record *record, const uint8_t mac[32])
{
    if (record->n_wrong == 0) {
        memset(record->macs, 0, sizeof record->macs);
    }
    for (size_t i = 0; i < ATTEMPTS_REMEMBERED; i++) {
        if (memcmp(record->macs[i], mac, MAC_PART) == 0) {
            return true;
        }
    }
    memcpy(record->macs[record->next], mac, MAC_PART);
    record->next = (record->next + 1) % ATTEMPTS_REMEMBERED;
    return false;
}

bool attempts_begin(struct attempts *attempts, const struct attempt_origin *origin,
                    const uint8_t mac[32], uint64_t now_ms)
{
    struct record *record = record_of(attempts, origin->pair, now_ms);

    attempts->accounts[origin->account % LOADS] += 2;
    attempts->networks[origin->network % LOADS] += 2;
    if (is_repeated(record, mac)) {
        return false;
    }
    count_wrong(record, now_ms);
    return true;
}

void attempts_worked(struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms)
{
    struct record *record = record_of(attempts, pair, now_ms);

    record->n_wrong = 0;
    record->due_ms = 0;
    record->worked_ms = now_ms;
}

void attempts_heard(struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms)
{
    count_wrong(record_of(attempts, pair, now_ms), now_ms);
}

bool attempts_is_known(const struct attempts *attempts, const uint8_t pair[16], uint64_t now_ms)
{
    const struct record *record = find(attempts, pair);

    return record != NULL && record->worked_ms != 0 && now_ms - record->worked_ms < KNOWN_MS;
}

unsigned attempts_load(struct attempts *attempts, const struct attempt_origin *origin,
                       uint64_t now_ms)
{
    /* The caller may have read the clock before the previous caller did. */
    uint64_t periods = now_ms > attempts->halved_ms ? (now_ms - attempts->halved_ms) / LOAD_MS : 0;

    if (periods > 0) {
        unsigned n = periods < 31 ? (unsigned)periods : 31;

        for (size_t i = 0; i < LOADS; i++) {
            attempts->accounts[i] >>= n;
            attempts->networks[i] >>= n;
        }
        attempts->halved_ms = now_ms;
    }
    return attempts->accounts[origin->account % LOADS] +
           attempts->networks[origin->network % LOADS];
}
