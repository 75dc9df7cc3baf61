#ifndef CLI_KUBERNETES_MACHINE_LABEL_H
#define CLI_KUBERNETES_MACHINE_LABEL_H

#include "base/error.h"

constexpr int MACHINE_LABEL_MAX = 63;

/* Reads a label of a machine, which Kubernetes calls a Node. Blocking. The name must satisfy
 * kubernetes_is_name(). The value is "" if the machine lacks the label. Errors are those of
 * kubernetes_open() and kubernetes_get(). */
enum error machine_label_read(const char *machine, const char *key,
                              char value[MACHINE_LABEL_MAX + 1], struct reason *why);

#endif
