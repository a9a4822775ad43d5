#include "availability_oracle.h"

#include <algorithm>
#include <list>
#include <set>

#include "availability_rule.h"
#include "kit/context.h"
#include "kit/text.h"
#include "machine.h"
#include "request/versions/client_context.h"

namespace ashlar::sim {
namespace {

/// The time within which all nodes must have noticed that a node or a connection is back.
constexpr Duration detection_period = seconds(10);

/// Returns the error in a response of one node to another, if the message is such a response.
const wire::Fault* fault_in(const wire::Message& message) {
    if (const auto* read = std::get_if<wire::ReadResponse>(&message)) return &read->fault;
    if (const auto* write = std::get_if<wire::WriteResponse>(&message)) return &write->fault;
    if (const auto* scan = std::get_if<wire::ScanResponse>(&message)) return &scan->fault;
    if (const auto* forward = std::get_if<wire::ForwardResponse>(&message)) return &forward->fault;
    if (const auto* vote = wire::get_if<serial::SerialVote>(message)) return &vote->fault;
    if (const auto* response = wire::get_if<serial::SerialResponse>(message)) return &response->fault;
    return nullptr;
}

class AvailabilityOracle final : public RequestObserver {
public:
    AvailabilityOracle(ObservedWorld world, AvailabilityCounts& counts)
        : world_(std::move(world)), counts_(counts), overloaded_at_(world_.machines.size(), Instant{-1}) {}

    Answered requested(Machine& asked, const OwnedOrder& order) override {
        if (port::may_wait(order.call) || !asked.up()) return nullptr;
        Request request{&asked, order.table, order.call, order.timeout, world_.agenda.now()};
        request.level = order.consistency;
        request.is_strict = order.strict;
        request.is_retry = order.repeated;
        request.epoch = asked.agreed().epoch();
        request.is_behind_scan =
            order.call == port::Call::scan && std::ranges::any_of(open_, [&](const Request& other) {
                return other.asked == &asked && other.call == port::Call::scan;
            });
        const bool is_batch = order.call == port::Call::multi_get || order.call == port::Call::multi_put;
        for (const OwnedItem& given : is_batch ? std::span(order.items) : std::span(&order.item, 1)) {
            Item item{given.key, given.context, given.has_context, given.overwrite};
            note_concurrent_removals(request, item);
            item.at_start = survey(request, item);
            item.was_doubted = doubts_context(asked, item);
            request.items.push_back(std::move(item));
        }
        return [this, is_batch, at = open_.insert(open_.end(), std::move(request))](const OwnedAnswer& answer) {
            for (std::size_t i = 0; i < at->items.size(); ++i) {
                if (answer.kind == OwnedAnswer::Kind::failure)
                    judge(*at, at->items[i], answer.failure.error);
                else if (answer.kind == OwnedAnswer::Kind::reply)
                    judge(*at, at->items[i], is_batch ? answer.items.at(i).error : std::nullopt);
            }
            open_.erase(at);
        };
    }

