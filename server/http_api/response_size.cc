#include "server/http_api/response_size.h"

#include <algorithm>

#include "server/http_api/json_text.h"

namespace ashlar::server {
namespace {

/// Upper bounds on the field names, numbers and punctuation of an entry, a version and an error.
constexpr std::size_t entry_syntax_bytes = 80, version_syntax_bytes = 112, error_syntax_bytes = 200;

std::size_t base64_bytes(View bytes) {
    return (bytes.size() + 2) / 3 * 4;
}

/// Returns the size of the string that append_bytes_member() writes, without its quotes.
std::size_t string_bytes(View bytes, bool is_base64) {
    if (is_base64) return base64_bytes(bytes);
    std::size_t size = bytes.size();
    for (std::size_t at = plain_json_prefix(bytes); at < bytes.size(); at += plain_json_prefix(bytes.substr(at))) {
        if (static_cast<unsigned char>(bytes[at]) >= 0x80) return base64_bytes(bytes);
        do {
            const char one = bytes[at++];
            size += one == '"' || one == '\\' || one == '\n' || one == '\r' || one == '\t' ? 1u : 5u;
        } while (at < bytes.size() && static_cast<unsigned char>(bytes[at]) < ' ');
    }
    return size;
}

std::size_t entry_bytes(const port::ReplyItem& item, bool is_base64) {
    const std::size_t size = entry_syntax_bytes + string_bytes(item.key, is_base64);
    if (item.failure != nullptr) return size + error_syntax_bytes + string_bytes(item.failure->error.detail, false);
    std::size_t all = 0, largest = 0;
    for (const port::ReplyVersion& version : item.values) {
        const std::size_t one = version_syntax_bytes + version.kind.size() + string_bytes(version.value, is_base64);
        all += one;
        largest = std::max(largest, one);
    }
    // One of several siblings is repeated as the entry's value.
    return size + base64_bytes(item.context) + all + (item.values.size() > 1 ? largest : 0);
}

}  // namespace

std::size_t encoded_key_bytes(std::span<const port::Item> items, bool is_base64) {
    std::size_t size = 0;
    for (const port::Item& item : items) size += string_bytes(item.key, is_base64);
    return size;
}

std::size_t encoded_bytes(const port::Reply& reply, bool is_base64) {
    std::size_t size = entry_bytes(reply.item, is_base64);
    for (const port::ReplyItem& item : reply.items) size += entry_bytes(item, is_base64);
    return size;
}

std::size_t count_fitting_entries(std::span<const port::ReplyItem> entries, std::size_t room, bool is_base64) {
    std::size_t count = 0, used = entry_syntax_bytes;
    while (count < entries.size() && (used += entry_bytes(entries[count], is_base64)) <= room) ++count;
    return count;
}

std::vector<port::ReplyItem> fit_batch(std::span<const port::ReplyItem> items, std::size_t room,
                                       const port::Failure& failure, bool is_base64) {
    std::vector<port::ReplyItem> out(items.begin(), items.end());
    std::size_t used = entry_syntax_bytes;
    for (port::ReplyItem& item : out) {
        if (item.failure == nullptr) item.failure = &failure;
        used += entry_bytes(item, is_base64);
    }
    // The first value is always returned, so that a client that asks again for the rest makes progress.
    bool is_first = true;
    for (std::size_t i = 0; i < out.size(); ++i) {
        if (items[i].failure != nullptr) continue;
        const std::size_t with_value = used - entry_bytes(out[i], is_base64) + entry_bytes(items[i], is_base64);
        if (with_value > room && !is_first) continue;
        is_first = false;
        used = with_value;
        out[i] = items[i];
    }
    return out;
}

}  // namespace ashlar::server
