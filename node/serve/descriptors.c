#include "node/serve/descriptors.h"

#include "base/assert.h"
#include "base/log.h"
#include "base/shares.h"

#include <sys/resource.h>

constexpr int LIMIT_WANTED = 65536;
constexpr int OWN_FILES = 256;   /* For log, catalog, staging, connections to peers. */
constexpr int WORKER_FILES = 13; /* For the loop and the listeners of each worker. */
constexpr int DOWNLOADS_MAX = 256;
#define CONNECTIONS_MAX SHARES_CAPACITY(10000) /* Per port, since each also needs memory. */
constexpr int CONNECTIONS_MIN = 8;

static rlim_t limit_now(struct rlimit *limit)
{
    CHECK(getrlimit(RLIMIT_NOFILE, limit) == 0);
    return limit->rlim_cur;
}

void descriptors_raise(void)
{
    struct rlimit limit;

    if (limit_now(&limit) < LIMIT_WANTED) {
        limit.rlim_cur = limit.rlim_max < LIMIT_WANTED ? limit.rlim_max : LIMIT_WANTED;
        if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
            LOG_WARN("the open file limit could not be raised: use ulimit -n");
        }
    }
    if (limit_now(&limit) < DESCRIPTORS_ADVISED) {
        LOG_WARN("the open file limit is %llu, so pulls may fail in a large rollout: raise "
                 "the limit (ulimit -n, or LimitNOFILE= of the service) to %d",
                 (unsigned long long)limit.rlim_cur, LIMIT_WANTED);
    }
}

static size_t within_bounds(size_t value)
{
    return value < CONNECTIONS_MIN   ? CONNECTIONS_MIN
           : value > CONNECTIONS_MAX ? CONNECTIONS_MAX
                                     : value;
}

/* Shares, in 1/32; the last one is for downloads. Most clients of a full port are waiting, or read
 * a blob that others read, too, so only few of them need a second file: these have their own limit.
 */
enum { PART_CLIENTS = 17, PART_PEERS = 3, PART_BLOBS = 4, PART_UPLOADS = 3, PART_REQUESTS = 4 };

struct connection_limits connection_limits_of(size_t limit, unsigned n_workers)
{
    size_t own = OWN_FILES + (size_t)n_workers * WORKER_FILES;
    size_t part = limit > own ? (limit - own) / 32 : 0;

    PRE(n_workers > 0);
    return (struct connection_limits){
        .clients = within_bounds(part * PART_CLIENTS / n_workers),
        .peers = within_bounds(part * PART_PEERS / n_workers),
        .blobs = within_bounds(part * PART_BLOBS / n_workers),
        .requests = within_bounds(part * PART_REQUESTS / n_workers),
        .uploads = within_bounds(part * PART_UPLOADS),
        .downloads = part / 2 < DOWNLOADS_MAX ? part / 2 : DOWNLOADS_MAX,
    };
}

struct connection_limits connection_limits_now(unsigned n_workers)
{
    struct rlimit limit;

    return connection_limits_of((size_t)limit_now(&limit), n_workers);
}
