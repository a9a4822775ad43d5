#include "bulk_load.h"

#include <utility>

#include "kit/text.h"
#include "log_record.h"
#include "sync.h"

namespace ashlar::lsm {
namespace {

/// Covers the indexes and the footer that a few entries bring with them.
constexpr std::uint64_t load_slack_bytes = 4096;

class Load final : public BulkLoad {
public:
    Load(State& state, Maintenance& maintenance, TableId table, TokenRange tokens)
        : state_(state), context_(state.context), maintenance_(maintenance), now_(maintenance.now()) {
        open_.table = table;
        open_.tokens = tokens;
        maintenance_.begin_load(open_);
    }
    ~Load() override {
        if (has_sync_failed_) state_.close(*error_);
        maintenance_.end_load(open_);
    }

    Result<void> add(std::span<const Write> page) noexcept override { return step(&Load::write, page); }
    bool is_full() const noexcept override { return bytes_ >= context_.tuning.table_bytes; }
    Result<void> seal() noexcept override { return step(&Load::complete); }

    std::unique_ptr<Work> commit() noexcept override {
        if (error_) return make_failure(*error_);
        if (!is_sealed_) return make_failure(fail(Code::invalid_request, "a load must be sealed before its commit"));
        return maintenance_.commit_load(open_);
    }

private:
    /// Runs a step on a worker thread. After a failure, the file is removed at once to free its space.
    Result<void> step(auto method, auto... arguments) {
        if (error_) return *error_;
        if (is_sealed_) return fail(Code::invalid_request, "the load has already been sealed");
        Result<void> done = (this->*method)(arguments...);
        if (done) return done;
        error_ = done.error();
        std::exchange(open_.file, {}).remove(context_.disk);
        return done;
    }

    Result<void> write(std::span<const Write> page) {
        if (page.empty()) return {};
        if (auto room = check_room(batch_record_bound(page)); !room) return room;
        std::unique_ptr<TableBuilder>& builder = open_.file.builder;
        for (const auto& [key, entry] : page) {
            if (key.table != open_.table || !open_.tokens.holds(key.token))
                return fail(Code::invalid_request, "an entry lies outside the table or the token range of its load");
            if (builder == nullptr) {
                auto made = TableBuilder::create(context_, "");
                if (!made) return made.error();
                builder = std::move(*made);
                open_.file.path = builder->path();
            } else if (!before(builder->last_key(), key)) {
                return fail(Code::invalid_request, "the entries of a load are not in ascending order");
            }
            if (auto done = builder->add(key, entry, lifetime_of(entry), false); !done) return done;
        }
        bytes_ = builder->bytes();
        return {};
    }

    Lifetime lifetime_of(View entry) const {
        const auto some_day = final_form(context_.joiner, open_.table, entry);
        return some_day && some_day->empty() ? limited_lifetime(context_.joiner, open_.table, entry, now_) : Lifetime{};
    }

    Result<void> complete() {
        if (std::unique_ptr<TableBuilder>& builder = open_.file.builder; builder != nullptr) {
            if (auto room = check_room(0); !room) return room;
            auto built = builder->finish({});
            has_sync_failed_ = builder->sync_failed();
            builder.reset();
            if (!built) return built.error();
            if (auto done = context_.disk.sync_directory(""); !done) {
                has_sync_failed_ = true;
                return fail(Code::io, done.error().detail);
            }
            open_.built = std::move(*built);
        }
        is_sealed_ = true;
        return {};
    }

    Result<void> check_room(std::uint64_t bytes) const {
        const auto free = context_.disk.free_bytes();
        if (!free) return free.error();
        const std::uint64_t reserve = context_.tuning.disk_reserve_bytes;
        const std::uint64_t unwritten = open_.file.builder != nullptr ? open_.file.builder->unwritten_bytes() : 0;
        if (*free >= reserve + unwritten + bytes + load_slack_bytes) return {};
        return fail(Code::no_space,
                    kit::text("the disk has ", *free, " bytes free, of which ", reserve,
                              " are reserved (disk_reserve_bytes): free some disk space or drop tables"));
    }

    State& state_;
    EngineContext& context_;
    Maintenance& maintenance_;
    const WallTime now_;
    OpenLoad open_;
    std::uint64_t bytes_ = 0;
    std::optional<Error> error_;
    bool has_sync_failed_ = false;
    bool is_sealed_ = false;
};

}  // namespace

std::unique_ptr<BulkLoad> make_load(State& state, Maintenance& maintenance, TableId table, TokenRange tokens) {
    return std::make_unique<Load>(state, maintenance, table, tokens);
}

}  // namespace ashlar::lsm
