// The environment of one seed of the model: lost, duplicated and reordered messages, crashes, lost disks and ring
// changes. It checks the answers that the clients get.
#pragma once

#include <cstdint>
#include <memory>

#include "history.h"
#include "protocol.h"

namespace winner {

class Random {
public:
    explicit Random(std::uint64_t seed) : state_(seed * 0x9e3779b97f4a7c15 + 1) {}
    int below(int n) {
        state_ ^= state_ << 13;
        state_ ^= state_ >> 7;
        state_ ^= state_ << 17;
        return static_cast<int>((state_ >> 11) % static_cast<std::uint64_t>(n));
    }
    bool percent(int n) { return below(100) < n; }

private:
    std::uint64_t state_;
};

struct Client {
    bool busy = false;
    int key = 0, began = 0;
    Request request;
};

struct Sent {
    Message message;
    int not_before = 0;
};

/// The rare situation that a seed concentrates on. Every fourth seed has such a focus, because some rules of the
/// protocol matter only if several rare events coincide and no later write hides the result.
enum class Focus { none, power, unfinished_writes, slow_moves, fast_moves, returns, disks, purges, count };

Focus focus_of(std::uint64_t seed);

class World {
public:
    World(std::uint64_t seed, Mistake mistake) : random_(seed), mistake_(mistake), focus_(focus_of(seed)) {
        ring_ = {1, Ring::Stage::stable, 0b000111, 0};
        for (int i = 0; i < machines; ++i) {
            skew_[i] = random_.below(200) * tick;
            nodes_.push_back(std::make_unique<Node>(
                i, mistake, [this](const Message& m) { post(m); }, [this, i] { return now_ * tick + skew_[i]; }));
            Store store;
            store.ring = ring_;
            store.complete = ring_.owners & bit(i);
            nodes_.back()->begin(store);
        }
        // Each kind of fault is omitted from some runs, because a fault that is always present hides the effects of
        // others.
        for (int* level : {&loses_, &cuts_, &crashes_, &disks_, &moves_, &duels_, &copies_, &purges_, &expires_})
            *level = random_.percent(60) ? 1 + random_.below(3) : 0;
        syncs_ = 10 + random_.below(90);
        // In some runs the replicas never change and the disks are slow, while two replicas that cannot reach each
        // other both try to lead.
        if (random_.percent(40)) {
            moves_ = 0;
            duels_ = cuts_ = 3;
            dies_after_answer_ = 15;
            favourites_ = {0, 2};
            syncs_ = 10 + random_.below(20);
        }
        slow_disk_ = random_.below(2 * 3);
        learns_ = 1 + random_.below(10);
        if (focus_ != Focus::none) narrow();
    }

    /// Runs the seed, and returns what went wrong or nullptr.
    const char* run() {
        for (int i = 0; i < 2000; ++i) step();
        calm_ = true;
        int reads = 0;
        for (int i = 0; i < 20000 && reads < keys; ++i) {
            step();
            for (Client& client : clients_)
                if (!client.busy && reads < keys && now_ - asked_last_ > 50) {
                    asked_last_ = now_;
                    ask(client, Request::Kind::get, reads);
                }
            while (reads < keys && last_reads_[reads]) ++reads;
        }
        if (reads < keys) return "a key is not served any more";
        for (Client& client : clients_) leave_open(client);
        for (History& history : histories_) {
            if (!history.has_order()) return "no order explains what clients were told";
            if (!history.numbers_rise()) return "a later write has a lower number";
        }
        return nullptr;
    }
    long steps() const { return now_; }
    long answers() const { return answers_; }
    long changes() const { return ring_.term; }

private:
    static constexpr int tick = 8;  ///< The number of clock units in one step of the simulation.

