// A storage engine in the style of a third-party plugin, for testing the contract suite itself. It wraps the lsm
// engine, but offers only what ashlar/storage_engine.h requires: it neither reports nor discards bad blocks, and does
// not know the sizes of tables. With flaw=reads_live_map, a worker thread iterates over a map of all entries while the
// event loop changes that map.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "ashlar/plugin.h"
#include "base/forwarding_engine.h"
#include "lsm.h"
#include "tuning.h"

namespace {

using namespace ashlar;

class Other final : public base::ForwardingEngine {
public:
    Other(std::unique_ptr<StorageEngine> engine, const Joiner& joiner, std::string flaw)
        : ForwardingEngine(*engine), owned_(std::move(engine)), joiner_(joiner), has_map_(flaw == "reads_live_map") {}

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        for (const Write& write : has_map_ ? batch : std::span<const Write>())
            live_.insert_or_assign(Bytes(write.key.key), Bytes(write.entry));
        return engine_.apply(batch);
    }
    Result<Sequence> apply_update(const Write& write, Sequence) noexcept override { return apply({&write, 1}); }
    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override {
        std::unique_ptr<Work> work = engine_.maintain(budget_bytes, now);
        if (!has_map_ || !work) return work;
        return std::make_unique<Walk>(*this, std::move(work), now);
    }

    bool files_are_immutable() const noexcept override { return StorageEngine::files_are_immutable(); }
    std::vector<BadBlock> rewriting() const noexcept override { return StorageEngine::rewriting(); }
    std::vector<BadBlock> bad_blocks() const noexcept override { return StorageEngine::bad_blocks(); }
    Result<void> give_up(const BadBlock& bad) noexcept override { return StorageEngine::give_up(bad); }
    bool may_hold(TableId table) const noexcept override { return StorageEngine::may_hold(table); }
    std::optional<TableSizes> table_sizes() const noexcept override { return StorageEngine::table_sizes(); }
    Sequence applied() const noexcept override { return StorageEngine::applied(); }
    Sequence synced() const noexcept override { return StorageEngine::synced(); }
    EngineFigures figures() const noexcept override { return StorageEngine::figures(); }

private:
    class Walk final : public Work {
    public:
        Walk(Other& engine, std::unique_ptr<Work> rest, WallTime now)
            : engine_(engine), rest_(std::move(rest)), now_(now) {}
        void run() noexcept override {
            for (const auto& [key, entry] : engine_.live_)
                (void)engine_.joiner_.settle(TableId{1}, entry, Keep{now_, {}}).has_value();
            rest_->run();
        }
        Result<void> finish() noexcept override { return rest_->finish(); }

    private:
        Other& engine_;
        std::unique_ptr<Work> rest_;
        WallTime now_;
    };

    std::unique_ptr<StorageEngine> owned_;
    const Joiner& joiner_;
    bool has_map_;
    std::map<Bytes, Bytes> live_;
};

constexpr auto settings = [] {
    std::array<SettingSpec, std::size(lsm::setting_specs) + 1> out{};
    std::ranges::copy(lsm::setting_specs, out.begin());
    out.back() = SettingSpec{"flaw", SettingType::text, "none", 0, 0, "none|reads_live_map", "The mistake it makes."};
    return out;
}();

Result<std::unique_ptr<StorageEngine>> make(Host& host, const Settings& given) {
    Result<std::unique_ptr<StorageEngine>> engine = lsm::make_lsm(host, given);
    if (!engine) return engine.error();
    return std::unique_ptr<StorageEngine>(new Other(std::move(*engine), host.joiner(), given.text("flaw")));
}

}  // namespace

ASHLAR_PLUGIN(storage_engine, StorageEngine, "other", "1.0.0", "Tests the suite of engines.",
              deterministic | persistent, settings, make)
