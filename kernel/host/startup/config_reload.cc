#include "host/startup/config_reload.h"

#include <algorithm>
#include <array>
#include <chrono>

#include "host/security/misplaced_tokens.h"
#include "host/startup/descriptor_shares.h"
#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

constexpr Duration look_every = milliseconds(20);

/// Settings that take effect without a restart.
constexpr std::array<std::string_view, 17> may_change{
    "log.level",
    "limits.connections",
    "limits.connections_per_address",
    "limits.admin_connections",
    "limits.pipeline_depth",
    "limits.buffer_bytes",
    "limits.idle_timeout",
    "limits.handshake_timeout",
    "limits.frame_timeout",
    "limits.request_timeout",
    "repair.rebalance_bytes_per_second",
    "security.mode",
    "security.bundle",
    "security.certificate",
    "security.key",
    "security.authority",
    "security.revoked",
};

/// Whether the operator has not set the value. The node may have lowered it.
bool is_default(const Config::Entry& entry) {
    return entry.origin == "default" || entry.origin.starts_with("default, ");
}

}  // namespace

ConfigReload::ConfigReload(Reactor& reactor, const Flags& flags, Setup& running, std::size_t descriptors, Log& log,
                           Handlers handlers)
    : flags_(flags),
      running_(running),
      descriptors_(descriptors),
      log_(log),
      handlers_(std::move(handlers)),
      timer_(reactor) {}

void ConfigReload::begin() {
    // Only one reload runs at a time. If one is running, repeat it afterwards, because it may have read the files
    // before they changed.
    is_asked_again_ = reading_.valid();
    if (is_asked_again_) return;
    reading_ = std::async(std::launch::async, [this, registry = running_.registry] { return read(registry); });
    poll_result();
}

Result<ConfigReload::Read> ConfigReload::read(const PluginRegistry& registry) const {
    auto setup = read_setup_again(flags_, registry);
    if (!setup) return setup.error();
    auto keys = handlers_.read_keys(setup->config);
    if (!keys) return keys.error();
    return Read{std::move(*setup), std::move(*keys)};
}

void ConfigReload::poll_result() {
    timer_.after(look_every, [this] {
        if (reading_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return poll_result();
        end();
    });
}

void ConfigReload::end() {
    auto read = reading_.get();
    const std::string mistake = read ? std::string() : read.error().detail;
    if (read)
        apply_settings(*read);
    else
        log_.write(LogLevel::error, "the configuration could not be reloaded, so nothing was changed: " + mistake);
    if (is_asked_again_) return begin();
    handlers_.ended(mistake);
}

void ConfigReload::apply_settings(Read& again) {
    Setup& read = again.setup;
    for (const std::string& warning : read.warnings) log_.write(LogLevel::warn, warning);
    (void)share_descriptors(read.config, descriptors_, running_.clustered);
    std::vector<std::string> changes, waiting;
    for (const Config::Entry& entry : read.config.entries()) {
        const std::string before = running_.config.entry(entry.name).text;
        if (entry.text == before) continue;
        if (std::find(may_change.begin(), may_change.end(), entry.name) == may_change.end()) {
            // A default that a start would now lower differently is not a change that the operator is waiting for.
            if (!is_default(entry) || !is_default(running_.config.entry(entry.name))) waiting.push_back(entry.name);
            continue;
        }
        running_.config.take(entry.name, read.config);
        const std::string change = kit::text(entry.name, " is ", entry.text, " (was ", before, ")");
        changes.push_back(possible_bare_tokens(change).empty() ? redact_tokens(change) : entry.name + " has changed");
    }
    const std::string keys = handlers_.changed(std::move(again.keys));
    std::string taken = kit::joined(changes);
    if (!keys.empty()) taken += kit::text(taken.empty() ? "" : "; ", keys);
    const std::string_view none =
        waiting.empty() ? "nothing has changed" : "none of the changes can be applied without a restart";
    if (taken.empty())
        log_.write(LogLevel::info, kit::text("the configuration was reloaded: ", none));
    else
        log_.write_fields(LogLevel::info, "the configuration was reloaded: " + taken, {{"audit", "config"}});
    if (!waiting.empty()) log_.write(LogLevel::warn, "these changes require a restart: " + kit::joined(waiting));
    check_memory(read.memory);
}

/// The node keeps most of its pools until it restarts, so the new settings must fit both before and after that.
void ConfigReload::check_memory(const MemoryPlan& after_restart) {
    std::string note = memory_note(after_restart);
    if (note.empty())
        note = memory_note(plan_in_effect(running_.config, running_.memory, after_restart.limit, running_.clustered));
    if (!note.empty()) log_.write(LogLevel::warn, note);
}

}  // namespace ashlar::host
