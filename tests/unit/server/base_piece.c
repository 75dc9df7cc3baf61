/* Pieces that several queues share. */

#include "base/bytes.h"
#include "base/piece.h"
#include "tests/lib/test.h"

#include <stdlib.h>

static const char text[] = "what came from the client";

/* Fills and shares one; the queues hold it afterwards. */
static void share(struct bytes bytes, struct piece_queue *one, struct piece_queue *other)
{
    struct piece *piece = NULL;

    assert_int_equal(piece_fill(&piece, bytes).size, 0);
    piece_queue_add(one, piece);
    piece_queue_add(other, piece);
    piece_release(piece);
}

static void test_piece_queue__each_reads_at_its_own_pace(void **)
{
    struct piece_queue fast, slow;

    piece_queue_init(&fast);
    piece_queue_init(&slow);
    share(bytes_of_string(text), &fast, &slow);
    share(BYTES_LITERAL("more"), &fast, &slow);
    assert_int_equal(fast.size, strlen(text) + 4);
    piece_queue_skip(&fast, strlen(text));
    assert_true(bytes_equal_string(piece_queue_first(&fast), "more"));
    piece_queue_skip(&fast, 4);
    assert_int_equal(fast.size, 0);
    assert_int_equal(piece_queue_first(&fast).size, 0);
    piece_queue_skip(&slow, 5);
    assert_true(bytes_equal_string(piece_queue_first(&slow), text + 5));
    assert_int_equal(slow.size, strlen(text) + 4 - 5);
    piece_queue_clear(&slow);
    assert_int_equal(slow.size, 0);
}

static void test_piece__takes_no_more_than_its_size(void **)
{
    uint8_t *bytes = calloc(1, PIECE_SIZE);
    struct piece *piece = NULL;
    struct piece_queue queue;

    piece_queue_init(&queue);
    assert_int_equal(piece_fill(&piece, BYTES_NONE).size, 0);
    piece_queue_add(&queue, piece); /* Nothing in it: nothing waits. */
    assert_int_equal(piece_queue_first(&queue).size, 0);
    for (size_t i = 0; i < 1000; i++) { /* From clients that send little at a time. */
        assert_int_equal(piece_fill(&piece, bytes_of(text, 7)).size, 0);
    }
    assert_false(piece_is_full(piece));
    assert_int_equal(piece_fill(&piece, bytes_of(bytes, PIECE_SIZE)).size, 7000);
    assert_true(piece_is_full(piece));
    piece_queue_add(&queue, piece);
    piece_release(piece);
    assert_int_equal(queue.size, PIECE_SIZE);
    assert_memory_equal(piece_queue_first(&queue).data + 6993, text, 7);
    piece_queue_clear(&queue);
    free(bytes);
}

/* Bytes of a client that sends slowly wait for a slow node in pieces that are far from full. */
static void test_piece_queue__little_in_a_piece_costs_little(void **)
{
    uint8_t *bytes = calloc(1, PIECE_SIZE);
    struct piece *piece = NULL;
    struct piece_queue queue;

    piece_queue_init(&queue);
    assert_int_equal(piece_fill(&piece, bytes_of(bytes, PIECE_SIZE / 16)).size, 0);
    piece_queue_add(&queue, piece);
    assert_true(piece->capacity <= PIECE_SIZE / 8);
    assert_memory_equal(piece_queue_first(&queue).data, bytes, PIECE_SIZE / 16);
    piece_release(piece);
    piece_queue_clear(&queue);
    free(bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_piece_queue__each_reads_at_its_own_pace),
        cmocka_unit_test(test_piece__takes_no_more_than_its_size),
        cmocka_unit_test(test_piece_queue__little_in_a_piece_costs_little),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
