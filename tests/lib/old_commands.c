#include "tests/lib/old_commands.h"

#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"

#include <inttypes.h>
#include <stdio.h>

constexpr unsigned PART_RESULT = 1; /* The part of scan.record. */
constexpr unsigned PART_STORED = 3;
constexpr unsigned PART_MIGRATED = 4;

void command_promotion_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion)
{
    command_begin(out, COMMAND_PROMOTION_COMMIT, id, actor);
    pack_array(out, 1);
    pack_string(out, promotion);
}

void command_blob_release(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct digest *digests, size_t n)
{
    char actor[32];

    snprintf(actor, sizeof actor, "node/%" PRIu64, member);
    command_begin(out, COMMAND_BLOB_RELEASE, id, bytes_of_string(actor));
    pack_array(out, 2);
    pack_uint(out, member);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_digest(out, &digests[i]);
    }
}

static void scan_record_begin(struct buffer *out, const struct command_id *id, struct bytes actor,
                              const struct scanner_record *scanner, const struct digest *digest,
                              unsigned part)
{
    command_begin(out, COMMAND_SCAN_RECORD, id, actor);
    pack_array(out, 4);
    pack_array(out, 3);
    pack_string(out, scanner->name);
    pack_uint(out, scanner->tool);
    pack_string(out, scanner->key);
    pack_digest(out, digest);
    pack_uint(out, part);
}

void command_scan_result(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result)
{
    scan_record_begin(out, id, actor, scanner, digest, PART_RESULT);
    kept_result_pack(out, result);
}

void command_scan_named(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct scanner_record *scanner, const struct digest *digest,
                        const struct kept_result *result, const struct scan_blob *findings,
                        const struct scan_blob *names)
{
    scan_record_begin(out, id, actor, scanner, digest, PART_STORED);
    pack_array(out, 4);
    pack_string(out, BYTES_NONE);
    kept_result_pack(out, result);
    scan_blob_pack(out, findings);
    scan_blob_pack(out, names);
}

void command_scan_migrate(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct digest *details, struct bytes summary,
                          const struct scan_blob *findings, const struct scan_blob *names)
{
    scan_record_begin(out, id, actor, scanner, digest, PART_MIGRATED);
    pack_array(out, 4);
    pack_digest(out, details);
    pack_string(out, summary);
    scan_blob_pack(out, findings);
    if (names != NULL) {
        scan_blob_pack(out, names);
    } else {
        pack_nil(out);
    }
}
