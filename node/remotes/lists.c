#include "node/remotes/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/private.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

static void asked_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct remote_list *request = container_of(ask, struct remote_list, ask);
    json_t *list = NULL;

    (void)age_ms;
    request->error = answer->error;
    request->why = answer->why;
    request->retry_s = answer->retry_s;
    memcpy(request->warning, answer->warning, sizeof request->warning);
    request->is_gone = answer->is_gone;
    if (answer->error == OK) {
        /* Written by a member, so it needs no limits. */
        list = json_loadb((const char *)answer->content.data, answer->content.size, 0, NULL);
        if (list == NULL) {
            request->error =
                fail(&request->why, ERROR_UNAVAILABLE, "another node sent an invalid list");
        }
    }
    request->list = list;
    request->cb(request); /* May free the request. */
    json_decref(list);
}

void remote_tags(struct worker *worker, struct remote_list *request, struct bytes repository,
                 remote_list_cb cb)
{
    request->cb = cb;
    remote_ask(worker, &request->ask, REMOTE_ASK_TAGS, repository, BYTES_LITERAL(""), 0, asked_cb);
}

void remote_tags_again(struct worker *worker, struct remote_list *request, struct bytes repository,
                       remote_list_cb cb)
{
    request->cb = cb;
    remote_ask(worker, &request->ask, REMOTE_ASK_TAGS, repository, BYTES_LITERAL(""),
               REMOTE_ASK_REVALIDATE | REMOTE_ASK_FRESH, asked_cb);
}

/* It runs on the home worker, which waits for it before the node stops. */
struct renewal {
    struct task task;
    struct remotes *remotes;
    struct remote_ask ask;
    char *repository;
};

static void renewed_cb(struct remote_ask *ask, const struct remote_answer *, uint64_t)
{
    struct renewal *renewal = container_of(ask, struct renewal, ask);
    struct remotes *remotes = renewal->remotes;

    free(renewal);
    remotes_end(remotes);
}

static void renewal_run(struct task *task)
{
    struct renewal *renewal = container_of(task, struct renewal, task);
    char *repository = renewal->repository;

    if (periodic_is_closing(&renewal->remotes->job)) {
        free(renewal);
    } else {
        remotes_begin(renewal->remotes);
        remote_ask(renewal->remotes->home, &renewal->ask, REMOTE_ASK_TAGS,
                   bytes_of_string(repository), BYTES_LITERAL(""), 0, renewed_cb);
    }
    free(repository);
}

void remote_tags_renew(struct worker *worker, struct bytes repository)
{
    struct renewal *renewal = memory_zero(sizeof *renewal);

    renewal->remotes = worker->remotes;
    renewal->repository = bytes_to_string(repository);
    renewal->task.run = renewal_run;
    mailbox_post(&worker->remotes->home->mailbox, &renewal->task);
}

void remote_repositories(struct worker *worker, struct remote_list *request, struct bytes remote,
                         const char *namespace, remote_list_cb cb)
{
    struct buffer whole;

    buffer_init(&whole, remote.size + strlen(namespace) + 2);
    buffer_print(&whole, BYTES_FMT "/%s", BYTES_ARG(remote), namespace);
    request->cb = cb;
    remote_ask(worker, &request->ask, REMOTE_ASK_REPOSITORIES, buffer_view(&whole),
               BYTES_LITERAL(""), REMOTE_ASK_FRESH, asked_cb);
    buffer_release(&whole);
}

void remote_referrers(struct worker *worker, struct remote_list *request, struct bytes repository,
                      const struct digest *subject, remote_list_cb cb)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(subject, digest);
    request->cb = cb;
    remote_ask(worker, &request->ask, REMOTE_ASK_REFERRERS, repository, bytes_of_string(digest), 0,
               asked_cb);
}
