// Checks whether the service can use a directory, given its user and the sandbox of its systemd unit.
#pragma once

#include <optional>
#include <string>

#include "doctor/doctor.h"

namespace ashlar::cli::doctor {

/// What keeps a service out of a directory, and the lines for `systemctl edit` that let it in.
struct Barrier {
    std::string why;
    std::string lines;
};

/// Checks the directory against the unit's ProtectHome=, ProtectSystem= and explicitly allowed paths. `directory` must
/// have its symbolic links resolved. Returns nothing if the service may write there.
std::optional<Barrier> barrier_to(const std::string& directory, const Service& service);

}  // namespace ashlar::cli::doctor
