#include "node/api/forms/sentence_line.h"

#include "node/core/yaml_tree.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A value that some words of the sentence name. */
struct match {
    const struct yaml_node *value;
    size_t line;
    size_t size; /* The length of those words; 0: nothing matches. */
};

static bool is_in_word(char character)
{
    return isalnum((unsigned char)character) || character == '_' || character == '-';
}

/* Returns size if the text begins with that much of the word, and a word ends there. Otherwise 0.
 */
static size_t word_size(const char *text, const char *word, size_t size)
{
    return strnlen(word, size) == size && strncmp(text, word, size) == 0 && !is_in_word(text[size])
               ? size
               : 0;
}

static bool is_scalar(const struct yaml_node *node)
{
    return node->kind <= YAML_KIND_TEXT;
}

/* Sentences name a list or a mapping by one of its entries: "gate", "identity". */
static size_t key_size(const char *text, const struct yaml_item *item)
{
    const struct yaml_node *key = item->key;
    size_t size = is_scalar(key) ? word_size(text, key->text, key->size) : 0;

    if (size > 0 || !is_scalar(key) || is_scalar(item->value) || key->size < 2) {
        return size;
    }
    if (strcmp(key->text, "identities") == 0) {
        return word_size(text, "identity", strlen("identity"));
    }
    return key->text[key->size - 1] == 's' ? word_size(text, key->text, key->size - 1) : 0;
}

/* An entry of a list goes by its name or id. number: its position, if that may stand here; or 0. */
static size_t entry_size(const char *text, const struct yaml_node *entry, size_t number)
{
    char digits[24];

    for (const struct yaml_item *item = entry->items; item != NULL; item = item->next) {
        bool is_name = item->key != NULL && is_scalar(item->key) && is_scalar(item->value) &&
                       (strcmp(item->key->text, "name") == 0 || strcmp(item->key->text, "id") == 0);

        if (is_name && word_size(text, item->value->text, item->value->size) > 0) {
            return item->value->size;
        }
    }
    snprintf(digits, sizeof digits, "%zu", number);
    return number > 0 ? word_size(text, digits, strlen(digits)) : 0;
}

/* The part of the node whose name the text begins with. Names may have dots, so the longest wins.
 * is_next: the text directly follows the node's own name. */
static struct match match_part(const struct yaml_node *node, const char *text, bool is_next)
{
    struct match best = {};
    size_t number = 1;

    for (const struct yaml_item *item = node->items; item != NULL; item = item->next, number++) {
        size_t size = item->key != NULL ? key_size(text, item)
                                        : entry_size(text, item->value, is_next ? number : 0);

        if (size > best.size) {
            best = (struct match){item->value, (item->key != NULL ? item->key : item->value)->line,
                                  size};
        }
    }
    return best;
}

/* Does the sentence have this value in quotes, or as a pattern of repositories? */
static bool is_cited(const char *sentence, const struct yaml_node *value)
{
    const char *at = value->size > 0 ? strstr(sentence, value->text) : NULL;

    return at != NULL && at > sentence && !is_in_word(at[-1]) &&
           !is_in_word(at[strlen(value->text)]) &&
           (at[-1] == '\'' || at[-1] == '"' || strchr(value->text, '/') != NULL);
}

static size_t find_cited(const struct yaml_node *node, const char *sentence)
{
    size_t line = is_scalar(node) && is_cited(sentence, node) ? node->line : 0;

    for (const struct yaml_item *item = node->items; item != NULL && line == 0; item = item->next) {
        line = find_cited(item->value, sentence);
    }
    return line;
}

size_t sentence_line(const struct yaml_node *document, const char *sentence)
{
    struct match place = {.value = document};
    const char *end = sentence;
    size_t cited;

    if (strncmp(sentence, "line ", strlen("line ")) == 0) {
        return strtoul(sentence + strlen("line "), NULL, 10);
    }
    if (document == NULL) {
        return 0;
    }
    for (const char *at = sentence; *at != '\0'; at++) {
        struct match part = at >= end && (at == sentence || !is_in_word(at[-1]))
                                ? match_part(place.value, at, at == end + 1)
                                : (struct match){};

        if (part.size > 0) {
            place = part;
            end = at + part.size;
        }
    }
    cited = find_cited(place.value, sentence);
    return cited > 0 ? cited : place.line;
}
