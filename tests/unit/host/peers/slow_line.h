// A local TCP proxy that delays all traffic, to simulate a link between continents.
#pragma once

#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <list>
#include <string>
#include <thread>

namespace ashlar::host::test {

class SlowLine {
public:
    /// Forwards to `to`, which has the form 127.0.0.1:PORT, and delays each direction by `delay`.
    SlowLine(const std::string& to, std::chrono::milliseconds delay)
        : acceptor_(io_, Tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)),
          to_(boost::asio::ip::address_v4::loopback(),
              static_cast<std::uint16_t>(std::stoi(to.substr(to.rfind(':') + 1)))),
          delay_(delay),
          accepting_([this] { accept(); }) {}
    ~SlowLine() {
        ::shutdown(acceptor_.native_handle(), SHUT_RDWR);
        accepting_.join();
        for (Tcp::socket& socket : sockets_) ::shutdown(socket.native_handle(), SHUT_RDWR);
        for (std::thread& thread : threads_) thread.join();
    }
    SlowLine(const SlowLine&) = delete;
    SlowLine& operator=(const SlowLine&) = delete;

    std::string address() const { return "127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }

private:
    using Tcp = boost::asio::ip::tcp;

    void accept() {
        boost::system::error_code error;
        for (;;) {
            Tcp::socket near(io_);
            acceptor_.accept(near, error);
            if (error) return;
            Tcp::socket far(io_);
            far.connect(to_, error);
            if (error) continue;
            const int one = sockets_.emplace_back(std::move(near)).native_handle();
            const int other = sockets_.emplace_back(std::move(far)).native_handle();
            threads_.emplace_back([this, one, other] { pass(one, other); });
            threads_.emplace_back([this, one, other] { pass(other, one); });
        }
    }
    void pass(int from, int to) const {
        char bytes[16'384];
        for (ssize_t got = 0; (got = ::recv(from, bytes, sizeof bytes, 0)) > 0;) {
            std::this_thread::sleep_for(delay_);
            if (::send(to, bytes, static_cast<std::size_t>(got), MSG_NOSIGNAL) < 0) break;
        }
        ::shutdown(to, SHUT_WR);
    }

    boost::asio::io_context io_;
    Tcp::acceptor acceptor_;
    const Tcp::endpoint to_;
    const std::chrono::milliseconds delay_;
    std::list<Tcp::socket> sockets_;
    std::list<std::thread> threads_;
    std::thread accepting_;  ///< Declared last, because it uses all other members.
};

}  // namespace ashlar::host::test
