// Creates, alters, renames and drops tables. The members agree on each change (setting_changes.h), and this node stores
// it durably before using it.
//
// Table IDs are never reused. To drop a table, one write of the node metadata removes its name and adds it to the list
// `dropped`. The engine then deletes its entries, and once that is durable, the table is removed from the list. After a
// crash in between, the next start resumes the drop. Event loop only.
#pragma once

#include <functional>
#include <string>

#include "ledger/changes.h"
#include "request/admin/setting_changes.h"
#include "tables/catalogue.h"
#include "tables/group_commit.h"

namespace ashlar::request {

class TableChanges {
public:
    /// Changes a table's replication in the given metadata, which starts a rebalancing.
    using MoveReplicas = std::function<Result<void>(ledger::Agreed&, TableId, const Replication&)>;
    /// `defaults` applies to new tables if the cluster has no table called `default`.
    TableChanges(tables::Catalogue& catalogue, ledger::Changes& changes, StorageEngine& engine,
                 tables::GroupCommit& syncs, Log& log, kit::TableSettings defaults, bool engine_is_persistent,
                 SettingChanges& settings, MoveReplicas move_replicas)
        : catalogue_(catalogue),
          changes_(changes),
          engine_(engine),
          syncs_(syncs),
          log_(log),
          defaults_(std::move(defaults)),
          engine_is_persistent_(engine_is_persistent),
          settings_(settings),
          move_replicas_(std::move(move_replicas)) {}

    void create(const port::Turn& turn, const port::AdminRequest& request, const port::CreateTable& call);
    void alter(const port::Turn& turn, const port::AdminRequest& request, const port::AlterTable& call);
    void rename(const port::Turn& turn, const port::AdminRequest& request, const port::RenameTable& call);
    void drop(const port::Turn& turn, const port::AdminRequest& request, const port::DropTable& call);
    /// Starts using new cluster metadata that has become durable here, whichever node proposed it.
    void decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now);
    /// Continues the table drops that a crash interrupted. Call this once, with the node's first event.
    void resume(const port::Turn& turn);

private:
    Result<void> check_against_ring(const port::Table& table) const;
    Result<port::Table> complete(const port::Table& asked) const;
    Result<void> apply(const port::AlterTable& call, ledger::Agreed& state, port::Table& altered,
                       std::vector<std::string>& notes) const;
    port::TableChanged changed(port::Table table, port::Confirmation confirmation) const;
    void retire(const port::Turn& turn, TableId table);

    tables::Catalogue& catalogue_;
    ledger::Changes& changes_;
    StorageEngine& engine_;
    tables::GroupCommit& syncs_;
    Log& log_;
    kit::TableSettings defaults_;
    bool engine_is_persistent_;
    SettingChanges& settings_;
    MoveReplicas move_replicas_;
};

}  // namespace ashlar::request
