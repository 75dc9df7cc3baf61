#ifndef NODE_CONTENT_UPKEEP_FILE_WATCH_H
#define NODE_CONTENT_UPKEEP_FILE_WATCH_H

/* Looks whether this node has the blob files that the log lists for it
 * (node/content/missing_files.h), and gives the missing ones to the repair. The first pass after a
 * start runs at full speed, because the node does not count as a copy before its end. Later passes
 * are paced. The findings appear in repair_status(). One per node, on the loop of worker 0; the
 * search runs in libuv's pool. */

struct file_watch;
struct repair;
struct worker;

/* The repair must outlive the watch. */
struct file_watch *file_watch_open(struct worker *first, struct repair *repair);
void file_watch_close(struct file_watch *watch, void (*closed_cb)(void *data), void *data);

#endif
