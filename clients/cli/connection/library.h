// The names of the C++ client library (clients/cpp) that the command uses throughout.
#pragma once

#include "ashlar/client.h"
#include "client/addresses.h"
#include "client/channel.h"
#include "client/retries.h"
#include "common/result.h"

namespace ashlar::cli {

using client::Backoff, client::Fault, client::is_transient, client::new_request_id, client::Repeat, client::Resend;
using client::CrdtOperation, client::KeyRange, client::TlsKeys;
using client::each_node, client::Endpoint, client::is_address, client::parse_endpoints;
using client::error_name, client::fault_of_item, client::reason_of_older_node;

/// How messages refer to the setting that names the certificates.
inline constexpr const char* tls_option = "--tls-dir";

}  // namespace ashlar::cli
