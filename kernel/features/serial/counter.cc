#include "features/serial/counter.h"

#include <charconv>

#include "kit/hash.h"

namespace ashlar::serial {
namespace {

using CounterOutcome = wire::IncrementResult::Outcome;

constexpr std::uint32_t counter_kind_bits = 0b11, counter_outcome_bits = 0b11100, counter_never_zero = 0b100000;
constexpr int counter_outcome_shift = 2;

std::optional<std::int64_t> parse_counter(View text) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    if (text.starts_with("-0") || (text.starts_with('0') && text.size() > 1)) return std::nullopt;
    return number;
}

bool is_increment_record(const kit::SerialRecord& record) {
    return record.fingerprint != 0 && (record.fingerprint & counter_kind_bits) == 0;
}

}  // namespace

wire::IncrementResult add_to_counter(std::optional<View> stored, const wire::Increment& increment) {
    if (!stored && increment.only_existing) return {CounterOutcome::missing, 0};
    const std::optional<std::int64_t> before = stored ? parse_counter(*stored) : 0;
    if (!before) return {CounterOutcome::not_a_number, 0};
    std::int64_t after = 0;
    if (__builtin_add_overflow(*before, increment.amount, &after)) return {CounterOutcome::overflow, *before};
    if (after < increment.min || after > increment.max) return {CounterOutcome::out_of_bounds, *before};
    return {CounterOutcome::applied, after};
}

std::uint32_t fingerprint_of(const wire::Increment& increment) {
    Bytes arguments;
    kit::Writer out(arguments);
    for (const std::int64_t number : {increment.amount, increment.min, increment.max}) out.i64(number);
    const auto hash = static_cast<std::uint32_t>(kit::hash64(arguments));
    return (hash & ~(counter_kind_bits | counter_outcome_bits)) | counter_never_zero;
}

std::uint32_t fingerprint_of(const kit::SerialRecord& record) {
    return is_increment_record(record) ? record.fingerprint & ~counter_outcome_bits : record.fingerprint;
}

void store_result(const wire::IncrementResult& result, kit::SerialRecord& record) {
    record.time.us = result.value;
    record.fingerprint |= static_cast<std::uint32_t>(result.outcome) << counter_outcome_shift;
}

wire::IncrementResult stored_result(const kit::SerialRecord& record) {
    const std::uint32_t outcome = (record.fingerprint & counter_outcome_bits) >> counter_outcome_shift;
    if (!is_increment_record(record) || outcome > static_cast<std::uint32_t>(CounterOutcome::missing)) return {};
    return {static_cast<CounterOutcome>(outcome), record.time.us};
}

}  // namespace ashlar::serial
