#ifndef CLI_CLUSTER_KEEP_CONTENT_H
#define CLI_CLUSTER_KEEP_CONTENT_H

#include "base/error.h"

/* `caisson cluster join --keep-content`: a node of a cluster that was taken over joins the new one
 * with its blobs. */

struct cluster_files;
struct join_options;

/* Saves and prints what the stopped member in files->directory knows from after the take-over,
 * keeps its images, and leaves a summary for the new cluster. The new member gets the labels
 * that it had, unless files has others. cluster is the id that the token
 * names, or "" for a shared secret; it is set, and join borrows it. Returns ERROR_FOREIGN if it is
 * not the cluster that took over, and ERROR_NOT_FOUND if no take-over is known. */
enum error keep_content_prepare(struct cluster_files *files, struct join_options *join,
                                char cluster[33], bool is_dry_run, struct reason *why);

#endif
