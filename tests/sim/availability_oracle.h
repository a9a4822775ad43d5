// Reports a request that failed as unavailable or timed out although the availability rule was met.
//
// The oracle gathers the facts for the rule (availability_rule.h) from the simulated machines and network, and never
// from what the nodes believe about each other. README.md says which nodes count, and which requests are exempt.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agenda.h"
#include "availability_counts.h"
#include "request_observer.h"

namespace ashlar::sim {

class Network;

/// The simulated world, as the observers of requests see it. Everything in it must outlive them.
struct ObservedWorld {
    const Agenda& agenda;
    const Network* network = nullptr;  ///< Null for a single node.
    std::vector<Machine*> machines;    ///< In the order of their places.
    std::function<void(const std::string&)> complain;
};

/// Returns an oracle that adds what it judges to `counts`.
std::unique_ptr<RequestObserver> make_availability_oracle(ObservedWorld world, AvailabilityCounts& counts);

}  // namespace ashlar::sim
