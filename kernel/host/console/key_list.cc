#include "host/console/key_list.h"

#include <boost/json.hpp>
#include <utility>

namespace ashlar::host {
namespace {

namespace json = boost::json;

constexpr std::uint32_t keys_listed = 50;
constexpr std::size_t value_listed_bytes = 120;

std::string bytes_in_hex(View bytes) {
    constexpr View digits = "0123456789abcdef";
    std::string out;
    for (const unsigned char byte : bytes) out += {digits[byte >> 4], digits[byte & 15]};
    return out;
}

std::string asked_text(const json::object& asked, const char* name) {
    const json::value* found = asked.if_contains(name);
    return found != nullptr && found->is_string() ? std::string(found->get_string()) : std::string();
}

bool asked_flag(const json::object& asked, const char* name) {
    const json::value* found = asked.if_contains(name);
    return found != nullptr && found->is_bool() && found->get_bool();
}

Error no_hex() {
    return fail(Code::invalid_request, "what is in hex has two digits for each byte");
}

json::object listed_json(const port::ReplyItem& entry) {
    const View value = entry.values.empty() ? View() : entry.values.front().value;
    return {{"key", entry.key},
            {"hex", bytes_in_hex(entry.key)},
            {"context", bytes_in_hex(entry.context)},
            {"values", entry.values.size()},
            {"value", value.substr(0, value_listed_bytes)},
            {"value_bytes", value.size()}};
}

}  // namespace

std::optional<std::string> from_hex(View text) {
    std::string out;
    if (text.size() % 2 != 0) return std::nullopt;
    const auto digit = [](char c) {
        return c >= '0' && c <= '9'   ? c - '0'
               : c >= 'a' && c <= 'f' ? c - 'a' + 10
               : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                      : -1;
    };
    for (std::size_t i = 0; i < text.size(); i += 2) {
        if (digit(text[i]) < 0 || digit(text[i + 1]) < 0) return std::nullopt;
        out.push_back(static_cast<char>(digit(text[i]) * 16 + digit(text[i + 1])));
    }
    return out;
}

void list_keys(NodeCalls& calls, const port::User& user, const json::object& asked, Instant until, Listed then) {
    const auto bytes = [&asked](const char* name) {
        return asked_flag(asked, "hex") ? from_hex(asked_text(asked, name)) : asked_text(asked, name);
    };
    const auto prefix = bytes("prefix"), from = bytes("from"), to = bytes("to");
    const auto page = from_hex(asked_text(asked, "page"));
    if (!prefix || !from || !to || !page) return then(no_hex());
    const std::string table = asked_text(asked, "table");
    const bool counts = asked_flag(asked, "count");
    port::Request scan;
    scan.call = port::Call::scan;
    scan.table = table;
    scan.prefix = *prefix;
    scan.from_key = *from;
    scan.to_key = *to;
    scan.page = *page;
    scan.has_page = !page->empty();
    scan.reverse = asked_flag(asked, "reverse");
    scan.keys_only = counts;
    scan.limit = counts ? 0 : keys_listed;
    scan.deadline = until;
    scan.user = &user;
    calls.ask(scan, [counts, then = std::move(then)](const NodeCalls::Told& told) {
        if (const auto* failure = std::get_if<const port::Failure*>(&told)) return then((*failure)->error);
        const port::Reply& reply = *std::get<const port::Reply*>(told);
        json::array entries;
        for (const port::ReplyItem& entry : counts ? reply.items.first(0) : reply.items)
            entries.push_back(listed_json(entry));
        json::object out{{"count", reply.items.size()}, {"entries", std::move(entries)}};
        if (reply.has_page) out["page"] = bytes_in_hex(reply.page);
        then(std::move(out));
    });
}

void remove_listed(NodeCalls& calls, const port::User& user, const json::object& asked, Instant until, Listed then) {
    const auto key = from_hex(asked_text(asked, "hex")), context = from_hex(asked_text(asked, "context"));
    if (!key || !context) return then(no_hex());
    if (context->empty()) return then(fail(Code::invalid_request, "a key is removed with the context of its list"));
    const std::string table = asked_text(asked, "table");
    port::Request remove;
    remove.call = port::Call::remove;
    remove.table = table;
    remove.item.key = *key;
    remove.item.context = *context;
    remove.item.has_context = true;
    remove.deadline = until;
    remove.user = &user;
    calls.ask(remove, [then = std::move(then)](const NodeCalls::Told& told) {
        if (const auto* failure = std::get_if<const port::Failure*>(&told)) return then((*failure)->error);
        then(json::object{{"found", std::get<const port::Reply*>(told)->found}});
    });
}

}  // namespace ashlar::host
