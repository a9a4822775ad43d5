// The options of `ashlar follow`.
#pragma once

#include "connection/session.h"
#include "follow/share.h"

namespace ashlar::cli::follow {

struct Options {
    std::string table, position_file;
    Share share;
    bool from_now = false;
    bool until_caught_up = false;
    thrift::RequestOptions request;

    /// The rest is for a mirror, which is wanted if `into` has client endpoints. It may have no admin endpoints.
    Common into;
    std::string into_table;
    bool check = false;
    bool force = false;
    bool compare = false;
    bool copy_back = false;
    std::string accept_loss;  ///< the ID of a stop, or empty
    std::int64_t lease_ms = 10'000;
    std::int64_t report_every_ms = 10'000;
};

}  // namespace ashlar::cli::follow
