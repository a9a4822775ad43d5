// The values of Descriptor::contract and Descriptor::compiler. Servers up to 0.9 compared both with their own, and
// quote them when they reject a newer module. Later servers check Descriptor::revision and Descriptor::abi instead.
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
