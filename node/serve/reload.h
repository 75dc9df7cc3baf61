#ifndef NODE_SERVE_RELOAD_H
#define NODE_SERVE_RELOAD_H

#include "base/error.h"
#include "base/mailbox.h"
#include "node/core/client_tls.h"
#include "node/core/control/periodic.h"
#include "node/core/files/operator_file.h"

#include <uv.h>

/* SIGHUP: reads the configuration again. Settings that can change while the node runs take effect
 * (node/core/config_changes.h), the log lists those that need a restart, and the access log's file
 * is reopened. New connections of clients get the certificate that is in its file; open ones keep
 * theirs.
 *
 * The certificate needs no signal: its files are watched. Files that cannot be used are reported
 * once, and tried again. */

struct config;
struct node;
struct tls_context;

struct reload {
    /* Private. */
    struct node *node;
    struct periodic watch;
    uv_work_t work;
    struct task task;
    struct config *running; /* In use; belongs to the control thread. */
    struct config *fresh;   /* Just read; belongs to the pool until its work is done. */
    /* The reading of the certificate. */
    const struct config *source; /* Names its files. */
    enum client_tls_when when;
    struct file_read read;
    struct client_tls_pair pair;
    struct tls_context *certificate;
    enum error status;
    struct reason why, certificate_why, log_why;
    struct reason refusal; /* Why the files are not in use, as last logged; "": they are. */
    bool is_under_way, is_wanted;
};

/* Call before the control thread's loop runs. */
void reload_open(struct node *node);
/* Start a reload. Invalid settings are logged and change nothing; the certificate is still renewed.
 * If a reload is running, another one follows. */
void reload_start(struct node *node);
/* The current settings: those of the start, as changed by reloads. Call on the control thread. */
const struct config *reload_config(const struct node *node);
/* Stop watching, so that the loop can end. */
void reload_stop(struct reload *reload);
/* Call after the loop has ended. */
void reload_close(struct reload *reload);

#endif
