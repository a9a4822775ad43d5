// Lists keys for the console, one page of a prefix or range at a time, and removes listed keys. Call the functions only
// on the event loop.
#pragma once

#include <boost/json/object.hpp>
#include <functional>

#include "port/user.h"
#include "server/console/node_calls.h"

namespace ashlar::server {

/// Receives the JSON response or the error.
using Listed = std::function<void(const Result<boost::json::object>&)>;

/// Lists one page of keys. `asked` has the fields table, prefix, from, to, hex, reverse, page and count. With `count`,
/// the page is as large as the node allows, and the response gives only its number of keys. The response includes the
/// token of the next page, if there is one.
void list_keys(NodeCalls& calls, const port::User& user, const boost::json::object& asked, Instant until, Listed then);
/// Removes a key. `asked` has the fields table, hex and context from a listing. The causal context ensures that writes
/// made after the listing survive the removal.
void remove_listed(NodeCalls& calls, const port::User& user, const boost::json::object& asked, Instant until,
                   Listed then);

}  // namespace ashlar::server
