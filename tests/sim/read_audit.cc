#include "read_audit.h"

#include <list>
#include <set>

#include "kit/text.h"
#include "machine.h"

namespace ashlar::sim {
namespace {

class ReadAudit final : public RequestObserver {
public:
    explicit ReadAudit(ObservedWorld world) : world_(std::move(world)) {}

    Answered requested(Machine& asked, const OwnedOrder& order) override {
        const tables::ServedTable* table = asked.up() ? asked.catalogue().find(order.table) : nullptr;
        if (table == nullptr || table->is_serial()) return nullptr;
        Request request{&asked, order.table, order.call, order.strict, table->resolver.has_operations(), {}};
        request.touches = order.item.touch.us != 0;
        if (order.call == port::Call::multi_get) {
            for (const OwnedItem& item : order.items) request.keys.push_back(Key{item.key});
        } else if (order.call == port::Call::get || order.call == port::Call::exists ||
                   (order.call == port::Call::put && request.is_crdt)) {
            request.keys.push_back(Key{order.item.key});
        } else if (order.call != port::Call::scan) {
            return nullptr;
        }
        note_if_complete(request, asked);
        return [this, at = open_.insert(open_.end(), std::move(request))](const OwnedAnswer& answer) {
            // If the node has gone down since it responded, it is too late to see whether its own data was complete.
            if (answer.kind == OwnedAnswer::Kind::reply && at->asked->up()) check(*at, answer);
            open_.erase(at);
        };
    }

    void sent(Machine& from, NodeId /*to*/, const wire::Message& message) override {
        const auto* read = std::get_if<wire::ReadRequest>(&message);
        const auto* forward = std::get_if<wire::ForwardRequest>(&message);
        if (read == nullptr && forward == nullptr) return;
        for (Request& request : open_) {
            if (request.asked != &from || (request.call == port::Call::put) != (forward != nullptr)) continue;
            note_if_complete(request, from);
            for (Key& key : request.keys)
                if (key.name == (read != nullptr ? read->key : forward->key).key)
                    key.refs.insert((read != nullptr ? read->ref : forward->ref).value);
        }
    }

    void received(Machine& at, NodeId from, const wire::Message& message) override {
        if (const auto* response = std::get_if<wire::ReadResponse>(&message))
            if (response->complete && response->fault.none()) note_response(at, from, response->ref);
        // A node that is told to coordinate a forwarded increment computes its sum.
        if (std::holds_alternative<wire::ForwardStart>(message) ||
            std::holds_alternative<wire::ForwardRequest>(message))
            for (Request& request : open_)
                if (request.call == port::Call::put && request.asked->node_id() == from) note_if_complete(request, at);
    }

private:
    struct Key {
        Bytes name;
        std::set<std::uint64_t> refs = {};  ///< Of the messages that ask for it.
        std::set<NodeId> complete = {};     ///< The replicas with complete data that may have contributed.
    };
    struct Request {
        Machine* asked = nullptr;
        std::string table;
        port::Call call = port::Call::get;
        bool is_strict = false;
        bool is_crdt = false;
        std::vector<Key> keys;
        bool touches = false;  ///< The response then reports the quorum of the write, and not that of the read.
    };

    static void note_if_complete(Request& request, const Machine& machine) {
        for (Key& key : request.keys)
            if (machine.is_complete_replica(request.table, key.name)) key.complete.insert(machine.node_id());
    }

    void note_response(const Machine& at, NodeId from, wire::Ref ref) {
        for (Request& request : open_)
            for (Key& key : request.keys)
                if (request.asked == &at && key.refs.contains(ref.value)) key.complete.insert(from);
    }

    void check(Request& request, const OwnedAnswer& answer) const {
        note_if_complete(request, *request.asked);
        if (request.call == port::Call::scan) {
            if (answer.item.achieved.degraded) complain(request, {}, "a scan is degraded");
        } else if (request.call == port::Call::put) {
            if (answer.sum && request.keys.front().complete.empty())
                complain(request, request.keys.front().name, "an increment returns a sum without a complete replica");
        } else if (request.call != port::Call::multi_get) {
            const bool is_found = request.call == port::Call::exists ? answer.found : !answer.item.values.empty();
            check_read(request, request.keys.front(), answer.item.achieved, is_found);
        } else {
            for (std::size_t i = 0; i < std::min(answer.items.size(), request.keys.size()); ++i)
                if (const OwnedAnswer::One& item = answer.items[i]; !item.error)
                    check_read(request, request.keys[i], item.achieved, !item.values.empty());
        }
    }

    void check_read(const Request& request, const Key& key, const port::Achieved& achieved, bool is_found) const {
        if (key.complete.empty() && !is_found)
            complain(request, key.name, "a read says \"not found\" without a complete replica");
        else if (key.complete.empty() && request.is_crdt)
            complain(request, key.name, "a read returns a CRDT without a complete replica");
        else if (achieved.degraded && request.is_strict)
            complain(request, key.name, "a strict read is degraded");
        else if (!achieved.degraded && key.complete.size() < (request.touches ? 1 : achieved.needed))
            complain(request, key.name,
                     kit::text("a read is not marked as degraded, although only ", key.complete.size(), " of ",
                               achieved.needed, " complete replicas have responded"));
    }

    void complain(const Request& request, View key, View what) const {
        world_.complain(kit::text("unfounded: ", what, ": key ", request.table, "/", key, " through ",
                                  request.asked->name(), " at ", world_.agenda.now().us, " us"));
    }

    ObservedWorld world_;
    std::list<Request> open_;
};

}  // namespace

std::unique_ptr<RequestObserver> make_read_audit(ObservedWorld world) {
    return std::make_unique<ReadAudit>(std::move(world));
}

}  // namespace ashlar::sim
