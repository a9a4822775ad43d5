#include "playground/load.h"

#include <algorithm>
#include <random>
#include <utility>

#include "ashlar_constants.h"
#include "bench/driver.h"
#include "playground/layout.h"

namespace ashlar::cli::play {
namespace {

constexpr int applications = 32;  ///< Enough that slow responses do not reduce the load.
constexpr std::int32_t request_ms = 2000;

}  // namespace

void LoadCount::add(const LoadCount& other) {
    requests.add(other.requests);
    written += other.written;
    proven += other.proven;
    failed += other.failed;
    lost += other.lost;
    if (trouble.empty()) trouble = other.trouble;
}

void Load::begin() {
    thread_ = std::thread([this] { run(); });
}

Load::~Load() {
    stop();
    if (thread_.joinable()) thread_.join();
}

void Load::run() {
    // Only a strict quorum guarantees that a read sees the last write (docs/consistency.md).
    thrift::Consistency quorum;
    quorum.level = thrift::g_ashlar_constants.LEVEL_QUORUM;
    quorum.__set_strict(true);
    thrift::RequestOptions options;
    options.__set_consistency(quorum);
    options.__set_timeout_ms(request_ms);
    const auto protocol = bench::ashlar_protocol(table_name, options);
    const bench::Workload workload{.keys = 60 * applications, .value_bytes = 200, .key_begins = "load:"};
    bench::Driver driver(*protocol, workload, {nodes_, keys_, request_ms, applications}, std::random_device()());
    (void)driver.connect();  // The driver retries failed connections later.
    driver.apply([this](const bench::Tally& tally) -> std::optional<double> {
        note(tally);
        if (stops_) return std::nullopt;
        return finishes_ ? 0 : std::max(rate_.load(), 1.0);
    });
    is_over_ = true;
}

void Load::note(const bench::Tally& tally) {
    const bench::StepTally all = tally.all();
    const bench::Checks& checks = tally.checks;
    std::string trouble = tally.reasons().empty() ? "" : tally.reasons().begin()->first;
    if (!checks.bad_key.empty()) trouble = "key " + checks.bad_key + " does not have the last acknowledged value";
    const std::lock_guard guard(lock_);
    count_.add({all.answered, tally.of(bench::Step::modify).answered.count(), checks.proven, all.failed,
                checks.wrong + checks.outdated + checks.missing, trouble});
}

LoadCount Load::take() {
    const std::lock_guard guard(lock_);
    return std::exchange(count_, {});
}

}  // namespace ashlar::cli::play
