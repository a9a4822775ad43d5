#include "server/console/key_list.h"

#include <boost/json.hpp>
#include <utility>

#include "kit/text.h"
#include "server/console/asked_fields.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;

constexpr std::uint32_t keys_listed = 50;
constexpr std::size_t value_listed_bytes = 120;

Error no_hex() {
    return fail(Code::invalid_request, "invalid hex string: each byte needs two hex digits");
}

json::object listed_json(const port::ReplyItem& entry) {
    const View value = entry.values.empty() ? View() : entry.values.front().value;
    return {{"key", entry.key},
            {"hex", kit::hex(entry.key)},
            {"context", kit::hex(entry.context)},
            {"values", entry.values.size()},
            {"value", value.substr(0, value_listed_bytes)},
            {"value_bytes", value.size()}};
}

}  // namespace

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
    if (asked_flag(asked, "removes")) scan.purpose = port::ScanPurpose::removes;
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
        if (reply.has_page) out["page"] = kit::hex(reply.page);
        then(std::move(out));
    });
}

void remove_listed(NodeCalls& calls, const port::User& user, const json::object& asked, Instant until, Listed then) {
    const auto key = from_hex(asked_text(asked, "hex")), context = from_hex(asked_text(asked, "context"));
    if (!key || !context) return then(no_hex());
    if (context->empty())
        return then(
            fail(Code::invalid_request, "removing a key requires the causal context that the listing returned"));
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

}  // namespace ashlar::server
