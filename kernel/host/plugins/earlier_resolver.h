// Wraps a conflict resolver that was built for an earlier revision of the plugin interface. Its virtual table lacks the
// methods that were added later, so the wrapper does not forward them, and they have their default behaviour.
#pragma once

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"

namespace ashlar::host {

class EarlierResolver final : public ConflictResolver {
public:
    /// The plugin must outlive this object.
    explicit EarlierResolver(const ConflictResolver& plugin) : plugin_(plugin) {}
    static bool is_needed(const Descriptor& module) { return module.revision < 7; }

    bool needs_held(const Change& change) const noexcept override { return plugin_.needs_held(change); }
    Result<Bytes> update(View held, const Change& change) const noexcept override {
        return plugin_.update(held, change);
    }
    Result<Bytes> join(View a, View b) const noexcept override { return plugin_.join(a, b); }
    Result<void> read(View entry, WallTime now, Reading& reading) const noexcept override {
        return plugin_.read(entry, now, reading);
    }
    Result<Bytes> settle(View entry, const Keep& keep) const noexcept override { return plugin_.settle(entry, keep); }
    Result<void> check(View entry) const noexcept override { return plugin_.check(entry); }

private:
    const ConflictResolver& plugin_;
};

}  // namespace ashlar::host
