// The command line of ashlard. Pure. Fails with invalid_request.
#pragma once

#include <string>
#include <vector>

#include "ashlar/result.h"

namespace ashlar::host {

struct Flags {
    enum class Act : std::uint8_t {
        serve,
        check_config,
        config_json,
        memory_plan,
        give_to,
        convert_engine,
        explain,
        print_default_config,
        read_backup,
        simulate_ring,
        version,
        help
    };
    Act act = Act::serve;
    std::string config_file;       ///< empty: none was named
    std::vector<std::string> set;  ///< "name=value", in order
    unsigned node = 1;             ///< which of this machine's; 0: none, only what they share
    std::string ready_file;
    std::string backup_directory;  ///< read_backup
    std::string described;         ///< simulate_ring
    std::string user;              ///< give_to
    std::string engine;            ///< convert_engine
};

inline constexpr const char* default_config_file = "/etc/ashlar/ashlar.yaml";

Result<Flags> parse_flags(const std::vector<std::string>& arguments);
extern const char* const usage;

}  // namespace ashlar::host
