#include "import/seen_keys.h"

#include <functional>
#include <utility>

namespace ashlar::cli::import {
namespace {

constexpr std::size_t slots_most = std::size_t{8} * 1024 * 1024;

/// Returns a hash of the key. Its lowest bit is clear, because that bit marks repeated keys. It is never 0, because 0
/// marks a free slot.
std::uint64_t print_of(std::string_view key) {
    return std::hash<std::string_view>()(key) << 1 | 2;
}

}  // namespace

/// Returns the slot that holds the fingerprint, or the free slot where it belongs.
std::size_t SeenKeys::place_of(std::uint64_t print) const {
    std::size_t at = (print >> 2) & (slots_.size() - 1);
    while (slots_[at] != 0 && (slots_[at] & ~std::uint64_t{1}) != print) at = (at + 1) & (slots_.size() - 1);
    return at;
}

void SeenKeys::grow() {
    std::vector<std::uint64_t> before = std::exchange(slots_, std::vector<std::uint64_t>(slots_.size() * 2));
    for (std::uint64_t slot : before)
        if (slot != 0) slots_[place_of(slot & ~std::uint64_t{1})] = slot;
}

bool SeenKeys::contains(std::string_view key) const {
    return slots_[place_of(print_of(key))] != 0;
}

bool SeenKeys::add(std::string_view key) {
    const std::uint64_t print = print_of(key);
    std::uint64_t& slot = slots_[place_of(print)];
    if (slot != 0) {
        ++repeats_;
        repeated_ += (slot & 1) == 0 ? 1 : 0;
        slot |= 1;
        return true;
    }
    full_ = full_ || (used_ * 2 >= slots_.size() && slots_.size() >= slots_most);
    if (full_) return false;
    slot = print;
    if (++used_ * 2 > slots_.size() && slots_.size() < slots_most) grow();
    return false;
}

}  // namespace ashlar::cli::import
