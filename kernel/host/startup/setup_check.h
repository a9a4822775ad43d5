// Checks that individually valid settings are consistent with each other, and fills in the fields of Setup that are
// derived from them.
//
// The functions do no I/O. They return one line of the form "origin: setting: reason" for each error, or an empty
// string.
#pragma once

#include <string>

#include "host/startup/setup.h"

namespace ashlar::host {

/// Runs only the checks that need no plugin.
std::string check_kernel(Setup& setup);
std::string check_all(Setup& setup);

}  // namespace ashlar::host
