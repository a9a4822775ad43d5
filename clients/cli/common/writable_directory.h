// Finds a place for a file that a command creates without having been given its name.
#pragma once

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace ashlar::cli {

/// Returns `preferred` if it is writable, and otherwise the user's state directory.
inline std::string writable_directory(const std::string& preferred) {
    if (!preferred.empty() && ::access(preferred.c_str(), W_OK | X_OK) == 0) return preferred;
    const char* state = std::getenv("XDG_STATE_HOME");
    const char* home = std::getenv("HOME");
    std::string out = state != nullptr && *state == '/' ? state
                      : home != nullptr                 ? std::string(home) + "/.local/state"
                                                        : "";
    if (out.empty()) return preferred.empty() ? "." : preferred;
    out += "/ashlar";
    std::error_code unknown;  // Opening the file reports any problem later.
    std::filesystem::create_directories(out, unknown);
    return out;
}

}  // namespace ashlar::cli
