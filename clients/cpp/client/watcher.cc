#include "client/watcher.h"

#include <algorithm>

#include "client/pages.h"

namespace ashlar::client {
namespace {

/// The polling interval that is used if the node cannot wait for a write on the client's behalf.
constexpr std::int32_t watch_poll_ms = 500;

bool is_same_version(const thrift::VersionValue& a, const thrift::VersionValue& b) {
    return a.written_us == b.written_us && a.expires_us == b.expires_us && a.value == b.value;
}

thrift::ScanEntry watched_entry(const std::string& key, const thrift::GetResponse& answer) {
    thrift::ScanEntry out;
    out.key = key;
    out.values = answer.values;
    out.context = answer.context;
    return out;
}

}  // namespace

Watcher::Watcher(PatientChannel channel, Subject subject) : channel_(std::move(channel)), subject_(std::move(subject)) {
    // A degraded read could show a removal, or a return to an older value, that never happened.
    subject_.options.consistency.__set_owners_only(true);
    subject_.options.__isset.consistency = true;
    wait_.__set_table(subject_.table);
    wait_.__set_key(subject_.key);
    if (subject_.is_group) wait_.__set_group(true);
}

std::optional<std::vector<thrift::ScanEntry>> Watcher::next() {
    while (wait()) {
        auto found = read();
        if (!found) break;
        const bool is_first = !known_;
        auto differing = differences(*found);
        known_ = std::move(found);
        if (is_first || !differing.empty()) return differing;
    }
    return std::nullopt;
}

std::vector<thrift::ScanEntry> Watcher::differences(const State& found) const {
    const State none;
    const State& before = known_ ? *known_ : none;
    std::vector<thrift::ScanEntry> out;
    for (const auto& [key, entry] : found) {
        const auto old = before.find(key);
        if (old == before.end() || !std::ranges::is_permutation(old->second.values, entry.values, is_same_version))
            out.push_back(entry);
    }
    for (const auto& old : before)
        if (!found.contains(old.first)) out.emplace_back().key = old.first;
    std::ranges::sort(out, {}, &thrift::ScanEntry::key);
    return out;
}

bool Watcher::wait() {
    while (true) {
        const auto expiry_ms = ms_until_expiry();
        const bool had_mark = wait_.__isset.mark;
        wait_.wait_ms = had_mark ? expiry_ms.value_or(usual_wait_ms) : 0;
        try {
            const auto is_full = [](const Fault& fault) { return fault.refusal.error_code == api.ERROR_OVERLOADED; };
            const auto answer = channel_.ask(&thrift::AshlarClient::wait_for_write, wait_, wait_.wait_ms, is_full);
            if (!answer) return false;
            wait_.__set_mark(answer->mark);
            if (answer->changed || !had_mark || expiry_ms) return true;
        } catch (const Fault& fault) {
            // Fall back on polling if the node has too many waiting clients.
            if (!fault.is_transient()) throw;
            wait_.__isset.mark = false;
            if (known_) channel_.pause(watch_poll_ms);
            return true;
        }
    }
}

/// Returns the time until the next watched value expires, or nothing if none expires during the next long poll. The
/// watcher must wake up by itself at that time, because nodes do not report an expiry as a write.
std::optional<std::int32_t> Watcher::ms_until_expiry() const {
    if (!known_) return std::nullopt;
    const auto now = std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
    std::int64_t least_ms = usual_wait_ms;
    for (const auto& known : *known_) {
        for (const thrift::VersionValue& version : known.second.values) {
            if (!version.__isset.expires_us) continue;
            // The local clock may be wrong. If it is behind, count from the value's write time, so that the wait never
            // exceeds the TTL. If it is ahead, the value seems overdue, and is polled at intervals that grow to one
            // second.
            const std::int64_t from_ms = std::max(now.time_since_epoch().count(), version.written_us / 1000);
            const std::int64_t left_ms = version.expires_us / 1000 + 1 - from_ms;
            least_ms = std::min(least_ms, left_ms > 0 ? left_ms : std::clamp<std::int64_t>(-left_ms, 20, 1000));
        }
    }
    if (least_ms == usual_wait_ms) return std::nullopt;
    return static_cast<std::int32_t>(least_ms);
}

std::optional<thrift::GetResponse> Watcher::get(const std::string& key) {
    thrift::GetRequest request;
    request.__set_table(subject_.table);
    request.__set_key(key);
    request.__set_options(subject_.options);
    return channel_.ask(&thrift::AshlarClient::get, request);
}

/// Replaces each changed key of a scan with the result of a get, because a scan of a serial table may show uncommitted
/// writes. If the first get shows that the table is not serial, the scan is returned as it is.
std::optional<Watcher::State> Watcher::committed(State scanned) {
    for (const thrift::ScanEntry& differing : differences(scanned)) {
        const auto answer = get(differing.key);
        if (!answer) return std::nullopt;
        if (!answer->serial) break;
        scanned.erase(differing.key);
        if (!answer->values.empty()) scanned[differing.key] = watched_entry(differing.key, *answer);
    }
    return scanned;
}

std::optional<Watcher::State> Watcher::read() {
    if (!subject_.is_group) {
        const auto answer = get(subject_.key);
        return answer ? std::optional(State{{subject_.key, watched_entry(subject_.key, *answer)}}) : std::nullopt;
    }
    State out;
    Pages pages(subject_.table, {.prefix = subject_.key}, {});
    pages.request.__set_options(subject_.options);
    while (pages.has_more()) {
        auto page = channel_.ask(&thrift::AshlarClient::scan, pages.request);
        if (!page) return std::nullopt;
        if (const auto advanced = pages.advance(*page); !advanced)
            throw Fault(Fault::Kind::failed, advanced.error().detail);
        for (const thrift::ScanEntry& entry : page->entries) out[entry.key] = entry;
    }
    return committed(std::move(out));
}

}  // namespace ashlar::client
