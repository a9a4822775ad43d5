#include "mirror/witness.h"

#include "mirror/context.h"
#include "mirror/difference.h"
#include "mirror/link.h"

namespace ashlar::cli::mirror {
namespace {

/// Limits on the number and size of witnesses, which are stored in the mirror's frequently rewritten record.
constexpr std::size_t witnesses_most = 8, witness_bytes_most = 600;

/// Returns the write time in a serial table's causal context, which has a single dot with that time as its counter.
std::uint64_t serial_time_in(View causal) {
    kit::Reader in(causal);
    kit::ContextCursor at(in);
    return at.next() ? std::max(at.base(), at.dot()) : 0;
}

}  // namespace

void note_witnesses(std::vector<Witness>& witnesses, std::span<const Entry> changes, bool is_in_snapshot,
                    std::int64_t clock_us) {
    for (const Entry& change : changes) {
        std::int64_t changed_us = is_in_snapshot ? 0 : clock_us;
        if (const auto known = std::ranges::find(witnesses, change.key, &Witness::key); known != witnesses.end()) {
            changed_us = std::max(changed_us, known->changed_us);
            witnesses.erase(known);
        }
        if (!has_lasting_value(change, clock_us) || change.key.size() + change.context.size() > witness_bytes_most)
            continue;
        const auto& latest = *std::ranges::max_element(change.values, {}, &thrift::VersionValue::written_us);
        witnesses.push_back({change.key, change.context, std::max(changed_us, latest.written_us), latest.expires_us});
        if (witnesses.size() > witnesses_most)
            witnesses.erase(std::ranges::min_element(witnesses, {}, &Witness::changed_us));
    }
}

bool has_gone_back(const Witness& witness, const Entry& now, client::TableKind kind, std::int64_t clock_us) {
    const auto was = opened_context(witness.context), is = opened_context(now.context);
    const bool has_expired = witness.expires_us != 0 && witness.expires_us - clock_tolerance_us <= clock_us;
    if (!was || !is || !has_history(now) || has_expired) return false;
    // If the causal context is unchanged but the value is gone, the value has expired earlier than we recorded. The
    // source must then have lost an extension of its TTL.
    if (now.context == witness.context) return now.values.empty() && witness.expires_us != 0;
    if (kind == client::TableKind::serial) return serial_time_in(is->causal) < serial_time_in(was->causal);
    if (was->stamp_us != 0) return is->stamp_us != 0 && is->stamp_us < was->stamp_us;
    return kit::context_includes(was->causal, is->causal) && !kit::context_includes(is->causal, was->causal);
}

}  // namespace ashlar::cli::mirror