    // Defined in focus.cc.
    void narrow();
    bool is(Focus focus) const { return focus_ == focus && !calm_; }
    bool is_narrow() const { return focus_ != Focus::none && !calm_; }
    bool is_about_to_switch() const;
    Nodes ahead() const;
    bool is_shunned(const Message& m);
    void copy_what_is_behind();
    void ask_narrowly(Client& client);
    int lead_narrowly(const Client& client);
    Nodes move_narrowly(Nodes drawn) const;
    bool lingers() const;

    bool rarely(int level, int per_mille = 4) {
        return !calm_ && level != 0 && random_.below(1000) < level * per_mille;
    }
    Node& any() { return *nodes_[random_.below(machines)]; }
    /// Whether the node must not vote, because its disk was replaced and it has not yet learned of a later epoch.
    bool is_barred(int node) const { return nodes_[node]->disk().ring.term < barred_[node]; }

    void step() {
        ++now_;
        if (!wire_.empty() && random_.percent(90)) deliver();
        sync(random_.below(machines));
        if (random_.percent(30)) time_goes_on(clients_[random_.below(std::size(clients_))]);
        if (random_.percent(is(Focus::returns) ? 40 : 5)) {
            const int node = random_.below(machines);
            nodes_[node]->look_again(calm_ ? node != first_reader() : random_.percent(20));
        }
        if (random_.percent(calm_ ? 10 : learns_)) learn(random_.below(machines));
        if (random_.percent(10)) compare(*nodes_[random_.below(machines)]);
        if (rarely(copies_, 30)) {
            Node& from = any();
            const int key = random_.below(keys);
            from.copy_to(random_.below(machines), key);
        }
        copy_what_is_behind();
        if (rarely(crashes_, 2)) crash(random_.percent(30) ? favourites_[random_.below(2)] : random_.below(machines));
        if (rarely(crashes_, 1) && random_.percent(30)) crash_all();
        if (rarely(cuts_, 10) || calm_) cut_links();
        if (rarely(disks_, 1)) replace_disk(random_.below(machines));
        if (rarely(disks_, 3)) save_disk_copy(random_.below(machines));
        if (rarely(moves_, 10) || random_.percent(1)) change_ring();
        if (rarely(purges_, 20)) any().drop_leftovers();
        if (rarely(purges_, 60)) purge(random_.below(keys));
    }

    /// Chooses at random which links between nodes, and between clients and nodes, are cut. Often it cuts only the link
    /// between two competing leaders. Sometimes it also keeps the replicas from learning of new rings.
    void cut_links() {
        const int percent = calm_ || random_.percent(75) ? 0 : random_.below(50);
        for (int a = 0; a < machines; ++a)
            for (int b = 0; b <= a; ++b) is_cut_[a][b] = is_cut_[b][a] = random_.percent(percent);
        const auto [a, b] = favourites_;
        if (!calm_ && a != b && random_.percent(50)) is_cut_[a][b] = is_cut_[b][a] = true;
        if (calm_ || random_.percent(20)) deaf_ = calm_ || random_.percent(60) ? 0 : ring_.owners;
    }

    void post(const Message& m) {
        if (is_shunned(m)) return;
        const bool is_first_try = m.kind == Message::Kind::request && m.request.attempt == 0;
        if (is(Focus::purges) && is_first_try && m.request.value != 0 && random_.percent(50))
            return wire_.push_back({m, now_ + random_.below(1500)});
        wire_.push_back({m, rarely(loses_, 20) ? now_ + random_.below(400) : 0});
    }

