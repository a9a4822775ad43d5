#include "idle_weeks.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "ashlar/storage_engine.h"
#include "kit/text.h"
#include "plain_host.h"
#include "rack.h"
#include "sub_disk.h"
#include "tables/hint_record.h"

namespace ashlar::sim {
namespace {

class IdleWeeks final : Joiner {
public:
    explicit IdleWeeks(const IdlePlan& plan)
        : plan_(plan), random_(plan.seed), disk_(plan.disk.crash(0, Loss::nothing)), now_(plan.start) {}

    Result<void> run() {
        disk_->set_capacity(std::nullopt);
        const Result<void> started = start();
        if (plan_.may_be_damaged && (!started || is_damaged())) return {};
        if (!started) return started;
        Result<Entries> before = read_all();
        if (!before) return before.error();
        for (const auto& [key, entry] : *before) tables_.insert(std::get<TableId>(key));
        if (auto dropped = drop_some_tables(*before); !dropped) return dropped;

        if (auto idled = idle_until(1 + static_cast<int>(random_.below(3))); !idled) return idled;
        if (auto restarted = random_.one_in(2) ? lose_power() : Result<void>(); !restarted) return restarted;
        if (auto idled = idle_until(quiet_day); !idled) return idled;
        disk_->record(true);
        if (auto idled = idle_until(last_day); !idled) return idled;

        const Result<Entries> after = read_all();
        if (!after) return after.error();
        const Entries wanted = settled(*before, last_day), found = settled(*after, last_day);
        if (const auto [want, have] = std::ranges::mismatch(wanted, found); wanted != found) {
            const bool is_wanted = have == found.end() || (want != wanted.end() && want->first <= have->first);
            return broken("the entry of ", name_of((is_wanted ? want : have)->first), " has changed");
        }
        const Entries due = settled(*before, due_day);
        for (const auto& [key, entry] : *after)
            if (!due.contains(key)) return broken("the tombstone of ", name_of(key), " was not purged");
        // A long TTL or a wrong clock makes an entry due only late.
        if (due == settled(*before, last_day) && !has_late_version_)
            for (const Call& call : disk_->trace())
                if (call.kind == CallKind::create && is_sstable(call.path))
                    return broken("the engine still writes SSTables after ", quiet_day, " days, such as ", call.path);
        return check_files(*after);
    }

private:
    using Entries = std::map<std::tuple<TableId, Token, Bytes>, Bytes>;

    /// The engine may take 30 days to purge what is due on `due_day`, and must rest from `quiet_day` on.
    static constexpr int due_day = 5, quiet_day = 50, last_day = 60;

