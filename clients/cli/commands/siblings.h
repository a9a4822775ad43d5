// Prints siblings side by side, each with its clock, and explains how to resolve them.
#pragma once

#include "connection/session.h"

namespace ashlar::cli {

/// Prints the siblings that a get returned. Uses standard error unless standard output is a terminal.
void print_siblings(const std::string& table, const std::string& key, const thrift::GetResponse& answer,
                    Session& session);

}  // namespace ashlar::cli
