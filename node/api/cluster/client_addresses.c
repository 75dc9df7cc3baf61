#include "node/api/cluster/client_addresses.h"

#include "base/resolver.h"
#include "node/core/network.h"
#include "node/core/peers/url_place.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>

static struct url_place place_of(struct bytes address)
{
    char url[sizeof(struct url_place) + sizeof "http://"];
    struct url_place place;

    snprintf(url, sizeof url, "http://" BYTES_FMT, BYTES_ARG(address));
    (void)url_place_read(url, &place);
    return place;
}

static void add_addresses(const char *host, unsigned port, struct resolved *out)
{
    struct resolved found;
    enum error error = resolver_find(host, port, &found, NULL);

    for (size_t i = 0; error == OK && i < found.n && out->n < RESOLVER_FOUND_MAX; i++) {
        size_t k = 0;

        while (k < out->n && !address_is_same(&out->all[k].any, &found.all[i].any)) {
            k++;
        }
        out->all[k] = found.all[i];
        out->n += k == out->n;
    }
}

void client_addresses_find(struct catalog *catalog, uint64_t member, unsigned port,
                           struct resolved *out)
{
    struct member_record record, other;
    struct url_place own, advertised;
    struct catalog_txn txn;
    bool is_own = true;

    out->n = 0;
    catalog_read(catalog, &txn);
    if (catalog_member(&txn, member, &record) != OK || record.is_witness) {
        catalog_read_end(&txn);
        return;
    }
    own = place_of(record.data_address);
    advertised = place_of(record.client_address);
    MEMBER_FOR_EACH (other, &txn) {
        is_own &= other.id == member || !bytes_equal(other.client_address, record.client_address);
    }
    catalog_read_end(&txn);
    /* Another machine's loopback address would lead to this one. */
    is_own &= !url_place_is_loopback(&advertised) || url_place_is_loopback(&own);
    if (port != 0 || is_own) {
        add_addresses(own.host, port != 0 ? port : advertised.port, out);
    }
    if (is_own) {
        add_addresses(advertised.host, advertised.port, out);
    }
}
