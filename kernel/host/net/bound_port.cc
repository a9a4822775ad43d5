#include "host/net/bound_port.h"

#include <boost/asio/error.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <cerrno>
#include <system_error>

#include "kit/text.h"

namespace ashlar::host {

using boost::asio::ip::tcp;

namespace {

/// Builds the error, with advice, for a port that could not be bound. `error` is an errno.
Error port_refused(const ListenAddress& address, View whom, int error) {
    const char* advice = "";
    // A missing address is reported as unavailable, because a machine that has just booted may get it later.
    Code code = Code::io;
    if (error == EADDRINUSE) {
        advice =
            ": another process is using this port. Find it with `ss -ltnp` and stop it, or give this node another port";
    } else if (error == EACCES) {
        advice = ": only root may listen on a port below 1024. Give this node a higher port";
    } else if (error == EADDRNOTAVAIL || error == ENODEV) {
        code = Code::unavailable;
        advice = ": this address does not belong to this machine. `ip address` lists the local addresses";
    }
    return fail(code, kit::text("cannot listen for ", whom, " on ", address_text(address.host, address.port), ": ",
                                std::generic_category().message(error), advice));
}

}  // namespace

Result<std::string> bind_port(tcp::acceptor& acceptor, const ListenAddress& address, View whom) {
    boost::system::error_code error;
    tcp::endpoint endpoint(boost::asio::ip::make_address(address.host, error), address.port);
    if (!error) acceptor.open(endpoint.protocol(), error);
    if (!error && address.any && endpoint.protocol() == tcp::v6())
        acceptor.set_option(boost::asio::ip::v6_only(false), error);
    // Bind without SO_REUSEADDR. With that option, two sockets can bind the same port until one of them listens, and a
    // node listens only after it has loaded its data. If the port is still held by connections of an earlier process,
    // try again with the option set just for the bind.
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address(false), error);
    if (!error) acceptor.bind(endpoint, error);
    if (error == boost::asio::error::address_in_use) {
        acceptor.set_option(tcp::acceptor::reuse_address(true), error);
        if (!error) acceptor.bind(endpoint, error);
        boost::system::error_code ignored;
        acceptor.set_option(tcp::acceptor::reuse_address(false), ignored);
    }
    if (error) return port_refused(address, whom, error.value());
    return address_text(address.host, acceptor.local_endpoint().port());
}

boost::asio::ip::address remote_address(const tcp::socket& socket, boost::system::error_code& gone) {
    const boost::asio::ip::address out = socket.remote_endpoint(gone).address();
    if (!out.is_v6() || !out.to_v6().is_v4_mapped()) return out;
    return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, out.to_v6());
}

Result<void> listen_port(tcp::acceptor& acceptor, View whom) {
    boost::system::error_code error;
    // Accepted connections inherit SO_REUSEADDR. Without it, their TIME_WAIT sockets would keep a restarted node from
    // binding the port.
    acceptor.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
    if (error) return fail(Code::io, kit::text("cannot listen for ", whom, ": ", error.message()));
    return {};
}

}  // namespace ashlar::host
