// What a verb works with: the connections, standard output, and how the user wants to see bytes.
//
// A verb is a function from its command and a session to an exit code; it reports its own failures with fail().
#pragma once

#include <string>
#include <string_view>

#include "Ashlar.h"
#include "AshlarAdmin.h"
#include "connection/connection.h"
#include "output/output.h"

namespace boost::json {
class object;
}

namespace ashlar::cli {

/// What every verb understands.
struct Common {
    Route clients, admin;
    bool json = false;
    bool hex = false;
};

/// Returns the fixed word by which a script recognises the failure.
std::string reason_of(const Failure& failure);
boost::json::object json_failure(const Failure& failure);
/// Says why on standard error, as JSON on standard output too where that is asked for, and gives the exit code.
Exit tell(const Failure& failure, bool json, Output& out);

class Session {
public:
    Session(const Common& common, Output& out)
        : out(out),
          json(common.json),
          hex(common.hex),
          admin_route(common.admin),
          data_route(common.clients),
          data(common.clients),
          admin(common.admin) {}
    /// The same endpoints through connections of its own, for calls beside those under way.
    Session(const Session& other)
        : out(other.out),
          json(other.json),
          hex(other.hex),
          admin_route(other.admin_route),
          data_route(other.data_route),
          data(other.data_route),
          admin(other.admin_route) {}
    Session& operator=(const Session&) = delete;

    Exit fail(const Failure& failure) { return tell(failure, json, out); }
    /// One JSON document on a line.
    void document(const boost::json::object& object);
    /// A key or value for a person: hex or escaped text.
    std::string shown(std::string_view bytes) const;
    std::string shown(std::string_view bytes, std::size_t most) const;

    Output& out;
    const bool json;
    const bool hex;
    const Route admin_route;  ///< for what goes to every node it names
    const Route data_route;
    Connection<thrift::AshlarClient> data;
    Connection<thrift::AshlarAdminClient> admin;
};

}  // namespace ashlar::cli
