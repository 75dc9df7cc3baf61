#include "node/api/lists/markdown.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"

#include <md4c.h>
#include <string.h>
#include <strings.h>

#define REPLACEMENT "\xef\xbf\xbd"
/* A reference repeats its address wherever it is used, so addresses have a limit together. */
constexpr size_t ADDRESSES_MAX = MARKDOWN_TEXT_MAX;
constexpr size_t GROWN_MAX = 4 * MARKDOWN_TEXT_MAX; /* A byte may become a REPLACEMENT. */

struct builder {
    json_t *open[MARKDOWN_DEPTH_MAX + 1]; /* The children of each open element; borrowed. */
    size_t depth;                         /* May be beyond the limit. */
    size_t n_elements, addresses_size;
    struct buffer text; /* Since the last element began or ended. */
    bool is_in_tag;     /* The text ends inside an HTML tag. */
    bool is_cut;
};

/* --- text ------------------------------------------------------------------------------------- */

static void append_utf8(struct buffer *out, struct bytes text)
{
    while (text.size > 0) {
        struct control control = control_find(text);
        bool is_bad = control.size > 0 && (control.code == CONTROL_NOT_UTF8 || control.code == 0);

        buffer_append(out, bytes_slice(text, 0, control.at + (is_bad ? 0 : control.size)));
        buffer_append_string(out, is_bad ? REPLACEMENT : "");
        text = bytes_slice(text, control.at + control.size, text.size);
    }
}

/* Only the common entities are known; the others stay as they are written. */
static void append_entity(struct buffer *out, struct bytes entity)
{
    static const char *const known[][2] = {
        {"&amp;", "&"},   {"&lt;", "<"},   {"&gt;", ">"},    {"&quot;", "\""},
        {"&apos;", "'"},  {"&#39;", "'"},  {"&#124;", "|"},  {"&nbsp;", "\xc2\xa0"},
        {"&copy;", "©"},  {"&reg;", "®"},  {"&trade;", "™"}, {"&ndash;", "–"},
        {"&mdash;", "—"}, {"&rarr;", "→"},
    };

    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (bytes_equal_string(entity, known[i][0])) {
            buffer_append_string(out, known[i][1]);
            return;
        }
    }
    buffer_append(out, entity);
}

/* A tag may span several pieces. It leaves a space, since it may be a line break. */
static void append_without_tags(struct builder *builder, struct bytes html)
{
    for (size_t i = 0; i < html.size; i++) {
        uint8_t byte = html.data[i];

        if (!builder->is_in_tag) {
            buffer_append_byte(&builder->text, byte == '<' ? ' ' : byte);
        }
        builder->is_in_tag = builder->is_in_tag ? byte != '>' : byte == '<';
    }
}

/* --- elements --------------------------------------------------------------------------------- */

static void end_text(struct builder *builder)
{
    size_t depth = builder->depth < MARKDOWN_DEPTH_MAX ? builder->depth : MARKDOWN_DEPTH_MAX;
    json_t *text = json_of_text(buffer_view(&builder->text));

    if (json_string_length(text) > 0) {
        json_array_append(builder->open[depth], text);
    }
    json_decref(text);
    buffer_clear(&builder->text);
}

/* For md4c, which stops at a negative result. */
static int result(const struct builder *builder)
{
    return builder->is_cut ? -1 : 0;
}

/* name NULL: its content goes to the element around it. Returns the element, borrowed, or NULL. */
static json_t *enter(struct builder *builder, const char *name)
{
    json_t *around, *element;

    builder->is_cut = builder->is_cut || ++builder->n_elements > MARKDOWN_ELEMENTS_MAX;
    end_text(builder);
    if (++builder->depth > MARKDOWN_DEPTH_MAX) {
        return NULL;
    }
    around = builder->open[builder->depth] = builder->open[builder->depth - 1];
    if (name == NULL || builder->is_cut) {
        return NULL;
    }
    element = json_pack("{s:s, s:[]}", "element", name, "children");
    builder->open[builder->depth] = json_object_get(element, "children");
    json_array_append_new(around, element);
    return element;
}

static int leave(struct builder *builder)
{
    end_text(builder);
    builder->depth -= builder->depth > 0;
    return result(builder);
}

static bool has_scheme(const MD_ATTRIBUTE *address, const char *scheme)
{
    return address->size > strlen(scheme) &&
           strncasecmp(address->text, scheme, strlen(scheme)) == 0;
}

/* NULL: it must not be a link. */
static json_t *address_json(struct builder *builder, const MD_ATTRIBUTE *address)
{
    struct bytes whole = bytes_of(address->text, address->size);
    struct buffer decoded;
    json_t *json;

    if (!(has_scheme(address, "https://") || has_scheme(address, "http://") ||
          has_scheme(address, "mailto:")) ||
        builder->addresses_size + whole.size > ADDRESSES_MAX || control_find(whole).size > 0) {
        return NULL;
    }
    builder->addresses_size += whole.size;
    buffer_init(&decoded, GROWN_MAX);
    for (size_t i = 0; address->substr_offsets[i] < address->size; i++) {
        MD_OFFSET at = address->substr_offsets[i];
        struct bytes piece = bytes_slice(whole, at, address->substr_offsets[i + 1] - at);

        if (address->substr_types[i] == MD_TEXT_ENTITY) {
            append_entity(&decoded, piece);
        } else {
            buffer_append(&decoded, piece);
        }
    }
    json = json_of_text(buffer_view(&decoded));
    buffer_release(&decoded);
    return json;
}

