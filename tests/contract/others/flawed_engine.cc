// The lsm engine, made to break the rule of the contract that the setting `flaw` selects. The suite must detect each
// flaw.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/plugin.h"
#include "base/forwarding_engine.h"
#include "faulty_disk.h"
#include "lsm.h"
#include "plain_host.h"
#include "tuning.h"

namespace {

using namespace ashlar;

/// Takes the checkpoint when the Work runs, rather than when it is created.
class LateCheckpoint final : public Work {
public:
    LateCheckpoint(StorageEngine& engine, Disk& disk, std::string directory, std::string subdirectory)
        : engine_(engine), disk_(disk), directory_(std::move(directory)), subdirectory_(std::move(subdirectory)) {}
    void run() noexcept override {
        if (!subdirectory_.empty()) (void)disk_.make_directory(directory_);
        work_ = engine_.checkpoint(directory_ + subdirectory_);
        work_->run();
        (void)disk_.sync_directory(directory_);
        (void)disk_.sync_directory("");
    }
    Result<void> finish() noexcept override { return work_->finish(); }

private:
    StorageEngine& engine_;
    Disk& disk_;
    std::string directory_, subdirectory_;
    std::unique_ptr<Work> work_;
};

class NoCheckpoint final : public Work {
    void run() noexcept override {}
    Result<void> finish() noexcept override { return fail(Code::unsupported, "this engine has no checkpoints"); }
};

/// A load that breaks one rule. Most flaws hold the entries back, and pass them on only when the load is sealed.
class FlawedLoad final : public BulkLoad {
public:
    FlawedLoad(StorageEngine& engine, Disk& disk, View flaw, TableId table, TokenRange tokens)
        : engine_(engine),
          disk_(disk),
          flaw_(flaw),
          table_(table),
          tokens_(tokens),
          load_(engine.load(table, tokens)) {}
    ~FlawedLoad() override {
        if (flaw_ == "load_cleans_up_on_the_loop") (void)disk_.remove("loaded");
    }

    Result<void> add(std::span<const Write> page) noexcept override {
        for (const Write& write : page) entries_[{write.key.token, Bytes(write.key.key)}] = write.entry;
        if (flaw_ == "load_uses_reserve") write_aside(page);
        return flaw_ == "load_sorts" || flaw_ == "load_uses_reserve" ? Result<void>() : load_->add(page);
    }
    bool is_full() const noexcept override { return load_->is_full(); }
    Result<void> seal() noexcept override {
        if (flaw_ == "load_leaves_its_file") write_aside(writes());
        if (flaw_ == "load_shows_early") (void)engine_.apply(writes());
        return load_->seal();
    }
    std::unique_ptr<Work> commit() noexcept override {
        if (flaw_ == "load_is_not_durable") return std::make_unique<Applied>(engine_.apply(writes()));
        if (flaw_ == "load_is_never_cancelled") {
            load_ = engine_.load(table_, tokens_);
            if (load_->add(writes())) (void)load_->seal();
        }
        return load_->commit();
    }

private:
    class Applied final : public Work {
    public:
        explicit Applied(const Result<Sequence>& result) : result_(result ? Result<void>() : result.error()) {}
        void run() noexcept override {}
        Result<void> finish() noexcept override { return result_; }

    private:
        Result<void> result_;
    };

    std::vector<Write> writes() const {
        std::vector<Write> out;
        for (const auto& [key, entry] : entries_) out.push_back({{key.first, table_, key.second}, entry});
        return out;
    }
    void write_aside(std::span<const Write> page) {
        if (aside_ == nullptr)
            if (auto made = disk_.create("loaded")) aside_ = std::move(*made);
        for (const Write& write : page)
            if (aside_ != nullptr) (void)aside_->append(write.entry);
    }