    void sent(Machine& from, NodeId to, const wire::Message& message) override {
        if (const wire::Fault* fault = fault_in(message)) {
            // A replica that may have lost its promises abstains until the cluster has recorded that.
            const auto code = static_cast<Code>(fault->code);
            const bool abstains = code == Code::unavailable && wire::get_if<serial::SerialVote>(message) != nullptr;
            if (code == Code::overloaded || abstains) overloaded_at_[from.place()] = world_.agenda.now();
        }
        const auto* offer = std::get_if<wire::ForwardRequest>(&message);
        const auto* start = std::get_if<wire::ForwardStart>(&message);
        const auto* call = wire::get_if<serial::SerialRequest>(message);
        if (offer == nullptr && start == nullptr && call == nullptr) return;
        for (Request& request : open_) {
            if (request.asked != &from) continue;
            for (Item& item : request.items) {
                if (offer != nullptr && offer->key.key == View(item.key)) item.offers.insert(offer->ref.value);
                if (start != nullptr && item.offers.contains(start->ref.value)) item.coordinators.insert(to);
                if (call != nullptr && call->key.key == View(item.key)) item.leaders.insert(to);
            }
        }
    }

private:
    /// The nodes of one key or token range, and what a request needs of them, at one moment.
    struct Placed {
        struct Node {
            Machine* machine = nullptr;  ///< Null if the node's disk has been replaced.
            ReachableNode facts;
        };
        std::vector<Node> nodes;
        std::shared_ptr<const ring::Needs> read, write;
        std::shared_ptr<const ring::Needs> read_at_write_level;
        bool is_serial = false;
        bool counts_per_key = false;
    };
    /// A scan has one element for each range of its table, and any other request has one. It is empty if the node does
    /// not know the table, or if the consistency level is invalid.
    using Survey = std::vector<Placed>;
    struct Item {
        Bytes key;
        Bytes context;
        bool has_context = false;
        bool overwrites = false;
        Survey at_start = {};
        bool was_doubted = false;    ///< A node judges the context on arrival, and gossip may remove the doubt later.
        bool meets_removal = false;  ///< A removal of the key has overlapped the request.
        std::set<std::uint64_t> offers = {};  ///< The refs of the messages that offer the write to other nodes.
        std::set<NodeId> coordinators = {};   ///< The nodes that were told to coordinate it.
        std::set<NodeId> leaders = {};        ///< In a serial table, the replicas that were asked to lead.
    };
    struct Request {
        Machine* asked = nullptr;
        std::string table;
        port::Call call = port::Call::get;
        Duration timeout;
        Instant began;
        Epoch epoch = {};  ///< The epoch of the client's node when the request began.
        Consistency level = {};
        bool is_strict = false;
        bool is_retry = false;
        bool is_behind_scan = false;  ///< The simulated nodes have so little memory that scans wait for each other.
        std::vector<Item> items = {};

        bool writes() const {
            using enum port::Call;
            return call != get && call != exists && call != multi_get && call != scan;
        }
    };
    using Rule = bool (*)(const Request&, const Item&, const Placed&, std::span<const ReachableNode>);

    // The facts.

    Machine* machine_of(NodeId node) const {
        const auto found = std::ranges::find(world_.machines, node, &Machine::node_id);
        return found == world_.machines.end() ? nullptr : *found;
    }

    /// Sets `meets_removal` on the items of open requests that a new removal overlaps, and on a new item that overlaps
    /// an open removal.
    void note_concurrent_removals(const Request& request, Item& item) {
        for (Request& other : open_) {
            for (Item& theirs : other.items) {
                if (other.table != request.table || theirs.key != item.key) continue;
                if (other.call == port::Call::remove) item.meets_removal = true;
                if (request.call == port::Call::remove) theirs.meets_removal = true;
            }
        }
    }

    Survey survey(const Request& request, const Item& item) const {
        const tables::ServedTable* table = request.asked->catalogue().find(request.table);
        if (table == nullptr || table->placement->ring().claims.empty()) return {};
        std::vector<TokenRange> ranges;
        if (request.call == port::Call::scan) {
            for (const Claim& claim : table->placement->ring().claims)
                if (ranges.empty() || ranges.back().last < claim.first)
                    ranges.push_back(table->placement->run(claim.first));
        } else {
            const Token token = request.asked->token_of(item.key, table->table->group_by);
            ranges.push_back(TokenRange{token, token});
        }
        Survey out;
        for (const TokenRange& range : ranges) {
            Placed placed = place(request, *table, range);
            if (placed.read == nullptr || placed.write == nullptr) return {};
            out.push_back(std::move(placed));
        }
        const bool may_be_degraded = !request.writes() && !request.is_strict && request.call != port::Call::scan;
        if (may_be_degraded && !table->is_serial() && !table->resolver.has_operations())
            look_at_fallback_nodes(request, item, out.front());
        return out;
    }

