#ifndef NODE_API_CONFIG_KINDS_H
#define NODE_API_CONFIG_KINDS_H

#include "node/api/setting.h"

/* The handler of each row of form_kinds[], at the same index. The rows cannot name them, because
 * the handlers' folders depend on the rows. */
extern const struct setting_handler *const setting_handlers[KINDS];

#endif
