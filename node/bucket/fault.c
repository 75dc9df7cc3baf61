#include "node/bucket/fault.h"

#include "base/bytes.h"
#include "node/bucket/bucket.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/command.h"

constexpr unsigned REFUSED_MS = 3000;
constexpr unsigned THROTTLED_MS = 300000;
constexpr unsigned PAUSE_FIRST_MS = 1000;
constexpr unsigned PAUSE_MAX_MS = 30000;

/* text ends with the server's code. MinIO's SlowDownRead is no throttling: it means that too few
 * of its disks have the object intact. */
static bool is_throttled(const struct s3_request *request, const char *text)
{
    static const char *const codes[] = {" SlowDown", " TooManyRequests", " RequestLimitExceeded",
                                        " ServerBusy"};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (bytes_ends_with(bytes_of_string(text), bytes_of_string(codes[i]))) {
            return true;
        }
    }
    return request->status == 429;
}

bool fault_streak_add(struct fault_streak *streak, const struct s3_request *request,
                      const struct reason *why, uint64_t offset, uint64_t now_ms)
{
    struct object_fault *fault = &streak->last;
    struct reason shown;

    if (request->result != S3_UNAVAILABLE && request->result != S3_BARE_404 &&
        (request->result != S3_REFUSED || request->status == 0)) {
        return false;
    }
    shown = bucket_public_reason(request, why);
    *fault = (struct object_fault){.cause = request->is_archived                ? FAULT_ARCHIVED
                                            : request->result == S3_UNAVAILABLE ? FAULT_FAILING
                                                                                : FAULT_REFUSED,
                                   .offset = offset};
    object_fault_set_text(fault, bytes_of_string(shown.text));
    streak->is_throttled |= is_throttled(request, shown.text);
    streak->first_ms = streak->n++ == 0 ? now_ms : streak->first_ms;
    streak->last_ms = now_ms;
    return true;
}

bool fault_streak_has_lasted(const struct fault_streak *streak, uint64_t most_ms)
{
    uint64_t lasted_ms = streak->last_ms - streak->first_ms;
    uint64_t needed_ms = bucket_time_ms(streak->is_throttled                  ? THROTTLED_MS
                                        : streak->last.cause == FAULT_FAILING ? FAULT_FAILING_MS
                                                                              : REFUSED_MS);

    return streak->last.cause == FAULT_ARCHIVED || lasted_ms >= needed_ms || lasted_ms >= most_ms;
}

uint64_t fault_streak_pause_ms(const struct fault_streak *streak)
{
    uint64_t ms = PAUSE_FIRST_MS;

    for (unsigned i = 2; i < streak->n && ms < PAUSE_MAX_MS; i++) {
        ms *= 2;
    }
    return bucket_time_ms(ms < PAUSE_MAX_MS ? ms : PAUSE_MAX_MS);
}

void fault_command(struct worker *home, const struct object_name *name,
                   const struct object_fault *fault, struct buffer *out)
{
    struct command_id id;

    command_id_make(&id);
    command_bucket_unreadable(out, &id, home->self->id, name, fault);
}
