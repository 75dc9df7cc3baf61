#include "node/api/config/kinds.h"

#include "node/api/access/directories.h"
#include "node/api/access/groups.h"
#include "node/api/access/issuers.h"
#include "node/api/access/links.h"
#include "node/api/access/robots.h"
#include "node/api/access/subjects.h"
#include "node/api/access/trust.h"
#include "node/api/access/users.h"
#include "node/api/bucket/bucket.h"
#include "node/api/cluster/sites.h"
#include "node/api/content/gc.h"
#include "node/api/content/settings.h"
#include "node/api/events/webhooks.h"
#include "node/api/exports/signing_keys.h"
#include "node/api/mirrors/mirrors.h"
#include "node/api/promotion/promotion.h"
#include "node/api/remotes/remotes.h"
#include "node/api/repositories/caches.h"
#include "node/api/retention/retention.h"
#include "node/api/scans/exceptions.h"
#include "node/api/scans/scanners.h"
#include "node/api/virtuals/virtuals.h"

const struct setting_handler *const setting_handlers[KINDS] = {
    &directory_handler,   &issuer_handler,     &user_handler,      &link_handler,
    &robot_handler,       &trust_handler,      &group_handler,     &everybody_handler,
    &remote_handler,      &virtual_handler,    &site_handler,      &pipeline_handler,
    &bucket_handler,      &copies_handler,     &quota_handler,     &gc_grace_handler,
    &gc_untagged_handler, &gc_history_handler, &cache_handler,     &mirror_handler,
    &retention_handler,   &scanner_handler,    &exception_handler, &signing_key_handler,
    &webhook_handler,
};
