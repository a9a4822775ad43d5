#include "connection/patience.h"

#include <algorithm>
#include <chrono>
#include <random>
#include <thread>

#include "ashlar_constants.h"
#include "common/signals.h"

namespace ashlar::cli {
namespace {

constexpr std::int64_t pause_max_ms = 2000;

}  // namespace

bool Patience::wait(std::int64_t not_before_ms) {
    // A node that asks for longer than a pause, as at a low limit of a table, is not given up on meanwhile.
    if (not_before_ms <= pause_max_ms) ++attempts_;
    if (attempts_ >= attempts_max || interrupted() != 0) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(std::clamp(not_before_ms, pause_ms_, pause_max_ms)));
    pause_ms_ = std::min(pause_ms_ * 2, pause_max_ms);
    return true;
}

Result<Done> Endpoints::ready() {
    auto connected = session_.data.connect();
    asked_ = session_.data.where().text();
    return connected;
}

bool Endpoints::may_go_on(const Failure& failure) {
    const bool turned = session_.data.where().text() != asked_;
    return failure.exit == Exit::unreachable && turned && ++lost_ < Patience::attempts_max;
}

bool is_worth_repeating(std::int32_t error_code) {
    return is_passing(error_code) || error_code == thrift::g_ashlar_constants.ERROR_CLOSED;
}

std::string new_request_id() {
    thread_local std::mt19937_64 chance(std::random_device{}() * std::uint64_t{0x9E3779B97F4A7C15} ^
                                        std::random_device{}());
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
    std::string out;
    for (int shift = 40; shift >= 0; shift -= 8) out += static_cast<char>(ms >> shift);
    out += "ms";
    while (out.size() < 16) out += static_cast<char>(chance());
    return out;
}

bool has_time(const std::string& request_id) {
    return request_id.size() == 16 && request_id.compare(6, 2, "ms") == 0;
}

}  // namespace ashlar::cli
