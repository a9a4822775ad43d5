// Writes, counts and reads the fields of a message.
//
// The three classes have the same methods, one for each kind of field, so that one description (fields.h) serves them
// all. FieldReader handles untrusted input: it allocates only in proportion to the bytes that are present, and any
// invalid field makes the whole message invalid. A field of a later protocol is guarded by `if (io.speaks(N))`, with
// io.lacks(field) in the other branch, which resets the field to its default when a message is read.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "ashlar/types.h"
#include "kit/bytes.h"
#include "wire/heartbeat_list.h"

namespace ashlar::wire {

/// The maximum length of a text field, such as a name, an address or the list of plugins.
inline constexpr std::size_t text_max = 1024;

/// Writes fields.
class FieldWriter {
public:
    FieldWriter(Bytes& out, std::uint8_t protocol) : out_(out), protocol_(protocol) {}
    bool speaks(std::uint8_t protocol) const { return protocol_ >= protocol; }
    template <class... Fields>
    void lacks(const Fields&...) {}
    void u8(const std::uint8_t& v) { out_.u8(v); }
    void flag(const bool& v) { out_.u8(v ? 1 : 0); }
    void u32(const std::uint32_t& v) { out_.varint(v); }
    void number(const std::uint64_t& v) { out_.varint(v); }
    void word(const std::uint64_t& v) { out_.u64(v); }
    void signed_word(const std::int64_t& v) { out_.i64(v); }
    void bytes(const View& v) { out_.blob(v); }
    void text(const std::string& v) { out_.blob(v); }
    void span(const Duration& v) { out_.varint(v.us < 0 ? 0 : static_cast<std::uint64_t>(v.us)); }
    void mode(const Sync& v) { out_.u8(static_cast<std::uint8_t>(v)); }
    void level(const Level& v) { out_.u8(static_cast<std::uint8_t>(v)); }
    template <class Choice>
    void choice(const Choice& v, Choice) {
        out_.u8(static_cast<std::uint8_t>(v));
    }
    void moment(const WallTime& v) { out_.i64(v.us); }
    void heartbeats(const std::vector<HeartbeatMark>& v) { write_heartbeats(v, out_); }
    template <class T, class Each>
    void list(const std::vector<T>& v, std::size_t, std::size_t, Each each) {
        out_.varint(v.size());
        for (const T& item : v) each(*this, item);
    }

private:
    kit::Writer out_;
    std::uint8_t protocol_;
};

/// Counts the bytes that FieldWriter would write.
class FieldSizer {
public:
    explicit FieldSizer(std::uint8_t protocol) : protocol_(protocol) {}
    bool speaks(std::uint8_t protocol) const { return protocol_ >= protocol; }
    template <class... Fields>
    void lacks(const Fields&...) {}
    std::size_t size() const { return size_; }
    void u8(const std::uint8_t&) { ++size_; }
    void flag(const bool&) { ++size_; }
    void u32(const std::uint32_t& v) { number(v); }
    void number(const std::uint64_t& v) { size_ += (static_cast<std::size_t>(std::bit_width(v | 1)) + 6) / 7; }
    void word(const std::uint64_t&) { size_ += sizeof(std::uint64_t); }
    void signed_word(const std::int64_t&) { size_ += sizeof(std::int64_t); }
    void bytes(const View& v) {
        number(v.size());
        size_ += v.size();
    }
    void text(const std::string& v) { bytes(v); }
    void span(const Duration& v) { number(v.us < 0 ? 0 : static_cast<std::uint64_t>(v.us)); }
    void mode(const Sync&) { ++size_; }
    void level(const Level&) { ++size_; }
    template <class Choice>
    void choice(const Choice&, Choice) {
        ++size_;
    }
    void moment(const WallTime&) { size_ += sizeof(std::int64_t); }
    void heartbeats(const std::vector<HeartbeatMark>& v) { size_ += heartbeats_bytes(v); }
    template <class T, class Each>
    void list(const std::vector<T>& v, std::size_t, std::size_t, Each each) {
        number(v.size());
        for (const T& item : v) each(*this, item);
    }

private:
    std::size_t size_ = 0;
    std::uint8_t protocol_;
};

/// Reads fields. After an invalid one, ok() and done() return false.
class FieldReader {
public:
    FieldReader(View in, std::uint8_t protocol) : in_(in), protocol_(protocol) {}
    bool speaks(std::uint8_t protocol) const { return protocol_ >= protocol; }
    /// Resets the fields, because the object may still hold an earlier message.
    template <class... Fields>
    void lacks(Fields&... fields) {
        ((fields = Fields{}), ...);
    }
    bool done() const { return in_.done(); }
    bool ok() const { return in_.ok(); }
    void u8(std::uint8_t& v) { v = in_.u8(); }
    void flag(bool& v) {
        std::uint8_t byte = in_.u8();
        if (byte > 1) in_.spoil();
        v = byte == 1;
    }
    void u32(std::uint32_t& v) {
        std::uint64_t wide = in_.varint();
        if (wide > UINT32_MAX) in_.spoil();
        v = static_cast<std::uint32_t>(wide);
    }
    void number(std::uint64_t& v) { v = in_.varint(); }
    void word(std::uint64_t& v) { v = in_.u64(); }
    void signed_word(std::int64_t& v) { v = in_.i64(); }
    void bytes(View& v) { v = in_.blob(); }
    void text(std::string& v) {
        View blob = in_.blob();
        if (blob.size() > text_max) in_.spoil();
        v.assign(blob.substr(0, text_max));
    }
    void span(Duration& v) {
        std::uint64_t us = in_.varint();
        if (us > static_cast<std::uint64_t>(INT64_MAX) / 4) in_.spoil();
        v.us = in_.ok() ? static_cast<std::int64_t>(us) : 0;
    }
    void mode(Sync& v) {
        std::uint8_t byte = in_.u8();
        if (byte < static_cast<std::uint8_t>(Sync::always) || byte > static_cast<std::uint8_t>(Sync::never))
            in_.spoil();
        v = static_cast<Sync>(byte);
    }
    void level(Level& v) {
        std::uint8_t byte = in_.u8();
        if (byte > static_cast<std::uint8_t>(Level::any)) in_.spoil();
        v = static_cast<Level>(byte);
    }
    /// Reads a value of an enumeration that begins at 0 and ends with `last`.
    template <class Choice>
    void choice(Choice& v, Choice last) {
        std::uint8_t byte = in_.u8();
        if (byte > static_cast<std::uint8_t>(last)) in_.spoil();
        v = static_cast<Choice>(byte);
    }
    void moment(WallTime& v) { v.us = in_.i64(); }
    void heartbeats(std::vector<HeartbeatMark>& v) { read_heartbeats(in_, v); }
    template <class T, class Each>
    void list(std::vector<T>& v, std::size_t least, std::size_t most, Each each) {
        v.clear();
        std::uint64_t n = in_.count(least);
        // An element takes far more memory than its shortest encoding, so the count is checked first.
        if (n > most) in_.spoil();
        for (std::uint64_t i = 0; i < n && in_.ok(); ++i) each(*this, v.emplace_back());
    }

private:
    kit::Reader in_;
    std::uint8_t protocol_;
};

}  // namespace ashlar::wire
