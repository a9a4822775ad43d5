// Runs one seed, and reports a violated invariant as that run's failure instead of aborting the process.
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

}  // namespace

Verdict run(const Plan& plan) {
    Plan drawn = plan;
    std::vector<std::string> partitioners = plugin_names(PluginKind::partitioner);
    if (plan.recipe.partitioner == "any")
        drawn.recipe.partitioner = partitioners[SeededRandom(plan.seed).below(partitioners.size())];
    return drawn.cluster ? run_checked<Cluster>(drawn) : run_checked<World>(drawn);
}

}  // namespace ashlar::sim
