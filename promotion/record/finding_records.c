#include "promotion/record/finding_records.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/findings.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scan_blob.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* TABLE_EVIDENCE: subject, revision of the keys, evidence -> [time, verifier, facts, refusals(,
 * true(, [report]))]; and under "v" the newest verifier revision in use: findings of older ones no
 * longer count at any member. Under "s", statement -> the time when a signed statement was first
 * pushed; kept for ever, since it could be pushed again at any time.
 *
 * TABLE_EVIDENCE_AGES: time, the key above -> "-": the order in which to delete records. Each new
 * record deletes up to FORGET_MAX old ones, so that no command has to delete many. */

constexpr int FORGET_MAX = 4;
/* Every member of a cluster at LEVEL_11 has at least this verifier. Without it, the findings of an
 * earlier one would count until some other evidence happened to be verified. */
constexpr unsigned LEVEL_11_VERIFIER = 13;

static const struct bytes verifier_key = {(const uint8_t *)"v", 1};

static struct table_key statement_key(const struct digest *statement)
{
    return key_of_name_digest(BYTES_LITERAL("s"), statement);
}

enum error finding_statement_time(struct catalog_txn *txn, const struct digest *statement,
                                  uint64_t *time_ms)
{
    struct table_key key = statement_key(statement);
    struct unpacker in;
    struct bytes value;
    enum error error = table_get(txn, TABLE_EVIDENCE, table_key_view(&key), &value);

    if (error != OK) {
        return error;
    }
    unpack_start(&in, value);
    *time_ms = unpack_uint(&in);
    CHECK(unpack_end(&in) == OK);
    return OK;
}

static void place_key(const struct finding_place *place, struct table_key *key)
{
    table_key_init(key);
    table_key_add_digest(key, &place->subject);
    table_key_add_digest(key, &place->trust);
    table_key_add_digest(key, &place->evidence);
}

static void age_key(uint64_t time_ms, struct bytes record, struct table_key *key)
{
    table_key_init(key);
    table_key_add_uint(key, time_ms);
    table_key_add(key, record);
}

static void read_record(struct bytes value, struct evidence_finding *out)
{
    struct unpacker in;
    size_t n;

    unpack_start(&in, value);
    n = unpack_array(&in);
    out->time_ms = unpack_uint(&in);
    out->verifier_revision = unpack_uint(&in);
    out->facts = unpack_raw(&in);
    out->refusals = unpack_raw(&in);
    out->is_scoped = n >= 5 && unpack_bool(&in);
    out->reports = n >= 6 ? unpack_raw(&in) : BYTES_NONE;
    CHECK(unpack_end(&in) == OK);
}

uint64_t finding_newest_verifier(struct catalog_txn *txn)
{
    uint64_t used = number_get(txn, TABLE_EVIDENCE, verifier_key);
    uint64_t of_level = catalog_level(txn) >= LEVEL_12 ? EVIDENCE_LEVEL_12_VERIFIER
                        : replays_below(txn, LEVEL_11) ? 0
                                                       : LEVEL_11_VERIFIER;

    return used > of_level ? used : of_level;
}

static bool is_over(struct catalog_txn *txn, const struct evidence_finding *finding,
                    uint64_t now_ms)
{
    return stamp_age(txn, finding->time_ms, now_ms) >= FINDING_KEPT_MS ||
           finding->verifier_revision < finding_newest_verifier(txn);
}

static bool report_next(struct unpacker *in, struct digest *out)
{
    unpack_digest(in, out);
    return unpack_status(in) == OK;
}

static bool has_lost_report(struct catalog_txn *txn, const struct evidence_finding *finding)
{
    struct digest report;

    PACKED_FOR_EACH (report, finding->reports, report_next) {
        if (scan_blob_is_lost(txn, &report)) {
            return true;
        }
    }
    return false;
}

enum error finding_find(struct catalog_txn *txn, const struct finding_place *place, uint64_t now_ms,
                        struct evidence_finding *out)
{
    struct table_key key;
    struct bytes value;
    enum error error;

