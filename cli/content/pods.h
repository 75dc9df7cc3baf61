#ifndef CLI_CONTENT_PODS_H
#define CLI_CONTENT_PODS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdio.h>

/* Finds the images of pods in the JSON of Kubernetes: Lists, PodLists and Pods, one after the
 * other, in UTF-8 or in UTF-16 with a byte-order mark. A large cluster's list has gigabytes, so
 * only one pod is in memory at a time. */

constexpr size_t POD_SIZE_MAX = 8 * 1024 * 1024; /* Without indentation. */
constexpr unsigned POD_IMAGES_MAX = 100000;      /* Different pairs of name and id. */
constexpr unsigned POD_NAME_MAX = 1024;          /* The longest name or id of an image. */

struct pods {
    /* A list of {"image", "id", "pod"} without repetitions. image: as in the pod's spec. id: the
     * runtime's imageID; "" before the pull. pod: NAMESPACE/NAME of the first that has it. */
    json_t *images;
    size_t n_pods, n_ended; /* The images of pods that have ended are not listed. */
    size_t n_others;        /* Objects of other kinds. */
    bool is_partial;        /* A list is only one page of the API server's. */
};

/* ERROR_INVALID, ERROR_TOO_LARGE, ERROR_IO: *out has the pods before the fault. The caller releases
 * out->images either way (json_decref). */
enum error pods_read(FILE *file, struct pods *out, struct reason *why);
/* The same for all pods of the cluster in which this program runs, a page at a time. Also the
 * errors of cli/kubernetes/api.h. */
enum error pods_list(struct pods *out, struct reason *why);

#endif