    void deliver() {
        const std::size_t i = static_cast<std::size_t>(random_.below(static_cast<int>(wire_.size())));
        const Message m = wire_[i].message;
        if (wire_[i].not_before > now_ && !calm_) return;
        const bool from_client = m.kind == Message::Kind::request;
        if (is_cut_[from_client ? m.to : m.from][m.to]) return;  // The message stays queued until the link heals.
        if (!from_client && rarely(loses_, 20)) {
            wire_[i].not_before = now_ + random_.below(400);  // Keep the message queued, to deliver a duplicate.
        } else {
            wire_[i] = wire_.back();
            wire_.pop_back();
        }
        if (rarely(loses_, 20)) return;
        if (m.kind == Message::Kind::answer && is(Focus::power) && random_.percent(30)) crash_all();
        if (m.kind == Message::Kind::answer) return handle_answer(m);
        if (is_barred(m.to) || (!from_client && is_barred(m.from))) return;
        nodes_[m.to]->receive(m);
        // Inject faults just after the node has handled a message, which is the worst moment.
        if (rarely(crashes_, dies_after_answer_)) crash(m.to);
        if (rarely(disks_, dies_after_answer_)) replace_disk(m.to);
    }

    int first_reader() const { return std::countr_zero(ring_.readers()); }

    // The simulated clients

    void time_goes_on(Client& client) {
        if (!client.busy) {
            if (calm_) return;
            if (is_narrow()) return ask_narrowly(client);
            const int key = random_.below(keys);
            using Kind = Request::Kind;
            constexpr Kind kinds[] = {Kind::get, Kind::get, Kind::put, Kind::put_if, Kind::put_if};
            return ask(client, kinds[random_.below(std::size(kinds))], key);
        }
        if (now_ - client.began < (client.request.attempt + 1) * (is_narrow() ? 40 : 100)) return;
        if (client.request.kind == Request::Kind::get && !calm_) {
            client.busy = false;
        } else if (is_narrow() && !is(Focus::purges)) {
            ++left_open_;
            leave_open(client);
        } else if (client.request.attempt < 3 || calm_) {
            ++client.request.attempt;
            if (client.request.attempt == 3 && random_.percent(60)) client.request.kind = Request::Kind::settle;
            send(client);
        } else {
            leave_open(client);
        }
    }

    void ask(Client& client, Request::Kind kind, int key) {
        if (histories_[key].size() >= History::most - std::size(clients_) - (calm_ ? 0 : 12)) return;
        const int name = static_cast<int>(&client - clients_);
        client = {true, key, now_, {}};
        client.request.kind = kind;
        client.request.client = name;
        client.request.id = (now_ + 5 * name) * tick + name;
        if (kind != Request::Kind::get)
            client.request.value = random_.percent(is(Focus::purges) ? 60 : 30) ? 0 : ++values_;
        if (kind == Request::Kind::put_if) client.request.expected = random_.percent(50) ? 0 : shown_[key];
        if (client.request.value != 0 && rarely(expires_, 150)) {
            client.request.ttl = (20 + random_.below(300)) * tick;
            // Model the expiry as a conditional removal with an unknown outcome, which may take effect at any time.
            histories_[key].add({Call::Kind::write_if, now_, INT_MAX, 0, client.request.value});
        }
        original_[name] = client.request;
        send(client);
    }

    void send(const Client& client) {
        // Clients may prefer different nodes, so that leaders compete. A preferred node may have an outdated ring.
        int& favourite = favourites_[duels_ > 0 ? client.request.client % 2 : 0];
        const bool serves = nodes_[favourite]->disk().ring.readers() & bit(favourite);
        if (!serves || rarely(duels_, 10) || random_.percent(client.request.attempt > 1 ? 30 : 1))
            favourite = random_.below(machines);
        if (is_narrow()) favourite = lead_narrowly(client);
        if (calm_) favourite = first_reader();  // After the faults, use one leader to avoid a livelock.
        Message m;
        m.to = favourite;
        m.key = client.key;
        m.request = client.request;
        post(m);
    }

