#include "request/coordinator/admit/admission.h"

#include "kit/context.h"
#include "kit/request_id.h"
#include "kit/text.h"
#include "request/coordinator/rules/judge_retry.h"
#include "request/coordinator/rules/plan_write.h"
#include "request/mirror/mirror_rules.h"

namespace ashlar::request {
namespace {

using wire::Reason;

port::Rejection invalid(Reason reason, std::string detail) {
    return port::reject(Code::invalid_request, reason, std::move(detail));
}

/// With a TTL beyond 1,000 years, the expiry time could overflow.
constexpr Duration ttl_max = seconds(1000LL * 366 * 86'400);

port::Objection admit_expiry(WallTime expires, WallTime now) {
    const char* const what = expires <= now            ? "that is in the past: this node's clock shows "
                             : expires > now + ttl_max ? "that is more than 1,000 years ahead: this node's clock shows "
                                                       : nullptr;
    if (what == nullptr) return {};
    return invalid(expires <= now ? Reason::already_expired : Reason::general,
                   kit::text("expires_us is ", expires.us, ", in microseconds since 1970; ", what, now.us));
}

/// Returns the timestamp for a value that is being restored, which is normally its original one, `written`. Under
/// last-write-wins, a timestamp in the future came from a wrong clock, so the value gets the earliest timestamp and
/// replaces nothing. A serial table keeps even a future timestamp, because that is the fencing token.
Result<WallTime> admit_written(const CoordinatorContext& gate, const tables::ServedTable& table, WallTime written,
                               WallTime now) {
    const bool has_order = table.rules.is_last_write_wins || table.is_serial();
    if (written.us <= 0 || (has_order && written > now + tables::clock_error_max))
        return fail(Code::invalid_request, kit::text("written_us is ", written.us,
                                                     ", in microseconds since 1970; it must be a time in the past: "
                                                     "this node's clock shows ",
                                                     now.us));
    if (!table.rules.is_last_write_wins) return written;
    gate.stamps.observe_stamp(written, now);
    return written > now + gate.limits.clock_skew ? WallTime{1} : written;
}

port::Objection admit_touch(const tables::ServedTable& table, Duration touch) {
    if (touch.us < 0 || touch > ttl_max)
        return fail(Code::invalid_request, "the touch duration must be between 0 (no touch) and 1,000 years");
    if (table.is_serial())
        return port::reject(
            Code::unsupported, Reason::touch_unsupported,
            kit::text(
                "table '", table.table->name,
                "' is a serial table and does not support touch: to extend a TTL, write the value again with put_if"));
    if (table.resolver.takes_touches()) return {};
    const std::string which = kit::text("table '", table.table->name, "' (resolver ", table.table->resolver, ") ");
    if (table.resolver.has_operations())
        return invalid(Reason::touch_unsupported,
                       which + "holds CRDTs, which never expire: read the key without touch");
    return port::reject(
        Code::unsupported, Reason::touch_unsupported,
        which +
            "does not support touch: to extend a TTL, put the value again with the context of the read and a new TTL");
}

/// Validates a request to a serial table, or one that only a serial table supports.
port::Objection admit_serial(const tables::ServedTable& table, const port::Request& request) {
    const std::string& name = table.table->name;
    if (!table.is_serial() && request.call == port::Call::increment)
        return port::reject(
            Code::unsupported, Reason::not_serial_table,
            kit::text("an atomic increment requires a serial table, but table '", name, "' uses the resolver ",
                      table.table->resolver, "; create one with `ashlar table create NAME --resolver serial`"));
    if (!table.is_serial())
        return port::reject(
            Code::unsupported, Reason::not_serial_table,
            kit::text("table '", name, "' (resolver ", table.table->resolver,
                      ") is not a serial table, so it has no linearizable writes and does not record their "
                      "outcomes; create one with `ashlar table create NAME --resolver serial`"));
    if (request.call == port::Call::scan) return {};
    if (request.increment.min > request.increment.max)
        return fail(Code::invalid_request, kit::text("the minimum, ", request.increment.min,
                                                     ", is greater than the maximum, ", request.increment.max));
    if (request.consistency.level != Level::table_default && request.consistency.level != Level::quorum)
        return invalid(Reason::quorum_required,
                       kit::text("table '", name,
                                 "' is a serial table, so every request needs a majority of the "
                                 "replicas: omit the consistency level, or use quorum"));
    if (request.sync != Sync::table_default && request.sync != Sync::always)
        return fail(Code::invalid_request,
                    kit::text("table '", name,
                              "' is a serial table, so every write is synced to disk: omit sync, or use always"));
    if ((request.call == port::Call::settle || request.repeated) && !request.request.given())
        return fail(Code::invalid_request, "retrying or settling a write requires its 16-byte request_id");
    return {};
}

/// Returns the single-key call that corresponds to an item of a batch.
port::Call call_of_item(port::Call call) {
    if (call == port::Call::multi_get) return port::Call::get;
    if (call == port::Call::multi_put) return port::Call::put;
    return call;
}

port::Objection admit_sizes(const port::Limits& limits, const port::Item& item, bool is_merged) {
    if (item.key.empty()) return fail(Code::invalid_request, "the key is empty; a key must be at least 1 byte long");
    const std::uint64_t size = std::uint64_t{item.key.size()} + item.value.size();
    if (size <= limits.entry_bytes) return {};
    is_merged = is_merged && item.key.size() <= limits.entry_bytes;
    if (is_merged && size <= limits.merged_bytes()) return {};
    return invalid(
        Reason::entry_too_large,
        kit::text("the key (", item.key.size(), " bytes) and the value (", item.value.size(), " bytes) total ", size,
                  " bytes, over the limit of ", is_merged ? limits.merged_bytes() : limits.entry_bytes,
                  is_merged ? " for a merged value" : "", " (limits.entry_bytes)"));
}

/// Checks that `seen`, the highest version that a context claims for one writer, can exist. See admit_counters().
Result<void> admit_counter(const CoordinatorContext& gate, const Dot& seen, View held) {
    // kit::past_actor stands for all writers before the epoch `seen.counter`. A future epoch would hide new writes.
    if (seen.actor == kit::past_actor) {
        if (seen.counter <= gate.dots.named_from().value) return {};
        return fail(Code::unavailable, kit::text("the context refers to epoch ", seen.counter,
                                                 ", which this node has not reached yet; try again in a second"));
    }
    const NodeId node = seen.actor.node;
    const bool own = node == gate.dots.node();
    const std::uint64_t given = own ? gate.dots.last() : gate.health.counters(node);
    if (seen.counter <= given || (!own && given == 0)) return {};
    const auto proven = own || held.empty() ? std::nullopt : kit::CausalContext::parse(held);
    const kit::CausalContext::Seen* there = proven ? proven->of(seen.actor) : nullptr;
    if (there != nullptr && seen.counter <= there->highest()) return {};
    const std::string claim = kit::text("the context refers to version ", seen.counter, " from node ",
                                        kit::hex16(node.value), ", which has issued at most ", given);
    if (own) return fail(Code::invalid_request, claim + "; pass the context from a read unchanged");
    // A node that has just restarted may have issued more counters than this node has heard of.
    return fail(Code::unavailable, claim + " as far as this node knows; try again in a second");
}

port::Rejection not_an_operation(const tables::ServedTable& table) {
    if (table.resolver.has_operations())
        return fail(Code::invalid_request,
                    "the value is not a valid CRDT operation (docs/client_author.md describes the encoding)");
    return invalid(Reason::not_crdt_table,
                   kit::text("table '", table.table->name, "' (resolver ", table.table->resolver,
                             ") stores plain values and does not support CRDT operations; create a CRDT table with "
                             "`ashlar table create NAME --resolver crdt`"));
}

/// Validates and copies the TTL, the expiry time and the original time of a write.
port::Objection admit_times(const CoordinatorContext& gate, WallTime now, const tables::ServedTable& table,
                            const port::Item& item, Operation& op) {
    op.ttl = item.has_ttl ? item.ttl : table.table->ttl;
    if (item.expires) {
        if (auto why = admit_expiry(*item.expires, now)) return why;
        op.expires = *item.expires;
        op.ttl = Duration{op.expires.us - now.us};
    }
    if (item.written) {
        const auto written = admit_written(gate, table, *item.written, now);
        if (!written) return written.error();
        op.written_at = *written;
    }
    if (op.ttl.us >= 0 && op.ttl <= ttl_max) return {};
    return fail(Code::invalid_request, "the TTL must be between 0 (never expires) and 1,000 years");
}

/// A client that is not known to mark its retries may have sent any write before whose request ID has a time.
Attempt attempt_of(const port::Request& request, WallTime now) {
    if (!request.request.given()) return Attempt::first;
    const bool is_repeated = request.repeated || (request.omits_repeated && kit::creation_time(request.request, now));
    return is_repeated ? Attempt::repeated : Attempt::first;
}

/// Validates the arguments that only a write has, and copies them into `op`.
port::Objection admit_write(const CoordinatorContext& gate, const port::Turn& turn, tables::ServedTable& table,
                            const port::Request& request, const port::Item& item, Operation& op) {
    op.request = request.request;
    op.value.assign(item.value);
    op.overwrite = item.overwrite;
    if (item.lacks_value && !op.is_remove())
        return fail(Code::invalid_request,
                    "the request has no value: set the field `value`, using zero bytes for an empty value (some "
                    "languages silently omit a misspelt field)");
    // Only clients with read permission may learn a counter's value from a write.
    if ((table.resolver.has_operations() || op.call == port::Call::settle) && request.user != nullptr)
        op.without_values = !access::allows(gate.guard.agreed(), *request.user, kit::right::read, table.table);
    if (auto why = admit_times(gate, turn.now.wall, table, item, op)) return why;

    auto given = admit_context(gate, turn, table, item.key, item.has_context ? item.context : View{});
    if (!given) return about_context(given.error());
    op.seen.assign(given->causal);
    op.stamp = given->stamp;
    if (!given->causal.empty()) op.context = ContextSource::client;
    op.retry = RetryState::of(attempt_of(request, turn.now.wall));
    if (auto why = prepare_write(gate, table, op)) return why;
    if (op.is_crdt_operation && op.retry.attempt == Attempt::repeated)
        op.retry.seen_by_receiver = gate.requests.may_have_handled(name_of(op), creation_of_request(op, turn.now));
    if (table.is_serial()) {
        op.serial = {request.repeated, request.increment, request.copied_until};
        op.serial.increment.adds_ttl = request.increment.adds_ttl && item.has_ttl && item.ttl.us != 0;
    }
    if (auto why = check_request(table.rules, table.table->name, op)) return why;
    if (!concerns_mirrors(table, request)) return {};
    return admit_mirror_write(gate.catalogue, turn.now.wall, *table.table, request, item.key);
}

}  // namespace

port::Objection admit_request(const CoordinatorContext& gate, const port::Turn& turn, const port::Request& request,
                              const tables::ServedTable* table) {
    if (request.deadline <= turn.now.steady) {
        return fail(Code::timed_out, "the request timed out before it was started and had no effect");
    }
    if (gate.catalogue.ring()->claims.empty()) {
        return fail(
            Code::unavailable,
            "this node has not joined a cluster yet: a new cluster forms once cluster.initial_size nodes are up; "
            "`ashlar status` shows which nodes are missing");
    }
    if (table == nullptr) {
        return fail(Code::not_found, kit::text("there is no table '", request.table.substr(0, 64),
                                               "'; create it with `ashlar table create`"));
    }
    if (table->is_serial() || request.only_serial || request.call == port::Call::increment)
        if (auto why = admit_serial(*table, request)) return why;
    if (request.consistency.level == Level::any && !writes(call_of_item(request.call))) {
        return fail(
            Code::invalid_request,
            "consistency level any applies only to writes: a read can use one, two, three, quorum, all, a local level, "
            "each_quorum or a number of replicas");
    }
    if (request.items.size() > gate.limits.batch_items) {
        return invalid(Reason::request_too_large,
                       kit::text(request.items.size(), " items exceed the batch limit of ", gate.limits.batch_items,
                                 " (limits.batch_items), which is at most limits.requests_in_flight"));
    }
    return {};
}

Result<Given> admit_context(const CoordinatorContext& gate, const port::Turn& turn, const tables::ServedTable& table,
                            View key, View bytes) {
    if (bytes.size() > gate.limits.context_bytes) {
        return fail(Code::invalid_request, kit::text("the context has ", bytes.size(), " bytes, over the limit of ",
                                                     gate.limits.context_bytes, " (limits.context_bytes)"));
    }
    auto given = open_context(bytes, ContextOf{table.table->id, table.resolver.tag, key});
    if (!given || !table.rules.is_last_write_wins) return given;
    if (auto near = gate.stamps.admit(given->stamp, turn.now.wall); !near) return near.error();
    return given;
}

Result<void> admit_counters(const CoordinatorContext& gate, View causal, View held) {
    if (causal.empty()) return {};
    Result<void> outcome;
    kit::Reader in(causal);
    for (kit::ContextCursor seen(in); seen.next();) {
        std::uint64_t highest = seen.base();
        while (const std::uint64_t dot = seen.dot()) highest = dot;
        if (outcome) outcome = admit_counter(gate, Dot{seen.actor(), highest}, held);
    }
    if (in.done()) return outcome;
    return fail(Code::invalid_request, "the context is damaged; pass the context from a read unchanged");
}

port::Objection prepare_write(const CoordinatorContext& gate, const tables::ServedTable& table, Operation& op) {
    op.is_crdt_operation = !op.is_remove() && table.resolver.is_operation(op.value);
    auto needs = table.placement->write_needs(op.write_level, op.token);
    if (!needs) return needs.error();
    op.write_needs = std::move(*needs);
    const auto known = admit_counters(gate, table.is_serial() ? View() : View(op.seen), {});
    if (!known && known.error().code != Code::unavailable) return about_context(known.error());
    // A restarted node creates versions before its gossip has reached everyone, so the replicas may confirm the claim.
    // A node that only finishes a write creates no version, and does not rely on the context.
    op.is_context_doubted = !known && op.retry.attempt != Attempt::finishing;
    return {};
}

port::Rejection about_context(const Error& error) {
    return {error, error.code == Code::invalid_request ? Reason::invalid_context : Reason::general};
}

port::Objection admit_item(const CoordinatorContext& gate, const port::Turn& turn, tables::ServedTable& table,
                           const port::Request& request, const port::Item& item, Operation& op) {
    if (auto why = admit_sizes(gate.limits, item, request.is_merged_value); why && !op.read_options.any_key_size)
        if (!is_whole_crdt(*table.table, request, item)) return why;
    if (item.operation && !table.resolver.is_operation(item.value)) return not_an_operation(table);
    op.call = call_of_item(request.call);
    op.ticket = request.ticket;
    op.token = ring::token_of(gate.partitioner, item.key, table.separator);
    op.key.assign(item.key);
    op.began = turn.now.steady;
    op.deadline = request.deadline;
    op.without_values = item.without_values;
    op.shows_removal = request.mirroring.is_follower && request.call == port::Call::multi_get;
    op.strict = request.strict.value_or(table.table->owners_only);
    op.avoids_degraded = request.avoids_degraded;
    op.sync = request.sync == Sync::table_default ? gate.limits.sync : request.sync;
    const Consistency& asked = request.consistency;
    const bool by_table = asked.level == Level::table_default;
    op.write_level = by_table ? table.table->write : asked;
    // Reads use the level that the client chose, or else the table's read level. A put_if reads at its write level.
    op.read_level = by_table && op.call != port::Call::put_if ? table.table->read : op.write_level;
    if (op.writes()) {
        if (auto why = admit_write(gate, turn, table, request, item, op)) return why;
    } else if (item.touch.us != 0 && op.call == port::Call::get) {
        if (auto why = admit_touch(table, item.touch)) return why;
        op.touch = item.touch;
    }
    return {};
}

}  // namespace ashlar::request
