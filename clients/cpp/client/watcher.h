// Watches a key or a key group: it waits for a write, reads again, and reports what differs.
#pragma once

#include "client/patient_channel.h"

namespace ashlar::client {

class Watcher {
public:
    struct Subject {
        std::string table;
        std::string key;  ///< For a group, a prefix within it.
        bool is_group = false;
        thrift::RequestOptions options = {};  ///< The options for the reads.
    };

    Watcher(PatientChannel channel, Subject subject);

    /// Returns all watched entries on the first call. Later calls block until keys change, and return those in key
    /// order; a removed key has no values. Returns nothing once cancelled, and throws any Fault that is not transient.
    std::optional<std::vector<thrift::ScanEntry>> next();

private:
    using State = std::map<std::string, thrift::ScanEntry>;

    /// Blocks until the watched keys may have changed. Returns false if the watch was cancelled.
    bool wait();
    std::optional<State> read();
    std::optional<thrift::GetResponse> get(const std::string& key);
    std::optional<State> committed(State scanned);
    /// Returns the entries that differ from the last reported state, in key order. A removed key has no values.
    std::vector<thrift::ScanEntry> differences(const State& found) const;
    std::optional<std::int32_t> ms_until_expiry() const;

    PatientChannel channel_;
    Subject subject_;
    thrift::WaitRequest wait_;
    std::optional<State> known_;
};

}  // namespace ashlar::client
