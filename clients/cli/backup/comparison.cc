#include "backup/comparison.h"

#include <algorithm>
#include <numeric>
#include <optional>

#include "ashlar_constants.h"
#include "connection/context.h"

namespace ashlar::cli::backup {
namespace {

std::vector<std::string> sorted_values(const import::Record& record) {
    std::vector<std::string> out;
    for (const import::Value& value : record.values) out.push_back(value.bytes);
    std::ranges::sort(out);
    return out;
}

Held held(const import::Record& record, const thrift::MultiGetItem& item) {
    if (item.values.empty()) return shows_history(item.context) ? Held::removed : Held::nothing;
    std::vector<std::string> there;
    for (const thrift::VersionValue& value : item.values) there.push_back(value.value);
    std::ranges::sort(there);
    const std::vector<std::string> here = sorted_values(record);
    if (there == here) return Held::same;
    const bool merges = !record.values.front().kind.empty();
    return !merges && std::ranges::includes(there, here) ? Held::beside : Held::other;
}

Seen seen_of(const import::Record& record, const thrift::MultiGetItem& item) {
    Seen out;
    out.held = held(record, item);
    if (item.values.empty()) return {out.held, false, 0, item.removed_us, item.context};
    std::int64_t newest_us = 0;
    for (const import::Value& value : record.values) newest_us = std::max(newest_us, value.written_us.value_or(0));
    for (const thrift::VersionValue& value : item.values) out.written_us = std::max(out.written_us, value.written_us);
    // A touch extends the TTL of a value without changing the time at which it was written.
    const bool was_touched = out.held == Held::same && item.values.size() == 1 && record.values.front().kind.empty() &&
                             item.values.front().__isset.expires_us &&
                             record.values.front().expires_us > item.values.front().expires_us;
    out.is_older = out.written_us < newest_us || (out.written_us == newest_us && was_touched);
    if (out.is_older) out.context = item.context;
    return out;
}

/// Whether another client wrote or removed the key during the restore. `own` holds the causal contexts that the
/// restore's own writes returned, and `read` is the context that was read back. If `read` mentions a coordinator that
/// occurs in none of the `own` contexts, somebody else has written.
bool is_touched(const std::vector<std::string>& own, const std::string& read) {
    std::vector<Actor> actors;
    for (const std::string& context : own)
        if (const auto opened = opened_context(context); opened && opened->stamp_us == 0)
            for (const Dot& dot : opened->last_dots()) actors.push_back(dot.actor);
    return !actors.empty() && std::ranges::any_of(last_dots_in(read), [&](const Dot& dot) {
        return std::ranges::find(actors, dot.actor) == actors.end();
    });
}

}  // namespace

Result<std::vector<Seen>> Comparison::of(const import::Batch& written, Until until) {
    written_ = written.habits->fills_gaps ? &written : nullptr;
    auto out = of(*written.habits, written.records, until);
    written_ = nullptr;
    return out;
}

Result<Done> Comparison::ask(const import::Habits& habits, const std::vector<import::Record>& records,
                             std::vector<std::size_t>& open, std::vector<Seen>& out, bool dates_removals) {
    thrift::MultiGetRequest request;
    request.__isset.options = request.options.__isset.consistency = true;
    // The caller acts on missing and outdated keys, so a degraded read will not do.
    request.options.consistency.__set_owners_only(true);
    if (dates_removals) request.options.__set_follower(true);
    request.__set_table(habits.table);
    for (std::size_t index : open) request.keys.push_back(records[index].key);
    auto answer = session_.data.ask(Repeat::never, &thrift::AshlarClient::multi_get, request);
    if (!answer) return answer.failure();
    if (answer->items.size() != open.size())
        return failed("the node returned a different number of keys than requested");
    std::vector<std::size_t> failed_keys;
    Failure last = failed("");
    for (std::size_t i = 0; i < open.size(); ++i) {
        const thrift::MultiGetItem& item = answer->items[i];
        if (item.status == thrift::g_ashlar_constants.STATUS_OK) {
            out[open[i]] = seen_of(records[open[i]], item);
            Held& found = out[open[i]].held;
            if (found == Held::same && written_ != nullptr && is_touched(written_->contexts[open[i]], item.context))
                found = Held::beside;
            continue;
        }
        failed_keys.push_back(open[i]);
        last = failed(item.detail, fault_of_item(item).refusal.reason);
        last.error_code = item.error_code;
    }
    open = std::move(failed_keys);
    if (open.empty()) return Done{};
    return last;
}

Result<std::vector<Seen>> Comparison::of(const import::Habits& habits, const std::vector<import::Record>& records,
                                         Until until, bool dates_removals) {
    std::vector<Seen> out(records.size());
    std::vector<std::size_t> open(records.size());
    std::iota(open.begin(), open.end(), std::size_t{0});
    Backoff backoff = interruptible_backoff();
    while (!open.empty()) {
        auto done = ask(habits, records, open, out, dates_removals);
        if (!done) {
            const Failure& why = done.failure();
            const bool passes = is_transient(why.error_code) || why.fails_over;
            if (!passes || !backoff.wait(why.retry_after_ms.value_or(0))) return why;
            continue;
        }
        for (std::size_t i = 0; i < out.size(); ++i)
            if ((until == Until::same && out[i].held != Held::same) ||
                (until == Until::there && out[i].held == Held::nothing))
                open.push_back(i);
        if (!open.empty() && !backoff.wait(0)) break;
    }
    return out;
}

}  // namespace ashlar::cli::backup
