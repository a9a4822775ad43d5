#include "follow/options.h"

namespace ashlar::cli::follow {

Result<Route> second_route(const Common& common, const std::string& flag, const std::string& addresses,
                           const std::string& tls_dir, bool is_plaintext) {
    const auto endpoints = parse_endpoints(addresses, 7311);
    if (!endpoints) return misused(endpoints.error().detail);
    Route out{*endpoints, flag, common.clients.timeout_ms};
    if (!tls_dir.empty()) {
        const auto keys = TlsKeys::read(tls_dir, flag + "-tls-dir");
        if (!keys) return misused(keys.error().detail);
        out.keys = *keys;
    } else if (!is_plaintext) {
        out.keys = common.clients.keys;
    }
    return out;
}

}  // namespace ashlar::cli::follow
