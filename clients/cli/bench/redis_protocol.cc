// GET and SET in RESP, the protocol of Redis (redis.io, "Redis serialization protocol specification").
#include <charconv>

#include "bench/protocol.h"

namespace ashlar::cli::bench {
namespace {

constexpr std::string_view line_end = "\r\n";

class RedisProtocol final : public Protocol {
public:
    std::string_view get(const std::string& key) override {
        request_ = "*2\r\n$3\r\nGET\r\n";
        add(key);
        return request_;
    }
    std::string_view put(const std::string& key, const std::string& value, const std::string&,
                         const std::string&) override {
        request_ = "*3\r\n$3\r\nSET\r\n";
        add(key);
        add(value);
        return request_;
    }
    std::string_view scan(const std::string&, int) override { return {}; }
    bool can_scan() const override { return false; }

    std::optional<std::size_t> size_of(std::string_view bytes) const override {
        const std::size_t end = bytes.find(line_end);
        if (end == std::string_view::npos)
            return bytes.size() < line_max ? std::optional<std::size_t>(0) : std::nullopt;
        const std::size_t head = end + line_end.size();
        if (bytes.front() != '$') return head;
        int length = 0;
        const auto [at, bad] = std::from_chars(bytes.data() + 1, bytes.data() + end, length);
        if (bad != std::errc{} || at != bytes.data() + end) return std::nullopt;
        return length < 0 ? head : head + static_cast<std::size_t>(length) + line_end.size();
    }

    Answer read(Call, std::string_view answer) override {
        Answer out;
        const std::size_t end = answer.find(line_end);
        out.is_done = answer.front() != '-';
        if (!out.is_done) out.refusal = answer.substr(1, end - 1);
        const std::size_t head = end + line_end.size();
        if (answer.front() == '$' && answer.size() > head)
            out.values.emplace_back(answer.substr(head, answer.size() - head - line_end.size()));
        return out;
    }

private:
    static constexpr std::size_t line_max = 1024;

    void add(const std::string& bytes) {
        request_ += '$' + std::to_string(bytes.size());
        request_ += line_end;
        request_ += bytes;
        request_ += line_end;
    }

    std::string request_;
};

}  // namespace

std::unique_ptr<Protocol> redis_protocol() {
    return std::make_unique<RedisProtocol>();
}

}  // namespace ashlar::cli::bench
