#include "features/serial/forgotten_ids.h"

#include <algorithm>
#include <bit>
#include <numeric>
#include <optional>

#include "kit/hash.h"

namespace ashlar::serial {
namespace {

constexpr std::size_t past_spans_usual = 3, past_spans_max = 8, current_spans_max = 64;
/// Spans that are this far apart are merged only if there are more than `past_spans_max`. Such a gap comes from a wrong
/// clock. The true time may lie inside the gap, in which case a merged span would cause new request IDs to be rejected.
constexpr Duration long_span_gap = seconds(3'600);
/// The most bits set in a span's Bloom filter. That is about ten IDs, and gives a false positive rate of 1.6%.
constexpr int filter_bits_max = 30;
/// Spans that are closer together than this are merged. It is also how long a span that was dated in the future still
/// counts as current (is_current()) after the clock has passed its end.
constexpr Duration span_gap_least = seconds(10);
/// An ID that is ahead of the leader's clock by less than this is ordinary skew, and does not count as from the future.
constexpr Duration usual_client_lead = seconds(1);

// A span is stored like a request record: these flags and the filter replace the ID, and two 48-bit times in
// milliseconds replace the time and the fingerprint.
constexpr std::uint8_t span_is_first = 1, span_of_retries = 2, span_was_ahead = 4;

/// Whether a record encodes a span. A span is stored with the flags of a refused request that is not a retry. That is
/// unambiguous, because such a request never gets a real record.
bool is_span(const kit::SerialRecord& record) {
    return record.outcome == kit::SerialRecord::Outcome::refused && !record.repeated;
}

template <class Filter>
int bits_set_in(const Filter& filter) {
    return std::accumulate(filter.begin(), filter.end(), 0,
                           [](int sum, std::uint8_t byte) { return sum + std::popcount(byte); });
}

/// Merges the two neighbours with the lowest cost. Pairs without a cost are skipped. Returns false if no pair has one.
template <class Span, class Cost>
bool merge_cheapest_pair(std::vector<Span>& spans, Cost cost_of) {
    std::optional<std::pair<double, std::size_t>> best;
    for (std::size_t i = 0; i + 1 < spans.size(); ++i)
        if (const std::optional<double> cost = cost_of(spans[i], spans[i + 1]); cost && (!best || *cost < best->first))
            best = std::pair(*cost, i);
    if (!best) return false;
    spans[best->second].absorb(spans[best->second + 1]);
    spans.erase(spans.begin() + static_cast<std::ptrdiff_t>(best->second) + 1);
    return true;
}

}  // namespace

std::size_t ForgottenIds::bytes_in(View records) {
    std::size_t count = 0;
    while (count < records.size() / kit::SerialRecord::bytes && is_span(kit::serial_record(records, count))) ++count;
    return count * kit::SerialRecord::bytes;
}

ForgottenIds::ForgottenIds(kit::SerialEntry& entry, WallTime now)
    : now_(now), all_{entry.forgotten, {}}, retries_{entry.forgotten_repeat, {}} {
    const View stored = entry.records.substr(0, bytes_in(entry.records));
    entry.records.remove_prefix(stored.size());
    const bool is_complete = !stored.empty() && (kit::serial_record(stored, 0).id.bytes[0] & span_is_first) != 0;
    for (std::size_t i = 0; is_complete && i < stored.size() / kit::SerialRecord::bytes; ++i) {
        const kit::SerialRecord record = kit::serial_record(stored, i);
        const auto packed = static_cast<std::uint64_t>(record.time.us);
        Span span;
        span.first.us = static_cast<std::int64_t>(packed >> 16) * 1000;
        span.last.us = static_cast<std::int64_t>((packed & 0xffff) << 32 | record.fingerprint) * 1000;
        span.was_ahead = (record.id.bytes[0] & span_was_ahead) != 0;
        std::copy(record.id.bytes.begin() + 1, record.id.bytes.end(), span.filter.begin());
        ((record.id.bytes[0] & span_of_retries) != 0 ? retries_ : all_).sorted.push_back(span);
    }
    for (Spans* spans : {&all_, &retries_})
        if (spans->sorted.empty() && spans->latest.us > 0) spans->sorted.push_back(span_until(spans->latest));
}

void ForgottenIds::store(kit::SerialEntry& entry, Bytes& records) const {
    entry.forgotten = all_.latest;
    entry.forgotten_repeat = retries_.latest;
    bool is_first = true;
    for (const Spans* spans : {&all_, &retries_}) {
        for (const Span& span : spans->sorted) {
            const auto first_ms = static_cast<std::uint64_t>(span.first.us / 1000);
            const auto last_ms = static_cast<std::uint64_t>(span.last.us / 1000);
            kit::SerialRecord record;
            record.id.bytes[0] =
                static_cast<std::uint8_t>((is_first ? span_is_first : 0) | (spans == &retries_ ? span_of_retries : 0) |
                                          (span.was_ahead ? span_was_ahead : 0));
            std::ranges::copy(span.filter, record.id.bytes.begin() + 1);
            record.time.us = static_cast<std::int64_t>(first_ms << 16 | last_ms >> 32);
            record.fingerprint = static_cast<std::uint32_t>(last_ms);
            kit::append_serial_record(records, record);
            is_first = false;
        }
    }
}

ForgottenIds::Span ForgottenIds::span_of(const RequestId& id) {
    Span out{kit::time_of(id), kit::time_of(id)};
    const std::uint64_t hash = kit::hash64(View(reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size()));
    for (const int shift : {0, 20, 40}) {
        const std::size_t bit = (hash >> shift & 0xfffff) % (8 * out.filter.size());
        out.filter[bit / 8] |= static_cast<std::uint8_t>(1u << bit % 8);
    }
    return out;
}

ForgottenIds::Span ForgottenIds::span_until(WallTime last) {
    Span out{WallTime{0}, last};
    out.filter.fill(0xff);
    return out;
}

void ForgottenIds::Span::absorb(const Span& other) {
    first = std::min(first, other.first);
    last = std::max(last, other.last);
    was_ahead = was_ahead || other.was_ahead;
    for (std::size_t i = 0; i < filter.size(); ++i) filter[i] |= other.filter[i];
}

bool ForgottenIds::Spans::may_hold(const RequestId& id) const {
    if (kit::time_of(id) > latest) return false;
    const Span one = span_of(id);
    return std::ranges::any_of(sorted, [&one](const Span& span) {
        Span both = span;
        both.absorb(one);
        return span.first <= one.first && one.first <= span.last && both.filter == span.filter;
    });
}

bool ForgottenIds::is_current(const Span& span) const {
    return span.last > now_ + usual_client_lead || (span.was_ahead && span.last + span_gap_least > now_);
}

bool ForgottenIds::has_room_for_retry_ahead() const {
    const auto current = std::ranges::count_if(retries_.sorted, [this](const Span& span) { return is_current(span); });
    return static_cast<std::size_t>(current) < current_spans_max / 4;
}

void ForgottenIds::add(const RequestId& id, bool was_retry) {
    Span one = span_of(id);
    one.was_ahead = one.first > now_ + usual_client_lead;
    add(all_, one);
    one.was_ahead = one.first > now_;
    if (was_retry) add(retries_, one);
}

void ForgottenIds::add(Spans& spans, const Span& one) const {
    spans.latest = std::max(spans.latest, one.last);
    const auto at = std::ranges::find_if(spans.sorted, [&one](const Span& span) { return one.first <= span.last; });
    if (at != spans.sorted.end() && at->first <= one.first) return at->absorb(one);
    spans.sorted.insert(at, one);
    merge_neighbours(spans.sorted);
    enforce_limits(spans.sorted);
}

/// Merges spans that are close in time. A span that new request IDs may still fall into is merged only while its Bloom
/// filter keeps a low false positive rate.
void ForgottenIds::merge_neighbours(std::vector<Span>& spans) const {
    std::size_t kept = 0;
    for (std::size_t i = 1; i < spans.size(); ++i) {
        Span both = spans[kept];
        both.absorb(spans[i]);
        const bool merges = spans[i].first <= spans[kept].last + span_gap_least &&
                            is_current(spans[kept]) == is_current(spans[i]) &&
                            (!is_current(both) || bits_set_in(both.filter) <= filter_bits_max);
        if (merges)
            spans[kept] = both;
        else
            spans[++kept] = spans[i];
    }
    spans.resize(kept + 1);
}

void ForgottenIds::enforce_limits(std::vector<Span>& spans) const {
    const auto count = [&](bool current) {
        return static_cast<std::size_t>(
            std::ranges::count_if(spans, [&](const Span& span) { return is_current(span) == current; }));
    };
    // Prefer to merge across gaps that are short relative to their age. A long, recent gap may contain the true time,
    // and closing it would reject new request IDs.
    const auto gap_for_its_age = [this](const Span& a, const Span& b) -> std::optional<double> {
        if (is_current(a) || is_current(b)) return std::nullopt;
        return static_cast<double>(b.first.us - a.last.us) /
               static_cast<double>(std::max<std::int64_t>(now_.us - a.last.us, 1));
    };
    const auto width = [this](const Span& a, const Span& b) -> std::optional<double> {
        if (!is_current(a) && !is_current(b)) return std::nullopt;
        return static_cast<double>(b.last.us - a.first.us);
    };
    const auto short_gap_for_its_age = [&](const Span& a, const Span& b) -> std::optional<double> {
        return b.first < a.last + long_span_gap ? gap_for_its_age(a, b) : std::nullopt;
    };
    while (count(false) > past_spans_usual)
        if (!merge_cheapest_pair(spans, short_gap_for_its_age)) break;
    while (count(false) > past_spans_max)
        if (!merge_cheapest_pair(spans, gap_for_its_age)) break;
    while (count(true) > current_spans_max)
        if (!merge_cheapest_pair(spans, width)) break;
}

}  // namespace ashlar::serial
