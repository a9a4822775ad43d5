#include "common/sockets.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

namespace ashlar::cli {
namespace {

/// Decodes an address from /proc/net/tcp, where every four bytes appear as one hex number in host byte order.
std::string address_of(std::string_view digits) {
    constexpr std::size_t digits_per_word = 8;
    std::array<std::uint32_t, 4> words{};
    const std::size_t count = std::min(digits.size() / digits_per_word, words.size());
    for (std::size_t i = 0; i < count; ++i) {
        const char* first = digits.data() + i * digits_per_word;
        std::from_chars(first, first + digits_per_word, words[i], 16);
    }
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(count == 1 ? AF_INET : AF_INET6, words.data(), text.data(), text.size());
    std::string out = text.data();
    constexpr std::string_view mapped = "::ffff:";
    return out.starts_with(mapped) && out.find('.') != std::string::npos ? out.substr(mapped.size()) : out;
}

Socket::State state_of(std::string_view code) {
    if (code == "01") return Socket::State::connected;
    return code == "0A" ? Socket::State::listening : Socket::State::other;
}

}  // namespace

pid_t owner_of(const std::string& inode) {
    std::error_code ignored;
    namespace files = std::filesystem;
    const std::string wanted = "socket:[" + inode + "]";
    for (const auto& process : files::directory_iterator("/proc", ignored)) {
        pid_t number = 0;
        const std::string name = process.path().filename().string();
        if (std::from_chars(name.data(), name.data() + name.size(), number).ptr != name.data() + name.size()) continue;
        std::error_code closed;
        files::directory_iterator open(process.path() / "fd", closed);
        for (; !closed && open != files::directory_iterator(); open.increment(closed))
            if (std::error_code gone; files::read_symlink(open->path(), gone).string() == wanted) return number;
    }
    return 0;
}

std::vector<Socket> tcp_sockets() {
    std::vector<Socket> out;
    for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream lines(table);
        std::string line;
        std::getline(lines, line);  // Skips the header.
        while (std::getline(lines, line)) {
            std::istringstream words(line);
            std::array<std::string, 10> columns;
            for (std::string& column : columns) words >> column;
            const std::string& local = columns[1];
            const std::size_t colon = local.find(':');
            if (colon == std::string::npos) continue;
            Socket& one = out.emplace_back();
            one.state = state_of(columns[3]);
            one.local = address_of(std::string_view(local).substr(0, colon));
            one.remote = address_of(std::string_view(columns[2]).substr(0, columns[2].find(':')));
            std::from_chars(local.data() + colon + 1, local.data() + local.size(), one.local_port, 16);
            one.inode = columns[9];
        }
    }
    return out;
}

int probe_loopback_port(std::uint16_t port) {
    const int file = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    // With this option, earlier connections in TIME_WAIT do not make the port look busy.
    const int yes = 1;
    ::setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    const int out = ::bind(file, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
    ::close(file);
    return out;
}

}  // namespace ashlar::cli