    Placed place(const Request& request, const tables::ServedTable& table, const TokenRange& range) const {
        ring::Placement& placement = *table.placement;
        Placed out;
        out.is_serial = table.is_serial();
        out.counts_per_key = (table.resolver.capabilities & per_key_counters) != 0;
        const bool is_scan = request.call == port::Call::scan;
        Consistency read = request.level, write = request.level;
        if (request.level.level == Level::table_default) {
            read = table.table->read;
            write = table.table->write;
        }
        if (out.is_serial && !is_scan) read = write = Consistency{Level::quorum, 0};
        const auto or_null = [](auto needs) { return needs ? *needs : nullptr; };
        out.read = or_null(placement.needs(read, range.first));
        out.write = or_null(placement.write_needs(write, range.first));
        out.read_at_write_level = or_null(placement.needs(write, range.first));

        const bool uses_both_rings = request.writes() || (out.is_serial && !is_scan);
        const Walk& walk = uses_both_rings ? placement.writers(range.first) : placement.walk(range.first);
        for (std::size_t i = 0; i < walk.nodes.size(); ++i) {
            Placed::Node node{machine_of(walk.nodes[i]), {std::string(placement.datacentre_of(walk.nodes[i]))}};
            if (i < walk.owners) node.facts.replica_in = placement.sides(range.first, walk.nodes[i]);
            if (node.machine != nullptr && node.machine->up()) {
                tables::Catalogue& theirs = node.machine->catalogue();
                const tables::ServedTable* served = theirs.find(table.table->id);
                node.facts.is_complete = i < walk.owners && served != nullptr && theirs.answers_for(*served, range);
                // A node that has lost any data may have lost its Paxos promises, and votes for no key at first.
                if (out.is_serial && !is_scan && node.machine->gaps_milli() != 0) node.facts.is_complete = false;
                node.facts.takes_hints = node.machine->swarm().limits.hint_bytes >= port::Limits{}.hint_bytes;
            }
            out.nodes.push_back(std::move(node));
        }
        return out;
    }

    /// Finds out whether the fallback nodes know the key, unless a replica does. A read asks only as many of them as
    /// there are replicas, and one may hold a removal. So every running node that it might ask must have a value.
    void look_at_fallback_nodes(const Request& request, const Item& item, Placed& placed) const {
        std::vector<Placed::Node*> running;
        for (Placed::Node& node : placed.nodes) {
            if (node.machine == nullptr || !node.machine->up()) continue;
            const bool is_within_reach = is_reachable(*request.asked, node.machine, request.began);
            if (node.facts.is_complete && is_within_reach) return;
            // The disk of a node that is not sound cannot be inspected without side effects.
            if (!node.facts.is_complete && !is_within_reach) return;
            if (is_within_reach) running.push_back(&node);
        }
        for (const Placed::Node* node : running)
            if (node->machine->stored_values(request.table, item.key).empty()) return;
        // A read can find a concurrent removal, although the key has a value when it begins and another when it ends.
        if (item.meets_removal) return;
        for (Placed::Node* node : running) node->facts.has_value = node->facts.replica_in == 0;
    }

    /// Whether both nodes and their connection have been sound from one detection period before `began` until now. A
    /// single failed disk call or lost message, and an overload, matter only if they have occurred since `began`.
    bool is_reachable(const Machine& from, const Machine* to, Instant began) const {
        if (to == nullptr) return false;
        const Instant since{began.us - (world_.machines.size() > 1 ? detection_period.us : 0)};
        const auto is_sound = [&](const Machine& machine) {
            return machine.sound_since() <= since && machine.disk_failed_at() < began &&
                   overloaded_at_[machine.place()] < began;
        };
        const auto is_open = [&](const Machine& a, const Machine& b) {
            return world_.network->open_since(a.place(), b.place()) <= since &&
                   world_.network->link_failed_at(a.place(), b.place()) < began;
        };
        return is_sound(from) && (to == &from || (is_sound(*to) && is_open(from, *to) && is_open(*to, from)));
    }

    /// Whether the write's context names a version that its author has not announced to this node yet. Only a replica
    /// that has the version can then show that the context is genuine.
    static bool doubts_context(const Machine& machine, const Item& item) {
        if (item.context.empty()) return false;
        kit::Reader head(item.context);
        head.u8();
        const auto given = request::open_context(item.context, {TableId{head.u32()}, head.u32(), item.key});
        if (!given || given->causal.empty()) return false;
        kit::Reader in(given->causal);
        for (kit::ContextCursor seen(in); seen.next();) {
            std::uint64_t highest = seen.base();
            while (const std::uint64_t dot = seen.dot()) highest = dot;
            const wire::RosterEntry* author = machine.roster_entry(seen.actor().node);
            const bool is_behind = author != nullptr && author->counters != 0 && author->counters < highest;
            if (is_behind && seen.actor().node != machine.node_id()) return true;
        }
        return false;
    }

