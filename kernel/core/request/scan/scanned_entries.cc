#include "request/scan/scanned_entries.h"

#include <span>

#include "tables/hybrid_clock.h"

namespace ashlar::request {

void ScannedEntries::reserve(std::size_t entries, std::size_t bytes) {
    entries_.reserve(entries);
    versions_.reserve(entries);
    bytes_.reserve(bytes);
}

void ScannedEntries::add(Token token, View key, const Reading& reading, bool keys_only) {
    const std::size_t values = keys_only ? 0 : reading.values;
    entries_.push_back(Entry{token, tables::latest_of(reading), bytes_.size(), key.size(), reading.context.size(),
                             versions_.size(), values});
    bytes_.append(key).append(reading.context);
    for (const Version& version : std::span(reading.versions).first(values)) {
        bytes_.append(version.value);
        versions_.push_back({version.value, version.wall, version.expires, version.dot, version.value_kind});
    }
}

void ScannedEntries::add(const ScannedEntries& from, std::size_t index) {
    const Entry& entry = from.entries_[index];
    const std::size_t end = index + 1 < from.size() ? from.entries_[index + 1].at : from.bytes();
    entries_.push_back(entry);
    entries_.back().at = bytes_.size();
    entries_.back().first_version = versions_.size();
    bytes_.append(from.bytes_, entry.at, end - entry.at);
    const auto versions = std::span(from.versions_).subspan(entry.first_version, entry.versions);
    versions_.insert(versions_.end(), versions.begin(), versions.end());
}

port::ReplyItem ScannedEntries::item(std::size_t index) {
    const Entry& entry = entries_[index];
    auto next_bytes = [at = bytes_.data() + entry.at](std::size_t size) mutable {
        at += size;
        return View(at - size, size);
    };
    const View key = next_bytes(entry.key_bytes);
    const View context = next_bytes(entry.context_bytes);
    const auto versions = std::span(versions_).subspan(entry.first_version, entry.versions);
    for (port::ReplyVersion& version : versions) version.value = next_bytes(version.value.size());
    return port::ReplyItem{key, versions, context, {}, nullptr};
}

}  // namespace ashlar::request
