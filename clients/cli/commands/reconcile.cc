// The commands of `reconcile` compare a table with a copy of it, and give chosen keys the copy's state
// (docs/disaster_recovery.md).
#include <filesystem>
#include <sstream>

#include "arguments/verb.h"
#include "common/signals.h"
#include "mirror/plan_file.h"
#include "mirror/process_host.h"
#include "mirror/setup.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/output_file.h"

namespace ashlar::cli {
namespace {

struct ReconcilePlan {
    follow::Options tables;  ///< The table to repair is the source, and its copy is the target.
    std::string prefix, file;
    bool force = false;
};
struct ReconcileList {
    std::string file;
    mirror::Kinds kinds;
};
struct ReconcileApply {
    std::string file, save_file;
    mirror::Kinds takes, merges;
    thrift::RequestOptions request;
};

/// What each mirror::Kind means, and what taking it does.
constexpr std::array<std::array<const char*, 2>, mirror::kind_names.size()> kind_texts{{
    {"created in the table since it was copied", "removes the key"},
    {"changed in the table since it was copied", "resets the value"},
    {"removed from the table since it was copied", "brings the key back"},
    {"the table lacks a write that the copy has", "repeats the write"},
    {"the table lacks a removal that the copy has", "removes the key"},
    {"changed in both", "lets the copy win"},
    {"not in the table: lost, or removed long ago", "brings the key back"},
    {"not in the copy: lost, or removed long ago", "removes the key"},
    {"nothing shows which state is right", "lets the copy win"},
}};

/// What the operator can do about each mirror::Skip.
constexpr std::array<const char*, mirror::skip_names.size()> skip_texts{
    "some keys have changed since the plan was made: make a new plan to decide about them",
    "some of the copy's values have expired since the plan was made: make a new plan to decide about their keys",
    "some keys cannot be merged, because --merge only adds elements to existing sets and maps: use --take, or correct "
    "them yourself",
};

/// Returns what the kinds of a plan rest on, as a word for programs and as a sentence.
std::pair<const char*, std::string> evidence_in(const mirror::Baseline& baseline) {
    const std::string time = utc_time(baseline.synced_us);
    if (baseline.is_unknown()) return {"none", "none, so lost changes cannot be told from ordinary ones"};
    if (baseline.fork) return {"promotion", "the record of a promotion shows that the tables parted at " + time};
    if (baseline.synced_us == 0)
        return {"earlier_state", "no mirror or promotion links the tables, so the copy counts as a restored backup"};
    if (!baseline.is_target_complete) return {"mirror", "the mirror's record dates an incomplete copy at " + time};
    return {"mirror", "the mirror's record shows that the copy has every write until " + time};
}

void print_plan(const ReconcilePlan& wanted, const mirror::Baseline& baseline, const mirror::Findings& found,
                Session& session) {
    const auto [evidence, sentence] = evidence_in(baseline);
    auto document = json_document();
    document["evidence"] = evidence;
    if (baseline.synced_us != 0) document["evidence_us"] = baseline.synced_us;
    auto& kinds = document["kinds"].emplace_object();
    Grid grid({"KIND", "KEYS", "EXAMPLE", "MEANING", "TAKING IT"});
    for (std::size_t i = 0; i < found.counts.size(); ++i) {
        kinds[mirror::kind_names[i]] = found.counts[i];
        if (found.counts[i] != 0)
            grid.add({mirror::kind_names[i], grouped(found.counts[i]), session.shown(found.examples[i], 24),
                      kind_texts[i][0], kind_texts[i][1]});
    }
    document["compared"] = found.keys;
    document["changing"] = found.changing;
    if (session.json) return session.document(document);
    session.out.line(
        "compared " + counted(static_cast<std::size_t>(found.keys), "key") + ": " + grouped(found.total()) +
        (found.total() == 1 ? " differs" : " differ") +
        (found.changing == 0 ? "" : ", and " + grouped(found.changing) + " changed too often to be judged"));
    session.out.line("evidence: " + sentence);
    if (found.total() == 0) return;
    session.out.line("");
    grid.print(session.out);
    const std::string file = quoted_word(wanted.file);
    session.out.line("\nNothing has been changed. To see the keys: ashlar reconcile list " + file + " --kind KIND");
    session.out.line("To give keys of table " + escape(wanted.tables.table) +
                     " the copy's state: ashlar reconcile apply " + file + " --take KIND,...");
}

Exit run(const ReconcilePlan& wanted, Session& session) {
    // Saved values may be a last copy. So may those in an earlier plan, which is also needed to resume applying it.
    std::error_code has_no_size;
    if (std::filesystem::file_size(wanted.file, has_no_size) != 0 && !has_no_size)
        return session.fail(failed(escape(wanted.file) + " already exists, and a plan never replaces a file: name "
                                                         "another one, or remove it if you no longer need it"));
    const auto file = OutputFile::open(wanted.file);
    if (!file) return session.fail(file.failure());
    Session copy(wanted.tables.into, session.out);
    mirror::ProcessHost host(session.out);
    mirror::Remotes remotes(wanted.tables, session, copy);
    remotes.source.prefix = remotes.target.prefix = wanted.prefix;
    mirror::Link link({remotes.source, remotes.target, remotes.feed, remotes.records, host});
    const auto baseline = open_comparison({}, remotes, link);
    if (!baseline) return interrupted() != 0 ? interrupted_exit() : session.fail(baseline.failure());
    if (baseline->is_unknown() && !wanted.force)
        return session.fail(mirror::needs_operator(
            "no plan was made, because one of the tables was promoted or demoted, and table ashlar-mirrors does not "
            "show when they were last equal. --force makes a plan anyway, whose keys you must judge yourself"));
    const auto found = compare_remotes({}, link, *baseline, [&](std::vector<mirror::DifferingKey>& batch) {
        std::string lines;
        for (mirror::DifferingKey& key : batch) {
            // The plan does not keep the write times that decide which sibling a table without siblings gets.
            mirror::fit_to_table(key.target.values, remotes.source.kind, 0);
            lines += plan_line(step_for(key));
        }
        return (*file)->write(lines);
    });
    if (interrupted() != 0) return interrupted_exit();
    auto done = found
                    ? (*file)->write(plan_line(mirror::PlanEnd{wanted.tables.table, remotes.source.id, found->total()}))
                    : found.failure();
    if (done) done = (*file)->finish();
    if (!done) return session.fail(done.failure());
    print_plan(wanted, *baseline, *found, session);
    return Exit::ok;
}

Exit run(const ReconcileList& wanted, Session& session) {
    const auto end = mirror::read_plan(wanted.file, [&](const mirror::Step& step) {
        if (wanted.kinds.any() && !wanted.kinds.has(step.kind)) return Done{};
        auto document = json_document();
        add_bytes(document, "key", step.wanted.key);
        document["kind"] = name_of(step.kind);
        document["reason"] = step.reason;
        session.json ? session.document(document)
                     : session.out.line(name_of(step.kind) + ("\t" + session.shown(step.wanted.key)) + "\t" +
                                        escape(step.reason));
        return Done{};
    });
    return end ? Exit::ok : session.fail(end.failure());
}

Result<Done> apply_plan(const ReconcileApply& wanted, const mirror::PlanEnd& plan, mirror::Repair& repair,
                        mirror::Host& host, Session& session) {
    follow::Options tables;
    tables.table = plan.table;
    tables.request = wanted.request;
    mirror::Remotes remotes(tables, session, session);
    // The link has no way to reach the copy.
    mirror::Link link({remotes.source, remotes.source, remotes.feed, remotes.records, host});
    if (auto opened = open_table(link, mirror::Side::source, remotes.source); !opened) return opened;
    if (remotes.source.id != plan.table_id)
        return mirror::needs_operator("nothing was changed: the plan was made for another table than " +
                                      escape(plan.table) + " at " + session.data.where().text() +
                                      ". Use the same --endpoints as for the plan");
    if (link.state(mirror::Side::source).is_target)
        return mirror::needs_operator("nothing was changed: table " + escape(plan.table) +
                                      " is a mirror target. Make a plan for the table that applications write to");
    for (const bool needs_room : {false, true}) {
        std::vector<mirror::Step> steps;
        const auto flush = [&] { return repair.apply(link, std::exchange(steps, {}), needs_room); };
        const auto read = mirror::read_plan(wanted.file, [&](mirror::Step step) {
            steps.push_back(std::move(step));
            return steps.size() < link.source.batch_max ? Result<Done>(Done{}) : flush();
        });
        if (auto done = read ? flush() : read.failure(); !done) return done;
    }
    return repair.find_contested(link, host.now());
}

Exit run(const ReconcileApply& wanted, Session& session) {
    const auto plan = mirror::read_plan(wanted.file, [](const mirror::Step&) { return Done{}; });
    if (!plan) return session.fail(plan.failure());
    std::error_code unknown;
    if (std::filesystem::equivalent(wanted.file, wanted.save_file, unknown))
        return session.fail(misused("--save must name another file than the plan"));
    watch_interrupts();
    mirror::ProcessHost host(session.out, nullptr, plan->table,
                             wanted.save_file.empty() ? wanted.file + ".saved.jsonl" : wanted.save_file);
    std::bitset<skip_texts.size()> reasons;
    const auto print_skipped = [&](const std::string& key, mirror::Skip why) {
        const auto place = static_cast<std::size_t>(why);
        reasons.set(place);
        auto document = json_document();
        add_bytes(document, "skipped_key", key);
        document["reason"] = mirror::skip_names.at(place);
        session.json ? session.document(document)
                     : session.out.line("skipped\t" + session.shown(key) + "\t" + mirror::skip_names.at(place));
    };
    mirror::Repair repair{wanted.takes, wanted.merges, print_skipped};
    const auto done = apply_plan(wanted, *plan, repair, host, session);
    for (const std::string& key : repair.contested) {
        auto document = json_document();
        add_bytes(document, "contested_key", key);
        session.json ? session.document(document) : session.out.line("contested\t" + session.shown(key));
    }
    if (!done && repair.written + repair.removed != 0)
        session.out.complain("the plan was applied only in part: run the same command again to resume");
    if (!done) return interrupted() != 0 ? interrupted_exit() : session.fail(done.failure());
    const std::int64_t left = plan->steps - repair.written - repair.removed - repair.unchanged - repair.skipped;
    if (session.json) {
        session.document({{"schema", json_schema},
                          {"written", repair.written},
                          {"removed", repair.removed},
                          {"unchanged", repair.unchanged},
                          {"skipped", repair.skipped},
                          {"not_chosen", left},
                          {"saved_in", host.saved_in()}});
    } else {
        session.out.line("table " + escape(plan->table) + ": " + grouped(repair.written) + " written, " +
                         grouped(repair.removed) + " removed, " + grouped(repair.unchanged) + " needed no change, " +
                         grouped(repair.skipped) + " skipped, " + grouped(left) + " not chosen");
    }
    for (std::size_t i = 0; i < skip_texts.size(); ++i)
        if (reasons.test(i)) session.out.complain(skip_texts[i]);
    return repair.skipped == 0 && repair.contested.empty() ? Exit::ok : Exit::conflict;
}

void kinds_option(Verb& verb, const char* name, mirror::Kinds& kinds, const std::string& about) {
    const auto add = [&kinds](const std::string& typed) -> std::string {
        std::istringstream words(typed);
        for (std::string word; std::getline(words, word, ',');) {
            const auto kind = mirror::kind_named(word);
            if (!kind)
                return word + " is not one of " +
                       in_sentence({mirror::kind_names.begin(), mirror::kind_names.end()}, " and ");
            kinds.add(*kind);
        }
        return "";
    };
    verb.option(name, Option::Setter(add), about).called("KIND,...").in_order();
}

void add_reconcile_plan(Verb& verb) {
    struct TypedCopy {
        std::string clients, tls_dir;
        bool is_plaintext = false;
    };
    auto& asked = verb.does<ReconcilePlan>(run);
    auto& typed = verb.keep<TypedCopy>();
    verb.option("name", &asked.tables.table, "The table that may need repairs").required().offers(Offers::tables);
    verb.option("--copy", &typed.clients, "Client addresses of the cluster with the copy (default: this cluster)")
        .called("HOST");
    verb.option("--copy-table", &asked.tables.into_table, "Name of the copy (default: the same name)")
        .offers(Offers::tables);
    verb.option("--copy-tls-dir", &typed.tls_dir, "Certificates for the copy (default: those of --tls-dir)")
        .offers(Offers::files);
    verb.option("--copy-plaintext", &typed.is_plaintext, "Connect to the copy without TLS").excludes("--copy-tls-dir");
    verb.bytes("--prefix", asked.prefix, "Compare only the keys with this prefix", "prefix");
    verb.option("-o,--output", &asked.file, "Write the plan to this new file")
        .required()
        .called("FILE")
        .offers(Offers::files);
    verb.option("--force", &asked.force, "Make the plan even if no record shows when the tables were last equal");
    verb.request_options(asked.tables.request, Verb::Requests::read);
    verb.check([&](const Common& common) -> std::optional<Failure> {
        if (typed.clients.empty() && (asked.tables.into_table.empty() || !typed.tls_dir.empty() || typed.is_plaintext))
            return misused("name the copy's cluster with --copy HOST, or a table of this cluster with --copy-table");
        if (asked.tables.into_table.empty()) asked.tables.into_table = asked.tables.table;
        const auto route = typed.clients.empty() ? common.clients
                                                 : follow::second_route(common, "--copy", typed.clients, typed.tls_dir,
                                                                        typed.is_plaintext);
        if (!route) return route.failure();
        asked.tables.into.clients = *route;
        return std::nullopt;
    });
    verb.footer =
        "The copy can be a mirror's target, the old source after a failover, or a restored backup.\n"
        "Messages call the table the source, and the copy the target.";
}

}  // namespace

void add_reconcile(Verb& ashlar) {
    Verb& reconcile = ashlar.verb("reconcile", "Repair a table from a mirror or a restored backup");
    add_reconcile_plan(reconcile.verb("plan", "Count the keys that differ from a copy by kind, and change nothing"));

    Verb& list = reconcile.verb("list", "List the keys of a plan, each with its kind and the reason");
    auto& listed = list.does<ReconcileList>(run);
    list.option("plan", &listed.file, "The plan's file").required().offers(Offers::files);
    kinds_option(list, "--kind", listed.kinds, "List only the keys of these kinds");

    Verb& apply = reconcile.verb("apply", "Give the keys of the chosen kinds the state that they have in the copy");
    auto& asked = apply.does<ReconcileApply>(run);
    apply.option("plan", &asked.file, "The plan's file").required().offers(Offers::files);
    kinds_option(apply, "--take", asked.takes, "Give the keys of these kinds the copy's state");
    kinds_option(apply, "--merge", asked.merges, "Add the copy's elements to the sets and maps of these kinds");
    apply.option("--save", &asked.save_file, "Append the replaced values to this file (default: PLAN.saved.jsonl)")
        .called("FILE")
        .offers(Offers::files);
    apply.request_options(asked.request, Verb::Requests::read);
    apply.check([&asked](const Common&) -> std::optional<Failure> {
        if ((asked.takes & asked.merges).any()) return misused("a kind cannot be given to both --take and --merge");
        if (asked.takes.any() || asked.merges.any()) return std::nullopt;
        return misused("choose the kinds of difference to apply with --take, such as --take lost-write,lost-removal");
    });
    apply.footer =
        "Keys that have changed since the plan was made or cannot be merged are skipped, and the exit code is then 6.\n"
        "To resume after an interruption, run the same command again.";
}

}  // namespace ashlar::cli
