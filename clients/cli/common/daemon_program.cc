#include "common/daemon_program.h"

#include <filesystem>
#include <fstream>
#include <string_view>

#include <unistd.h>

namespace ashlar::cli {

std::string daemon_program(const std::string& named) {
    if (!named.empty()) return named;
    std::error_code unknown;
    const std::filesystem::path here = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
    if (unknown) return "ashlard";
    for (std::string_view place : {"ashlard", "../sbin/ashlard", "../../kernel/main/ashlard"}) {
        std::filesystem::path program = (here / place).lexically_normal();
        if (::access(program.c_str(), X_OK) == 0) return program.string();
    }
    return "ashlard";
}

pid_t daemon_in(const std::string& directory) {
    pid_t noted = 0;
    std::ifstream(directory + "/lock") >> noted;
    std::string program;
    std::getline(std::ifstream("/proc/" + std::to_string(noted) + "/comm"), program);
    return program == "ashlard" ? noted : 0;
}

}  // namespace ashlar::cli