    void handle_answer(const Message& m) {
        Client& client = clients_[m.request.client];
        if (!client.busy || client.request.id != m.request.id) return;
        using Kind = Answer::Kind;
        const Request& asked = original_[m.request.client];
        const bool is_last = m.request.attempt == client.request.attempt;
        Call call{Call::Kind::read, client.began, now_, m.answer.value};
        if (m.answer.kind == Kind::stored) {
            const bool plain = asked.kind == Request::Kind::put;
            call.kind = plain ? Call::Kind::write : Call::Kind::write_if;
            call.value = asked.value;
            call.expected = asked.expected;
            call.number = m.answer.number;
        } else if (!is_last) {
            return;  // Ignore the refusal of an earlier attempt, because the latest one may still be applied.
        }
        if (m.answer.kind == Kind::too_old && client.request.attempt > 0) return leave_open(client);
        if (m.answer.kind == Kind::value) shown_[client.key] = m.answer.value;
        if (m.answer.kind == Kind::value || m.answer.kind == Kind::stored) histories_[client.key].add(call);
        if (calm_ && asked.kind == Request::Kind::get) last_reads_[client.key] = true;
        client.busy = false;
        ++answers_;
    }

    /// Ends the client's call with an unknown outcome.
    void leave_open(Client& client) {
        const Request& asked = original_[&client - clients_];
        const bool plain = asked.kind == Request::Kind::put;
        if (client.busy && asked.kind != Request::Kind::get)
            histories_[client.key].add(
                {plain ? Call::Kind::write : Call::Kind::write_if, client.began, INT_MAX, asked.value, asked.expected});
        client.busy = false;
    }

    // Ring changes, as the cluster's consensus would make them (kernel/core/balance/move_steps.h)

    void learn(int node) {
        if (!(deaf_ & bit(node)) && nodes_[node]->disk().ring.term < ring_.term) nodes_[node]->learn(ring_);
    }

    template <class Test>
    bool all(Nodes whom, Test test) const {
        for (int i = 0; i < machines; ++i)
            if ((whom & bit(i)) && !test(nodes_[i]->disk())) return false;
        return true;
    }

    void sync(int node) {
        if (calm_ || random_.percent(node == slow_disk_ ? 3 : syncs_)) nodes_[node]->sync();
    }

    void compare(Node& node) {
        if (!node.disk().complete || (ring_.next != 0 && node.disk().proven < ring_.term)) node.compare();
    }

    void change_ring() {
        const auto knows = [this](const Store& disk) { return disk.ring.term == ring_.term; };
        const auto has_all = [this](const Store& disk) { return disk.proven == ring_.term; };
        for (int i = 0; i < machines; ++i)
            if (barred_[i] > ring_.term) {
                ++ring_.term;
                return;
            }
        switch (ring_.stage) {
            case Ring::Stage::stable: {
                Nodes next = 0;
                for (const int size = 2 + random_.below(4); std::popcount(next) < size;)
                    next |= bit(random_.below(machines));
                if (focus_ != Focus::none) next = move_narrowly(next);
                if (calm_ || moves_ == 0 || next == ring_.owners || !all(next | ring_.owners, knows)) return;
                ring_.stage = Ring::Stage::joint;
                ring_.next = next;
                break;
            }
            case Ring::Stage::joint: {
                if (lingers()) return;
                Nodes compared = ring_.next;
                if (mistake_ == Mistake::only_newcomers_compared) compared &= ~ring_.owners;
                if (mistake_ == Mistake::switched_before_the_copy) compared = 0;
                if (all(compared, has_all)) {
                    ring_.stage = Ring::Stage::switched;
                    // Some clients use the new replicas at once, while the old replicas may learn of the switch late.
                    favourites_[1] = first_reader();
                    if (random_.percent(50)) deaf_ = ring_.owners;
                } else if (random_.percent(5)) {
                    ring_.stage = Ring::Stage::stable;
                    ring_.next = 0;
                } else {
                    return;
                }
                break;
            }
            case Ring::Stage::switched:
                if (mistake_ != Mistake::former_owners_let_go_early && !all(ring_.holders(), knows)) return;
                ring_ = {ring_.term, Ring::Stage::stable, ring_.next, 0};
                break;
        }
        ring_.owned_since = ++ring_.term;
        moved_at_ = now_;
    }

