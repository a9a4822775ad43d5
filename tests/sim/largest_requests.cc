#include "largest_requests.h"

#include <vector>

namespace ashlar::sim {

std::optional<std::string> try_largest_requests(const port::Limits& limits,
                                                const std::function<OwnedAnswer(const OwnedOrder&)>& ask) {
    const std::string key = "the largest key";
    std::vector<OwnedOrder> orders;
    const auto add = [&](port::Call call) -> OwnedOrder& {
        OwnedOrder& order = orders.emplace_back();
        order.call = call;
        order.consistency = Consistency{Level::all, 0};
        return order;
    };
    for (const char letter : {'x', 'y', 'z'}) {
        OwnedOrder& put = add(port::Call::put);
        put.item.key = key;
        put.item.value.assign(limits.entry_bytes - key.size(), letter);
        put.request.bytes.fill(static_cast<std::uint8_t>(letter));  // A retry must not add another sibling.
    }
    add(port::Call::get).item.key = key;
    add(port::Call::multi_get).items.emplace_back().key = key;
    add(port::Call::scan).prefix = key;
    for (const OwnedOrder& order : orders) {
        const OwnedAnswer answer = ask(order);
        if (answer.kind != OwnedAnswer::Kind::reply)
            return "an idle node rejects a request for a large key: " + answer.failure.error.detail;
        for (const OwnedAnswer::One& item : answer.items) {
            if (item.error && item.reason != wire::Reason::response_too_large)
                return "an idle node rejects the only key of a batch: " + item.error->detail;
        }
    }
    return std::nullopt;
}

}  // namespace ashlar::sim
