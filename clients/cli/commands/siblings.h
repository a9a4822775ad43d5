// Siblings as a person compares them: beside each other, each with its clock, and how to settle them.
#pragma once

#include "connection/session.h"

namespace ashlar::cli {

/// Of a get that found several values. On standard error where standard output is no terminal.
void print_siblings(const std::string& table, const std::string& key, const thrift::GetResponse& answer,
                    Session& session);

}  // namespace ashlar::cli