    static Error broken(const auto&... words) { return fail(Code::corrupt, kit::text(words...)); }
    static std::string name_of(const Entries::key_type& key) {
        return kit::text("0x", kit::hex(std::get<Bytes>(key)), " in table ", std::get<TableId>(key).value);
    }
    static bool is_sstable(const std::string& path) { return path.starts_with("engine/table-"); }
    WallTime time_of(int day) const { return plan_.start + seconds(std::int64_t{86'400} * day); }
    /// Returns 0 if nothing may be purged. Delivered hints always may.
    WallTime permit_at(WallTime now, TableId table) const {
        if (table == tables::hint_table) return WallTime{1};
        if (!plan_.tombstone_grace) return WallTime{0};
        return WallTime{now.us - plan_.tombstone_grace->us};
    }

    Result<Bytes> settled(TableId table, View entry, int day) const {
        return settle(table, entry, Keep{time_of(day), permit_at(time_of(day), table)});
    }
    bool is_due_late(TableId table, View entry) const {
        const Result<Bytes> early = settled(table, entry, due_day), late = settled(table, entry, last_day);
        return early && late && *early != *late;
    }

    /// A version that was replaced stays in its SSTable, and makes a compaction due when it expires. No read returns
    /// such a version, but every read of its key joins it.
    Result<Bytes> join(TableId table, View a, View b) const noexcept override {
        has_late_version_ = has_late_version_ || is_due_late(table, a) || is_due_late(table, b);
        return plan_.joiner.join(table, a, b);
    }
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override {
        return plan_.joiner.settle(table, entry, keep);
    }

    Result<void> start() {
        directory_.emplace(*disk_, "engine");
        host_.emplace(*directory_, static_cast<const Joiner&>(*this), random_.next());
        auto made = make_plugin<StorageEngine>(plan_.engine, *host_, plan_.settings);
        if (!made) return broken("the engine does not start: ", made.error().detail);
        engine_ = std::move(*made);
        return {};
    }

    Result<void> lose_power() {
        engine_ = {};
        disk_ = disk_->crash(random_.next());
        return start();
    }

    static Result<void> carry_out(const std::unique_ptr<Work>& work) {
        if (!work) return {};
        work->run();
        return work->finish();
    }

    bool is_damaged() {
        const auto scrub = engine_->scrub();
        scrub->run();
        return !scrub->finish() || !scrub->bad.empty();
    }

    Result<Entries> read_all() {
        const auto snapshot = engine_->snapshot();
        const auto cursor = snapshot->scan({});
        if (!cursor) return cursor.error();
        for (Entries out;;) {
            const Result<bool> more = (*cursor)->next();
            if (!more) return more.error();
            if (!*more) return out;
            const EntryKey key = (*cursor)->key();
            out.emplace(std::tuple(key.table, key.token, Bytes(key.key)), (*cursor)->entry());
        }
    }

    /// Returns what must be kept of the entries on a given day.
    Entries settled(const Entries& entries, int day) const {
        Entries out;
        for (const auto& [key, entry] : entries) {
            const TableId table = std::get<TableId>(key);
            const Result<Bytes> kept = settled(table, entry, day);
            if (kept && kept->empty() && permit_at(time_of(day), table).us != 0) continue;
            out.emplace_hint(out.end(), key, kept && !kept->empty() ? *kept : entry);
        }
        return out;
    }

    Result<void> drop_some_tables(Entries& entries) {
        for (const TableId table : std::set(tables_)) {
            if (!random_.one_in(4)) continue;
            if (auto retired = engine_->retire({TokenRange{}, table, true, WallTime{0}}); !retired) return retired;
            tables_.erase(table);
        }
        std::erase_if(entries, [this](const auto& held) { return !tables_.contains(std::get<TableId>(held.first)); });
        return {};
    }

    Result<void> idle_until(int day) {
        while (now_ < time_of(day)) {
            now_ = now_ + seconds(3600 * (now_ < time_of(1) ? 2 : 12));
            for (const TableId table : tables_) {
                const Retirement permit{TokenRange{}, table, false, permit_at(now_, table)};
                if (permit.forget_before.us == 0) continue;
                if (auto permitted = engine_->retire(permit); !permitted) return permitted;
            }
            if (auto synced = carry_out(engine_->sync(SyncDepth::synced)); !synced) return synced;
            for (int slices = 0; const auto work = engine_->maintain(1 << 20, now_); ++slices) {
                if (slices == 20'000) return broken("maintenance never runs out of work");
                if (auto done = carry_out(work); !done) return done;
            }
        }
        return {};
    }

    Result<void> check_files(const Entries& entries) {
        std::uint64_t files = 0, file_bytes = 0, live_bytes = 0;
        for (const std::string& path : disk_->files())
            if (is_sstable(path)) ++files, file_bytes += disk_->contents(path).size();
        for (const auto& [key, entry] : entries)
            live_bytes += sizeof(EntryKey) + std::get<Bytes>(key).size() + entry.size();
        for (const auto& [table, size] : engine_->table_sizes().value_or(TableSizes()))
            if (size.bytes != 0 && !tables_.contains(table))
                return broken("the dropped table ", table.value, " still has ", size.bytes, " bytes");

        const Settings settings = settings_for(plan_.engine, plan_.settings);
        const auto setting = [&](View name) { return static_cast<std::uint64_t>(settings.integer(name)); };
        // The upper levels may hold newer values of the same size, and the simulator's levels differ only by a factor
        // of 2.
        if (file_bytes > live_bytes * 5 / 2 + setting("level_base_bytes"))
            return broken("the SSTables have ", file_bytes, " bytes for ", live_bytes, " bytes of live data");
        // The last block of a file counts before it is compressed, so a large entry may end a file that stays small.
        const std::uint64_t half_file = setting("table_bytes") / 2;
        const auto large_entries = static_cast<std::uint64_t>(
            std::ranges::count_if(entries, [=](const auto& held) { return held.second.size() > half_file; }));
        // The engine does not merge a loaded file merely because it is small.
        if (files > file_bytes / half_file + large_entries + plan_.loads + 3 * tables_.size())
            return broken("there are ", files, " SSTables for ", file_bytes, " bytes in ", tables_.size(), " tables",
                          describe_levels());
        return {};
    }

    std::string describe_levels() const {
        std::string out;
        for (const auto& [name, value] : engine_->stats().facts)
            if (name.starts_with("level_")) out += kit::text(", ", name, " ", value);
        return out;
    }

    const IdlePlan& plan_;
    SeededRandom random_;
    std::unique_ptr<FaultyDisk> disk_;
    std::optional<SubDisk> directory_;
    std::optional<PlainHost> host_;
    Made<StorageEngine> engine_;
    std::set<TableId> tables_;
    WallTime now_;
    mutable bool has_late_version_ = false;
};

}  // namespace

std::optional<std::string> idle_for_weeks(const IdlePlan& plan) {
    const Result<void> outcome = IdleWeeks(plan).run();
    return outcome ? std::nullopt : std::optional("in 60 idle days: " + outcome.error().detail);
}

}  // namespace ashlar::sim
