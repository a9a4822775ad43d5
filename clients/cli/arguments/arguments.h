// The command line, read.
#pragma once

#include <functional>
#include <optional>

#include "connection/session.h"

namespace ashlar::cli {

struct Order {
    Common common;
    std::function<Exit(Session&)> run;
};

/// An order to carry out; or none: end with `exit`, after help or the version was printed, or tell the failure.
struct Reading {
    std::optional<Order> order;
    Exit exit = Exit::ok;
    std::optional<Failure> failure;
    bool json = false;
};

Reading read_arguments(int count, char** arguments);

}  // namespace ashlar::cli
