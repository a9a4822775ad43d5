#include "follow/mirror_table.h"

#include <numeric>

#include "client/pages.h"
#include "common/signals.h"
#include "output/byte_text.h"

namespace ashlar::cli::follow {
namespace {

/// Every causal context names its table (see client_context.h in the kernel), so each read proves which table it came
/// from.
std::string table_id_in(const std::string& context) {
    return context.size() < 5 ? "" : context.substr(1, 4);
}

}  // namespace

bool may_pass(const Failure& failure) {
    const std::int32_t code = failure.error_code;
    return failure.exit == Exit::unreachable || is_transient(code) || client::is_disk_error(code);
}

MirrorTable::MirrorTable(Session& session, std::string side, std::string name, thrift::RequestOptions options,
                         MirrorReport& report)
    : session(session), side(std::move(side)), name(std::move(name)), options(std::move(options)), report_(report) {
    thrift::Consistency& consistency = this->options.consistency;
    if (consistency.level == client::api.LEVEL_TABLE_DEFAULT) consistency.level = client::api.LEVEL_QUORUM;
    consistency.__set_owners_only(true);
    this->options.__isset.consistency = true;
    this->options.__set_timeout_ms(static_cast<std::int32_t>(session.data_route.timeout_ms));
}

Result<Done> MirrorTable::identify() {
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return at_side(hello.failure());
    if (hello->epoch == 0 || hello->cluster_id.empty())
        return at_side(failed("the node has not joined a cluster, or is too old to report the cluster's ID"));
    session.data.stay_in_cluster(hello->cluster_id);
    const std::int32_t entry_bytes = std::clamp(hello->entry_bytes_max, 0, 1 << 30);
    const std::int32_t fitting = hello->frame_bytes_max / (entry_bytes + 4096);
    entry_bytes_max = static_cast<std::size_t>(entry_bytes);
    batch_max = static_cast<std::size_t>(std::max(std::min({fitting, hello->batch_max, 1000}), 1));

    thrift::GetRequest request;
    request.__set_table(name);
    request.__set_key("-");
    request.__set_options(options);
    return persist([&]() -> Result<Done> {
        const auto found = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::get, request);
        if (!found) return found.failure();
        table_id_ = table_id_in(found->context);
        if (table_id_.empty()) return failed("the node's response does not identify table " + escape(name));
        id = hello->cluster_id + ":" + kit::hex(table_id_);
        using client::TableKind;
        kind = found->serial        ? TableKind::serial
               : found->latest_wins ? TableKind::latest_wins
                                    : TableKind::keeps_siblings;
        return Done{};
    });
}

Result<Done> MirrorTable::persist(const std::function<Result<Done>()>& attempt) {
    Backoff backoff{.attempts = std::numeric_limits<int>::max(), .is_cancelled = out_of_time};
    while (true) {
        const auto done = attempt();
        const bool is_over = done || !may_pass(done.failure());
        report_.update([&](MirrorStatus& status) { status.problem = is_over ? "" : at_side(done.failure()).sentence; });
        if (done) return done;
        if (is_over || !backoff.wait(done.failure().retry_after_ms.value_or(0))) return at_side(done.failure());
    }
}

Failure MirrorTable::at_side(Failure why) const {
    if (const std::string start = "at the " + side + ": "; !why.sentence.starts_with(start))
        why.sentence.insert(0, start);
    return why;
}

Result<std::vector<thrift::ScanEntry>> MirrorTable::read(const std::vector<std::string>& keys) {
    std::vector<thrift::ScanEntry> out(keys.size());
    for (std::size_t first = 0; first < keys.size(); first += batch_max) {
        std::vector<std::size_t> open(std::min(batch_max, keys.size() - first));
        std::iota(open.begin(), open.end(), first);
        if (auto done = persist([&] { return read_open(keys, open, out); }); !done) return done.failure();
    }
    return out;
}

/// Leaves in `open` only the keys that failed, so that a batch also completes under a rate limit.
Result<Done> MirrorTable::read_open(const std::vector<std::string>& keys, std::vector<std::size_t>& open,
                                    std::vector<thrift::ScanEntry>& out) {
    thrift::MultiGetRequest request;
    request.__set_table(name);
    request.__set_options(options);
    for (const std::size_t index : open) request.keys.push_back(keys[index]);
    auto answer = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::multi_get, request);
    if (!answer) return answer.failure();
    if (answer->items.size() != open.size())
        return failed("the node returned a different number of keys than requested");
    Result<Done> outcome = Done{};
    std::vector<std::size_t> again;
    for (std::size_t i = 0; i < open.size(); ++i) {
        thrift::MultiGetItem& item = answer->items[i];
        if (item.status != client::api.STATUS_OK) {
            outcome = failure_of_item(item);
            if (!may_pass(outcome.failure())) return outcome;
            again.push_back(open[i]);
            continue;
        }
        if (table_id_in(item.context) != table_id_) {
            Failure replaced =
                failed("table " + escape(name) + " was dropped and created again, or replaced by another");
            replaced.exit = Exit::conflict;
            return replaced;
        }
        thrift::ScanEntry& entry = out[open[i]];
        entry.key = keys[open[i]];
        entry.values = std::move(item.values);
        entry.context = std::move(item.context);
    }
    open = std::move(again);
    return outcome;
}

Result<Done> MirrorTable::list(const std::string& prefix,
                               const std::function<Result<Done>(const std::vector<std::string>&)>& take) {
    client::Pages pages(name, {.prefix = prefix}, {.keys_only = true});
    pages.request.__set_options(options);
    while (pages.has_more()) {
        std::vector<std::string> keys;
        auto done = persist([&]() -> Result<Done> {
            auto page = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::scan, pages.request);
            if (!page) return page.failure();
            if (const auto advanced = pages.advance(*page); !advanced) return failed(advanced.error().detail);
            for (thrift::ScanEntry& entry : page->entries) keys.push_back(std::move(entry.key));
            return Done{};
        });
        if (done) done = take(keys);
        if (!done) return done;
    }
    return Done{};
}

}  // namespace ashlar::cli::follow
