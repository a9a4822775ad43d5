// The rules for writes, as one table. Each row passes through check_request() and plan_write() as at a coordinator.
#include "request/coordinator/rules/plan_write.h"

#include <gtest/gtest.h>

#include "kit/context.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

using port::Call;
using wire::Reason;
using Action = WritePlan::Action;

/// A blind put to a default table, whose key has one value from the time 1,000. A row changes what it needs.
struct WriteSituation {
    tables::WriteRules rules;
    port::Limits limits;
    KeyRequest write;
    WriteFacts facts{rules, limits, write};
    std::uint32_t stored_values = 1;
    bool is_behind = false;  ///< Becomes WriteFacts::may_lack_elements once the entry has been looked up.

    void give_context() {
        kit::CausalContext scratch;
        context_after({}, Dot{Actor{NodeId{1}, 1, 0}, 1}, false, scratch, write.seen);
        write.context = ContextSource::client;
    }
    void give_id(Attempt attempt) {
        write.request.bytes[0] = 1;
        write.retry = RetryState::of(attempt);
    }
};

struct WriteRow {
    const char* name;
    void (*arrange)(WriteSituation&);
    Action unread;                    ///< The plan before the entry has been looked up.
    Action in_the_end;                ///< The plan with the entry, if the first plan asks for it.
    Reason reason = Reason::general;  ///< The reason for a refusal.
};

constexpr WriteRow write_rows[] = {
    {"a blind put does not wait for the disk", [](WriteSituation&) {}, Action::look_up_if_cached,
     Action::create_version},
    {"a put with a context needs no lookup", [](WriteSituation& s) { s.give_context(); }, Action::create_version,
     Action::create_version},
    {"a read-only table refuses a put", [](WriteSituation& s) { s.rules.is_read_only = true; }, Action::refuse,
     Action::refuse, Reason::read_only},
    {"a read-only table refuses a remove",
     [](WriteSituation& s) { s.rules.is_read_only = true, s.write.call = Call::remove; }, Action::refuse,
     Action::refuse, Reason::read_only},
    {"a table may refuse blind puts", [](WriteSituation& s) { s.rules.accepts_blind_puts = false; }, Action::refuse,
     Action::refuse, Reason::blind_put},
    {"an overwrite is not blind",
     [](WriteSituation& s) { s.rules.accepts_blind_puts = false, s.write.overwrite = true; }, Action::look_up_if_cached,
     Action::create_version},
    {"a CRDT operation is not blind",
     [](WriteSituation& s) { s.rules.accepts_blind_puts = false, s.write.is_crdt_operation = true; },
     Action::look_up_if_cached, Action::create_version},
    {"a remove finds out whether there was a value",
     [](WriteSituation& s) { s.give_context(), s.write.call = Call::remove; }, Action::look_up, Action::create_version},
    {"a retry is looked for in the entry", [](WriteSituation& s) { s.give_context(), s.give_id(Attempt::repeated); },
     Action::look_up, Action::create_version},
    {"a first attempt relies on a complete memory", [](WriteSituation& s) { s.give_id(Attempt::first); },
     Action::look_up_if_cached, Action::create_version},
    {"a first attempt does not rely on an incomplete memory",
     [](WriteSituation& s) { s.give_id(Attempt::first), s.facts.may_have_forgotten = true; }, Action::look_up,
     Action::create_version},
    {"a timestamp must exceed one from the future",
     [](WriteSituation& s) { s.give_context(), s.rules.is_last_write_wins = s.facts.has_stamps_ahead = true; },
     Action::look_up, Action::create_version},
    {"a crowded key refuses another sibling",
     [](WriteSituation& s) { s.facts.may_be_crowded = true, s.stored_values = s.limits.siblings_refuse; },
     Action::look_up, Action::refuse, Reason::too_many_siblings},
    {"the last sibling within the limit is accepted",
     [](WriteSituation& s) { s.stored_values = s.limits.siblings_refuse - 1; }, Action::look_up_if_cached,
     Action::create_version},
    {"a crowded key accepts a put with a context",
     [](WriteSituation& s) { s.give_context(), s.give_id(Attempt::first), s.stored_values = s.limits.siblings_refuse; },
     Action::look_up_if_cached, Action::create_version},
    {"a restored value yields to a newer one", [](WriteSituation& s) { s.write.written_at = WallTime{999}; },
     Action::look_up, Action::keep_entry},
    {"a restored value joins an older one", [](WriteSituation& s) { s.write.written_at = WallTime{1001}; },
     Action::look_up, Action::create_version},
    {"last-write-wins orders a restored value itself",
     [](WriteSituation& s) { s.write.written_at = WallTime{999}, s.rules.is_last_write_wins = true; }, Action::look_up,
     Action::create_version},
    {"the resolver gets the entry if it asks",
     [](WriteSituation& s) { s.give_context(), s.facts.resolver_lacks_entry = true; }, Action::build_on_entry,
     Action::create_version},
    {"a replica that may lack elements catches up",
     [](WriteSituation& s) { s.write.is_crdt_operation = s.facts.resolver_lacks_entry = s.is_behind = true; },
     Action::build_on_entry, Action::catch_up},
    {"a replica catches up only once",
     [](WriteSituation& s) { s.facts.resolver_lacks_entry = s.is_behind = s.write.catches_up = true; },
     Action::build_on_entry, Action::create_version},
    {"a full table compares the sizes", [](WriteSituation& s) { s.give_context(), s.facts.is_over_quota = true; },
     Action::build_on_entry, Action::create_version},
};

TEST(PlanWrite, FollowsTheTableOfRules) {
    for (const WriteRow& row : write_rows) {
        SCOPED_TRACE(row.name);
        WriteSituation situation;
        situation.write.call = Call::put;
        row.arrange(situation);
        WritePlan plan{Action::refuse, false, check_request(situation.rules, "default", situation.write)};
        if (!plan.objection) plan = plan_write(situation.facts);
        EXPECT_EQ(plan.action, row.unread);
        if (plan.action != Action::refuse && plan.action != Action::create_version) {
            Reading reading;
            reading.values = situation.stored_values;
            reading.versions.resize(reading.values);
            for (Version& version : reading.versions) version.wall = WallTime{1000};
            const FoundEntry own = reading.values == 0 ? FoundEntry{} : FoundEntry{"an entry", &reading};
            situation.facts.own = &own;
            situation.facts.may_lack_elements = situation.is_behind;
            plan = plan_write(situation.facts);
        }
        EXPECT_EQ(plan.action, row.in_the_end);
        EXPECT_EQ(plan.objection ? plan.objection->reason : Reason::general, row.reason);
    }
}

}  // namespace
}  // namespace ashlar::request
