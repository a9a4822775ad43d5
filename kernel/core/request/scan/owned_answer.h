// An answer for one key that owns its bytes, kept until a multi_* is complete.
#pragma once

#include <optional>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "port/request.h"

namespace ashlar::request {

struct OwnedAnswer {
    Bytes key;
    Bytes values;                              ///< concatenated
    std::vector<port::ReplyVersion> versions;  ///< views into `values`
    Bytes context;
    port::Achieved achieved;
    std::optional<port::Failure> failure;
    WallTime removed{0};

    /// Copies an answer. `versions` point into `values`, and a short string holds its bytes inside the object. So call
    /// point() after this object was moved.
    void keep(std::span<const port::ReplyVersion> from) {
        values.clear();
        versions.assign(from.begin(), from.end());
        for (const port::ReplyVersion& version : from) values.append(version.value);
        point();
    }
    void point() {
        std::size_t at = 0;
        for (port::ReplyVersion& version : versions) {
            version.value = View(values).substr(at, version.value.size());
            at += version.value.size();
        }
    }
    std::size_t bytes() const { return key.size() + values.size() + context.size(); }
    port::ReplyItem item() const {
        return port::ReplyItem{key, versions, context, achieved, failure ? &*failure : nullptr, removed};
    }
};

/// The values of a reading as a client gets them. Replaces `out`.
inline void values_of(const Reading& reading, std::vector<port::ReplyVersion>& out) {
    out.clear();
    for (std::uint32_t i = 0; i < reading.values; ++i) {
        const Version& version = reading.versions[i];
        out.push_back(
            port::ReplyVersion{version.value, version.wall, version.expires, version.dot, version.value_kind});
    }
}

}  // namespace ashlar::request
