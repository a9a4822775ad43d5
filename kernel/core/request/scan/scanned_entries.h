// The entries of a scan page, or of part of one, in the form that the client receives. All bytes are in one buffer,
// because an allocation per key, value and context would be a large part of the cost of a short scan.
#pragma once

#include <vector>

#include "ashlar/conflict_resolver.h"
#include "port/request.h"

namespace ashlar::request {

class ScannedEntries {
public:
    void reserve(std::size_t entries, std::size_t bytes);
    /// Copies a key with its context and values.
    void add(Token token, View key, const Reading& reading, bool keys_only);
    /// Copies one entry from another collection.
    void add(const ScannedEntries& from, std::size_t index);

    std::size_t size() const { return entries_.size(); }
    bool empty() const { return entries_.empty(); }
    /// Returns the total size of all keys, contexts and values.
    std::size_t bytes() const { return bytes_.size(); }
    Token token(std::size_t index) const { return entries_[index].token; }
    View key(std::size_t index) const { return View(bytes_).substr(entries_[index].at, entries_[index].key_bytes); }
    /// Returns the latest timestamp among the entry's versions.
    WallTime stamp(std::size_t index) const { return entries_[index].stamp; }
    /// Returns an entry, with its raw causal context. The result is valid until this object is changed or moved.
    port::ReplyItem item(std::size_t index);

private:
    /// An entry's key, context and values are contiguous in `bytes_`.
    struct Entry {
        Token token = 0;
        WallTime stamp{0};
        std::size_t at = 0, key_bytes = 0, context_bytes = 0;
        std::size_t first_version = 0, versions = 0;
    };

    std::vector<Entry> entries_;
    std::vector<port::ReplyVersion> versions_;  ///< Until item() is called, only each value's size is valid.
    Bytes bytes_;
};

}  // namespace ashlar::request
