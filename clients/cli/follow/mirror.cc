#include "follow/mirror.h"

#include "client/feed_reader.h"
#include "common/signals.h"
#include "follow/mirror_setup.h"
#include "follow/mirror_writer.h"
#include "output/byte_text.h"

namespace ashlar::cli::follow {
namespace {

/// Follows the feed for as long as this process holds the lock.
class Mirror {
public:
    Mirror(const Options& wanted, MirrorTables& tables, MirrorLock& lock, MirrorReport& report)
        : wanted_(wanted), tables_(tables), lock_(lock), report_(report), writer_(tables.target, lock, report) {}

    Result<Done> run() {
        if (auto placed = learn_placement(); !placed) return placed;
        while (true) {
            if (auto acquired = lock_.acquire(); !acquired) return acquired;
            if (auto done = follow(); done || !lock_.was_lost()) return done;
        }
    }

private:
    using Phase = MirrorStatus::Phase;

    Result<Done> learn_placement() {
        if (wanted_.share.count == 1) return Done{};
        return tables_.source.persist([this]() -> Result<Done> {
            const auto ring = tables_.source.session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
            if (!ring) return ring.failure();
            partitioner_ = ring->partitioner;
            for (const thrift::RingTable& table : ring->tables)
                if (table.name == wanted_.table) group_by_ = table.group_by;
            if (token_of("", partitioner_, group_by_)) return Done{};
            return failed("a mirror cannot use --share with the partitioner " + escape(partitioner_));
        });
    }

    bool is_in_share(const std::string& key) const {
        return wanted_.share.count == 1 || wanted_.share.contains(*token_of(key, partitioner_, group_by_));
    }

    Result<Done> follow() try {
        // Two mirrors in opposite directions may have started together. Each has stored its record by now.
        if (const auto upstream = check_upstream(tables_); !upstream) return upstream.failure();
        const auto report_outage = [this](const Fault* fault) {
            report_.update([fault](MirrorStatus& status) {
                status.problem = fault == nullptr ? "" : std::string("at the source: ") + fault->what();
            });
        };
        const client::ChangesOptions from{wanted_.check ? std::nullopt : lock_.position(), wanted_.share.number,
                                          wanted_.share.count};
        client::FeedReader reader({tables_.source.session.data.channel(), {interrupted, report_outage}}, wanted_.table,
                                  from, tables_.source.options);
        set_phase(from.since ? Phase::following : Phase::snapshot);
        while (auto page = reader.next(wanted_.until_caught_up ? 0 : wait_ms())) {
            if (auto applied = apply(*page); !applied) return applied;
            if (wanted_.until_caught_up && page->caught_up) return Done{};
        }
        return failed("interrupted");
    } catch (const Fault& fault) {
        return tables_.source.at_side(failure_of(fault));
    }

    /// The wait is short, because the lock has to be renewed.
    std::int32_t wait_ms() const {
        return static_cast<std::int32_t>(std::min<std::int64_t>(wanted_.lease_ms / 5, 1000));
    }

    Result<Done> apply(thrift::ChangesResponse& page) {
        const auto received = client::Clock::now();
        const bool is_in_snapshot = page.snapshot_begins || page.snapshot_ends || page.__isset.snapshot_milli;
        report_.update([&](MirrorStatus& status) {
            status.phase = is_in_snapshot ? Phase::snapshot : Phase::following;
            status.snapshot_milli = page.snapshot_ends ? 1000 : page.snapshot_milli;
            status.unreachable = page.unreachable;
        });
        // An idle mirror must also notice that its target is gone.
        if (page.changes.empty())
            if (const auto found = tables_.target.read({"-"}); !found) return found.failure();
        if (auto applied = writer_.apply(std::move(page.changes)); !applied) return applied;
        if (page.snapshot_ends)
            if (auto removed = remove_strays(); !removed) return removed;
        lock_.advance(page.position);
        if (!is_in_snapshot || page.snapshot_ends) {
            report_.update([&](MirrorStatus& status) {
                status.phase = Phase::following;
                status.synced = received - std::chrono::microseconds(page.lag_us);
                status.caught_up_until = received + std::chrono::milliseconds(page.caught_up ? 2 * wait_ms() : 0);
            });
        }
        return lock_.renew();
    }

    /// Removes the keys of the share that the source does not have. Asking the source for each key takes no memory, and
    /// works for a snapshot that an earlier process began.
    Result<Done> remove_strays() {
        set_phase(Phase::removing);
        return tables_.target.list("", [this](std::vector<std::string> keys) -> Result<Done> {
            if (interrupted() != 0) return failed("interrupted");
            std::erase_if(keys, [this](const std::string& key) { return !is_in_share(key); });
            auto found = tables_.source.read(keys);
            if (!found) return found.failure();
            std::erase_if(*found, [](const thrift::ScanEntry& entry) { return !entry.values.empty(); });
            const auto removed = writer_.apply(std::move(*found));
            return removed ? lock_.renew() : removed;
        });
    }

    void set_phase(Phase phase) {
        report_.update([phase](MirrorStatus& status) { status.phase = phase; });
    }

    const Options& wanted_;
    MirrorTables& tables_;
    MirrorLock& lock_;
    MirrorReport& report_;
    MirrorWriter writer_;
    std::string partitioner_, group_by_;  ///< of the source, which determine the share of a key
};

}  // namespace

Result<Done> mirror(const Options& wanted, Session& source) {
    watch_interrupts();
    Session target(wanted.into, source.out);
    MirrorReport report(source.json, wanted.report_every_ms);
    MirrorTables tables{{source, "source", wanted.table, wanted.request, report},
                        {target, "target", wanted.into_table, {}, report},
                        {target, "target", records_table, {}, report},
                        {source, "source", records_table, {}, report}};
    auto own = set_up_mirror(wanted, tables);
    if (!own) return own.failure();
    MirrorLock lock(tables.records, std::move(*own), report);
    const auto done = Mirror(wanted, tables, lock, report).run();
    const auto released = lock.release();
    return done ? released : done;
}

}  // namespace ashlar::cli::follow
