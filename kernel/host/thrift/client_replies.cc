#include "Ashlar.h"
#include "ashlar_constants.h"
#include "host/thrift/client_codec.h"
#include "host/thrift/error_code.h"
#include "host/thrift/struct_codec.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::host {
namespace {

std::int32_t small(std::uint32_t number) {
    return static_cast<std::int32_t>(number);
}

thrift::Achieved achieved_of(const port::Achieved& from) {
    thrift::Achieved out;
    out.answered = small(from.answered);
    out.owners = small(from.owners);
    out.synced = small(from.synced);
    out.hints = small(from.hints);
    out.needed = small(from.needed);
    out.replicas = small(from.replicas);
    out.epoch = static_cast<std::int64_t>(from.epoch.value);
    out.merged = from.merged;
    if (from.timing == nullptr) return out;
    out.__set_server_us(from.timing->took.us);
    if (from.timing->cause == wire::WaitCause::none) return out;
    out.__set_wait_cause(std::string(wire::name_of(from.timing->cause)));
    out.__set_wait_node(std::string(from.timing->node));
    out.__set_wait_us(from.timing->waited.us);
    return out;
}

std::vector<thrift::VersionValue> values_of(std::span<const port::ReplyVersion> from) {
    std::vector<thrift::VersionValue> out(from.size());
    for (std::size_t i = 0; i < from.size(); ++i) {
        out[i].value = from[i].value;
        out[i].written_us = from[i].wall.us;
        if (from[i].expires.us != 0) out[i].__set_expires_us(from[i].expires.us);
        char dot[dot_text_max];
        out[i].dot.assign(dot, write_dot(from[i].dot, dot));
        if (!from[i].kind.empty()) out[i].__set_kind(std::string(from[i].kind));
    }
    return out;
}

/// A hash of the addresses, the same on every node.
std::int64_t mark_of(const std::vector<std::string>& addresses) {
    std::uint64_t mark = 0;
    for (const std::string& address : addresses) mark = kit::hash64(address, mark);
    return static_cast<std::int64_t>(mark);
}

std::int32_t milliseconds_of(Duration duration) {
    return static_cast<std::int32_t>(duration.us / 1000);
}

/// The fields that items of multi_get and multi_put have in common.
template <class Item>
void fill_item(const port::ReplyItem& from, Item& out) {
    out.status =
        from.failure == nullptr ? thrift::g_ashlar_constants.STATUS_OK : thrift::g_ashlar_constants.STATUS_FAILED;
    out.key = from.key;
    out.context = from.context;
    out.achieved = achieved_of(from.achieved);
    if (from.failure == nullptr) return;
    out.__set_error_code(error_code_of(from.failure->error.code));
    out.__set_detail(from.failure->error.detail);
    if (const View reason = reason_of(*from.failure); !reason.empty()) out.__set_reason(std::string(reason));
    out.__set_retry_safe(from.failure->retry_safe);
    if (from.failure->retry_after.us != 0) out.__set_retry_after_ms(milliseconds_of(from.failure->retry_after));
}

/// The time is rounded up, so that a client that waits for so long finds the key expired.
template <class Response>
void fill_expiry(const port::Reply& reply, Response& out) {
    if (reply.expires_in.us != 0) out.__set_expires_in_ms((reply.expires_in.us + 999) / 1000);
}

void fill(const port::Reply& reply, thrift::GetResponse& out) {
    out.values = values_of(reply.item.values);
    out.context = reply.item.context;
    out.achieved = achieved_of(reply.item.achieved);
    if (reply.latest_wins) out.__set_latest_wins(true);
    if (reply.is_serial) out.__set_serial(true);
    out.__set_degraded(reply.item.achieved.degraded);
}
void fill(const port::Reply& reply, thrift::PutResponse& out) {
    out.context = reply.item.context;
    out.achieved = achieved_of(reply.item.achieved);
    if (reply.sum) out.__set_sum(*reply.sum);
}
void fill(const port::Reply& reply, thrift::RemoveResponse& out) {
    out.context = reply.item.context;
    out.achieved = achieved_of(reply.item.achieved);
    out.found = reply.found;
}
void fill(const port::Reply& reply, thrift::ExistsResponse& out) {
    out.found = reply.found;
    out.siblings = static_cast<std::int32_t>(reply.item.values.size());
    out.achieved = achieved_of(reply.item.achieved);
    out.__set_degraded(reply.item.achieved.degraded);
}
template <class Response>
requires std::same_as<Response, thrift::PutIfResponse> || std::same_as<Response, thrift::SettleResponse>
void fill(const port::Reply& reply, Response& out) {
    out.stored = reply.stored;
    out.context = reply.item.context;
    out.achieved = achieved_of(reply.item.achieved);
    if (reply.written.us != 0) out.__set_written_us(reply.written.us);
    if constexpr (std::same_as<Response, thrift::SettleResponse>) {
        if (reply.increment.outcome != wire::IncrementResult::Outcome::applied) return;
        out.__set_value(reply.increment.value);
        fill_expiry(reply, out);
    }
}
void fill(const port::Reply& reply, thrift::IncrementResponse& out) {
    out.outcome = static_cast<std::int32_t>(reply.increment.outcome);
    out.value = reply.increment.value;
    fill_expiry(reply, out);
    out.achieved = achieved_of(reply.item.achieved);
}
void fill(const port::Reply& reply, thrift::MultiGetResponse& out) {
    out.items.resize(reply.items.size());
    for (std::size_t i = 0; i < reply.items.size(); ++i) {
        fill_item(reply.items[i], out.items[i]);
        out.items[i].values = values_of(reply.items[i].values);
        out.items[i].__set_degraded(reply.items[i].achieved.degraded);
        if (reply.items[i].removed.us != 0) out.items[i].__set_removed_us(reply.items[i].removed.us);
    }
    if (reply.mirror == nullptr) return;
    out.__isset.mirror = true;
    out.mirror.table_id = small(reply.mirror->table.value);
    out.mirror.clock_us = reply.mirror->clock.us;
    out.mirror.is_target = reply.mirror->is_target;
    out.mirror.is_promoted = reply.mirror->is_promoted;
    out.mirror.term = small(reply.mirror->term);
    out.mirror.lost_nodes = small(reply.mirror->lost_nodes);
    out.mirror.recoveries = small(reply.mirror->recoveries);
    out.mirror.__set_has_lost_no_nodes(reply.mirror->has_lost_no_nodes);
}
void fill(const port::Reply& reply, thrift::MultiPutResponse& out) {
    out.items.resize(reply.items.size());
    for (std::size_t i = 0; i < reply.items.size(); ++i) {
        fill_item(reply.items[i], out.items[i]);
        if (const port::Failure* failure = reply.items[i].failure)
            out.items[i].__set_may_have_landed(failure->may_have_landed);
    }
}
std::vector<thrift::ScanEntry> entries_of(std::span<const port::ReplyItem> items) {
    std::vector<thrift::ScanEntry> out(items.size());
    for (std::size_t i = 0; i < items.size(); ++i) {
        out[i].key = items[i].key;
        out[i].values = values_of(items[i].values);
        out[i].context = items[i].context;
    }
    return out;
}
void fill(const port::Reply& reply, thrift::ScanResponse& out) {
    out.entries = entries_of(reply.items);
    if (reply.has_page) out.__set_page(Bytes(reply.page));
    out.achieved = achieved_of(reply.item.achieved);
}
void fill(const port::Reply& reply, thrift::WaitResponse& out) {
    out.mark = reply.followed->position;
    out.changed = reply.followed->has_changed;
}
void fill(const port::Reply& reply, thrift::ChangesResponse& out) {
    const port::Followed& followed = *reply.followed;
    out.changes = entries_of(reply.items);
    out.position = followed.position;
    out.snapshot_begins = followed.snapshot_begins;
    out.snapshot_ends = followed.snapshot_ends;
    out.caught_up = followed.is_caught_up;
    out.lag_us = followed.lag.us;
    out.unreachable = static_cast<std::int32_t>(followed.unreachable);
    if (followed.snapshot_milli) out.__set_snapshot_milli(static_cast<std::int32_t>(*followed.snapshot_milli));
}

template <class Outcome>
void encode(const ReplyTo& to, const port::Reply& reply, Bytes& out) {
    Outcome outcome;
    outcome.__isset.success = true;
    outcome.success.status = thrift::g_ashlar_constants.STATUS_OK;
    fill(reply, outcome.success);
    if constexpr (std::same_as<Outcome, thrift::Ashlar_get_result>)
        if (to.with_newest_value && !reply.item.values.empty())
            outcome.success.__set_value(Bytes(port::newest_of(reply.item.values).value));
    write_message(to, message_reply, outcome, out);
}

}  // namespace