    // Disk faults and purging

    void crash(int node) {
        nodes_[node]->crash();
        if (random_.percent(30)) skew_[node] = random_.below(200) * tick;
    }
    void crash_all() {
        for (int i = 0; i < machines; ++i) crash(i);
    }
    void save_disk_copy(int node) { disk_copy_ = {node, nodes_[node]->disk()}; }

    /// Replaces a node's disk, but only while no replica lacks data, so that a majority never loses its data.
    void replace_disk(int node) {
        if (!all(ring_.readers(), [](const Store& disk) { return disk.complete; })) return;
        for (int i = 0; i < machines; ++i)
            if (is_barred(i)) return;
        Store found;
        if (mistake_ == Mistake::older_disk_votes && disk_copy_.first == node)
            return nodes_[node]->replace_disk(disk_copy_.second);
        if (mistake_ == Mistake::empty_disk_votes)
            found.ring = nodes_[node]->disk().ring;
        else
            barred_[node] = ring_.term + 1;
        nodes_[node]->replace_disk(found);
    }

    /// Purges a tombstone as docs/internals/protocols.md, "Safe deletes" describes. All replicas must hold the same
    /// tombstone, no other node may hold the key, and no older copy may be in flight. If the tombstone is newer than
    /// the ring's `purged_before`, this call only raises that time, in a new term.
    void purge(int key) {
        const Entry held = nodes_[std::countr_zero(ring_.owners)]->disk().entries[key];
        if (ring_.stage != Ring::Stage::stable || held.value != 0 || held.number == 0) return;
        const bool same =
            all(ring_.owners,
                [&](const Store& disk) {
                    return disk.ring.term == ring_.term && disk.complete && disk.entries[key].stamp() == held.stamp();
                }) &&
            all(~ring_.owners, [&](const Store& disk) { return disk.entries[key].number == 0; });
        const bool quiet = std::ranges::none_of(wire_, [&](const Sent& sent) {
            const Message::Kind kind = sent.message.kind;
            return kind == Message::Kind::told || kind == Message::Kind::copy;
        });
        if (!same || !quiet) return;
        Message m;
        m.kind = Message::Kind::purge;
        m.key = key;
        m.entries[0] = held;
        if (ring_.purged_before <= held.last_time() && mistake_ != Mistake::purged_under_an_open_ballot) {
            ring_.purged_before = held.last_time() + 1;
            ++ring_.term;
            return;
        }
        for (m.to = 0; m.to < machines; ++m.to)
            if (ring_.owners & bit(m.to)) post(m);
    }

    Random random_;
    Mistake mistake_;
    Focus focus_;
    struct Shunning {
        int ref = 0;
        Nodes whom = 0;
    };
    std::array<Shunning, machines> shunning_{};  ///< For each leader, the nodes to which its messages are dropped.
    int now_ = 0;
    bool calm_ = false;  ///< The faults have ended, and every request must be served.
    int loses_ = 0, cuts_ = 0, crashes_ = 0, disks_ = 0, moves_ = 0, duels_ = 0, copies_ = 0, purges_ = 0, expires_ = 0;
    int syncs_ = 0, slow_disk_ = 0, learns_ = 0;  ///< How quickly disks sync and nodes learn of new rings.
    int dies_after_answer_ = 1;
    std::array<std::array<bool, machines>, machines> is_cut_{};
    Nodes deaf_ = 0;
    std::vector<Sent> wire_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::array<int, machines> skew_{}, barred_{};
    Ring ring_;
    std::pair<int, Store> disk_copy_{-1, {}};
    Client clients_[4];
    Request original_[4];
    std::array<History, keys> histories_;
    std::array<int, keys> shown_{};
    std::array<bool, keys> last_reads_{};
    std::array<int, 2> favourites_{};
    int values_ = 0, asked_last_ = 0, left_open_ = 0, moved_at_ = 0;
    long answers_ = 0;
};

}  // namespace winner
