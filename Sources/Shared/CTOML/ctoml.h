/* toml++ for callers in C: reading, walking, building and writing a document. */
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A node lives as long as its document, which is the root table. */
typedef struct ct_node ct_node;

enum ct_kind { CT_TABLE, CT_LIST, CT_TEXT, CT_INTEGER, CT_REAL, CT_TRUTH, CT_DATE_OR_TIME };

/* UTF-8 that may hold zeros. */
struct ct_text {
    const char *bytes;
    size_t count;
};

/* `integer` is also a truth value, or the number of children of a table or a list. */
struct ct_value {
    enum ct_kind kind;
    struct ct_text text;
    int64_t integer;
    double real;
};

struct ct_error {
    uint32_t line, column;
    char description[512];
};

/* The document; NULL with `error` filled in if the text is not valid. An empty text is valid. */
ct_node *ct_parse(struct ct_text text, struct ct_error *error);
void ct_free(ct_node *document);

struct ct_value ct_get(const ct_node *node);
/* The child at `index` of a table or a list, and its key if it has one. */
const ct_node *ct_child(const ct_node *node, size_t index, struct ct_text *key);

/* Adds a copy of `value` to a table or a list, and returns it. Tables and lists begin empty. */
ct_node *ct_add(ct_node *parent, struct ct_text key, struct ct_value value);
/* The document as TOML; the caller frees it with free(3). */
char *ct_format(const ct_node *document);

#ifdef __cplusplus
}
#endif
