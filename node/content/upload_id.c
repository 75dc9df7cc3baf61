/* The 32 digits of a movable id are 8 of its stamp in seconds, 10 random ones, 13 of an HMAC, and
 * MOVABLE. */

#include "node/content/upload_id.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/pack.h"
#include "base/password.h"
#include "base/random.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int TIME_AT = 17;
constexpr int TIME_DIGITS = 8;
constexpr int MAC_AT = 35;
constexpr int KIND_AT = UPLOAD_UUID_SIZE - 1;
constexpr int MAC_DIGITS = KIND_AT - MAC_AT;
constexpr char MOVABLE = '0';
constexpr char FIXED = '1';
constexpr char RESUMABLE = '2'; /* Nodes of 0.11 take it for a fixed id. */
static const char COPIES[UPLOAD_ID_COPIES + 1] = "89abcdef";

struct upload_id upload_id_random(uint64_t member)
{
    struct upload_id id;
    char random[33];

    random_hex(random, 16);
    snprintf(id.text, sizeof id.text, "%016" PRIx64 "-%s", member, random);
    id.text[KIND_AT] = FIXED;
    return id;
}

static struct upload_id id_of_kind(struct bytes uuid, uint64_t member, char kind)
{
    struct upload_id id;

    PRE(uuid.size == UPLOAD_UUID_SIZE);
    snprintf(id.text, sizeof id.text, "%016" PRIx64 "-%.32s", member,
             (const char *)uuid.data + TIME_AT);
    id.text[KIND_AT] = kind;
    return id;
}

struct upload_id upload_id_fixed(struct bytes uuid, uint64_t member)
{
    return id_of_kind(uuid, member, FIXED);
}

struct upload_id upload_id_resumable(struct bytes uuid, uint64_t member)
{
    return id_of_kind(uuid, member, RESUMABLE);
}

struct upload_id upload_id_of_copy(struct bytes uuid, uint64_t member, size_t number)
{
    PRE(number < UPLOAD_ID_COPIES);
    return id_of_kind(uuid, member, COPIES[number]);
}

bool upload_id_is_resumable(struct bytes uuid)
{
    return uuid.size == UPLOAD_UUID_SIZE && uuid.data[KIND_AT] == RESUMABLE;
}

enum error upload_uuid_owner(struct bytes uuid, uint64_t *owner)
{
    uint8_t rest[16]; /* Only the syntax is checked. */

    return uuid.size == UPLOAD_UUID_SIZE && hex_parse_u64(bytes_slice(uuid, 0, 16), owner) &&
                   uuid.data[16] == '-' &&
                   hex_parse(bytes_slice(uuid, TIME_AT, uuid.size), rest, sizeof rest)
               ? OK
               : ERROR_UPLOAD_UNKNOWN;
}

bool upload_ids_match(struct bytes uuid, const char *other)
{
    return uuid.size == UPLOAD_UUID_SIZE &&
           memcmp(uuid.data + TIME_AT, other + TIME_AT, KIND_AT - TIME_AT) == 0;
}

/* --- movable ids ------------------------------------------------------------------------------ */

/* Writes the HMAC of the digits before it, of which the id holds the first MAC_DIGITS. */
static void mac_digits(struct bytes secret, struct bytes uuid, struct bytes named,
                       struct bytes actor, char digits[65])
{
    struct buffer text;
    uint8_t mac[32];

    buffer_init(&text, 128 + named.size + actor.size);
    pack_text(&text, "caisson upload id");
    pack_string(&text, bytes_slice(uuid, 0, MAC_AT));
    pack_string(&text, named);
    pack_string(&text, actor);
    CHECK(buffer_status(&text) == OK);
    password_mac(secret, buffer_view(&text), mac);
    buffer_release(&text);
    hex_format(bytes_of(mac, sizeof mac), digits);
}

static uint32_t now_s(struct worker *worker)
{
    return (uint32_t)(agreed_stamp_ms(worker) / 1000);
}

struct upload_id upload_id_make(struct worker *worker, struct bytes named, struct bytes actor)
{
    struct upload_id id = upload_id_random(peers_self(worker->peers));
    struct catalog_txn txn;
    struct bytes secret;
    char digits[65];

    snprintf(digits, sizeof digits, "%08" PRIx32, now_s(worker));
    catalog_read(worker->catalog, &txn);
    if (named.size > 0 && catalog_seal_secret(&txn, &secret) == OK && secret.size > 0) {
        memcpy(id.text + TIME_AT, digits, TIME_DIGITS);
        mac_digits(secret, bytes_of_string(id.text), named, actor, digits);
        memcpy(id.text + MAC_AT, digits, MAC_DIGITS);
        id.text[KIND_AT] = MOVABLE;
    }
    catalog_read_end(&txn);
    return id;
}

bool upload_id_is_movable(struct worker *worker, struct bytes uuid, struct bytes named,
                          struct bytes actor)
{
    struct seal_secret secret = {.replaced_ms = 0};
    struct catalog_txn txn;
    bool is_signed = false;
    char digits[65];

    if (uuid.size != UPLOAD_UUID_SIZE || uuid.data[KIND_AT] != MOVABLE) {
        return false;
    }
    catalog_read(worker->catalog, &txn);
    while (!is_signed && seal_secret_next_trusted(&txn, &secret) && secret.text.size > 0) {
        mac_digits(secret.text, uuid, named, actor, digits);
        is_signed =
            password_equal(bytes_of(uuid.data + MAC_AT, MAC_DIGITS), bytes_of(digits, MAC_DIGITS));
    }
    catalog_read_end(&txn);
    return is_signed;
}

bool upload_id_may_have_moved(struct bytes uuid)
{
    return uuid.size == UPLOAD_UUID_SIZE && uuid.data[KIND_AT] == MOVABLE;
}

uint32_t upload_id_age_s(struct worker *worker, struct bytes uuid)
{
    uint32_t made_s = 0, age_s;
    uint8_t raw[TIME_DIGITS / 2];

    CHECK(hex_parse(bytes_of(uuid.data + TIME_AT, TIME_DIGITS), raw, sizeof raw));
    for (size_t i = 0; i < sizeof raw; i++) {
        made_s = made_s << 8 | raw[i];
    }
    age_s = now_s(worker) - made_s;
    return age_s <= INT32_MAX ? age_s : 0; /* The other member's time may be slightly ahead. */
}

bool upload_id_precedes_crash(struct worker *worker, struct bytes uuid)
{
    uint64_t uptime_s = (clock_monotonic_ms() - worker->self->started_ms) / 1000, origin;

    /* Both times are rounded to seconds. */
    return worker->self->follows_crash && upload_uuid_owner(uuid, &origin) == OK &&
           origin == worker->self->id && uuid.data[KIND_AT] == MOVABLE &&
           (uint64_t)upload_id_age_s(worker, uuid) + 1 >= uptime_s;
}
