#include "mirror/command.h"

#include <unistd.h>

#include "common/signals.h"
#include "mirror/mirror.h"
#include "mirror/process_host.h"
#include "mirror/setup.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::mirror {
namespace {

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

/// Returns the `ashlar reconcile plan` command for the same two tables.
std::string plan_command(const follow::Options& wanted, const Session& source) {
    const auto addresses = [](const Route& route) {
        std::string out;
        for (const Endpoint& node : route.endpoints) out += (out.empty() ? "" : ",") + node.text();
        return out;
    };
    return "ashlar reconcile plan " + quoted_word(wanted.table) + " -e " + addresses(source.data_route) + " --copy " +
           addresses(wanted.into.clients) +
           (wanted.into_table == wanted.table ? "" : " --copy-table " + quoted_word(wanted.into_table)) +
           (wanted.into.clients.keys == source.data_route.keys ? ""
            : wanted.into.clients.keys                         ? " --copy-tls-dir DIR"
                                                               : " --copy-plaintext") +
           " -o FILE";
}

constexpr std::array mismatch_names{"only_at_source", "only_at_target", "different"};
using Mismatches = std::array<std::int64_t, mismatch_names.size()>;

void print_mismatch(Session& session, const DifferingKey& key, Mismatches& counts) {
    const std::size_t place = key.target.values.empty() ? 0 : key.source.values.empty() ? 1 : 2;
    const char *name = mismatch_names[place], *kind = name_of(key.difference.kind);
    ++counts[place];
    if (!session.json) return session.out.line(name + ("\t" + session.shown(key.source.key)) + "\t" + kind);
    auto document = json_document();
    add_bytes(document, "key", key.source.key);
    document["difference"] = name;
    document["kind"] = kind;
    session.document(document);
}

void print_totals(Session& session, const Findings& totals, const Mismatches& counts) {
    if (session.json) {
        auto document = json_document();
        document["compared"] = totals.keys;
        for (std::size_t i = 0; i < mismatch_names.size(); ++i) document[mismatch_names[i]] = counts[i];
        document["changing"] = totals.changing;
        return session.document(document);
    }
    session.out.line("compared " + counted(static_cast<std::size_t>(totals.keys), "key") + ": " + grouped(counts[0]) +
                     " only at the source, " + grouped(counts[1]) + " only at the target, " + grouped(counts[2]) +
                     " different" +
                     (totals.changing == 0 ? "" : "; " + grouped(totals.changing) + " changed too often to be judged"));
    if (totals.total() != 0) session.out.remark("(the keys that differ are " + totals.text() + ")");
}

}  // namespace

Result<Done> mirror_table(const follow::Options& wanted, Session& source) {
    watch_interrupts();
    Job job;
    job.task = task_of(wanted);
    job.accepted_stop = wanted.accept_loss;
    // Limit each wait for changes, so that the mirror can renew its lock and measure its lag in time for each report.
    job.wait_ms =
        static_cast<std::int32_t>(std::min({wanted.lease_ms / 5, wanted.report_every_ms, std::int64_t{1000}}));
    Session target(wanted.into, source.out);
    Report report(source.json, wanted.report_every_ms, job.wait_ms);
    ProcessHost host(source.out, &report, wanted.table, wanted.save_file);
    Remotes remotes(wanted, source, target);
    Link link({remotes.source, remotes.target, remotes.feed, remotes.records, host});
    auto own = set_up_mirror(wanted, remotes, link);
    if (!own) return own.failure();
    job.own = std::move(*own);
    job.own.holder = process_name();
    job.check_direction = [&] { return without_value(check_upstream(remotes, link)); };
    job.other_settings = [&remotes] { return other_settings(remotes); };
    job.plan_command = plan_command(wanted, source);
    return run_mirror(link, job);
}

Result<bool> print_comparison(const follow::Options& wanted, Session& source) {
    Session target(wanted.into, source.out);
    ProcessHost host(source.out);
    Remotes remotes(wanted, source, target);
    Link link({remotes.source, remotes.target, remotes.feed, remotes.records, host});
    Mismatches counts = {};
    const auto baseline = open_comparison(wanted.share, remotes, link);
    if (!baseline) return baseline.failure();
    const auto totals = compare_remotes(wanted.share, link, *baseline, [&](const std::vector<DifferingKey>& batch) {
        for (const DifferingKey& key : batch) print_mismatch(source, key, counts);
        return Done{};
    });
    if (!totals) return totals.failure();
    print_totals(source, *totals, counts);
    return totals->total() == 0;
}

}  // namespace ashlar::cli::mirror