    // The rules.

    static bool is_rule_met(const Request& request, const Item& /*item*/, const Placed& placed,
                            std::span<const ReachableNode> nodes) {
        if (request.call == port::Call::scan) return can_read(nodes, *placed.read, true);
        if (placed.is_serial) return can_read(nodes, *placed.read, true) && can_write(nodes, *placed.write, true);
        return request.writes() ? can_write(nodes, *placed.write, request.is_strict)
                                : can_read(nodes, *placed.read, request.is_strict);
    }

    /// Whether a write has the replicas without which it would be unsafe, whatever the rule says.
    static bool has_needed_replicas(const Request& request, const Item& item, const Placed& placed,
                                    std::span<const ReachableNode> nodes) {
        if (!request.writes() || placed.is_serial) return true;
        const auto can_read_strictly = [&](const auto& needs) { return needs && can_read(nodes, *needs, true); };
        const bool replaces = !item.has_context && (item.overwrites || request.call == port::Call::remove);
        if (request.call == port::Call::put_if || (request.is_strict && replaces))
            if (!can_read_strictly(placed.read_at_write_level)) return false;
        if (request.is_strict && request.is_retry && !can_read_strictly(placed.read)) return false;
        // Only a replica can number the versions of a key. At a local level, it must be in the client's data centre.
        const auto may_coordinate = [&](const ReachableNode& node) {
            const std::string& datacentre = placed.write->groups.front().datacentre;
            return node.is_complete && (datacentre.empty() || datacentre == node.datacentre);
        };
        return !placed.counts_per_key || std::ranges::any_of(nodes, may_coordinate);
    }

    /// Whether `rule` holds for the nodes that `from` can reach, as they were placed when the request began and ended.
    bool holds(Rule rule, const Request& request, const Item& item, const Survey& at_end, const Machine* from) const {
        if (from == nullptr || item.at_start.empty() || at_end.empty()) return false;
        const std::vector<bool> reachable = reachable_from(*from, request.began);
        std::vector<ReachableNode> nodes;
        for (const Survey* moment : {&item.at_start, &at_end}) {
            for (const Placed& placed : *moment) {
                nodes.clear();
                for (const Placed::Node& node : placed.nodes)
                    if (node.machine != nullptr && reachable[node.machine->place()]) nodes.push_back(node.facts);
                if (!rule(request, item, placed, nodes)) return false;
            }
        }
        return true;
    }

    std::vector<bool> reachable_from(const Machine& from, Instant began) const {
        std::vector<bool> out;
        for (const Machine* machine : world_.machines) out.push_back(is_reachable(from, machine, began));
        return out;
    }

    /// Whether the deadline leaves time for the disks and links of this seed, and for waiting on each silent node.
    bool is_deadline_generous(const Request& request, bool is_serial, std::int64_t unreachable) const {
        if (request.is_behind_scan) return false;
        const Duration per_node = milliseconds(request.writes() && !is_serial ? 1000 : 500);
        const Duration lane_delay = request.asked->swarm().lane_delay_max;
        // Each new epoch can make a request start over, and makes a serial table elect its leaders again.
        const auto epochs = static_cast<std::int64_t>(request.asked->agreed().epoch().value - request.epoch.value);
        return request.timeout.us >=
               seconds(1).us + 16 * lane_delay.us + unreachable * per_node.us + epochs * milliseconds(500).us;
    }

    // The verdict.

    void judge(const Request& request, const Item& item, const std::optional<Error>& error) {
        if (error && error->code != Code::unavailable && error->code != Code::timed_out) return;
        const Survey at_end = request.asked->up() ? survey(request, item) : Survey();
        if (!holds(is_rule_met, request, item, at_end, request.asked)) {
            counts_.rule_not_met += error ? 1 : 0;
            return;
        }
        const std::vector<bool> reachable = reachable_from(*request.asked, request.began);
        const auto is_missing = [&](const Placed::Node& node) {
            return node.machine == nullptr || !reachable[node.machine->place()];
        };
        const std::int64_t unreachable = std::ranges::count_if(at_end.front().nodes, is_missing);
        if (error) {
            if (std::uint64_t* exempt = exemption(request, item, at_end, *error, unreachable)) return (void)++*exempt;
            report(request, item, at_end.front(), reachable, *error);
        }
        ++counts_.judged;
        // A single node has no others that could be unreachable, so the time just after its own faults counts.
        const Instant troubled_at = std::max(request.asked->sound_since(), request.asked->disk_failed_at());
        const bool has_recovered = troubled_at.us > 0 && request.began < troubled_at + detection_period;
        if (world_.network == nullptr ? has_recovered : unreachable != 0) ++counts_.during_faults;
        const auto is_missing_replica = [&](const auto& node) {
            return node.facts.replica_in != 0 && is_missing(node);
        };
        if (std::ranges::any_of(at_end.front().nodes, is_missing_replica)) ++counts_.without_replica;
    }

