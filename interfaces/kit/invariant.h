// Checks of the project's own invariants, which stay enabled in every build.
//
// A check guards against a bug in our code or in a plugin. Input from clients, peers and files must have been validated
// before it can influence a check, because a failed check stops the process.
#pragma once

#include <cstdio>
#include <cstdlib>

namespace ashlar::kit {

/// A position in the source. As a default argument, here() yields the position of the caller.
struct SourceLine {
    const char* file;
    int line;
    static constexpr SourceLine here(const char* file = __builtin_FILE(), int line = __builtin_LINE()) {
        return {file, line};
    }
};

[[noreturn]] inline void stop_at_invariant(const char* name, SourceLine where) {
    std::fprintf(stderr, "invariant violated: %s (%s:%d). This is a bug; please report it.\n", name, where.file,
                 where.line);
    std::abort();
}

/// Called when a check fails. Only the simulator replaces it, so that a failure ends one run and not the process.
inline void (*on_broken_invariant)(const char* name, SourceLine where) = stop_at_invariant;

/// Stops the process unless `holds` is true. `name` states the invariant as a sentence.
[[gnu::always_inline]] inline void invariant(bool holds, const char* name, SourceLine where = SourceLine::here()) {
    if (!holds) [[unlikely]]
        on_broken_invariant(name, where);
}

/// Dereferences the result of a lookup that cannot fail while the invariant `name` holds.
template <class T>
[[gnu::always_inline]] inline T& existing(T* found, const char* name, SourceLine where = SourceLine::here()) {
    if (found == nullptr) [[unlikely]] {
        on_broken_invariant(name, where);
        std::abort();
    }
    return *found;
}

}  // namespace ashlar::kit
