#include "host/startup/placement_probes.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Returns each value, and each of its words, since a value may be a list.
std::vector<std::string> values_and_words(std::span<const std::string> values) {
    std::vector<std::string> out(values.begin(), values.end());
    for (const std::string& value : values) {
        out.emplace_back();
        for (const char letter : value)
            if (letter == ',' || letter == '|' || std::isspace(static_cast<unsigned char>(letter)) != 0)
                out.emplace_back();
            else
                out.back() += letter;
    }
    std::erase(out, "");
    return out;
}

/// Returns a key of about 1,000 bytes that consists of numbered fields in mixed case.
std::string key_of_fields(View separator) {
    std::string key;
    for (int field = 0; key.size() < 1000; ++field) key += kit::text("Key", field, separator);
    return key;
}

std::vector<std::string> probe_keys(std::span<const std::string> values) {
    const std::vector<std::string> words = values_and_words(values);
    std::vector<std::string> keys;
    for (const std::string& word : words) keys.insert(keys.end(), {word, key_of_fields(word)});
    for (int byte = 0; byte < 256; ++byte) {
        const std::string separator(1, static_cast<char>(byte));
        keys.insert(keys.end(), {separator, key_of_fields(separator), kit::text(byte * 7919, separator, byte),
                                 kit::text(separator, "{a}", separator, "b")});
        for (const std::string& word : words)
            keys.insert(keys.end(), {kit::text(word, separator, "a"), kit::text("a", separator, word)});
    }
    return keys;
}

bool walk_alike(const Replicator& one, const Replicator& other, const Ring& ring, const Replication& replication) {
    PreferenceList first, second;
    return std::ranges::all_of(ring.claims, [&](const Claim& claim) {
        one.walk(ring, claim.first, replication, first);
        other.walk(ring, claim.first, replication, second);
        return first.owners == second.owners && first.nodes == second.nodes;
    });
}

}  // namespace

bool place_alike(const Partitioner& one, const Partitioner& other, std::span<const std::string> values) {
    return std::ranges::all_of(probe_keys(values), [&](View key) { return one.token(key) == other.token(key); });
}

bool place_alike(const Replicator& one, const Replicator& other, const ledger::Agreed& agreed) {
    std::vector<Replication> replications;
    const auto add = [&](const Replication& replication) {
        if (std::ranges::count(replications, replication) == 0 && one.check(replication) && other.check(replication))
            replications.push_back(replication);
    };
    for (const port::Table& table : agreed.tables) {
        // A setting that makes the plugin reject a table's replication leaves that table's keys without a place.
        if (one.check(table.replication) && !other.check(table.replication)) return false;
        add(table.replication);
    }
    for (std::uint32_t replicas = 1; replicas <= 5; ++replicas) add({replicas, {}});
    std::vector<const Ring*> rings{&agreed.ring};
    for (const port::FormerRing& former : agreed.move.former) {
        rings.push_back(&former.ring);
        for (const auto& [table, replication] : former.replication) add(replication);
    }
    for (const Ring* ring : rings)
        for (const Replication& replication : replications)
            if (!walk_alike(one, other, *ring, replication)) return false;
    return true;
}

}  // namespace ashlar::host
