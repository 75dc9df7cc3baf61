#ifndef NODE_DOWNLOAD_GROWING_FILE_H
#define NODE_DOWNLOAD_GROWING_FILE_H

#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"

#include <stddef.h>
#include <stdint.h>

/* Content that is written to a file while others read it. One thread writes; readers on any thread
 * use pread() for the available part, and wait for more without polling. The writer never waits for
 * a reader. */

struct growing_file;

/* A waiting reader. */
struct growing_file_reader {
    void *data;      /* The owner's. */
    bool is_stirred; /* Also call back on growing_file_notify(), without new data. */
    /* Private. */
    struct task task;
    struct list link;
    struct growing_file *growing;
    struct mailbox *mailbox;
    uint64_t offset;
    void (*cb)(struct growing_file_reader *reader);
};

/* Returned with one reference. size: of the whole content, at least 1. */
struct growing_file *growing_file_create(uint64_t size);
void growing_file_hold(struct growing_file *growing);
void growing_file_release(struct growing_file *growing);

/* The file; valid once something is readable. */
int growing_file_fd(const struct growing_file *growing);
/* Read bytes that are readable; blocks. Returns errno, or 0. */
int growing_file_read(const struct growing_file *growing, uint64_t offset, uint8_t *out,
                      size_t size);
/* The number of readable bytes. An error means that no more will follow: nothing is readable
 * then. */
enum error growing_file_poll(struct growing_file *growing, uint64_t *readable, struct reason *why);

/* --- for readers ------------------------------------------------------------------------------ */

/* Call back once, on the mailbox's thread and never before this returns, when more than offset
 * bytes are readable or the growing file has failed. A wait cannot be canceled: the owner keeps the
 * reader until the callback. */
void growing_file_wait(struct growing_file *growing, struct growing_file_reader *reader,
                       uint64_t offset, struct mailbox *mailbox,
                       void (*cb)(struct growing_file_reader *reader));

/* For content that only passes through: its only reader has read everything before offset. */
void growing_file_consume(struct growing_file *growing, uint64_t offset);
uint64_t growing_file_consumed(struct growing_file *growing);

/* --- for the writer --------------------------------------------------------------------------- */

/* Call once, before anything is readable. The growing file closes fd with its last reference. */
void growing_file_open(struct growing_file *growing, int fd);
bool growing_file_is_open(const struct growing_file *growing);

/* This many bytes are in the file and readable. The number never decreases. */
void growing_file_advance(struct growing_file *growing, uint64_t readable);
/* Wake readers with is_stirred, so that they can check whether their client is still connected. */
void growing_file_notify(struct growing_file *growing);
/* No more data will follow: readers get the error. Does nothing if all of it was readable. */
void growing_file_break(struct growing_file *growing, enum error error, const struct reason *why);
/* Frees the bytes of a file in memory, even if all were readable. Readers get the error, and a read
 * that is in progress fails. Nothing may write to the file any more. */
void growing_file_discard(struct growing_file *growing, enum error error, const struct reason *why);

#endif
