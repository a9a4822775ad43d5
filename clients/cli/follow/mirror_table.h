// A table that a mirror reads or writes. Once it has been identified, its reads are retried without limit, and they
// fail if the name or the addresses lead to another table.
#pragma once

#include "connection/session.h"
#include "follow/mirror_report.h"

namespace ashlar::cli::follow {

/// Whether a request that failed like this may succeed later without a change to the command.
bool may_pass(const Failure& failure);

/// Returns the failure of one item of a multi_get or a multi_put.
template <class Item>
Failure failure_of_item(const Item& item) {
    thrift::StoreError error;
    error.error_code = item.error_code;
    error.detail = item.detail;
    if (item.__isset.retry_after_ms) error.__set_retry_after_ms(item.retry_after_ms);
    return refused(error);
}

class MirrorTable {
public:
    /// `side` is "source" or "target". All requests use a strict quorum, at the level of `options` if it has one.
    MirrorTable(Session& session, std::string side, std::string name, thrift::RequestOptions options,
                MirrorReport& report);

    /// Finds out which table the name stands for. This fails at once if no node can be reached.
    Result<Done> identify();
    /// Repeats `attempt` for as long as its failure may pass, and reports that failure meanwhile.
    Result<Done> persist(const std::function<Result<Done>()>& attempt);
    /// Returns one entry for each key, in the same order.
    Result<std::vector<thrift::ScanEntry>> read(const std::vector<std::string>& keys);
    /// Passes the keys with this prefix to `take`, a page at a time.
    Result<Done> list(const std::string& prefix,
                      const std::function<Result<Done>(const std::vector<std::string>&)>& take);
    /// Says in a failure which side it came from.
    Failure at_side(Failure why) const;

    Session& session;
    const std::string side, name;
    thrift::RequestOptions options;
    std::string id;  ///< the IDs of the cluster and of the table, which no other table ever has
    client::TableKind kind = client::TableKind::unknown;
    std::size_t entry_bytes_max = 0;
    std::size_t batch_max = 1;  ///< this many entries of the largest size fit into one request

private:
    Result<Done> read_open(const std::vector<std::string>& keys, std::vector<std::size_t>& open,
                           std::vector<thrift::ScanEntry>& out);

    MirrorReport& report_;
    std::string table_id_;  ///< as the table's causal contexts contain it
};

}  // namespace ashlar::cli::follow
