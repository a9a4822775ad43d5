#include "mirror/remote_table.h"

#include <numeric>

#include "client/pages.h"
#include "connection/context.h"
#include "kit/table_settings.h"
#include "mirror/difference.h"
#include "mirror/link.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// The largest CRDT that is replaced in a single operation. It is a little below the limit that nodes enforce.
constexpr std::size_t whole_crdt_bytes_max = 4'000'000;

std::string table_id_in(const thrift::MirrorState& state) {
    std::string out;
    for (int shift = 0; shift < 32; shift += 8) out.push_back(static_cast<char>(state.table_id >> shift));
    return out;
}

}  // namespace

RemoteTable::RemoteTable(Session& session, std::string table, thrift::RequestOptions options)
    : session(session), options(std::move(options)) {
    name = std::move(table);
    thrift::Consistency& consistency = this->options.consistency;
    if (consistency.level == client::api.LEVEL_TABLE_DEFAULT) consistency.level = client::api.LEVEL_QUORUM;
    consistency.__set_owners_only(true);
    this->options.__isset.consistency = true;
    this->options.__set_timeout_ms(static_cast<std::int32_t>(session.data_route.timeout_ms));
}

Result<Done> RemoteTable::greet() {
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return hello.failure();
    if (hello->epoch == 0 || hello->cluster_id.empty())
        return failed("the node has not joined a cluster, or is too old to report the cluster's ID");
    cluster_id_ = hello->cluster_id;
    session.data.stay_in_cluster(cluster_id_);
    const std::int32_t entry_bytes = std::clamp(hello->entry_bytes_max, 0, 1 << 30);
    const std::int32_t fitting = hello->frame_bytes_max / (entry_bytes + 4096);
    entry_bytes_max_ = static_cast<std::size_t>(entry_bytes);
    frame_bytes_max_ = static_cast<std::size_t>(std::max(hello->frame_bytes_max, 0));
    batch_max = static_cast<std::size_t>(std::max(std::min({fitting, hello->batch_max, 1000}), 1));
    return Done{};
}

Result<Done> RemoteTable::identify() {
    thrift::GetRequest request;
    request.__set_table(name);
    request.__set_key("-" + std::to_string(probes_++));
    request.__set_options(options);
    const auto found = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::get, request);
    if (!found) return found.failure();
    const auto context = opened_context(found->context);
    if (!context) return failed("the node's response does not identify table " + escape(name));
    table_id_ = context->table_id;
    id = cluster_id_ + ":" + kit::hex(table_id_);
    resolver_tag = context->resolver_tag;
    using client::TableKind;
    kind = found->serial ? TableKind::serial : found->latest_wins ? TableKind::latest_wins : TableKind::keeps_siblings;
    return Done{};
}

Result<thrift::MultiGetResponse> RemoteTable::multi_get(std::vector<std::string> keys) {
    thrift::MultiGetRequest request;
    request.__set_table(name);
    request.__set_options(options);
    request.options.__set_follower(true);
    request.keys = std::move(keys);
    auto answer = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::multi_get, request);
    if (!answer) return answer;
    if (answer->items.size() != request.keys.size())
        return failed("the node returned a different number of keys than requested");
    if (!answer->__isset.mirror)
        return failed("the node is too old for a mirror: upgrade it to version 0.15.0 or later");
    if (table_id_in(answer->mirror) != table_id_)
        return needs_operator("table " + escape(name) + " was dropped and created again, or replaced by another");
    return answer;
}

Result<Reading> RemoteTable::read(std::span<const std::string> keys) {
    Reading out{std::vector<Entry>(keys.size()), {}};
    std::vector<std::size_t> open(keys.size());
    std::iota(open.begin(), open.end(), std::size_t{0});
    // The keys that did not fit into a response are asked for again, for as long as that makes progress.
    do {
        std::vector<std::string> asked;
        for (const std::size_t index : open) asked.push_back(keys[index]);
        auto answer = multi_get(std::move(asked));
        if (!answer) return answer.failure();
        out.state = answer->mirror;
        std::vector<std::size_t> again;
        for (std::size_t i = 0; i < open.size(); ++i) {
            thrift::MultiGetItem& item = answer->items[i];
            if (item.status != client::api.STATUS_OK) {
                again.push_back(open[i]);
                const Failure why = failure_of(fault_of_item(item));
                if (!may_pass(why) || again.size() == open.size()) return why;
                continue;
            }
            Entry& entry = out.entries[open[i]];
            entry.key = keys[open[i]];
            entry.values = std::move(item.values);
            entry.context = std::move(item.context);
            entry.removed_us = item.removed_us;
        }
        open = std::move(again);
    } while (!open.empty());
    return out;
}

