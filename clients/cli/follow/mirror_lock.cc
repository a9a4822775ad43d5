#include "follow/mirror_lock.h"

#include <unistd.h>

#include "client/watcher.h"
#include "common/signals.h"
#include "import/batch.h"
#include "output/byte_text.h"

namespace ashlar::cli::follow {
namespace {

std::string process_name() {
    char host[256] = {};
    ::gethostname(host, sizeof host - 1);
    return kit::text("process ", ::getpid(), " on ", host, " (", kit::hex(new_request_id().substr(12)), ")");
}

Failure link_conflict(const std::string& why, const std::string& table) {
    Failure out = failed(why + ". To start a new mirror, which replaces the contents of the target table, run " +
                         forget_command(table) + " at the target");
    out.exit = Exit::conflict;
    return out;
}

}  // namespace

Result<Done> check_same_link(const std::vector<MirrorRecord>& records, const MirrorRecord& own) {
    const std::string table = "the target table " + escape(own.table);
    for (const MirrorRecord& record : records) {
        if (record.target != own.target)
            return link_conflict(table + " was dropped or replaced after it was mirrored", own.table);
        if (record.source != own.source)
            return link_conflict(table + " is a mirror of another table, or its source was dropped and created again",
                                 own.table);
    }
    return Done{};
}

MirrorLock::MirrorLock(MirrorTable& records, MirrorRecord own, MirrorReport& report)
    : records_(records), own_(std::move(own)), report_(report), name_(process_name()) {}

Result<Done> MirrorLock::acquire() {
    Backoff after_tie{.attempts = std::numeric_limits<int>::max(), .is_cancelled = out_of_time};
    while (interrupted() == 0) {
        auto records = read_records(records_, own_.table);
        if (!records) return records.failure();
        if (auto same = check_same_link(*records, own_); !same) return same;
        const auto stored = std::ranges::find(*records, own_.key(), &MirrorRecord::key);
        if (stored == records->end() && was_lost_)
            return failed("the record of this mirror was removed from table " + records_.name + " at the target");
        const bool is_claimed = stored != records->end() && stored->holder == name_;
        const auto rival = std::ranges::find_if(*records, [this](const MirrorRecord& one) {
            return !one.holder.empty() && one.holder != name_ && one.share.overlaps(own_.share);
        });
        Result<Done> done = Done{};
        if (rival == records->end() && is_claimed) {
            own_ = *stored;
            is_held_ = true;
            was_lost_ = false;
            report_synced(own_);
            return Done{};
        } else if (rival == records->end()) {
            done = claim(*records);
        } else if (is_claimed) {
            // Two overlapping shares were claimed at the same time. Both step back, for a random time.
            stored->holder.clear();
            done = store_persistently(*stored);
            after_tie.wait();
        } else {
            done = outwait(*rival);
        }
        if (!done) return done;
    }
    return failed("interrupted");
}

Result<Done> MirrorLock::claim(const std::vector<MirrorRecord>& records) {
    MirrorRecord claimed = own_;
    claimed.holder = name_;
    claimed.context.clear();
    const MirrorRecord* latest = nullptr;
    for (const MirrorRecord& one : records) {
        if (one.key() == own_.key()) claimed.context = one.context;
        if (one.position && one.share.contains(own_.share) && (latest == nullptr || one.synced_us > latest->synced_us))
            latest = &one;
    }
    claimed.position = latest != nullptr ? latest->position : std::nullopt;
    claimed.synced_us = latest != nullptr ? latest->synced_us : 0;
    renewed_ = client::Clock::now();
    return store_persistently(claimed);
}

Result<Done> MirrorLock::outwait(MirrorRecord rival) {
    report_synced(rival);
    report_.update([&](MirrorStatus& status) {
        status.phase = MirrorStatus::Phase::waiting;
        status.holder = rival.holder;
    });
    auto& [context, since] = seen_[rival.key()];
    if (std::exchange(context, rival.context) != rival.context) since = client::Clock::now();
    const Time end = since + std::chrono::milliseconds(rival.lease_ms);
    if (client::Clock::now() >= end) {
        rival.holder.clear();
        return store_persistently(rival);
    }
    const auto is_over = [end] { return interrupted() != 0 || client::Clock::now() >= end; };
    client::Watcher watcher({records_.session.data.channel(), {is_over}},
                            {records_.name, rival.key(), false, records_.options});
    try {
        while (const auto states = watcher.next())
            if (states->front().context != rival.context) break;
    } catch (const Fault& fault) {
        return records_.at_side(failure_of(fault));
    }
    return Done{};
}

Result<Done> MirrorLock::renew() {
    if (is_held_ && client::Clock::now() < renewed_ + std::chrono::milliseconds(own_.lease_ms / 5)) return Done{};
    return records_.persist([this] { return store_own(name_); });
}

Result<Done> MirrorLock::release() {
    if (!is_held_) return Done{};
    Backoff backoff{.attempts = 4, .is_cancelled = out_of_time};
    auto done = store_own("");
    while (!done && may_pass(done.failure()) && backoff.wait()) done = store_own("");
    is_held_ = false;
    return done || was_lost_ ? Result<Done>(Done{}) : records_.at_side(done.failure());
}

Result<Done> MirrorLock::store_own(const std::string& holder) {
    own_.holder = holder;
    while (is_held_) {
        const Time began = client::Clock::now();
        if (const auto synced = report_.status().synced)
            own_.synced_us = import::now_us() - std::chrono::ceil<std::chrono::microseconds>(began - *synced).count();
        const auto is_stored = store(own_);
        if (!is_stored) return is_stored.failure();
        if (*is_stored) {
            renewed_ = began;
            return Done{};
        }
        // The record may have been changed by an attempt of this process whose response was lost.
        const auto records = read_records(records_, own_.table);
        if (!records) return records.failure();
        const auto stored = std::ranges::find(*records, name_, &MirrorRecord::holder);
        is_held_ = stored != records->end();
        if (is_held_) own_.context = stored->context;
    }
    was_lost_ = true;
    return failed("another process has taken over the mirror");
}

Result<bool> MirrorLock::store(MirrorRecord& record) {
    thrift::PutIfRequest request;
    request.__set_table(records_.name);
    request.__set_key(record.key());
    request.__set_value(record.text());
    request.__set_expected(record.context);
    request.__set_ttl_s(0);
    request.__set_only_serial(true);
    request.__set_options(records_.options);
    const auto answer = records_.session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::put_if, request);
    if (!answer) return answer.failure();
    if (answer->stored) record.context = answer->context;
    return answer->stored;
}

/// The caller reads the records again to learn the outcome.
Result<Done> MirrorLock::store_persistently(MirrorRecord& record) {
    return records_.persist([&] {
        const auto is_stored = store(record);
        return is_stored ? Result<Done>(Done{}) : is_stored.failure();
    });
}

void MirrorLock::report_synced(const MirrorRecord& record) {
    report_.update([&](MirrorStatus& status) {
        const std::chrono::microseconds age(std::max<std::int64_t>(import::now_us() - record.synced_us, 0));
        status.synced = record.synced_us == 0 ? std::nullopt : std::optional(client::Clock::now() - age);
        status.caught_up_until = {};
    });
}

}  // namespace ashlar::cli::follow
