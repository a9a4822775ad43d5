// Binds a TCP port and listens on it, for clients, operators and other nodes.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <string>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/net/listen_address.h"

namespace ashlar::host {

/// Binds the port without accepting connections yet. Returns the bound address, which matters for port 0. Fails with
/// io, or with unavailable if the machine does not have the address at present. `whom` names the port in the message.
Result<std::string> bind_port(boost::asio::ip::tcp::acceptor& acceptor, const ListenAddress& address, View whom);
/// Returns the peer's address. An IPv4-mapped address on a dual-stack port is converted to plain IPv4.
boost::asio::ip::address remote_address(const boost::asio::ip::tcp::socket& socket, boost::system::error_code& gone);
/// Starts to accept connections. Fails with io.
Result<void> listen_port(boost::asio::ip::tcp::acceptor& acceptor, View whom);

}  // namespace ashlar::host
