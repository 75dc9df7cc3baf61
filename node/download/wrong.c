#include "node/download/wrong.h"

#include "base/digest.h"

void wrong_note(struct wrong_digests *wrong, const struct digest *digest, uint64_t now_ms)
{
    size_t at = 0;

    for (size_t i = 0; i < WRONG_MAX; i++) {
        if (digest_equal(&wrong->items[i].digest, digest)) {
            at = i;
            break;
        }
        if (wrong->items[i].until_ms < wrong->items[at].until_ms) {
            at = i;
        }
    }
    if (!digest_equal(&wrong->items[at].digest, digest) || wrong->items[at].until_ms <= now_ms) {
        wrong->items[at].digest = *digest;
        wrong->items[at].times = 0;
    }
    wrong->items[at].until_ms = now_ms + WRONG_MS;
    wrong->items[at].times++;
}

/* If the digest is wrong, the member cuts off the download. The client already has the corrupt
 * beginning, and might fetch only the rest with a range request. Range requests for that blob are
 * therefore refused for ten seconds, so that the client starts again. */
bool wrong_allows(const struct wrong_digests *wrong, const struct digest *digest, uint64_t offset,
                  uint64_t now_ms)
{
    for (size_t i = 0; i < WRONG_MAX; i++) {
        if (digest_equal(&wrong->items[i].digest, digest) && wrong->items[i].until_ms > now_ms) {
            return offset == 0 && wrong->items[i].times < WRONG_TRIES;
        }
    }
    return true;
}
