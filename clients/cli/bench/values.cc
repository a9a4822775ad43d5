#include "bench/values.h"

#include <cstring>

#include "bench/workload.h"

namespace ashlar::cli::bench {
namespace {

constexpr std::size_t pool_bytes = 64 * 1024;
constexpr std::size_t piece_bytes = 32;

struct Head {
    std::uint64_t key = 0;
    std::uint32_t run = 0, version = 0;
};
static_assert(sizeof(Head) == Values::bytes_min);

}  // namespace

Values::Values(std::uint32_t run, int bytes) : run_(run), bytes_(static_cast<std::size_t>(bytes)) {
    Random random(1);  // The seed is fixed, so that a run can check the values of another.
    pool_.reserve(pool_bytes);
    while (pool_.size() < pool_bytes) {
        const std::size_t piece = pool_.size();
        while (pool_.size() < piece + piece_bytes)
            pool_.push_back(static_cast<char>('a' + static_cast<char>(random.below(26))));
        pool_.append(pool_, piece, piece_bytes);
    }
}

std::size_t Values::begin_of(std::int64_t key, std::uint32_t run, std::uint32_t version) const {
    return mixed(mixed(static_cast<std::uint64_t>(key)) ^ run ^ std::uint64_t{version} << 32) % pool_.size();
}

void Values::make(std::int64_t key, std::uint32_t version, std::string& out) const {
    const Head head{static_cast<std::uint64_t>(key), run_, version};
    out.resize(sizeof head);
    std::memcpy(out.data(), &head, sizeof head);
    for (std::size_t at = begin_of(key, run_, version); out.size() < bytes_; at = 0)
        out.append(pool_, at, bytes_ - out.size());
}

Values::Stamp Values::read(std::int64_t key, std::string_view value) const {
    Head head;
    if (value.size() < sizeof head) return {};
    std::memcpy(&head, value.data(), sizeof head);
    if (head.key != static_cast<std::uint64_t>(key)) return {};
    value.remove_prefix(sizeof head);
    for (std::size_t at = begin_of(key, head.run, head.version); !value.empty(); at = 0) {
        const std::string_view piece = std::string_view(pool_).substr(at, value.size());
        if (!value.starts_with(piece)) return {};
        value.remove_prefix(piece.size());
    }
    return {true, head.run == run_ ? head.version : 0};
}

std::uint32_t History::begin(std::int64_t key) {
    Key& it = keys_[static_cast<std::size_t>(key)];
    if (it.under_way == 0) {
        it.group = it.last + 1;
        it.is_written = false;
    }
    ++it.under_way;
    return ++it.last;
}

void History::end(std::int64_t key, Outcome outcome) {
    Key& it = keys_[static_cast<std::size_t>(key)];
    --it.under_way;
    it.is_written = it.is_written || outcome == Outcome::written;
    if (outcome == Outcome::unknown) it.is_open = true;
    if (!it.is_open && it.under_way == 0 && it.is_written) it.oldest = it.group;
}

}  // namespace ashlar::cli::bench