    place_key(place, &key);
    error = table_get(txn, TABLE_EVIDENCE, table_key_view(&key), &value);
    if (error != OK) {
        return error;
    }
    *out = (struct evidence_finding){.evidence = place->evidence};
    read_record(value, out);
    return is_over(txn, out, now_ms) || has_lost_report(txn, out) ? ERROR_NOT_FOUND : OK;
}

struct table_cursor finding_cursor(struct catalog_txn *txn, const struct digest *subject,
                                   const struct digest *trust)
{
    struct table_key prefix = key_of_digest(subject);

    table_key_add_digest(&prefix, trust);
    return table_cursor_under(txn, TABLE_EVIDENCE, table_key_view(&prefix));
}

bool finding_next(struct table_cursor *cursor, uint64_t now_ms, struct evidence_finding *out)
{
    while (table_cursor_next(cursor)) {
        key_last_digest(cursor->key, cursor->prefix_size, &out->evidence);
        read_record(cursor->value, out);
        if (!is_over(cursor->txn, out, now_ms)) {
            return true;
        }
    }
    return false;
}

/* Cut the digest at the start of the key, and the NUL after it. */
static bool take_digest(struct bytes *key, struct digest *out)
{
    static const size_t sizes[] = {33, 65};

    for (size_t i = 0; i < 2; i++) {
        if (key->size >= sizes[i] && digest_unpack(bytes_slice(*key, 0, sizes[i]), out) == OK) {
            *key = bytes_slice(*key, sizes[i] + 1, key->size);
            return true;
        }
    }
    return false;
}

void finding_visit(struct catalog_txn *txn, const struct digest *subject, uint64_t now_ms,
                   finding_record_visit visit, void *data)
{
    struct table_key prefix = key_of_digest(subject);
    struct finding_place place;
    struct evidence_finding finding;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_EVIDENCE, table_key_view(&prefix))) {
        struct bytes key = row.key;

        if (take_digest(&key, &place.subject) && take_digest(&key, &place.trust) &&
            take_digest(&key, &place.evidence)) {
            read_record(row.value, &finding);
            if (!is_over(txn, &finding, now_ms)) {
                visit(data, &place, finding.facts);
            }
        }
    }
}

bool finding_search_report(struct catalog_txn *txn, const struct digest *report, size_t max,
                           bool (*visit)(void *data, const struct digest *subject), void *data)
{
    struct evidence_finding finding;
    struct digest subject, used;
    struct bytes value;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_EVIDENCE_AGES, BYTES_NONE)) {
        struct bytes key = row.key;

        if (max-- == 0) {
            return false;
        }
        (void)key_take_number(&key);
        CHECK(table_get(txn, TABLE_EVIDENCE, key, &value) == OK && take_digest(&key, &subject));
        read_record(value, &finding);
        PACKED_FOR_EACH (used, finding.reports, report_next) {
            if (digest_equal(&used, report) && !visit(data, &subject)) {
                return false;
            }
        }
    }
    return true;
}

uint64_t finding_trust_number(const struct digest *trust)
{
    uint64_t number = 0;
    size_t i;

    for (i = 0; i < sizeof number; i++) {
        number = number << 8 | trust->raw[i];
    }
    return number;
}

/* --- storing ---------------------------------------------------------------------------------- */

/* Check that there is room for the record: it replaces an earlier one, or there are not too many
 * yet. Records of deleted evidence count, too, until they are old. */
static enum error make_room(struct catalog_txn *txn, const struct finding_place *place,
                            struct bytes key, struct reason *why)
{
    struct table_key other;
    size_t n = 0;
    struct evidence_finding before;
    struct bytes value;
    enum error error;

    if (table_get(txn, TABLE_EVIDENCE, key, &value) == OK) {
        read_record(value, &before);
        age_key(before.time_ms, key, &other);
        error = table_delete(txn, TABLE_EVIDENCE_AGES, table_key_view(&other));
        CHECK(error == OK);
        return OK;
    }
    ROW_FOR_EACH (row, finding_cursor(txn, &place->subject, &place->trust)) {
        if (++n == 2 * FINDINGS_MAX) {
            return fail(why, ERROR_TOO_LARGE, "too much evidence about one digest was looked at");
        }
    }
    return OK;
}

