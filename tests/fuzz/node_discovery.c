/* Fuzz target: what a peer answers to a discovery. */

#include "base/assert.h"
#include "base/bytes.h"
#include "node/cluster/discovery.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct discovered peer;

    discovery_judge(bytes_of(data, size), "00", "0123456789abcdef0123456789abcdef", &peer);
    CHECK(!peer.is_proven && peer.token[0] == '\0' && peer.why.text[0] != '\0');
    CHECK(peer.state == PEER_SILENT || peer.name[0] != '\0');
    CHECK(strlen(peer.cluster) == (peer.state == PEER_MEMBER ? 32 : 0));
    for (const char *at = peer.why.text; *at != '\0'; at++) { /* It goes to the log. */
        CHECK(*at >= ' ' && *at <= '~');
    }
    return 0;
}
