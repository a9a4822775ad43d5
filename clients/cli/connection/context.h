// Reads the causal contexts that nodes give to clients, for the facts that older nodes do not report in any other way,
// and for the writers of a key, which no node does. Only this file of the command knows their format, which
// client_context.h in the kernel describes. tests/unit/server/mirrors checks it against the real encoder.
#pragma once

#include <optional>

#include "kit/context.h"

namespace ashlar::cli {

/// The decoded fields of a causal context. The views point into the encoded bytes.
struct OpenedContext {
    /// Whether anything was ever written to the key, as far as its replicas remember.
    bool has_history() const {
        kit::Reader in(causal);
        return stamp_us != 0 || kit::ContextCursor(in).next();
    }

    /// Returns the latest dot of each coordinator that has written the key, sorted by coordinator. A context may fold
    /// the coordinators of past epochs into one entry (kit::past_actor), which is skipped.
    std::vector<Dot> last_dots() const {
        std::vector<Dot> out;
        kit::Reader in(causal);
        for (kit::ContextCursor at(in); at.next();) {
            Dot last{at.actor(), at.base()};
            while (const std::uint64_t counter = at.dot()) last.counter = counter;
            if (last.actor.node != kit::past_actor.node) out.push_back(last);
        }
        return out;
    }

    View table_id, resolver_tag;
    View causal;
    std::int64_t stamp_us = 0;  ///< Set only in last-write-wins tables.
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
    out.causal = in.bytes(in.left() - checksum_bytes);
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
