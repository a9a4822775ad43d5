// A bounded summary of the request IDs whose records a key of a serial table has dropped.
//
// Like a Bloom filter, the summary has false positives but no false negatives. IDs contain a timestamp, and the summary
// consists of time spans, each with a small Bloom filter. Storing only the latest dropped timestamp (a high-water mark)
// would be safe too. However, one ID from a clock that is hours fast would then make all other clients' IDs look
// dropped for hours. The leader's clock decides only which spans are merged, so a wrong clock can make the summary less
// precise, but not wrong.
//
// The entry also stores the high-water marks. The spans are stored as pseudo-records in front of the real records. A
// leader of an older release takes them for the oldest records, and so drops the first span before any real record.
// From then on only the high-water marks are used.
#pragma once

#include <array>
#include <vector>

#include "kit/serial_entry.h"

namespace ashlar::serial {

class ForgottenIds {
public:
    /// Reads the summary from the front of `entry.records` and removes it there, which leaves only real records.
    ForgottenIds(kit::SerialEntry& entry, WallTime now);

    /// Whether a record with this ID may have been dropped.
    bool may_hold(const RequestId& id) const { return all_.may_hold(id); }
    /// Like may_hold(), but only for the records of retries and of `settle` calls, which resolve an unknown outcome.
    bool may_hold_retry(const RequestId& id) const { return retries_.may_hold(id); }
    /// Whether the summary has room for another retry whose ID is dated in the future. The number is limited, because
    /// the spans of too many such IDs would have to be merged, and would then cover other clients' new IDs.
    bool has_room_for_retry_ahead() const;

    void add(const RequestId& id, bool was_retry);
    /// Adds every ID that is dated up to `time`. This affects may_hold(), but not may_hold_retry().
    void add_all_until(WallTime time) { add(all_, span_until(time)); }
    /// Sets the entry's high-water marks, and appends the spans to `records`.
    void store(kit::SerialEntry& entry, Bytes& records) const;

    /// Returns how many bytes at the front of an entry's records belong to this summary.
    static std::size_t bytes_in(View records);

private:
    struct Span {
        WallTime first{0}, last{0};
        bool was_ahead = false;  ///< An ID was ahead of the leader's clock when it was added.
        std::array<std::uint8_t, 15> filter{};
        void absorb(const Span& other);
    };
    struct Spans {
        WallTime latest{0};
        std::vector<Span> sorted;
        bool may_hold(const RequestId& id) const;
    };

    static Span span_of(const RequestId& id);
    /// Returns a span that holds every ID up to this time.
    static Span span_until(WallTime last);
    /// Whether clients with correct clocks may still send IDs with these times.
    bool is_current(const Span& span) const;
    void add(Spans& spans, const Span& one) const;
    void merge_neighbours(std::vector<Span>& spans) const;
    void enforce_limits(std::vector<Span>& spans) const;

    WallTime now_;
    Spans all_, retries_;
};

}  // namespace ashlar::serial
