#include "promotion/scans/scan_record.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/scans/migrations/former_news.h"
#include "promotion/scans/scan_news.h"
#include "store/catalog/command.h"
#include "store/catalog/scans/scan_commands.h"

void apply_scan_record_with_changes(const struct command_context *context, struct unpacker *body,
                                    struct outcome *outcome)
{
    struct bytes scanner, news;
    struct digest digest;
    bool has_news = scan_record_has_news(*body, &digest, &scanner, &news);
    json_t *changes = NULL;

    apply_scan_record_with_former_news(context, body, outcome);
    if (has_news && outcome->error == OK && json_parse(news, SCAN_NEWS_MAX, &changes, NULL) == OK) {
        scan_news_announce(context, &digest, scanner, changes);
        json_decref(changes);
    }
}
