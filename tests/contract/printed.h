// Makes GoogleTest print the types of the plugin interfaces readably, rather than as "1-byte object <06>".
#pragma once

#include <ostream>
#include <span>

#include "ashlar/conflict_resolver.h"
#include "ashlar/failure_detector.h"
#include "ashlar/plugin.h"
#include "ashlar/ring.h"

namespace ashlar {

/// Prints the name of an enumerator. `first` is the numeric value of words[0].
inline void print_word(std::ostream* out, unsigned value, unsigned first, std::span<const char* const> words) {
    if (value >= first && value - first < words.size())
        *out << words[value - first];
    else
        *out << "no such value: " << value;
}

inline void PrintTo(Code code, std::ostream* out) {
    static constexpr const char* words[] = {"invalid_request", "unavailable", "timed_out", "overloaded",
                                            "not_authorized",  "no_space",    "io",        "corrupt",
                                            "conflict",        "unsupported", "not_found", "closed"};
    print_word(out, static_cast<unsigned>(code), 1, words);
}
inline void PrintTo(PluginKind kind, std::ostream* out) {
    static constexpr const char* words[] = {"partitioner", "replicator", "failure_detector", "conflict_resolver",
                                            "storage_engine"};
    print_word(out, static_cast<unsigned>(kind), 1, words);
}
inline void PrintTo(PeerState state, std::ostream* out) {
    static constexpr const char* words[] = {"alive", "slow", "suspect", "down"};
    print_word(out, static_cast<unsigned>(state), 0, words);
}
inline void PrintTo(Level level, std::ostream* out) {
    static constexpr const char* words[] = {"table_default", "count",       "one", "two",
                                            "three",         "quorum",      "all", "local_one",
                                            "local_quorum",  "each_quorum", "any"};
    print_word(out, static_cast<unsigned>(level), 0, words);
}

inline void PrintTo(VersionKind kind, std::ostream* out) {
    static constexpr const char* words[] = {"value", "removed", "expired"};
    print_word(out, static_cast<unsigned>(kind), 0, words);
}

inline void PrintTo(NodeId node, std::ostream* out) {
    *out << "node " << node.value;
}
inline void PrintTo(const Dot& dot, std::ostream* out) {
    *out << "write " << dot.counter << " of node " << dot.actor.node.value;
}
inline void PrintTo(Duration length, std::ostream* out) {
    *out << length.us << " us";
}
inline void PrintTo(Instant moment, std::ostream* out) {
    *out << "at " << moment.us << " us";
}
inline void PrintTo(WallTime moment, std::ostream* out) {
    *out << "at " << moment.us << " us";
}
inline void PrintTo(const Member& member, std::ostream* out) {
    *out << "node " << member.node.value << " of capacity " << member.capacity;
}
inline void PrintTo(const Claim& claim, std::ostream* out) {
    *out << "node " << claim.owner.value << " from token " << claim.first;
}
inline void PrintTo(const Ring& ring, std::ostream* out) {
    *out << "ring " << ring.epoch.value << " of " << ring.members.size() << " nodes and " << ring.claims.size()
         << " claims";
}

}  // namespace ashlar
