// A fast parser for the most common entry, which has one version and a short version vector as its context.
//
// A replica parses each write five times, and the general EntryWalk (kit/entry.h) takes three times as long. An entry
// that this parser accepts is canonical, and EntryWalk would read it in the same way. A rejected entry may still be
// valid, so fall back to EntryWalk. The class may be used on any thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "kit/entry.h"

namespace ashlar::kit {

class SingleVersion {
public:
    explicit SingleVersion(View entry) : at_(entry.data()), end_(entry.data() + entry.size()) {
        ok_ = read_head() && read_context() && read_version();
    }

    /// Whether the entry was accepted. The other methods may be called only if it was.
    bool ok() const { return ok_; }
    const EntryHead& head() const { return head_; }
    bool is_value() const { return (flags_ & 3) == static_cast<unsigned>(VersionKind::value); }
    bool names_request() const { return (flags_ & has_request) != 0; }

    /// Whether this entry's causal context covers that of `older`, and `older` has not seen this version. Merging the
    /// two then yields this entry unchanged.
    bool succeeds(const SingleVersion& older) const {
        std::size_t mine = 0;
        for (std::size_t theirs = 0; theirs < older.actors_; ++theirs, ++mine) {
            const Seen& held = older.seen_[theirs];
            while (mine < actors_ && seen_[mine].is_before(held)) ++mine;
            if (mine == actors_ || held.is_before(seen_[mine]) || seen_[mine].base < held.base) return false;
            if (mine == writer_ && counter_ <= held.base) return false;
        }
        return true;
    }

private:
    static constexpr std::size_t actors_max = 8;
    static constexpr unsigned has_expiry = 4, has_request = 8;
    struct Seen {
        /// `life` has the writer's incarnation in its high 32 bits, and its slice (an epoch) in the low 32 bits.
        std::uint64_t node, life;
        std::uint64_t base;
        bool is_before(const Seen& other) const { return node != other.node ? node < other.node : life < other.life; }
    };

    std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }
    template <class T>
    bool fixed(T& out) {
        if (left() < sizeof out) return false;
        out = load<T>(at_);
        at_ += sizeof out;
        return true;
    }
    /// Reads a varint that is in its shortest form and has at most nine bytes, so that it cannot exceed counter_max.
    [[gnu::always_inline]] bool varint(std::uint64_t& out) {
        std::uint64_t value = 0;
        const char* at = at_;
        for (int shift = 0; shift < 63 && at != end_; shift += 7) {
            const auto byte = static_cast<std::uint8_t>(*at++);
            value |= std::uint64_t{byte & 0x7fu} << shift;
            if (byte >= 0x80) continue;
            at_ = at;
            out = value;
            return byte != 0 || shift == 0;
        }
        return false;
    }
    bool byte_is(std::uint8_t expected) { return at_ != end_ && static_cast<std::uint8_t>(*at_++) == expected; }

    bool read_head() { return byte_is(entry_format) && fixed(head_.tag) && head_.tag != 0 && fixed(head_.format); }
    /// Parses the causal context. Accepts only a plain version vector: one counter per writer, with no extra dots, and
    /// no entry for node 0, which stands for writers that have been pruned from the context.
    bool read_context() {
        if (!fixed(actors_) || actors_ > actors_max) return false;
        for (std::size_t i = 0; i < actors_; ++i) {
            Seen& seen = seen_[i];
            std::uint64_t incarnation = 0, slice = 0;
            if (!fixed(seen.node) || !varint(incarnation) || !varint(slice) || !varint(seen.base) || !byte_is(0))
                return false;
            if (seen.node == 0 || (incarnation | slice) >> 32 != 0 || seen.base == 0) return false;
            seen.life = incarnation << 32 | slice;
            if (i != 0 && !seen_[i - 1].is_before(seen)) return false;
        }
        return true;
    }
    /// Parses the versions. Accepts only a single value or tombstone without resolver-specific `extra` bytes.
    bool read_version() {
        if (!byte_is(1) || !fixed(writer_) || writer_ >= actors_) return false;
        if (!varint(counter_) || counter_ == 0 || counter_ > seen_[writer_].base) return false;
        std::int64_t wall = 0, expires = 0;
        if (!fixed(flags_) || !fixed(wall)) return false;
        const unsigned rest = flags_ & ~has_request;
        const bool is_removal = rest == static_cast<unsigned>(VersionKind::removed);
        if (!is_removal && (rest & ~has_expiry) != static_cast<unsigned>(VersionKind::value)) return false;
        if ((flags_ & has_expiry) != 0 && (!fixed(expires) || expires <= 0)) return false;
        std::uint64_t low = 0, high = 0, value_bytes = 0;
        if (names_request() && (!fixed(low) || !fixed(high) || (low | high) == 0)) return false;
        return (is_removal || varint(value_bytes)) && value_bytes == left();
    }

    const char* at_;
    const char* end_;
    EntryHead head_;
    Seen seen_[actors_max];
    std::uint64_t counter_ = 0;
    std::uint8_t actors_ = 0;
    std::uint8_t writer_ = 0;  ///< The index in seen_ of the version's writer.
    std::uint8_t flags_ = 0;
    bool ok_ = false;
};

}  // namespace ashlar::kit
