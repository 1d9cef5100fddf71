#include "ctoml.h"

/* Use the distribution's shared library, so that its updates reach us. */
#define TOML_HEADER_ONLY 0
#define TOML_SHARED_LIB 1
#include <toml++/toml.h>

#include <cstdio>
#include <cstring>
#include <sstream>

static const toml::node &own(const ct_node *node) { return *reinterpret_cast<const toml::node *>(node); }
static ct_node *handle(const toml::node &node) { return reinterpret_cast<ct_node *>(const_cast<toml::node *>(&node)); }
static std::string_view view(ct_text text) { return {text.bytes, text.count}; }

ct_node *ct_parse(ct_text text, ct_error *error) {
    try {
        return handle(*new toml::table(toml::parse(view(text))));
    } catch (const toml::parse_error &found) {
        error->line = found.source().begin.line;
        error->column = found.source().begin.column;
        snprintf(error->description, sizeof error->description, "%s", found.what());
        return nullptr;
    }
}

void ct_free(ct_node *document) { delete reinterpret_cast<toml::node *>(document); }

ct_value ct_get(const ct_node *node) {
    if (auto table = own(node).as_table()) return {CT_TABLE, {}, int64_t(table->size()), 0};
    if (auto list = own(node).as_array()) return {CT_LIST, {}, int64_t(list->size()), 0};
    if (auto text = own(node).as_string()) return {CT_TEXT, {text->get().data(), text->get().size()}, 0, 0};
    if (auto number = own(node).as_integer()) return {CT_INTEGER, {}, number->get(), 0};
    if (auto number = own(node).as_floating_point()) return {CT_REAL, {}, 0, number->get()};
    if (auto truth = own(node).as_boolean()) return {CT_TRUTH, {}, truth->get(), 0};
    return {CT_DATE_OR_TIME, {}, 0, 0};
}

const ct_node *ct_child(const ct_node *node, size_t index, ct_text *key) {
    if (auto list = own(node).as_array()) return handle((*list)[index]);
    auto member = own(node).as_table()->begin();
    while (index-- > 0) ++member;
    *key = {member->first.data(), member->first.length()};
    return handle(member->second);
}

ct_node *ct_add(ct_node *parent, ct_text key, ct_value value) {
    auto add = [&, node = reinterpret_cast<toml::node *>(parent)](auto child) {
        if (auto table = node->as_table()) return handle(table->insert(view(key), std::move(child)).first->second);
        node->as_array()->push_back(std::move(child));
        return handle(node->as_array()->back());
    };
    switch (value.kind) {
    case CT_TABLE: return add(toml::table());
    case CT_LIST: return add(toml::array());
    case CT_INTEGER: return add(value.integer);
    case CT_REAL: return add(value.real);
    case CT_TRUTH: return add(value.integer != 0);
    default: return add(std::string(view(value.text)));
    }
}

char *ct_format(const ct_node *document) {
    std::ostringstream text;
    /* No indentation, and each string in double quotes on one line. */
    text << toml::toml_formatter(own(document), toml::format_flags::allow_unicode_strings);
    return strdup(text.str().c_str());
}
