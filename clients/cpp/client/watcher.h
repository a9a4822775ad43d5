// Watches a key or a key group: it waits for a write, reads again, and reports what differs.
#pragma once

#include "client/patient_channel.h"

namespace ashlar::client {

class Watcher {
public:
    struct Subject {
        std::string table;
        std::string key;  ///< for a group, a prefix within it
        bool is_group = false;
        thrift::RequestOptions options = {};  ///< The options for the reads.
    };

    Watcher(PatientChannel channel, Subject subject);

    /// Returns the present state on the first call. Later calls block until keys differ, and return those in key order;
    /// an entry without values no longer exists. Returns nothing once cancelled, and throws a permanent Fault.
    std::optional<std::vector<thrift::ScanEntry>> next();

private:
    using State = std::map<std::string, thrift::ScanEntry>;

    /// Returns when a read may find something new. Returns false if it was cancelled.
    bool wait();
    std::optional<State> read();
    std::optional<thrift::GetResponse> get(const std::string& key);
    std::optional<State> committed(State scanned);
    /// Compares with the known state. The result is in key order, and has an entry without values for each lost key.
    std::vector<thrift::ScanEntry> differences(const State& found) const;
    std::optional<std::int32_t> ms_until_expiry() const;

    PatientChannel channel_;
    Subject subject_;
    thrift::WaitRequest wait_;
    std::optional<State> known_;
};

}  // namespace ashlar::client
