// Causal contexts are opaque to clients, and opened_context() is the only function of the command that knows their
// format (client_context.h in the kernel). Do not use it for anything that a node reports in a field.
// tests/unit/server/mirrors checks it against the real encoder.
#pragma once

#include <optional>

#include "kit/context.h"

namespace ashlar::cli {

/// The facts that only a causal context reveals. The views point into the encoded bytes.
class OpenedContext {
public:
    /// Whether anything was ever written to the key, as far as its replicas remember. Nodes before 0.16.0 and the
    /// change feed show a tombstone in no other way.
    bool has_history() const { return stamp_us != 0 || has_actors_; }
    /// Returns the latest dot of each coordinator that has written the key, in their order. No node reports these.
    const std::vector<Dot>& last_dots() const { return last_dots_; }

    View table_id;              ///< A `get` reports it in no other way.
    View resolver_tag;          ///< No node reports a table's resolver on the client port.
    std::int64_t stamp_us = 0;  ///< Set only in last-write-wins tables.

private:
    friend std::optional<OpenedContext> opened_context(View context);

    bool has_actors_ = false;
    std::vector<Dot> last_dots_;
};

/// Decodes a client's causal context. Returns nothing if the format is unknown.
inline std::optional<OpenedContext> opened_context(View context) {
    constexpr std::uint8_t plain = 1, stamped = 2, of_key = 3, of_key_stamped = 4;
    constexpr std::size_t checksum_bytes = sizeof(std::uint64_t);
    kit::Reader in(context);
    const std::uint8_t format = in.u8();
    OpenedContext out;
    out.table_id = in.bytes(sizeof(std::uint32_t));
    out.resolver_tag = in.bytes(sizeof(std::uint32_t));
    if (format >= of_key) in.u64();
    if (format == stamped || format == of_key_stamped) out.stamp_us = in.i64();
    if (in.bad() || format < plain || format > of_key_stamped || in.left() < checksum_bytes) return std::nullopt;
    kit::Reader causal(in.bytes(in.left() - checksum_bytes));
    for (kit::ContextCursor at(causal); at.next();) {
        out.has_actors_ = true;
        Dot last{at.actor(), at.base()};
        while (const std::uint64_t counter = at.dot()) last.counter = counter;
        // A context may fold the coordinators of past epochs into one entry.
        if (last.actor.node != kit::past_actor.node) out.last_dots_.push_back(last);
    }
    return out;
}

inline bool shows_history(View context) {
    const auto opened = opened_context(context);
    return opened && opened->has_history();
}

inline std::vector<Dot> last_dots_in(View context) {
    const auto opened = opened_context(context);
    return opened ? opened->last_dots() : std::vector<Dot>();
}

}  // namespace ashlar::cli