    StorageEngine& engine_;
    Disk& disk_;
    View flaw_;
    TableId table_;
    TokenRange tokens_;
    std::unique_ptr<BulkLoad> load_;
    std::map<std::pair<Token, Bytes>, Bytes> entries_;
    std::unique_ptr<AppendFile> aside_;
};

/// The inner engine, together with the objects that must outlive it.
struct Surroundings {
    explicit Surroundings(Host& host) : elsewhere(private_disk, host.joiner()) {}
    sim::FaultyDisk private_disk;
    sim::PlainHost elsewhere;
    std::unique_ptr<StorageEngine> engine;
};

class Flawed final : public base::ForwardingEngine {
public:
    Flawed(std::unique_ptr<Surroundings> inner, Disk& disk, std::string flaw)
        : ForwardingEngine(*inner->engine), inner_(std::move(inner)), disk_(disk), flaw_(std::move(flaw)) {}

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        if (flaw_ == "lists_on_the_loop") (void)disk_.list("");
        if (flaw_ == "stays_full" && has_been_full_) return fail(Code::no_space, "the disk has been full");
        Result<Sequence> applied = engine_.apply(batch);
        has_been_full_ = !applied && applied.error().code == Code::no_space;
        if (applied && flaw_ == "restarts_sequence") return *applied - applied_at_start_;
        return applied;
    }
    Result<Sequence> apply_update(const Write& write, Sequence) noexcept override {
        return flaw_ == "load_is_hidden_by_update" ? engine_.apply_update(write, engine_.applied())
                                                   : apply({&write, 1});
    }
    std::unique_ptr<BulkLoad> load(TableId table, TokenRange tokens) noexcept override {
        if (flaw_ == "none_but_no_loads") return nullptr;
        return std::make_unique<FlawedLoad>(engine_, disk_, flaw_, table, tokens);
    }
    Result<void> retire(const Retirement& retirement) noexcept override {
        if (flaw_ == "never_frees") pin_files();
        return flaw_ == "never_purges" && !retirement.whole ? Result<void>() : engine_.retire(retirement);
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        if (flaw_ == "none_but_no_checkpoints") return std::make_unique<NoCheckpoint>();
        if (flaw_ != "late_checkpoint" && flaw_ != "nested_checkpoint") return engine_.checkpoint(directory);
        return std::make_unique<LateCheckpoint>(engine_, disk_, directory, flaw_ == "late_checkpoint" ? "" : "/data");
    }
    EngineStats stats() const noexcept override {
        EngineStats out = engine_.stats();
        if (flaw_ == "counts_log_twice") out.disk_bytes += out.log_bytes;
        return out;
    }
    void health(EngineHealth& out) const noexcept override {
        engine_.health(out);
        if (flaw_ == "hides_stop") out.is_stopped = false;
        if (flaw_ == "hides_full_disk") out.is_disk_full = false;
        if (flaw_ == "stops_on_full_disk") out.is_stopped = out.is_stopped || out.is_disk_full;
    }

private:
    /// Creates a hard link to every file, so that deleting the original frees no disk space.
    void pin_files() {
        const auto names = disk_.list("");
        for (const std::string& name : *names) (void)disk_.link(name, "pinned-" + name);
    }

    std::unique_ptr<Surroundings> inner_;
    Disk& disk_;
    const std::string flaw_;
    const Sequence applied_at_start_ = engine_.applied();
    bool has_been_full_ = false;
};

constexpr auto settings = [] {
    std::array<SettingSpec, std::size(lsm::setting_specs) + 1> out{};
    std::ranges::copy(lsm::setting_specs, out.begin());
    out.back() = SettingSpec{"flaw", SettingType::text, "none", 0, 0, nullptr, "The rule that the engine breaks."};
    return out;
}();

/// Writes a file, reads it back and removes it, as RocksDB does at a start. Without `reads_back`, it only writes.
Result<void> probe(Disk& disk, bool reads_back) {
    const auto file = disk.create("probe");
    if (!file) return file.error();
    if (auto appended = (*file)->append("probe"); !appended) return appended;
    if (const auto found = disk.open("probe"); reads_back && !found) return found.error();
    return disk.remove("probe");
}

Result<std::unique_ptr<StorageEngine>> make(Host& host, const Settings& given) {
    const std::string& flaw = given.text("flaw");
    if (flaw == "reads_back_at_start" || flaw == "needs_space_to_start")
        if (auto probed = probe(host.disk(), flaw == "reads_back_at_start"); !probed) return probed.error();
    auto inner = std::make_unique<Surroundings>(host);
    auto engine = lsm::make_lsm(flaw == "files_elsewhere" ? inner->elsewhere : host, given);
    if (!engine) return engine.error();
    inner->engine = std::move(*engine);
    return std::unique_ptr<StorageEngine>(new Flawed(std::move(inner), host.disk(), flaw));
}

}  // namespace

ASHLAR_PLUGIN(storage_engine, StorageEngine, "flawed", "1.0.0", "Tests the suite of engines.",
              deterministic | persistent | exact_checkpoints, settings, make)