/* --- md4c's callbacks ------------------------------------------------------------------------- */

static int enter_block_cb(MD_BLOCKTYPE type, void *detail, void *data)
{
    static const char *const names[] = {
        [MD_BLOCK_QUOTE] = "blockquote",
        [MD_BLOCK_UL] = "ul",
        [MD_BLOCK_OL] = "ol",
        [MD_BLOCK_LI] = "li",
        [MD_BLOCK_HR] = "hr",
        [MD_BLOCK_H] = "heading",
        [MD_BLOCK_CODE] = "pre",
        [MD_BLOCK_HTML] = "p",
        [MD_BLOCK_P] = "p",
        [MD_BLOCK_TABLE] = "table",
        [MD_BLOCK_THEAD] = "thead",
        [MD_BLOCK_TBODY] = "tbody",
        [MD_BLOCK_TR] = "tr",
        [MD_BLOCK_TH] = "th",
        [MD_BLOCK_TD] = "td",
    };
    struct builder *builder = data;
    json_t *element =
        enter(builder, (size_t)type < sizeof names / sizeof *names ? names[type] : NULL);

    builder->is_in_tag = false;
    if (element != NULL && type == MD_BLOCK_H) {
        json_object_set_new(element, "level", json_integer(((MD_BLOCK_H_DETAIL *)detail)->level));
    } else if (element != NULL && type == MD_BLOCK_OL) {
        json_object_set_new(element, "start", json_integer(((MD_BLOCK_OL_DETAIL *)detail)->start));
    }
    return result(builder);
}

static int enter_span_cb(MD_SPANTYPE type, void *detail, void *data)
{
    static const char *const names[] = {[MD_SPAN_EM] = "em",
                                        [MD_SPAN_STRONG] = "strong",
                                        [MD_SPAN_CODE] = "code",
                                        [MD_SPAN_DEL] = "s"};
    struct builder *builder = data;
    json_t *address = type == MD_SPAN_A ? address_json(builder, &((MD_SPAN_A_DETAIL *)detail)->href)
                                        : NULL;
    const char *name = (size_t)type < sizeof names / sizeof *names ? names[type] : NULL;
    json_t *element = enter(builder, address != NULL ? "a" : name);

    if (element != NULL && address != NULL) {
        json_object_set(element, "href", address);
    }
    json_decref(address);
    return result(builder);
}

static int leave_block_cb(MD_BLOCKTYPE type, void *, void *data)
{
    (void)type;
    return leave(data);
}

static int leave_span_cb(MD_SPANTYPE type, void *, void *data)
{
    (void)type;
    return leave(data);
}

static int text_cb(MD_TEXTTYPE type, const MD_CHAR *text, MD_SIZE size, void *data)
{
    struct builder *builder = data;

    if (type == MD_TEXT_BR) {
        (void)enter(builder, "br");
        return leave(builder);
    }
    if (type == MD_TEXT_ENTITY) {
        append_entity(&builder->text, bytes_of(text, size));
    } else if (type == MD_TEXT_HTML) {
        append_without_tags(builder, bytes_of(text, size));
    } else {
        buffer_append(&builder->text, bytes_of(text, size));
    }
    return result(builder);
}

/* --- the whole -------------------------------------------------------------------------------- */

static void parse(struct builder *builder, struct buffer *text)
{
    static const MD_PARSER parser = {.flags = MD_FLAG_TABLES | MD_FLAG_STRIKETHROUGH |
                                              MD_FLAG_PERMISSIVEURLAUTOLINKS,
                                     .enter_block = enter_block_cb,
                                     .leave_block = leave_block_cb,
                                     .enter_span = enter_span_cb,
                                     .leave_span = leave_span_cb,
                                     .text = text_cb};

    if (md_parse(buffer_string(text), (MD_SIZE)text->size, &parser, builder) != 0) {
        builder->is_cut = true;
    }
    end_text(builder);
}

json_t *markdown_json(struct bytes text, bool is_plain)
{
    struct builder builder = {.open = {json_array()}};
    bool is_long = text.size > MARKDOWN_TEXT_MAX;
    struct buffer valid;
    json_t *document;

    buffer_init(&valid, GROWN_MAX);
    buffer_init(&builder.text, GROWN_MAX);
    append_utf8(&valid, bytes_slice(text, 0, is_long ? MARKDOWN_TEXT_MAX : text.size));
    if (is_plain) {
        (void)enter(&builder, "pre");
        buffer_append(&builder.text, buffer_view(&valid));
        (void)leave(&builder);
    } else {
        parse(&builder, &valid);
    }
    document = json_pack("{s:o, s:o, s:b}", "text", json_of_text(buffer_view(&valid)), "tree",
                         builder.open[0], "is_cut", builder.is_cut || is_long);
    buffer_release(&builder.text);
    buffer_release(&valid);
    return document;
}