void encode_reply(const ReplyTo& to, const port::Reply& reply, Bytes& out) {
    switch (reply.call) {
        case port::Call::get:
            return encode<thrift::Ashlar_get_result>(to, reply, out);
        case port::Call::put:
            return encode<thrift::Ashlar_put_result>(to, reply, out);
        case port::Call::remove:
            return encode<thrift::Ashlar_remove_result>(to, reply, out);
        case port::Call::exists:
            return encode<thrift::Ashlar_exists_result>(to, reply, out);
        case port::Call::multi_get:
            return encode<thrift::Ashlar_multi_get_result>(to, reply, out);
        case port::Call::multi_put:
            return encode<thrift::Ashlar_multi_put_result>(to, reply, out);
        case port::Call::scan:
            return encode<thrift::Ashlar_scan_result>(to, reply, out);
        case port::Call::put_if:
            return encode<thrift::Ashlar_put_if_result>(to, reply, out);
        case port::Call::settle:
            return encode<thrift::Ashlar_settle_result>(to, reply, out);
        case port::Call::increment:
            return encode<thrift::Ashlar_increment_result>(to, reply, out);
        case port::Call::wait_for_write:
            return encode<thrift::Ashlar_wait_for_write_result>(to, reply, out);
        case port::Call::changes:
            return encode<thrift::Ashlar_changes_result>(to, reply, out);
    }
}

