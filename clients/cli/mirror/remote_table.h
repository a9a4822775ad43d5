// Reads and writes a mirror's source or target table in a real cluster. After identify(), calls fail if they reach a
// different table, for example because the table was dropped and recreated.
#pragma once

#include "connection/session.h"
#include "mirror/remote_writes.h"

namespace ashlar::cli::mirror {

class RemoteTable final : public Table {
public:
    /// All requests use a strict quorum, at the level of `options` if it has one.
    RemoteTable(Session& session, std::string table, thrift::RequestOptions options);

    /// Learns the cluster's ID and limits.
    Result<Done> greet();
    /// Finds out which table the name stands for. Call greet() first.
    Result<Done> identify();

    Result<Reading> read(std::span<const std::string> keys) override;
    Result<Page> list(const std::optional<std::string>& page, bool with_hashes) override;
    Result<Done> write(Writes writes, const std::optional<Fence>& fence, const std::string& request_id) override;
    void try_another_node() override { session.data.move_on(); }
    std::int64_t connections() const override { return session.data.connections(); }

    Session& session;
    thrift::RequestOptions options;
    std::string id;            ///< Combines the IDs of the cluster and the table, and so is globally unique.
    std::string resolver_tag;  ///< Equal for tables with the same conflict resolver.
    bool holds_crdts = true;   ///< If false, a CRDT is stored as its text.

private:
    Result<thrift::MultiGetResponse> multi_get(std::vector<std::string> keys);

    std::string cluster_id_;
    std::string last_request_id_;  ///< A write with this ID is a retry.
    std::string table_id_;         ///< The table's ID, as its causal contexts contain it.
    std::size_t entry_bytes_max_ = 0, frame_bytes_max_ = 0;
    std::uint32_t probes_ = 0;  ///< Varies the key that identify() reads, in case one key's replicas are down.
};

/// Accesses the records of the mirrors that write to the table `target`, or to any table if `target` is empty. A read
/// returns no records if the table that stores them does not exist yet.
class RemoteRecords final : public RecordStore {
public:
    RemoteRecords(Session& session, std::string target);

    Result<std::vector<Entry>> read() override;
    Result<std::optional<std::string>> store(const std::string& key, const std::string& value,
                                             const std::string& expected, std::int32_t term, bool protects) override;
    /// Removes a record in the name of a mirror, so that this does not promote a table that has been demoted meanwhile.
    Result<Done> remove(const std::string& key);

    RemoteTable table;
};

}  // namespace ashlar::cli::mirror