    /// Returns the counter of the exemption that excuses this failure, or nullptr if there is none.
    std::uint64_t* exemption(const Request& request, const Item& item, const Survey& at_end, const Error& error,
                             std::int64_t unreachable) const {
        const auto can_lead = [&](const Machine* machine) {
            return is_reachable(*request.asked, machine, request.began) &&
                   holds(is_rule_met, request, item, at_end, machine);
        };
        // A leader that responds but does not reach a majority is replaced, which takes as long as for a silent node.
        for (const NodeId node : item.leaders)
            if (is_reachable(*request.asked, machine_of(node), request.began) && !can_lead(machine_of(node)))
                ++unreachable;
        if (error.code == Code::timed_out && !is_deadline_generous(request, at_end.front().is_serial, unreachable))
            return &counts_.short_deadline;
        if (!holds(has_needed_replicas, request, item, at_end, request.asked) || item.was_doubted ||
            doubts_context(*request.asked, item))
            return &counts_.needs_replicas;
        // Only a replica can lead, so a majority is of no use if its members cannot reach each other.
        const auto is_leader_at_hand = [&](const Placed::Node& node) {
            return node.facts.is_complete && can_lead(node.machine);
        };
        if (!item.leaders.empty() && std::ranges::none_of(at_end.front().nodes, is_leader_at_hand))
            return &counts_.needs_replicas;
        for (const NodeId node : item.coordinators) {
            const Machine* coordinator = machine_of(node);
            if (!is_reachable(*request.asked, coordinator, request.began) ||
                !holds(is_rule_met, request, item, at_end, coordinator) ||
                !holds(has_needed_replicas, request, item, at_end, coordinator))
                return &counts_.coordinator_cut_off;
            if (doubts_context(*coordinator, item)) return &counts_.needs_replicas;
        }
        return nullptr;
    }

    void report(const Request& request, const Item& item, const Placed& placed, const std::vector<bool>& reachable,
                const Error& error) const {
        std::string nodes;
        for (const Placed::Node& node : placed.nodes) {
            const bool is_up = node.machine != nullptr && reachable[node.machine->place()];
            nodes += kit::text(" ", node.machine == nullptr ? "lost" : node.machine->name(),
                               node.facts.replica_in == 0 ? (node.facts.has_value ? "=holder" : "=fallback")
                               : node.facts.is_complete   ? "=replica"
                                                          : "=incomplete",
                               is_up ? "" : "(unreachable)");
        }
        world_.complain(
            kit::text("refused: ", request.is_strict ? "strict " : "", request.is_retry ? "retried " : "",
                      port::call_names[static_cast<std::size_t>(request.call)], item.overwrites ? " (overwrite)" : "",
                      item.has_context ? " (with context)" : "", " of ", request.table, "/", item.key, " through ",
                      request.asked->name(), " at ", request.began.us, "..", world_.agenda.now().us, " us, level ",
                      static_cast<int>(request.level.level), ", needs ",
                      (request.writes() ? placed.write : placed.read)->needed, " of", nodes, ": ", error.detail));
    }

    ObservedWorld world_;
    AvailabilityCounts& counts_;
    std::vector<Instant> overloaded_at_;  ///< When each machine last said that it is overloaded or cannot vote.
    std::list<Request> open_;
};

}  // namespace

std::unique_ptr<RequestObserver> make_availability_oracle(ObservedWorld world, AvailabilityCounts& counts) {
    return std::make_unique<AvailabilityOracle>(std::move(world), counts);
}

}  // namespace ashlar::sim
