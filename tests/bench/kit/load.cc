#include "load.h"

#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <stdexcept>

#include "loopback.h"

namespace ashlar::bench {
namespace {

using Clock = std::chrono::steady_clock;

struct Connection {
    int socket = -1;
    std::unique_ptr<SSL, decltype(&SSL_free)> tls{nullptr, SSL_free};
    std::uint64_t requests = 0;
    std::uint32_t place = 0, key = 0;
    std::string reply;
    Clock::time_point sent;
};

int must_connect_to(std::uint16_t port) {
    int s = connect_to(port);
    if (s < 0)
        throw std::runtime_error("cannot connect to 127.0.0.1:" + std::to_string(port) + ": " + std::strerror(errno));
    return s;
}

/// Of a client with the files in this folder.
std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> tls_context(const std::string& folder) {
    std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> out(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    if (SSL_CTX_use_certificate_file(out.get(), (folder + "/client.crt").c_str(), SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_use_PrivateKey_file(out.get(), (folder + "/client.key").c_str(), SSL_FILETYPE_PEM) != 1)
        throw std::runtime_error("cannot read the keys in " + folder);
    return out;
}

class Load {
public:
    Load(Protocol& protocol, const LoadPlan& plan) : protocol_(protocol), plan_(plan), chance_(plan.seed * 2 + 1) {
        for (std::uint32_t k = 0; k < plan.keys; ++k) requests_.push_back(request(k));
        waits_us_.reserve(plan.operations);
        if (!plan.keys_folder.empty()) tls_ = tls_context(plan.keys_folder);
    }

    LoadResult run() {
        int poll = ::epoll_create1(0);
        std::vector<Connection> all(static_cast<std::size_t>(plan_.connections));
        for (std::size_t i = 0; i < all.size(); ++i) {
            all[i].socket = must_connect_to(plan_.ports[i % plan_.ports.size()]);
            all[i].place = static_cast<std::uint32_t>(i);
            if (tls_) begin_tls(all[i]);
            hand_over(all[i], protocol_.opening());
            epoll_event watch{};
            watch.events = EPOLLIN;
            watch.data.u64 = i;
            ::epoll_ctl(poll, EPOLL_CTL_ADD, all[i].socket, &watch);
        }
        if (plan_.connected) plan_.connected();
        auto begin = Clock::now();
        auto end = begin + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(plan_.seconds_max));
        for (Connection& c : all) send(c);
        std::vector<epoll_event> ready(all.size());
        while (under_way_ > 0) {
            int n = ::epoll_wait(poll, ready.data(), static_cast<int>(ready.size()), 5'000);
            if (n <= 0) throw std::runtime_error("no reply for 5 s");
            bool more = Clock::now() < end;
            for (int i = 0; i < n; ++i) receive(all[ready[static_cast<std::size_t>(i)].data.u64], more);
        }
        result_.seconds = std::chrono::duration<double>(Clock::now() - begin).count();
        for (Connection& c : all) ::close(c.socket);
        ::close(poll);
        summarise();
        return result_;
    }

private:
    std::string request(std::uint32_t k) const {
        std::string value(plan_.value_bytes, 'v');
        for (std::size_t i = 0; i < value.size(); i += 16) value[i] = static_cast<char>('a' + (k + i) % 23);
        return protocol_.request(plan_.op, load_key(k), value);
    }
    std::uint32_t pick(const Connection& c) {
        const auto all = static_cast<std::uint32_t>(requests_.size());
        if (plan_.keys_in_order) return static_cast<std::uint32_t>(started_ % all);
        if (!plan_.only.empty()) return plan_.only[draw() % plan_.only.size()];
        const auto drawn = static_cast<std::uint32_t>(draw() % all);
        if (plan_.op != Op::update) return drawn;
        // An update builds on the last one, so each key has one writer.
        const auto writers = static_cast<std::uint32_t>(plan_.connections);
        const std::uint32_t own = drawn - drawn % writers + c.place;
        return own < all ? own : c.place;
    }
    void send(Connection& c) {
        if (started_ == plan_.operations) return;
        c.key = pick(c);
        std::string& request = requests_[c.key];
        protocol_.number(request, c.requests++);
        ++started_;
        ++under_way_;
        c.sent = Clock::now();
        hand_over(c, request);
    }
    void begin_tls(Connection& c) {
        c.tls.reset(SSL_new(tls_.get()));
        SSL_set_fd(c.tls.get(), c.socket);
        if (SSL_connect(c.tls.get()) != 1) throw std::runtime_error("the TLS handshake failed");
    }
    static void hand_over(Connection& c, const std::string& bytes) {
        for (std::size_t done = 0; done < bytes.size();) {
            ssize_t n = c.tls ? SSL_write(c.tls.get(), bytes.data() + done, static_cast<int>(bytes.size() - done))
                              : ::send(c.socket, bytes.data() + done, bytes.size() - done, MSG_NOSIGNAL);
            if (n <= 0) throw std::runtime_error("the server hung up");
            done += static_cast<std::size_t>(n);
        }
    }
    void receive(Connection& c, bool more) {
        char bytes[16'384];
        // A reply is one record, and smaller than this.
        ssize_t n = c.tls ? SSL_read(c.tls.get(), bytes, sizeof bytes) : ::recv(c.socket, bytes, sizeof bytes, 0);
        if (n <= 0) throw std::runtime_error("the server hung up");
        c.reply.append(bytes, static_cast<std::size_t>(n));
        if (std::size_t size = protocol_.reply_size(c.reply)) {
            waits_us_.push_back(std::chrono::duration<float, std::micro>(Clock::now() - c.sent).count());
            const auto reply = std::string_view(c.reply).substr(0, size);
            if (!protocol_.succeeded(plan_.op, reply))
                ++result_.failures;
            else if (plan_.op == Op::update && protocol_.learn(load_key(c.key), reply))
                requests_[c.key] = request(c.key);
            c.reply.erase(0, size);
            --under_way_;
            ++result_.operations;
            if (more) send(c);
        }
    }
    std::uint64_t draw() {
        chance_ ^= chance_ << 13;
        chance_ ^= chance_ >> 7;
        chance_ ^= chance_ << 17;
        return chance_;
    }
    void summarise() {
        if (waits_us_.empty()) return;
        std::sort(waits_us_.begin(), waits_us_.end());
        result_.p50_us = static_cast<double>(waits_us_[waits_us_.size() / 2]);
        result_.p99_us = static_cast<double>(waits_us_[waits_us_.size() * 99 / 100]);
    }

    Protocol& protocol_;
    LoadPlan plan_;
    std::uint64_t chance_;
    std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> tls_{nullptr, SSL_CTX_free};
    std::vector<std::string> requests_;
    std::vector<float> waits_us_;
    std::uint64_t started_ = 0;
    std::uint64_t under_way_ = 0;
    LoadResult result_;
};

}  // namespace

std::string load_key(std::uint32_t number) { return "key:" + std::to_string(1'000'000 + number); }

LoadResult run_load(Protocol& protocol, const LoadPlan& plan) { return Load(protocol, plan).run(); }

}  // namespace ashlar::bench
