#include "table_copy.h"

#include <algorithm>

#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

KeyState alive_in(const TableCopy& copy, const Bytes& key, WallTime horizon) {
    const auto found = copy.find(key);
    KeyState state = found == copy.end() ? KeyState() : found->second;
    std::erase_if(state, [horizon](const auto& value) { return value.second.us != 0 && value.second <= horizon; });
    return state;
}

std::string state_text(const KeyState& state) {
    std::string out;
    for (const auto& [hash, expires] : state) {
        out += kit::text(out.empty() ? "" : " and ", "value ", kit::hex16(hash));
        if (expires.us != 0) out += kit::text(" until ", expires.us);
    }
    return out.empty() ? "nothing" : out;
}

}  // namespace

KeyState state_of(const OwnedAnswer::One& item) {
    KeyState state;
    for (std::size_t i = 0; i < item.values.size(); ++i)
        state.emplace_back(kit::hash64(item.values[i]), item.expiries[i]);
    std::ranges::sort(state);
    return state;
}

Result<TableCopy> read_table(const port::Table& table, const std::vector<const TableCopy*>& copies, const Ask& ask) {
    TableCopy out;
    for (const TableCopy* copy : copies)
        for (const auto& [key, state] : *copy) out.try_emplace(key);
    OwnedOrder get;
    get.table = table.name;
    get.strict = true;
    if (table.resolver != kit::serial_name) get.consistency = Consistency{Level::all, 0};
    OwnedOrder scan = get;
    scan.call = port::Call::scan;
    scan.keys_only = true;
    do {
        const OwnedAnswer page = ask(scan);
        if (page.kind != OwnedAnswer::Kind::reply) return page.failure.error;
        for (const OwnedAnswer::One& item : page.items) out.try_emplace(item.key);
        scan.has_page = page.has_page;
        scan.page = page.page;
    } while (scan.has_page);
    for (auto& [key, state] : out) {
        get.item.key = key;
        const OwnedAnswer answer = ask(get);
        if (answer.kind != OwnedAnswer::Kind::reply) return answer.failure.error;
        state = state_of(answer.item);
    }
    return out;
}

std::string first_difference(const TableCopy& held, const TableCopy& read, WallTime horizon,
                             const std::function<bool(const Bytes&)>& covers) {
    for (const TableCopy* keys : {&read, &held}) {
        for (const auto& [key, unused] : *keys) {
            if (!covers(key)) continue;
            const KeyState has = alive_in(held, key, horizon), wanted = alive_in(read, key, horizon);
            if (has != wanted)
                return kit::text("it holds ", state_text(has), " for key '", View(key).substr(0, 40),
                                 "', but a get returns ", state_text(wanted));
        }
    }
    return {};
}

}  // namespace ashlar::sim
