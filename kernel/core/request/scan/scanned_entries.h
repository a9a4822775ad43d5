// The entries of a scan's page, or of a part of it, as the client gets them. They own their bytes, all in one piece: an
// allocation for each key, value and context would be a third of what a list costs more than a get.
#pragma once

#include <vector>

#include "ashlar/conflict_resolver.h"
#include "port/request.h"

namespace ashlar::request {

class ScannedEntries {
public:
    void reserve(std::size_t entries, std::size_t bytes);
    /// Copies a key with what was read of it.
    void add(Token token, View key, const Reading& reading, bool keys_only);
    /// Copies one entry of others.
    void add(const ScannedEntries& from, std::size_t index);

    std::size_t size() const { return entries_.size(); }
    bool empty() const { return entries_.empty(); }
    /// Of all keys, contexts and values.
    std::size_t bytes() const { return bytes_.size(); }
    Token token(std::size_t index) const { return entries_[index].token; }
    View key(std::size_t index) const { return View(bytes_).substr(entries_[index].at, entries_[index].key_bytes); }
    /// The latest of its versions.
    WallTime stamp(std::size_t index) const { return entries_[index].stamp; }
    /// With the causal context, which is not wrapped yet. Valid until this object is changed or moved.
    port::ReplyItem item(std::size_t index);

private:
    /// Its key, its context and its values follow each other in `bytes_`.
    struct Entry {
        Token token = 0;
        WallTime stamp{0};
        std::size_t at = 0, key_bytes = 0, context_bytes = 0;
        std::size_t first_version = 0, versions = 0;
    };

    std::vector<Entry> entries_;
    std::vector<port::ReplyVersion> versions_;  ///< of their values only the sizes count, until item() points them
    Bytes bytes_;
};

}  // namespace ashlar::request
