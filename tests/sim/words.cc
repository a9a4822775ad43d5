#include "words.h"

#include <cstdlib>

#include "kit/text.h"

namespace ashlar::sim {

std::size_t take_words(std::span<const std::string> words, Plan& plan) {
    if (words.empty()) return 0;
    const std::string& word = words[0];
    if (word == "--verbose") return plan.verbose = true, 1;
    if (word == "--scales") return plan.cluster = plan.scales = true, 1;
    if (word == "--rights") return plan.cluster = plan.rights = true, 1;
    if (word == "--quotas") return plan.cluster = plan.quotas = true, 1;
    if (word == "--serial") return plan.cluster = plan.serial = true, 1;
    if (word == "--counters") return plan.cluster = plan.serial = plan.counters = true, 1;
    if (word == "--machines") return plan.cluster = plan.machines = true, 1;
    if (word == "--groups") return plan.cluster = plan.groups = true, 1;
    if (word == "--feed") return plan.cluster = plan.feed = true, 1;
    if (word == "--read-errors") return plan.cluster = plan.read_errors = true, 1;
    if (words.size() < 2) return 0;
    const std::string& given = words[1];
    Recipe& recipe = plan.recipe;
    for (auto [name, text] : {std::pair{"--engine", &recipe.engine},
                              {"--resolver", &recipe.resolver},
                              {"--partitioner", &recipe.partitioner}}) {
        if (word == name) return *text = given, 2;
    }
    if (word == "--plugin") return plan.plugin = given, 2;
    if (word == "--set") return plan.settings.push_back(given), 2;
    if (word == "--with") return plan.cluster = true, plan.with.push_back(given), 2;
    if (word == "--without") return plan.without.push_back(given), 2;
    std::uint64_t number = std::strtoull(given.c_str(), nullptr, 10);
    if (word == "--seed") return plan.seed = number, 2;
    if (word == "--seconds") return plan.length = seconds(static_cast<std::int64_t>(number)), 2;
    if (word == "--days")
        return plan.days = static_cast<std::uint32_t>(number), plan.cluster = plan.scales = true, 2;
    if (word == "--sabotage") return recipe.sabotage = static_cast<Sabotage>(number), 2;
    if (word != "--nodes") return 0;
    // "any" is no number.
    plan.cluster = true;
    plan.nodes = static_cast<std::uint32_t>(number);
    return 2;
}

std::string words_for(const Plan& plan) {
    const Recipe& recipe = plan.recipe;
    std::string words = plan.plugin.empty() ? std::string() : kit::text("--plugin ", plan.plugin, " ");
    for (const std::string& setting : plan.settings) words += kit::text("--set ", setting, " ");
    words += kit::text("--seed ", plan.seed);
    if (plan.cluster) words += plan.nodes == 0 ? std::string(" --nodes any") : kit::text(" --nodes ", plan.nodes);
    if (plan.scales) words += " --scales";
    if (plan.rights) words += " --rights";
    if (plan.quotas) words += " --quotas";
    if (plan.serial) words += plan.counters ? " --counters" : " --serial";
    if (plan.machines) words += " --machines";
    if (plan.groups) words += " --groups";
    if (plan.feed) words += " --feed";
    if (plan.read_errors) words += " --read-errors";
    if (plan.days != 0) words += kit::text(" --days ", plan.days);
    words += kit::text(" --engine ", recipe.engine, " --resolver ", recipe.resolver, " --partitioner ",
                       recipe.partitioner, " --seconds ", plan.length.us / 1'000'000);
    if (recipe.sabotage != Sabotage::none) words += kit::text(" --sabotage ", static_cast<int>(recipe.sabotage));
    for (const std::string& kind : plan.with) words += kit::text(" --with ", kind);
    for (const std::string& kind : plan.without) words += kit::text(" --without ", kind);
    return words;
}

}  // namespace ashlar::sim
