#include "node/remotes/upstream/api.h"

#include "base/bytes.h"
#include "node/core/peers/hop.h"
#include "node/remotes/upstream/link.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/transfer.h"

void api_start(struct registry *registry, struct upstream_request *request,
               const struct api_ask *ask, const struct upstream_events *events)
{
    const char *const logins[] = {[API_BASIC] = LOGIN_API,
                                  [API_BEARER] = LOGIN_API_BEARER,
                                  [API_REPOSITORY] = ask->repository,
                                  [API_CATALOG] = LOGIN_CATALOG,
                                  [API_PLAIN] = LOGIN_PLAIN};
    const struct upstream_ask document = {
        .kind = UPSTREAM_DOCUMENT, .repository = logins[ask->login], .is_background = true};
    struct upstream_transfer *transfer = upstream_begin(registry, request, &document, events);

    transfer->is_api = true;
    transfer->form = ask->form;
    transfer_aim(transfer, ask->path);
}

static struct bytes find_link(const struct hop *hop)
{
    struct bytes link = BYTES_NONE;
    const char *header;

    for (size_t n = 0; link.size == 0 && (header = hop_header(hop, "Link", n))[0] != '\0'; n++) {
        link = link_next(bytes_of_string(header));
    }
    return link;
}

bool api_take_page(struct upstream_transfer *transfer)
{
    /* The next page gets the login, so it must not be at a host to which this one was sent. */
    const char *url = transfer_is_home(transfer) ? transfer->url : transfer->start;
    struct buffer next;
    enum error error = OK;

    buffer_init(&next, LOCATION_MAX);
    if (transfer->form != NULL) {
        error = transfer->is_cut ? ERROR_TOO_LARGE
                                 : api_page_read(transfer->form, url, find_link(transfer->hop),
                                                 buffer_view(&transfer->body),
                                                 &transfer->request->answer.list, &next);
    }
    if (error == OK) {
        transfer->next = next.size > 0 ? bytes_to_string(buffer_view(&next)) : NULL;
        transfer_end(transfer, OK, 0, NULL);
    }
    buffer_release(&next);
    return error == OK;
}
