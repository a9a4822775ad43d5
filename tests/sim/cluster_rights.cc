// The part of Cluster whose operator changes grants, revocations and rate limits, while users test whether each machine
// enforces them.
//
// Once a machine has confirmed that a permission was revoked, it must reject requests that need the permission. Once it
// has confirmed a grant, it must accept them.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

std::string user_name(std::size_t number) {
    return kit::text("user", number);
}

struct RightsOrder {
    port::AdminCall call;
    std::vector<Users::Fact*> facts;
    bool holds = false;  ///< Whether the permissions or revocations in `facts` are in force after the call.
};

RightsOrder draw_rights_order(Users& users, SeededRandom& random) {
    if (!users.has_table || random.one_in(8)) {
        RightsOrder out{port::DropTable{Users::table}, {}};
        for (Users::User& user : users.users) out.facts.insert(out.facts.end(), {&user.reads, &user.writes});
        if (users.has_table) return out;
        port::CreateTable made{{{}, {}, Users::table}};
        made.table.replication.replicas = 0;
        made.table.named_only = true;
        out.call = std::move(made);
        return out;
    }
    const std::size_t number = random.below(Users::count);
    Users::User& user = users.users[number];
    const std::uint64_t kind = random.below(8);
    if (kind == 0)
        return {port::AlterTable{Users::table, {{"requests-a-second", random.one_in(3) ? "2" : "0"}}, true}, {}};
    if (kind <= 2) {
        const bool revokes = random.one_in(3);
        const std::string entry = kit::text(revokes ? "+" : "-", "name:", user_name(number));
        return {port::AlterCluster{{{"revoked", entry}}, {}, true}, {&user.revoked}, revokes};
    }
    const bool reads = random.one_in(2), grants = !random.one_in(3);
    const std::string entry = (grants ? "+" : "-") + user_name(number);
    return {port::AlterTable{Users::table, {{reads ? "readers" : "writers", entry}}, true},
            {reads ? &user.reads : &user.writes},
            grants};
}

/// Returns whether the machine at `place` must allow the request, or nothing if that machine has not yet confirmed the
/// last change of permissions.
std::optional<bool> is_let_in(const Users::Fact& right, const Users::Fact& revoked, std::size_t place) {
    if (right.at(place) == false || revoked.at(place) == true) return false;
    if (right.at(place) == true && revoked.at(place) == false) return true;
    return std::nullopt;
}

/// A member that has just joined is listed by its node ID if gossip has not yet brought its name.
bool is_unconfirmed(const port::Confirmation& confirmation, const Machine& machine) {
    return std::ranges::any_of(confirmation.unconfirmed, [&](const std::string& listed) {
        return listed == machine.name() || listed == kit::hex16(machine.node_id().value);
    });
}

}  // namespace

void Cluster::change_rights() {
    Machine* machine = anybody_listening();
    if (machine == nullptr || users_.is_changing) return;
    RightsOrder order = draw_rights_order(users_, random_);
    for (Users::Fact* fact : order.facts) *fact = {order.holds, {}, fact->changes + 1};
    const auto is_in = [this, machine](std::size_t place) {
        return machine->up() && machine->agreed().member(posts_[place]->machine->node_id()) != nullptr;
    };
    users_.confirming.clear();
    for (std::size_t place = 0; place < posts_.size(); ++place)
        if (is_in(place)) users_.confirming.insert(place);
    users_.is_changing = true;
    const bool makes = order.call.as<port::CreateTable>() != nullptr;
    const bool drops = order.call.as<port::DropTable>() != nullptr;
    machine->administer({std::move(order.call)}, [=, this, facts = order.facts](const OwnedAnswer& answer) {
        users_.is_changing = false;
        const bool done = answer.kind == OwnedAnswer::Kind::reply;
        const bool lacks = answer.kind == OwnedAnswer::Kind::failure && answer.failure.error.code == Code::not_found;
        users_.has_table = !lacks && (makes || (users_.has_table && !(drops && done)));
        if (!done || answer.confirmation.members == 0) return;
        for (const std::string& node : answer.confirmation.unconfirmed)
            trace_.note(agenda_.now(), node, " has not confirmed the change of permissions");
        for (const std::size_t place : users_.confirming) {
            if (!is_in(place) || is_unconfirmed(answer.confirmation, *posts_[place]->machine)) continue;
            for (Users::Fact* fact : facts) fact->known_at.insert(place);
        }
    });
}