/* End the uses of reports by the record under the key, if there is one. */
static void release_reports(struct catalog_txn *txn, struct bytes key)
{
    struct evidence_finding finding;
    struct digest report;
    struct buffer reports;
    struct bytes value;

    if (table_get(txn, TABLE_EVIDENCE, key, &value) != OK) {
        return;
    }
    read_record(value, &finding);
    buffer_init(&reports, FINDING_SIZE_MAX);
    buffer_append(&reports, finding.reports);
    PACKED_FOR_EACH (report, buffer_view(&reports), report_next) {
        scan_blob_exchange(txn, &report, &(struct digest){});
    }
    buffer_release(&reports);
}

/* Storing a finding also deletes up to four old findings, so the table needs no cleanup job. */
static void forget_old(const struct command_context *context)
{
    uint64_t before_ms = context->stamp_ms > FINDING_KEPT_MS ? context->stamp_ms - FINDING_KEPT_MS
                                                             : 0;
    struct catalog_txn *txn = context->txn;
    struct table_key age;

    for (size_t n = 0;
         n < FORGET_MAX &&
         table_first_key(table_cursor_under(txn, TABLE_EVIDENCE_AGES, BYTES_NONE), &age);
         n++) {
        struct bytes key = table_key_view(&age);

        if (key_take_number(&key) >= before_ms) {
            return;
        }
        release_reports(txn, key);
        CHECK(table_delete(txn, TABLE_EVIDENCE, key) == OK);
        CHECK(table_delete(txn, TABLE_EVIDENCE_AGES, table_key_view(&age)) == OK);
    }
}

/* Note when each statement was first pushed. */
static void date_statements(struct catalog_txn *txn, const struct evidence_finding *finding)
{
    struct evidence_fact fact;
    struct unpacker facts;
    size_t n;

    unpack_start(&facts, finding->facts);
    for (n = unpack_array(&facts); n > 0; n--) {
        struct blob_record blob;
        struct table_key key;
        uint64_t known_ms;

        evidence_fact_unpack(&facts, &fact);
        if (fact.statement.algorithm == 0 || catalog_blob(txn, &fact.blob, &blob) != OK ||
            (finding_statement_time(txn, &fact.statement, &known_ms) == OK &&
             known_ms <= blob.created_ms)) {
            continue;
        }
        key = statement_key(&fact.statement);
        number_put(txn, TABLE_EVIDENCE, table_key_view(&key), blob.created_ms);
    }
}

static void save_record(const struct command_context *context,
                        const struct evidence_finding *finding, struct bytes key)
{
    bool is_scoped = !replays_below(context->txn, LEVEL_9);
    struct table_key age;
    struct buffer value;
    struct digest report;

    /* In this order, so that a report that stays is never unused. */
    PACKED_FOR_EACH (report, finding->reports, report_next) {
        scan_blob_exchange(context->txn, &(struct digest){}, &report);
    }
    release_reports(context->txn, key);
    forget_old(context);
    buffer_init(&value, FINDING_SIZE_MAX * 2);
    pack_array(&value, finding->reports.size > 0 ? 6 : is_scoped ? 5 : 4);
    pack_uint(&value, context->stamp_ms);
    pack_uint(&value, finding->verifier_revision);
    buffer_append(&value, finding->facts);
    buffer_append(&value, finding->refusals);
    if (is_scoped) {
        pack_bool(&value, true);
    }
    buffer_append(&value, finding->reports);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_EVIDENCE, key, buffer_view(&value));
    age_key(context->stamp_ms, key, &age);
    table_put(context->txn, TABLE_EVIDENCE_AGES, table_key_view(&age), BYTES_LITERAL("-"));
    buffer_release(&value);
    if (finding->verifier_revision > number_get(context->txn, TABLE_EVIDENCE, verifier_key)) {
        number_put(context->txn, TABLE_EVIDENCE, verifier_key, finding->verifier_revision);
    }
}

enum error finding_save(const struct command_context *context, const struct finding_place *place,
                        const struct evidence_finding *finding, struct reason *why)
{
    struct table_key key;
    enum error error;

    place_key(place, &key);
    error = make_room(context->txn, place, table_key_view(&key), why);
    if (error == OK) {
        save_record(context, finding, table_key_view(&key));
        date_statements(context->txn, finding);
    }
    return error;
}