void encode_refusal(const ReplyTo& to, const port::Failure& failure, Bytes& out) {
    // On failure the result struct of every method looks the same: one exception, as field 1.
    thrift::Ashlar_get_result outcome;
    outcome.__isset.failure = true;
    outcome.failure.error_code = error_code_of(failure.error.code);
    outcome.failure.detail = failure.error.detail;
    if (const View reason = reason_of(failure); !reason.empty()) outcome.failure.__set_reason(std::string(reason));
    outcome.failure.retry_safe = failure.retry_safe;
    if (failure.retry_after.us != 0) outcome.failure.__set_retry_after_ms(milliseconds_of(failure.retry_after));
    outcome.failure.__set_achieved(achieved_of(failure.achieved));
    outcome.failure.__set_may_have_landed(failure.may_have_landed);
    write_message(to, message_reply, outcome, out);
}

void encode_hello(const ReplyTo& to, const HelloFacts& facts, Bytes& out) {
    thrift::Ashlar_hello_result outcome;
    outcome.__isset.success = true;
    thrift::HelloResponse& hello = outcome.success;
    hello.status = thrift::g_ashlar_constants.STATUS_OK;
    hello.api_version = thrift::g_ashlar_constants.API_VERSION;
    hello.server_version = facts.server_version;
    hello.cluster = facts.cluster;
    if (facts.origin != 0) hello.__set_cluster_id(kit::hex16(facts.origin));
    hello.node = facts.node;
    hello.epoch = static_cast<std::int64_t>(facts.epoch.value);
    hello.entry_bytes_max = small(facts.entry_bytes_max);
    hello.__set_merged_bytes_max(small(facts.merged_bytes_max));
    hello.batch_max = small(facts.batch_max);
    hello.page_max = small(facts.page_max);
    hello.partitioner = facts.partitioner;
    hello.__set_frame_bytes_max(small(facts.frame_bytes_max));
    hello.__set_user(facts.user.name);
    hello.__isset.rights = true;
    for (const auto& [table, rights] : facts.user.rights) {
        hello.rights.emplace_back().table = table;
        hello.rights.back().rights = rights;
    }
    hello.__set_named_only(facts.user.named_only);
    hello.__set_tables_named_only(facts.user.tables_named_only);
    write_message(to, message_reply, outcome, out);
}

void encode_ring(const ReplyTo& to, const Ring& ring, const std::vector<std::string>& addresses,
                 const HelloFacts& facts, std::span<const RoutedTable> tables, const KnownRing& known, Bytes& out) {
    thrift::Ashlar_ring_result outcome;
    outcome.__isset.success = true;
    thrift::RingResponse& answer = outcome.success;
    answer.status = thrift::g_ashlar_constants.STATUS_OK;
    answer.epoch = static_cast<std::int64_t>(ring.epoch.value);
    answer.partitioner = facts.partitioner;
    if (!facts.token_function.empty()) answer.__set_token_function(std::string(facts.token_function));
    answer.addresses = mark_of(addresses);
    const bool whole = known.epoch != answer.epoch || known.addresses.value_or(answer.addresses) != answer.addresses;
    for (std::size_t i = 0; whole && i < ring.members.size(); ++i) {
        const Member& member = ring.members[i];
        thrift::RingMember& described = answer.members.emplace_back();
        described.node = kit::hex16(member.node.value);
        if (i < addresses.size()) described.address = addresses[i];
        described.datacentre = member.datacentre;
        described.rack = member.rack;
        described.capacity = small(member.capacity);
    }
    for (std::size_t i = 0; whole && i < ring.claims.size(); ++i) {
        const Member* owner = ring.member(ring.claims[i].owner);
        thrift::RingClaim& claim = answer.claims.emplace_back();
        claim.first = kit::hex16(ring.claims[i].first);
        claim.owner = owner == nullptr ? -1 : static_cast<std::int32_t>(owner - ring.members.data());
    }
    answer.__isset.tables = true;
    for (const auto& [table, is_serial] : tables) {
        const ring::Separator separator = ring::separator_of(table->group_by);
        thrift::RingTable& described = answer.tables.emplace_back();
        described.name = table->name;
        if (separator) described.__set_group_by(std::string(1, *separator));
        if (is_serial) described.__set_serial(true);
    }
    write_message(to, message_reply, outcome, out);
}

void encode_unknown_method(WireFormat format, std::int32_t number, View method, Bytes& out) {
    using apache::thrift::TApplicationException;
    TApplicationException failure(TApplicationException::UNKNOWN_METHOD, kit::text("unknown method '", method, "'"));
    write_message(ReplyTo{format, number, method}, message_exception, failure, out);
}

}  // namespace ashlar::host
