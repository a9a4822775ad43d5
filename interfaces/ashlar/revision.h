// The revision of each plugin contract, and the C++ ABI that a module is built with.
//
// Contracts only grow, so a server loads a module of any revision up to its own. A change to the headers of a contract
// needs a new revision here and a line in interfaces/revisions.txt.
#pragma once

#include <cstdint>
#include <version>

namespace ashlar::revision {

inline constexpr std::uint32_t partitioner = 6;
inline constexpr std::uint32_t replicator = 6;
inline constexpr std::uint32_t failure_detector = 5;
inline constexpr std::uint32_t conflict_resolver = 7;
inline constexpr std::uint32_t storage_engine = 8;

}  // namespace ashlar::revision

/// Names the layout of the standard library's strings and containers, which the contracts pass between a module and
/// the server. It is a macro so that it describes the build of the file that uses it.
#if defined(_LIBCPP_VERSION)
#define ASHLAR_CXX_ABI "libc++"
#elif !defined(__GLIBCXX__)
#define ASHLAR_CXX_ABI "an unknown standard library"
#elif !_GLIBCXX_USE_CXX11_ABI
#define ASHLAR_CXX_ABI "libstdc++ with _GLIBCXX_USE_CXX11_ABI=0"
#elif defined(_GLIBCXX_DEBUG)
#define ASHLAR_CXX_ABI "libstdc++ with _GLIBCXX_DEBUG"
#else
#define ASHLAR_CXX_ABI "libstdc++ with the C++11 ABI"
#endif
