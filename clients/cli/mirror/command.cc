#include "mirror/command.h"

#include <unistd.h>

#include "common/signals.h"
#include "mirror/comparison.h"
#include "mirror/mirror.h"
#include "mirror/report.h"
#include "mirror/setup.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::mirror {
namespace {

class ProcessHost final : public Host {
public:
    /// If `report` is null, the beginning of each outage is mentioned on standard error.
    ProcessHost(Output& out, Report* report) : out_(out), report_(report) {}

    Time now() override { return client::Clock::now(); }
    void pause(std::int64_t ms) override { pause_unless_interrupted(ms); }
    bool is_interrupted() override { return interrupted() != 0; }
    std::string new_request_id() override { return client::new_request_id(); }
    void remark(const std::string& text) override { out_.remark(text); }
    void report(const Status& status) override {
        if (report_ != nullptr) return report_->update(status);
        if (status.problem().empty() || now() < next_remark_) return;
        next_remark_ = now() + std::chrono::seconds(10);
        remark("(retrying " + escape(status.problem()) + ")");
    }

private:
    Output& out_;
    Report* report_;
    Time next_remark_;
};

std::string process_name() {
    char host[256] = {};
    ::gethostname(host, sizeof host - 1);
    return kit::text("process ", ::getpid(), " on ", host, " (", kit::hex(new_request_id().substr(12)), ")");
}

Task task_of(const follow::Options& wanted) {
    if (!wanted.accept_loss.empty()) return Task::accept_loss;
    if (wanted.copy_back) return Task::copy_back;
    if (wanted.check) return Task::check;
    return wanted.until_caught_up ? Task::catch_up : Task::follow;
}

constexpr std::array mismatch_names{"only_at_source", "only_at_target", "different"};

void print_mismatch(Session& session, const std::string& key, Mismatch mismatch) {
    const char* name = mismatch_names.at(static_cast<std::size_t>(mismatch));
    if (!session.json) return session.out.line(name + ("\t" + session.shown(key)));
    auto document = json_document();
    add_bytes(document, "key", key);
    document["difference"] = name;
    session.document(document);
}

void print_totals(Session& session, const Comparison& totals) {
    const auto [at_source, at_target, different] = totals.mismatches;
    if (session.json) {
        auto document = json_document();
        document["compared"] = totals.keys;
        for (std::size_t i = 0; i < mismatch_names.size(); ++i) document[mismatch_names[i]] = totals.mismatches[i];
        document["changing"] = totals.changing;
        return session.document(document);
    }
    session.out.line("compared " + counted(static_cast<std::size_t>(totals.keys), "key") + ": " + grouped(at_source) +
                     " only at the source, " + grouped(at_target) + " only at the target, " + grouped(different) +
                     " different" +
                     (totals.changing == 0 ? "" : "; " + grouped(totals.changing) + " changed too often to be judged"));
}

}  // namespace

Result<Done> mirror_table(const follow::Options& wanted, Session& source) {
    watch_interrupts();
    Plan plan;
    plan.task = task_of(wanted);
    plan.accepted_stop = wanted.accept_loss;
    // Limit each wait for changes, so that the mirror can renew its lock and measure its lag in time for each report.
    plan.wait_ms =
        static_cast<std::int32_t>(std::min({wanted.lease_ms / 5, wanted.report_every_ms, std::int64_t{1000}}));
    Session target(wanted.into, source.out);
    Report report(source.json, wanted.report_every_ms, plan.wait_ms);
    ProcessHost host(source.out, &report);
    Remotes remotes(wanted, source, target);
    Link link({remotes.source, remotes.target, remotes.feed, remotes.records, host});
    auto own = set_up_mirror(wanted, remotes, link);
    if (!own) return own.failure();
    plan.own = std::move(*own);
    plan.own.holder = process_name();
    plan.check_direction = [&]() -> Result<Done> {
        const auto upstream = check_upstream(remotes, link);
        return upstream ? Result<Done>(Done{}) : upstream.failure();
    };
    return run_mirror(link, plan);
}

Result<bool> print_comparison(const follow::Options& wanted, Session& source) {
    Session target(wanted.into, source.out);
    ProcessHost host(source.out, nullptr);
    Remotes remotes(wanted, source, target);
    Link link({remotes.source, remotes.target, remotes.feed, remotes.records, host});
    if (auto ready = set_up_comparison(remotes, link); !ready) return ready.failure();
    const auto totals = compare_tables(link, wanted.share, [&source](const std::string& key, Mismatch mismatch) {
        print_mismatch(source, key, mismatch);
    });
    if (!totals) return totals.failure();
    print_totals(source, *totals);
    return std::ranges::all_of(totals->mismatches, [](std::int64_t count) { return count == 0; });
}

}  // namespace ashlar::cli::mirror
