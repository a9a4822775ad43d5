// Runs the model of the serial protocol from seeds.
//
//   serial_model 50000                runs that many seeds of the correct protocol, then finds each injected mistake
//   serial_model 20000 1 0            runs seeds 1 to 20,000 with mistake 0, which is the correct protocol
//   serial_model recorded 3000 1 0    first runs the recorded seed of each mistake, with and without the mistake
#include <cstdio>
#include <cstdlib>

#include "world.h"

namespace winner {
namespace {

/// For each Mistake from number 1 on, a seed that detects it. After a change to the model, run `serial_model 50000` to
/// find new seeds.
constexpr std::uint64_t finding_seeds[] = {115, 40814, 255, 303, 79,   4,    7,   3483, 109, 2503, 1,   967,
                                           543, 807,   439, 475, 1563, 3635, 111, 9,    223, 1182, 4288};
static_assert(std::size(finding_seeds) + 1 == mistake_names.size());

int replay() {
    int failed = 0;
    for (std::size_t mistake = 1; mistake < mistake_names.size(); ++mistake) {
        const std::uint64_t seed = finding_seeds[mistake - 1];
        const char* with = World(seed, static_cast<Mistake>(mistake)).run();
        const char* without = World(seed, Mistake::none).run();
        std::printf("%2zu %-74s seed %ld: %s\n", mistake, mistake_names[mistake].data(), static_cast<long>(seed),
                    with != nullptr ? with : "NOT FOUND");
        if (without != nullptr) std::printf("   ALSO WITHOUT THE MISTAKE: %s\n", without);
        failed += with == nullptr || without != nullptr;
    }
    return failed == 0 ? 0 : 1;
}

int run(int argc, char** argv) {
    const long seeds = argc > 1 ? std::atol(argv[1]) : 2000;
    const long first = argc > 2 ? std::atol(argv[2]) : 1;
    const int only = argc > 3 ? std::atoi(argv[3]) : 0;
    int failed = 0;
    for (int mistake = only; mistake < static_cast<int>(Mistake::count); ++mistake) {
        long steps = 0, answers = 0, changes = 0, found = 0;
        const char* wrong = nullptr;
        for (long seed = first; seed < first + seeds && wrong == nullptr; ++seed) {
            World world(static_cast<std::uint64_t>(seed), static_cast<Mistake>(mistake));
            wrong = world.run();
            steps += world.steps();
            answers += world.answers();
            changes += world.changes();
            found = seed;
        }
        std::printf("%2d %-74s ", mistake, mistake_names[static_cast<std::size_t>(mistake)].data());
        if (wrong != nullptr)
            std::printf("seed %ld: %s\n", found, wrong);
        else
            std::printf("%ld steps, %ld answers, %ld rings: nothing is wrong\n", steps, answers, changes);
        std::fflush(stdout);
        failed += (wrong != nullptr) != (mistake != 0);
        if (argc > 3) break;
    }
    return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace winner

int main(int argc, char** argv) {
    if (argc < 2 || std::string_view(argv[1]) != "recorded") return winner::run(argc, argv);
    return winner::replay() != 0 ? 1 : winner::run(argc - 1, argv + 1);
}
