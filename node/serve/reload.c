#include "node/serve/reload.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/tls/tls_context.h"
#include "node/bucket/bucket.h"
#include "node/content/repair.h"
#include "node/content/upkeep/scrub.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_changes.h"
#include "node/core/config_tls.h"
#include "node/core/control/periodic.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "node/serve/node.h"
#include "node/serve/private.h"

#include <stdlib.h>
#include <string.h>

/* One reload passes these threads:
 *
 *   control: reload_start -> pool: settings -> the certificate's files -> pool: certificate ->
 *   control: new values -> worker 0: rates of its tasks -> control: done
 *
 * A look at the certificate has only the two steps for it. One of either is under way at a time. */

constexpr unsigned WATCH_MS = 1000;

static void reload_done(struct task *task);

/* --- in the pool ------------------------------------------------------------------------------ */

static void certificate_work(uv_work_t *work)
{
    struct reload *reload = container_of(work, struct reload, work);
    struct node *node = reload->node;

    if (client_tls_take(reload->source, &reload->pair, node->client_tls, &node->client_files,
                        reload->when, &reload->certificate, &reload->certificate_why) == OK) {
        reload->certificate_why.text[0] = '\0';
    }
    client_tls_pair_release(&reload->pair);
}

static void read_work(uv_work_t *work)
{
    struct reload *reload = container_of(work, struct reload, work);
    const struct config_reader *reader = reload->node->reader;
    const struct config *config = reload->running;

    reload->status = reader->read(reader->data, reload->fresh, &reload->why);
    if (reload->status == OK) {
        config = reload->fresh;
    }
    /* Also reopens the access log's file. */
    reload->log_why.text[0] = '\0';
    if (traffic_use(reload->node->traffic, config, &reload->log_why) != OK) {
        CHECK(reload->log_why.text[0] != '\0');
    }
    reload->source = config;
}

/* --- on worker 0 ------------------------------------------------------------------------------ */

static void rates_run(struct task *task)
{
    struct reload *reload = container_of(task, struct reload, task);
    struct node *node = reload->node;

    repair_set_rates(node->repair, reload->running->repair_rate, reload->running->rebalance_rate);
    bucket_set_rate(node->bucket, reload->running->bucket_rate);
    scrub_set_rate(node->upkeep.scrub, reload->running->scrub_rate);
    task->run = reload_done;
    mailbox_post(&node->mailbox, task);
}

/* --- on the control thread -------------------------------------------------------------------- */

struct names {
    struct buffer live, others;
    bool keeps_log; /* The access log's new place cannot be used, which has its own message. */
};

static void note_change(void *data, const char *key, bool is_live)
{
    struct names *names = data;
    struct buffer *out = is_live ? &names->live : &names->others;

    if (names->keeps_log && strcmp(key, "access_log") == 0) {
        return;
    }
    buffer_print(out, "%s%s", out->size > 0 ? ", " : "", key);
}

static void use_settings(struct reload *reload)
{
    struct node *node = reload->node;
    struct names names = {.keeps_log = reload->log_why.text[0] != '\0'};

    buffer_init(&names.live, 4096);
    buffer_init(&names.others, 4096);
    config_compare(reload->running, reload->fresh, note_change, &names);
    config_take_live(reload->running, reload->fresh);
    log_set_level(reload->running->log_level);
    for (unsigned i = 0; i < node->n_workers; i++) {
        node->workers[i].drain_ms = (uint64_t)reload->running->drain_seconds * 1000;
    }
    if (names.live.size > 0) {
        LOG_INFO("SIGHUP: new values are in use: %s", buffer_string(&names.live));
    }
    if (names.others.size > 0) {
        LOG_WARN("SIGHUP: restart this node to use the new values of: %s",
                 buffer_string(&names.others));
    }
    if (names.live.size + names.others.size == 0 && !names.keeps_log) {
        LOG_INFO("SIGHUP: no setting has changed");
    }
    buffer_release(&names.live);
    buffer_release(&names.others);
}

/* Use what certificate_work() found, on a node with TLS. cause: begins the log's lines. */
static void use_certificate(struct reload *reload, const char *cause)
{
    struct node *node = reload->node;
    const char *refusal = reload->certificate_why.text;
    struct reason late;

    node->self.refuses_certificate = refusal[0] != '\0';
    if (reload->certificate != NULL) {
        tls_context_renew(node->client_tls, reload->certificate);
        LOG_INFO("%s: new client connections now use the certificate in %s", cause,
                 reload->running->tls_certificate);
        if (client_tls_has_validity_problem(reload->running, node->client_tls, &late)) {
            LOG_WARN("%s", late.text);
        }
    } else if (refusal[0] != '\0' && strcmp(refusal, reload->refusal.text) != 0) {
        LOG_ERROR("%s: the old TLS certificate remains in use: %s", cause, refusal);
    }
    reload->refusal = reload->certificate_why;
}

