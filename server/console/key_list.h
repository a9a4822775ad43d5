// Lists of keys for the console: a page of a prefix or a range, and the removal of a key that was listed. Loop only.
#pragma once

#include <boost/json/object.hpp>
#include <functional>

#include "port/user.h"
#include "server/console/node_calls.h"

namespace ashlar::host {

/// Gets what the page is told, or why not.
using Listed = std::function<void(const Result<boost::json::object>&)>;

/// `asked`: {table, prefix, from, to, hex, reverse, page, count}. With `count` only the number of the page's keys is
/// told, and it has as many as the node allows. The answer names the next page, if there is one.
void list_keys(NodeCalls& calls, const port::User& user, const boost::json::object& asked, Instant until, Listed then);
/// `asked`: {table, hex, context} of a list, so that what others have written since stays.
void remove_listed(NodeCalls& calls, const port::User& user, const boost::json::object& asked, Instant until,
                   Listed then);

}  // namespace ashlar::host
