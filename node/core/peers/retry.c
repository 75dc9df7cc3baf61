#include "node/core/peers/retry.h"

#include "base/clock.h"
#include "base/random.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/retry_after.h"

constexpr uint64_t FIRST_PAUSE_MS = 250;
constexpr unsigned DOUBLINGS_MAX = 5;

struct retry retry_within(uint64_t limit_ms)
{
    return (struct retry){.end_ms = clock_monotonic_ms() + limit_ms};
}

bool retry_plan(struct retry *retry, uint64_t asked_ms, uint64_t *pause_ms)
{
    unsigned doublings = retry->failures < DOUBLINGS_MAX ? retry->failures : DOUBLINGS_MAX;
    uint64_t ms = FIRST_PAUSE_MS << doublings;

    retry->failures++;
    ms -= random_u64() % (ms / 2 + 1);
    *pause_ms = ms > asked_ms ? ms : asked_ms;
    return clock_monotonic_ms() + *pause_ms <= retry->end_ms;
}

bool retry_status_may_pass(unsigned status)
{
    /* 501 says that the server lacks the function, and 507 that it has no space. */
    return status == 408 || status == 429 || (status / 100 == 5 && status != 501 && status != 507);
}

static bool code_may_pass(CURLcode code)
{
    static const CURLcode codes[] = {CURLE_COULDNT_RESOLVE_PROXY,
                                     CURLE_COULDNT_RESOLVE_HOST,
                                     CURLE_COULDNT_CONNECT,
                                     CURLE_OPERATION_TIMEDOUT,
                                     CURLE_SSL_CONNECT_ERROR,
                                     CURLE_SEND_ERROR,
                                     CURLE_RECV_ERROR,
                                     CURLE_GOT_NOTHING,
                                     CURLE_PARTIAL_FILE,
                                     CURLE_HTTP2,
                                     CURLE_HTTP2_STREAM};

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (code == codes[i]) {
            return true;
        }
    }
    return false;
}

bool retry_outbound_may_pass(const struct outbound_request *request, enum error error)
{
    return error == OK ? retry_status_may_pass(request->status)
                       : request->way.refused == OK && code_may_pass(request->way.dial.code);
}

bool retry_plan_blocking(struct retry *retry, const struct blocking *http, uint64_t *pause_ms)
{
    uint64_t asked_ms = 0;

    if (http->code != CURLE_OK) {
        return code_may_pass(http->code) && retry_plan(retry, 0, pause_ms);
    }
    (void)retry_after_read(bytes_of_string(blocking_answer_header(http, "Retry-After", 0)),
                           clock_wall_ms(), &asked_ms);
    return retry_status_may_pass((unsigned)http->status) && retry_plan(retry, asked_ms, pause_ms);
}