Result<Page> RemoteTable::list(const std::optional<std::string>& page, bool with_hashes) {
    client::Pages pages(name, {.prefix = prefix}, {.keys_only = !with_hashes});
    pages.request.__set_options(options);
    pages.request.options.__set_follower(true);
    if (page) pages.request.__set_page(*page);
    auto answer = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::scan, pages.request);
    if (!answer) return answer.failure();
    if (const auto advanced = pages.advance(*answer); !advanced) return failed(advanced.error().detail);
    Page out;
    for (thrift::ScanEntry& entry : answer->entries) {
        out.keys.push_back(std::move(entry.key));
        if (with_hashes) out.hashes.push_back(hash_of(entry.values));
    }
    if (pages.has_more()) out.next = pages.request.page;
    return out;
}

Result<Done> RemoteTable::write(Writes writes, const std::optional<Fence>& fence, const std::string& request_id) {
    WriteRules rules{name, options, request_id, kind == client::TableKind::serial, holds_crdts, entry_bytes_max_, 0};
    rules.options.__isset.mirror_term = false;
    // A write without a fence is a repair, which must not undo a concurrent write or removal. It replaces a CRDT
    // atomically, so that an interruption leaves no tombstone.
    rules.is_conditional = !fence;
    if (!fence) rules.replacement_bytes_max = entry_bytes_max_;
    if (fence) rules.options.__set_mirror_term(fence->term);
    if (fence && fence->until_us) {
        rules.options.__set_mirror_until_us(*fence->until_us);
        // The table is marked as a mirror target, so its nodes are new enough to replace a CRDT in a single operation.
        rules.replacement_bytes_max = std::min(frame_bytes_max_ / 2, whole_crdt_bytes_max);
    }
    if (std::exchange(last_request_id_, request_id) == request_id) rules.options.__set_repeated(true);
    return send_writes(session, rules, writes);
}

RemoteRecords::RemoteRecords(Session& session, std::string target)
    : table(session, std::string(kit::mirror_records_table), {}) {
    if (!target.empty()) table.prefix = target + "/";
}

Result<std::vector<Entry>> RemoteRecords::read() {
    std::vector<Entry> out;
    if (table.id.empty()) {
        auto found = table.greet();
        if (found) found = table.identify();
        if (!found && found.failure().error_code == client::api.ERROR_NOT_FOUND) return out;
        if (!found) return found.failure();
    }
    std::optional<std::string> next;
    do {
        // Use only the keys from the scan, and read the records separately. A scan of a serial table may show values
        // that were never committed.
        auto page = table.list(next, false);
        if (!page) return page.failure();
        for (const auto keys : batches_of(std::span(page->keys), table)) {
            auto reading = table.read(keys);
            if (!reading) return reading.failure();
            for (Entry& entry : reading->entries)
                if (!entry.values.empty()) out.push_back(std::move(entry));
        }
        next = std::move(page->next);
    } while (next);
    return out;
}

Result<std::optional<std::string>> RemoteRecords::store(const std::string& key, const std::string& value,
                                                        const std::string& expected, std::int32_t term, bool protects) {
    thrift::PutIfRequest request;
    request.__set_table(table.name);
    request.__set_key(key);
    request.__set_value(value);
    request.__set_expected(expected);
    request.__set_ttl_s(0);
    request.__set_only_serial(true);
    request.__set_options(table.options);
    request.options.__set_mirror_term(term);
    if (protects) request.options.__set_mirror_protects(true);
    const std::int64_t connections = table.connections();
    const auto answer = table.session.data.ask(Repeat::elsewhere, [&](thrift::AshlarClient& connected) {
        thrift::PutIfResponse out;
        out.status = client::api.STATUS_OK;
        out.stored = false;
        if (table.connections() == connections) connected.put_if(out, request);
        return out;
    });
    if (!answer) return answer.failure();
    return answer->stored ? std::optional(answer->context) : std::nullopt;
}

Result<Done> RemoteRecords::remove(const std::string& key) {
    thrift::RemoveRequest request;
    request.__set_table(table.name);
    request.__set_key(key);
    request.__set_options(table.options);
    request.options.__set_mirror_term(0);
    return without_value(table.session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::remove, request, retrying()));
}

}  // namespace ashlar::cli::mirror
