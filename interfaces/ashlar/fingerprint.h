// Placeholder values for the obsolete fields Descriptor::contract and Descriptor::compiler. Only servers up to 0.9
// check them, and print them when they reject a newer plugin. Later servers check Descriptor::revision and abi.
#pragma once

namespace ashlar::fingerprint {

inline constexpr const char* numbered = "a numbered revision";
inline constexpr const char* partitioner = numbered;
inline constexpr const char* replicator = numbered;
inline constexpr const char* failure_detector = numbered;
inline constexpr const char* conflict_resolver = numbered;
inline constexpr const char* storage_engine = numbered;
inline constexpr const char* compiler = __VERSION__;

}  // namespace ashlar::fingerprint