void Cluster::use_rights() {
    const std::size_t place = random_.below(posts_.size()), number = random_.below(Users::count);
    const bool reads = random_.one_in(2);
    const Users::Fact &right = reads ? users_.users[number].reads : users_.users[number].writes,
                      &revoked = users_.users[number].revoked;
    const std::optional<bool> expected = is_let_in(right, revoked, place);
    OwnedOrder order;
    order.call = reads ? port::Call::get : port::Call::put;
    order.table = Users::table;
    order.user = user_name(number);
    order.item.key = kit::text("k", random_.below(16));
    order.item.overwrite = !reads;
    const std::uint64_t changes = right.changes + revoked.changes;
    posts_[place]->machine->send(order, [=, this, &right, &revoked](const OwnedAnswer& answer) {
        if (!expected || changes != right.changes + revoked.changes || expected != is_let_in(right, revoked, place))
            return;
        const bool refused =
            answer.kind == OwnedAnswer::Kind::failure && answer.failure.error.code == Code::not_authorized;
        if (*expected ? !refused : answer.kind != OwnedAnswer::Kind::reply) return;
        complain(kit::text("n", place, *expected ? " refused " : " allowed ", order.user,
                           reads ? " to read" : " to write", ", though it had confirmed the opposite"));
    });
}

/// Lets a user wait on a watch or a change feed, and checks that the wait ends if the read permission is revoked.
void Cluster::wait_as_user() {
    SeededRandom& random = feed_faults_.random;
    const std::size_t place = random.below(posts_.size()), user = random.below(Users::count);
    OwnedOrder order;
    order.call = random.one_in(2) ? port::Call::wait_for_write : port::Call::changes;
    order.table = Users::table;
    order.user = user_name(user);
    order.item.key = "a key that nobody writes";
    order.following.is_from_now = true;
    order.timeout = seconds(1);
    const Users::User before = users_.users[user];
    posts_[place]->machine->send(order, [=, this](const OwnedAnswer& answer) mutable {
        if (answer.kind != OwnedAnswer::Kind::reply) return;
        const Users::User& now = users_.users[user];
        if (before.reads.changes + before.revoked.changes == now.reads.changes + now.revoked.changes &&
            is_let_in(before.reads, before.revoked, place) == false &&
            is_let_in(now.reads, now.revoked, place) == false)
            return complain(kit::text("n", place, " allowed ", order.user, " to wait without the read permission"));
        order.position = answer.position;
        order.following.wait = FeedContext::longest_wait;
        const auto is_open = std::make_shared<bool>(true);
        posts_[place]->machine->send(order, [is_open](const OwnedAnswer&) { *is_open = false; });
        expect_revoked_wait_to_end(place, user, agenda_.now(), is_open);
    });
}

void Cluster::expect_revoked_wait_to_end(std::size_t place, std::size_t user, Instant sent,
                                         std::shared_ptr<bool> is_open) {
    agenda_.in(milliseconds(200), [=, this] {
        if (!*is_open) return;
        if (is_let_in(users_.users[user].reads, users_.users[user].revoked, place) != false)
            return expect_revoked_wait_to_end(place, user, sent, is_open);
        // Allow three more seconds, because the node may first finish a feed page that it is already reading.
        agenda_.in(seconds(3), [=, this] {
            if (*is_open && posts_[place]->machine->paused_until() < sent)
                complain(kit::text("a wait of ", user_name(user), " at n", place, " outlives its revoked permission"));
        });
    });
}

}  // namespace ashlar::sim
