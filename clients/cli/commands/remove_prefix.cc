#include "commands/remove_prefix.h"

#include <algorithm>
#include <atomic>
#include <deque>

#include "arguments/argument_values.h"
#include "backup/side_by_side.h"
#include "connection/requests.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

/// The number of parallel removals, which lets the replicas share their disk syncs.
constexpr std::size_t removal_workers = 8;

/// Fails unless the prefix identifies a key group. Otherwise the prefix `ann` would also remove `anna/...`, and in a
/// table without key groups the removal would have to scan the whole table.
Result<Done> check_names_group(const PrefixRemoval& removal, Session& session) {
    auto ring = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return ring.failure();
    const auto table = std::ranges::find(ring->tables, removal.table, &thrift::RingTable::name);
    const std::string separator = table == ring->tables.end() ? "" : table->group_by;
    const std::size_t at = separator.empty() ? 0 : removal.keys.prefix.find(separator);
    if (at != 0 && at != std::string::npos) return Done{};
    const std::string prefix = "\"" + session.shown(removal.keys.prefix) + "\"";
    return misused("nothing removed: " + prefix + " does not identify a key group in table " + escape(removal.table) +
                   (separator.empty() ? "" : ", whose group prefixes end with \"" + session.shown(separator) + "\"") +
                   ". To remove every key with this prefix, add --yes");
}

Result<Done> remove_listed(const PrefixRemoval& removal, const thrift::ScanEntry& entry, Session& session) {
    thrift::RemoveRequest request;
    request.__set_table(removal.table);
    request.__set_key(entry.key);
    request.__set_context(entry.context);
    request.__set_options(removal.options);
    const auto answer =
        write_with_retries(session, &thrift::AshlarClient::remove, request, Resend::as_remove, retrying(asks_to_wait));
    return answer ? Result<Done>(Done{}) : answer.failure();
}

}  // namespace

Exit remove_prefix(const PrefixRemoval& removal, Session& session) {
    if (!removal.sure)
        if (auto named = check_names_group(removal, session); !named) return session.fail(named.failure());
    client::Pages pages(removal.table, removal.keys, {.keys_only = true});
    thrift::ScanRequest& request = pages.request;
    request.__set_purpose("remove");
    request.__set_options(removal.options);
    // The level `any` is valid only for writes, so the scan uses the table's default.
    if (request.options.consistency.level == level_of("any")) request.options.__isset.consistency = false;
    std::deque<Session> sessions(removal_workers, session);
    std::atomic<std::uint64_t> removed = 0;
    Result<Done> outcome = Done{};
    const auto walked = each_page(session, pages, [&](const thrift::ScanResponse& page) {
        outcome = backup::side_by_side(page.entries.size(), sessions.size(), [&](std::size_t i, std::size_t worker) {
            auto done = remove_listed(removal, page.entries[i], sessions[worker]);
            if (done) ++removed;
            return done;
        });
        return static_cast<bool>(outcome);
    });
    const std::string summary = "removed " + std::to_string(removed) + (removed == 1 ? " key" : " keys");
    if (!walked || !outcome) {
        Failure failure = walked ? outcome.failure() : walked.failure();
        if (removed != 0)
            failure.sentence += "; " + summary + " before the error: run the command again to remove the rest";
        return session.fail(failure);
    }
    if (session.json) {
        auto document = json_document();
        document["table"] = removal.table;
        add_bytes(document, "prefix", removal.keys.prefix);
        document["removed"] = removed.load();
        session.document(document);
    } else {
        session.out.line(summary);
    }
    return removed == 0 ? Exit::not_found : Exit::ok;
}

}  // namespace ashlar::cli
