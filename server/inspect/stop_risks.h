// Decides from the condition of all members whether some of them can be stopped.
//
// Nodes can be stopped if, in every replica set that they belong to, the remaining reliable replicas meet the table's
// default consistency levels without fallback nodes, and are a majority if the set has three or more replicas. For a
// table with local consistency levels, each data centre's replicas form a set of their own. In addition, the nodes to
// be stopped must not store hints that reads depend on, or have damage that they cannot repair.
#pragma once

#include <string>
#include <vector>

#include "server/inspect/calls.h"
#include "server/inspect/messages.h"
#include "tables/catalogue.h"

namespace ashlar::server {

struct SurveyedMember {
    /// How the member's condition is known. For a `silent` member it is the last one that gossip reported.
    enum class Source : std::uint8_t { down, silent, response };

    StopReport::Member about;
    Source source = Source::down;
    ConditionResponse condition = {};
    bool is_target = false;
};

StopReport assess_stop(std::vector<SurveyedMember> members, tables::Catalogue& catalogue,
                       const std::vector<std::string>& ignored_tables);

}  // namespace ashlar::server