static void use_certificate_on_signal(struct reload *reload)
{
    bool has_tls = reload->node->client_tls != NULL;

    if (has_tls != config_has_tls(reload->running)) {
        LOG_WARN("SIGHUP: restart this node to serve clients %s TLS", has_tls ? "without" : "over");
    }
    if (has_tls) {
        reload->refusal.text[0] = '\0'; /* Whoever sends the signal gets an answer. */
        use_certificate(reload, "SIGHUP");
    } else {
        tls_context_release(reload->certificate);
    }
}

static void reload_done(struct task *task)
{
    struct reload *reload = container_of(task, struct reload, task);

    reload->is_under_way = false;
    if (reload->is_wanted && reload->node->stop_step == 0) {
        reload_start(reload->node);
    }
}

static void use_all(struct reload *reload)
{
    if (reload->status == OK) {
        use_settings(reload);
    } else {
        LOG_ERROR("SIGHUP: all settings remain unchanged: %s", reload->why.text);
    }
    if (reload->log_why.text[0] != '\0') {
        LOG_ERROR("SIGHUP: the access log's destination remains unchanged: %s",
                  reload->log_why.text);
    }
    use_certificate_on_signal(reload);
    reload->task.run = rates_run;
    mailbox_post(&reload->node->workers[0].mailbox, &reload->task);
}

static void certificate_work_cb(uv_work_t *work, int status)
{
    struct reload *reload = container_of(work, struct reload, work);

    CHECK(status == 0);
    if (reload->node->stop_step != 0) { /* The workers may have ended. */
        tls_context_release(reload->certificate);
    } else if (reload->when == CLIENT_TLS_NOW) {
        use_all(reload);
    } else {
        use_certificate(reload, "files have changed");
        reload_done(&reload->task);
    }
}

static void open_certificate(struct reload *reload)
{
    CHECK(uv_queue_work(&reload->node->loop, &reload->work, certificate_work,
                        certificate_work_cb) == 0);
}

static void read_pem(struct reload *reload, const char *path, file_read_cb cb)
{
    const struct operator_file file = {
        .kind = FILE_TEXT, .name = path, .limit = CLIENT_TLS_PEM_MAX};

    file_read_start(&reload->node->loop, &reload->read, &file, cb);
}

static void take_text(struct client_tls_pair *pair, struct file_copy *copy, struct buffer *out)
{
    pair->error = copy->error;
    pair->why = copy->why;
    *out = copy->text;
    copy->text = (struct buffer){};
}

static void key_cb(struct file_read *read, struct file_copy *copy)
{
    struct reload *reload = container_of(read, struct reload, read);

    take_text(&reload->pair, copy, &reload->pair.key);
    open_certificate(reload);
}

static void chain_cb(struct file_read *read, struct file_copy *copy)
{
    struct reload *reload = container_of(read, struct reload, read);

    take_text(&reload->pair, copy, &reload->pair.certificate);
    if (copy->error == OK) {
        read_pem(reload, reload->source->tls_key, key_cb);
    } else {
        open_certificate(reload);
    }
}

static void read_certificate(struct reload *reload, enum client_tls_when when)
{
    reload->when = when;
    if (reload->source->tls_certificate[0] != '\0') {
        read_pem(reload, reload->source->tls_certificate, chain_cb);
    } else {
        open_certificate(reload);
    }
}

static void read_work_cb(uv_work_t *work, int status)
{
    struct reload *reload = container_of(work, struct reload, work);

    CHECK(status == 0);
    if (reload->node->stop_step == 0) {
        read_certificate(reload, CLIENT_TLS_NOW);
    }
}

void reload_start(struct node *node)
{
    struct reload *reload = &node->reload;

    reload->is_wanted = reload->is_under_way;
    if (reload->is_under_way) {
        return;
    }
    reload->is_under_way = true;
    reload->why.text[0] = '\0';
    CHECK(uv_queue_work(&node->loop, &reload->work, read_work, read_work_cb) == 0);
}

static void watch_tick(struct periodic *job)
{
    struct reload *reload = container_of(job, struct reload, watch);

    if (!reload->is_under_way && reload->running->tls_certificate[0] != '\0') {
        reload->is_under_way = true;
        reload->source = reload->running;
        read_certificate(reload, CLIENT_TLS_SETTLED);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

void reload_open(struct node *node)
{
    struct reload *reload = &node->reload;

    reload->node = node;
    reload->running = memory_copy(node->config, sizeof *node->config);
    reload->fresh = memory_zero(sizeof *reload->fresh);
    periodic_init(&reload->watch, &node->loop, watch_tick, NULL);
    if (node->client_tls != NULL) {
        periodic_every(&reload->watch, WATCH_MS);
    }
}

const struct config *reload_config(const struct node *node)
{
    return node->reload.running;
}

/* The loop waits for work in the pool by itself, and the node outlives the loop. */
static void stopped_cb(void *)
{
}

void reload_stop(struct reload *reload)
{
    file_read_cancel(&reload->read);
    periodic_close(&reload->watch, stopped_cb, NULL);
}

void reload_close(struct reload *reload)
{
    client_tls_pair_release(&reload->pair);
    free(reload->running);
    free(reload->fresh);
}
