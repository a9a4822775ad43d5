// Changes the role of a table when a write to its mirror's record calls for that, and holds the write back meanwhile.
//
// A mirror that stores its record makes its table a mirror target, so it needs neither the admin port nor an admin
// permission. Removing a record promotes the target, because that is how version 0.11.0 fails over. Both require the
// write permission on the table. Loop only.
#pragma once

#include <map>
#include <vector>

#include "node/module.h"
#include "node/services.h"

namespace ashlar::mirrors {

class RecordWrites final : public node::Module, private request::MirrorRecordWrites {
public:
    explicit RecordWrites(const node::Services& node);

    void pump(const port::Turn& turn) override;
    Instant due() const override { return ready_.empty() ? port::never : Instant{0}; }
    void close(const port::Turn& turn) override;

private:
    /// The views of `request` are not valid, and the other members own their bytes.
    struct Held {
        port::Request request;
        Bytes key, value, context;
    };
    /// The table, and whether it is being promoted.
    using Change = std::pair<TableId, bool>;

    bool defers(const port::Turn& turn, const port::Request& request) override;
    void propose(const port::Turn& turn, const port::Request& request, const port::Table& target, bool promotes);
    void decided(const port::Turn& turn, Change change, const Result<void>& outcome);

    tables::Catalogue& catalogue_;
    const access::Guard& guard_;
    request::Coordinator& coordinator_;
    request::SettingChanges& settings_;
    std::map<Change, std::vector<Held>> held_;
    std::vector<Held> ready_;
    Instant protects_from_{0};  ///< After a failure, mirrors continue without protection until this time.
    bool is_resuming_ = false;
};

}  // namespace ashlar::mirrors
