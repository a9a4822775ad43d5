// Runs one seed, and reports a violated invariant as that run's failure instead of aborting the process.
#include <algorithm>
#include <csetjmp>
#include <string>

#include "cluster.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "verdict.h"
#include "world.h"

namespace ashlar::sim {
namespace {

std::jmp_buf end_of_run;
std::string broken_invariant;

/// Leaves the run by longjmp. An exception would not do, because invariants are also checked in noexcept functions.
[[noreturn]] void abandon_run(const char* name, kit::SourceLine where) {
    broken_invariant = kit::text("invariant violated: ", name, " (", where.file, ":", where.line, ")");
    std::longjmp(end_of_run, 1);
}

template <class Simulation>
Verdict run_checked(const Plan& plan) {
    // A violated invariant leaves the nodes in mid-step and unsafe to destroy, so the simulation is then leaked.
    Simulation* const simulation = new Simulation(plan);
    if (setjmp(end_of_run) != 0) {
        kit::on_broken_invariant = kit::stop_at_invariant;
        Verdict verdict = simulation->verdict();
        if (!verdict.complaint) verdict.complaint = broken_invariant;
        return verdict;
    }
    kit::on_broken_invariant = abandon_run;
    if (plan.ignores_invariants) kit::on_broken_invariant = [](const char*, kit::SourceLine) {};
    Verdict verdict = simulation->run();
    kit::on_broken_invariant = kit::stop_at_invariant;
    delete simulation;
    return verdict;
}

/// If the seed's cluster lacks a fault of `plan.with`, replaces the seed by one derived from it that has them all.
/// Returns false if there is none. Faults are drawn before a run begins, so the choice does not depend on the kernel.
bool choose_seed(Plan& plan) {
    SeededRandom derived(plan.seed ^ 0x77697468);
    Plan quiet = plan;
    quiet.verbose = false;
    for (int tries = 0; tries < 10'000; ++tries, plan.seed = quiet.seed = derived.next()) {
        const Cluster cluster(quiet);
        if (std::ranges::all_of(plan.with, [&](const std::string& kind) { return cluster.has_fault(kind); }))
            return true;
    }
    return false;
}

}  // namespace

Verdict run(const Plan& plan) {
    Plan drawn = plan;
    std::vector<std::string> partitioners = plugin_names(PluginKind::partitioner);
    if (plan.recipe.partitioner == "any")
        drawn.recipe.partitioner = partitioners[SeededRandom(plan.seed).below(partitioners.size())];
    if (!plan.with.empty() && !choose_seed(drawn)) {
        Verdict verdict;
        verdict.complaint = "no seed has all the faults that --with names";
        return verdict;
    }
    return drawn.cluster ? run_checked<Cluster>(drawn) : run_checked<World>(drawn);
}

}  // namespace ashlar::sim
