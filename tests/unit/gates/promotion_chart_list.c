#include "base/bytes.h"
#include "promotion/gates/chart_list.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/catalog_fuzz.h"

/* The parser of the lists of images in Helm charts. */

#define DIGEST "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
constexpr int TEXT_MAX = 16384;
#define PICK(fuzz, list) (list)[fuzz_number(fuzz, sizeof(list) / sizeof(list)[0])]

/* Each reference, with its parts as note_image() writes them. */
static const char *const references[][2] = {
    {"redis", "|redis||0;"},
    {"redis:7", "|redis|7|0;"},
    {"dev/shop/web:1.4.2", "|dev/shop/web|1.4.2|0;"},
    {"localhost/web", "localhost|web||0;"},
    {"registry.example:5000/a/b:v1_x", "registry.example:5000|a/b|v1_x|0;"},
    {"docker.io/bitnami/os-shell@" DIGEST, "docker.io|bitnami/os-shell||1;"},
    {"host:1/web:1@" DIGEST, "host:1|web|1|1;"},
};

static void note_image(void *data, const struct chart_image *image)
{
    buffer_print(data, "%.*s|%.*s|%.*s|%d;", BYTES_ARG(image->host), BYTES_ARG(image->name),
                 BYTES_ARG(image->tag), image->digest.algorithm != 0);
}

static void test_chart_list__reports_the_line_that_it_cannot_read(void **)
{
    static const struct {
        const char *list;
        size_t line;
    } cases[] = {
        {"", 0},
        {"# none\n[] # none\n", 0},
        {"[]\n- image: a", 2},
        {"nginx", 1},
        {"- nginx:1", 1},
        {"- {name: a, image: a}", 1},
        {"[{\"image\": \"a\"}]", 1},
        {"- name: a\n- image: b", 1},
        {"- image: a\n- name: b\n  other:\n    image: b", 2},
        {"- name: a\nimage: a", 2},
        {"- image: a\n  image: b", 2},
        {"- image: a\n    b", 2},
        {"- image: a\n - image: b", 2},
        {"  - image: a\n- image: b", 2},
        {"- image: a\n  <<: *other", 2},
        {"- image: a\n---\n- image: b", 2},
        {"- image: a\n\t- image: b", 2},
        {"- image: a # b\r- image: b", 1},
        {"- image: a # b\xe2\x80\xa8- image: b", 1},
        {"- image:\n    a", 1},
        {"- image: *a", 1},
        {"- image:a", 1},
        {"- image: a#b", 1},
        {"- image: 'a\"", 1},
        {"- image: a:", 1},
        {"- image: a:{{ .Chart.AppVersion }}", 1},
        {"- image: a@sha256:1234", 1},
        {"- image: https://registry.example/a", 1},
    };
    struct buffer found;

    buffer_init(&found, TEXT_MAX);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        size_t line = chart_list_read(text_of(cases[i].list), note_image, &found);

        if (line != cases[i].line) {
            fail_msg("line %zu instead of %zu for: %s", line, cases[i].line, cases[i].list);
        }
    }
    buffer_release(&found);
}

/* Writes an entry in one of the styles of YAML, with other keys that look like images. */
static void write_entry(struct fuzz *fuzz, int indent, const char *reference, struct buffer *out)
{
    static const char *const others[][2] = {{"name: web", NULL},
                                            {"whitelisted: true", NULL},
                                            {"platforms:", "- linux/amd64"},
                                            {"platforms:", "  - image: decoy"},
                                            {"note: |", "  image: decoy"}};
    static const char *const ends[] = {"\n", "\r\n", " # image: decoy\n", "\n\n# - image: b\n"};
    static const char *const quotes[] = {"", "\"", "'"};
    int gap = 1 + (int)fuzz_number(fuzz, 3), column = indent + 1 + gap;
    size_t n = 1 + fuzz_number(fuzz, 4), image_at = fuzz_number(fuzz, n);
    bool is_dash_alone = fuzz_number(fuzz, 4) == 0;

    buffer_print(out, "%*s-%s", indent, "", is_dash_alone ? "\n" : "");
    for (size_t i = 0; i < n; i++) {
        const char *const *other = PICK(fuzz, others), *quote = PICK(fuzz, quotes);

        buffer_print(out, "%*s", i == 0 && !is_dash_alone ? gap : column, "");
        if (i == image_at) {
            buffer_print(out, "image: %s%s%s%s", quote, reference, quote, PICK(fuzz, ends));
            continue;
        }
        buffer_print(out, "%s\n", other[0]);
        if (other[1] != NULL) {
            buffer_print(out, "%*s%s\n", column, "", other[1]);
        }
    }
}

static void test_chart_list__finds_exactly_the_images_in_any_style(void **)
{
    struct buffer list, wanted, found;
    struct fuzz fuzz;

    for (unsigned seed = 1; seed <= 2000; seed++) {
        int indent = (int)(seed % 3) * 2;

        fuzz_init(&fuzz, seed);
        buffer_init(&list, TEXT_MAX);
        buffer_init(&wanted, TEXT_MAX);
        buffer_init(&found, TEXT_MAX);
        buffer_append_string(&list, seed % 5 == 0 ? "---\n" : "");
        for (size_t n = 1 + fuzz_number(&fuzz, 6); n > 0; n--) {
            const char *const *reference = PICK(&fuzz, references);

            write_entry(&fuzz, indent, reference[0], &list);
            buffer_append_string(&wanted, reference[1]);
        }
        if (chart_list_read(buffer_view(&list), note_image, &found) != 0 ||
            !bytes_equal(buffer_view(&found), buffer_view(&wanted))) {
            fail_msg("seed %u: found %s in\n%s", seed, buffer_string(&found), buffer_string(&list));
        }
        buffer_print(&list, "%*s- name: no-image\n", indent, "");
        assert_true(chart_list_read(buffer_view(&list), note_image, &found) > 0);
        buffer_release(&list);
        buffer_release(&wanted);
        buffer_release(&found);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_chart_list__reports_the_line_that_it_cannot_read),
        cmocka_unit_test(test_chart_list__finds_exactly_the_images_in_any_style),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
