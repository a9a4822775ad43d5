#include "request/scan/key_window.h"

#include <algorithm>
#include <utility>

namespace ashlar::request {
namespace {

/// Key bounds above this size are not sent to the replicas, and the coordinator filters the scanned keys instead.
constexpr std::size_t bounds_bytes_max = 1024 * 1024;

/// Returns the lowest key above all keys with this prefix, or an empty string if there is none.
Bytes above_prefix(View prefix) {
    Bytes out(prefix);
    while (!out.empty() && out.back() == '\xff') out.pop_back();
    if (!out.empty()) out.back() = static_cast<char>(static_cast<unsigned char>(out.back()) + 1);
    return out;
}

/// Returns a key that sorts just before `key`, so that a scan that resumes after the result includes `key`. Byte
/// strings have no exact predecessor, so a few unlikely keys may sort between the two.
Bytes just_below(View key) {
    constexpr std::size_t filled = 32;
    Bytes out(key);
    if (out.empty()) return out;
    if (out.back() == '\0') {
        out.pop_back();
    } else {
        out.back() = static_cast<char>(static_cast<unsigned char>(out.back()) - 1);
        out.append(filled, '\xff');
    }
    return out;
}

/// Whether a scan reaches `a` before `b`. A position without a key precedes all keys of its token.
bool comes_before(const Page& a, const Page& b) {
    if (a.token != b.token) return a.reverse ? b.token < a.token : a.token < b.token;
    if (a.key.empty() || b.key.empty()) return !b.key.empty();
    return a.reverse ? b.key < a.key : a.key < b.key;
}

}  // namespace

KeyWindow window_of(const port::Request& request, const Partitioner& partitioner, bool keeps_order,
                    ring::Separator separator) {
    KeyWindow out;
    out.low = std::max(request.prefix, request.from_key);
    out.high = above_prefix(request.prefix);
    if (!request.to_key.empty() && (out.high.empty() || request.to_key < View(out.high))) out.high = request.to_key;
    if (out.low.size() + out.high.size() > bounds_bytes_max) return out;
    const bool is_bounded = !out.high.empty();
    const View group = ring::group_of(out.low, separator);
    const bool is_empty = is_bounded && out.high <= out.low;
    if (is_empty || (!group.empty() && is_bounded && out.high <= above_prefix(group))) {
        const Token token = ring::token_of(partitioner, out.low, separator);
        out.tokens = {token, token};
        out.is_list = true;
    } else if (keeps_order && !separator && (is_bounded || !out.low.empty())) {
        if (!out.low.empty()) out.tokens.first = partitioner.token(out.low);
        if (is_bounded) out.tokens.last = partitioner.token(out.high);
        out.is_list = true;
    }
    return out;
}

Page KeyWindow::within(Page page) const {
    if (!is_list) return page;
    Page first{page.table, page.reverse, page.reverse ? tokens.last : tokens.first,
               page.reverse ? high : just_below(low)};
    if (comes_before(page, first)) return first;
    if (tokens.holds(page.token)) return page;
    return Page{page.table, page.reverse, page.reverse ? tokens.first : tokens.last, Bytes(stop(page.reverse))};
}

}  // namespace ashlar::request
