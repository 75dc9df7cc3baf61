#include "tests/lib/set_fixture.h"
#include "tests/lib/outcome_words.h"

struct shop_result set_send(struct catalog_fixture *fixture, const char *name, const char *to,
                            struct promotion_request request)
{
    const struct digest hash = digest_of_text("request");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    request.pipeline = text_of("shop");
    request.to = text_of(to);
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &hash);
    return shop_result_of(fixture, &command);
}

void set_request(struct catalog_fixture *fixture, const char *name, const char *from,
                 const char *to, const char *tag)
{
    struct promotion_request_item items[2] = {{.tag = text_of(tag)}, {.tag = text_of(tag)}};
    const struct promotion_request request = {.items = items, .n_items = 2};
    char sources[2][64];

    for (size_t i = 0; i < 2; i++) {
        snprintf(sources[i], sizeof sources[i], "%s/shop/%s", from, i == 0 ? "api" : "web");
        items[i].source = text_of(sources[i]);
    }
    assert_int_equal(set_send(fixture, name, to, request).status, OK);
}

const struct evaluation *set_evaluate(struct catalog_fixture *fixture, const char *name)
{
    static struct evaluation evaluation;
    struct promotion promotion = shop_load(fixture, name);
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    evaluation_to_words(&txn, &promotion, &evaluation);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return &evaluation;
}

const struct gate_outcome *set_outcome(const struct evaluation *evaluation, const char *id)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (strcmp(evaluation->gates[i].id, id) == 0) {
            return &evaluation->gates[i];
        }
    }
    return NULL;
}
