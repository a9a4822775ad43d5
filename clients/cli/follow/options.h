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

    /// The options from here on apply only to a mirror. `into` describes the target cluster, and the command runs as a
    /// mirror if `into` has client endpoints. Admin endpoints are optional.
    Common into;
    std::string into_table;
    bool check = false;
    bool force = false;
    bool compare = false;
    bool copy_back = false;
    std::string accept_loss;  ///< The ID that the mirror printed when it stopped, or empty.
    std::string save_file;    ///< Receives the values that a rescue or a failback replaces. Empty for a default.
    std::int64_t lease_ms = 10'000;
    std::int64_t report_every_ms = 10'000;
};

/// Returns the route to the client port of a second cluster. `flag`, such as "--into", is the option that gave the
/// addresses. The route uses the certificates of the first cluster, unless `tls_dir` or `is_plaintext` is given.
Result<Route> second_route(const Common& common, const std::string& flag, const std::string& addresses,
                           const std::string& tls_dir, bool is_plaintext);

}  // namespace ashlar::cli::follow
