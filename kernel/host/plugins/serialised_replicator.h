// Wraps a replicator plugin so that only one thread at a time calls it, and names the plugin if a preference list is
// invalid.
//
// A worker thread computes preference lists while the event loop asks about consistency levels. The plugin interface
// allows concurrent calls, but plugins that are not thread-safe worked in earlier releases and must keep working.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <string>
#include <utility>

#include "ashlar/replicator.h"

namespace ashlar::host {

class SerialisedReplicator final : public Replicator {
public:
    SerialisedReplicator(const Replicator& replicator, std::string name)
        : replicator_(replicator), name_(std::move(name)) {}

    void walk(const Ring& ring, Token token, const Replication& replication,
              PreferenceList& list) const noexcept override {
        const Ticket ticket(*this);
        replicator_.walk(ring, token, replication, list);
        const char* flaw = flaw_of(list, ring);
        if (flaw == nullptr) return;
        // The contract has no way to fail here, and no key may be stored by such a list.
        std::fprintf(stderr,
                     "the replicator %s returned an invalid preference list: %s. Report this to the plugin's author.\n",
                     name_.c_str(), flaw);
        std::abort();
    }
    Result<std::vector<Need>> needs(const Consistency& consistency, const Ring& ring, const Replication& replication,
                                    View datacentre) const noexcept override {
        const Ticket ticket(*this);
        return replicator_.needs(consistency, ring, replication, datacentre);
    }
    Result<void> check(const Replication& replication) const noexcept override {
        const Ticket ticket(*this);
        return replicator_.check(replication);
    }

private:
    static const char* flaw_of(const PreferenceList& list, const Ring& ring) {
        if (list.owners > list.nodes.size()) return "it has more replicas than nodes";
        for (auto replica = list.nodes.begin(); replica != list.nodes.begin() + list.owners; ++replica) {
            if (std::find(list.nodes.begin(), replica, *replica) != replica) return "it has the same replica twice";
            if (ring.member(*replica) == nullptr) return "one of its replicas is not a member of the ring";
        }
        return nullptr;
    }

    /// A ticket lock, which serves callers in the order of their arrival. With an ordinary mutex, the worker thread
    /// could take the lock again and again while the event loop waits.
    class Ticket {
    public:
        explicit Ticket(const SerialisedReplicator& of) : of_(of) {
            std::unique_lock lock(of_.mutex_);
            of_.served_.wait(lock, [this, mine = of_.next_++] { return of_.serving_ == mine; });
        }
        Ticket(const Ticket&) = delete;
        Ticket& operator=(const Ticket&) = delete;
        ~Ticket() {
            const std::lock_guard lock(of_.mutex_);
            ++of_.serving_;
            of_.served_.notify_all();
        }

    private:
        const SerialisedReplicator& of_;
    };

    const Replicator& replicator_;
    const std::string name_;
    mutable std::mutex mutex_;
    mutable std::condition_variable served_;
    mutable std::uint64_t next_ = 0, serving_ = 0;
};

}  // namespace ashlar::host
