#include "Ashlar.h"
#include "host/thrift/client_codec.h"
#include "host/thrift/struct_codec.h"

namespace ashlar::host {
namespace {

constexpr View client_names[] = {"",          "hello", "get",    "put",    "remove",    "exists",         "multi_get",
                                 "multi_put", "scan",  "put_if", "settle", "increment", "wait_for_write", "changes",
                                 "replace",   "ring"};

void copy_options(const thrift::RequestOptions& given, RequestOptions& options) {
    if (given.__isset.consistency) {
        options.level = given.consistency.level;
        if (given.consistency.__isset.replicas) options.replicas = given.consistency.replicas;
        options.strict = given.consistency.__isset.strict && given.consistency.strict;
        if (given.consistency.__isset.owners_only) options.owners_only = given.consistency.owners_only;
    }
    if (given.__isset.timeout_ms) options.timeout_ms = given.timeout_ms;
    if (given.__isset.sync) options.sync = given.sync;
    if (given.__isset.request_id) options.request_id = given.request_id;
    if (given.__isset.traceparent) options.traceparent = given.traceparent;
    options.repeated = given.__isset.repeated && given.repeated;
    options.merged_value = given.merged_value;
    options.copied_until_us = given.copied_until_us;
    options.mirroring = {WallTime{given.mirror_until_us}, static_cast<std::uint32_t>(given.mirror_term),
                         given.__isset.mirror_term, given.follower, given.mirror_protects};
}

/// Copies the fields that put and the items of multi_put have in common.
template <class From>
void copy_put_fields(const From& from, port::Item& item) {
    item.key = from.key;
    item.value = from.value;
    item.lacks_value = !from.__isset.value;
    item.has_context = from.__isset.context;
    if (item.has_context) item.context = from.context;
    item.overwrite = from.__isset.overwrite && from.overwrite;
    if (from.__isset.expires_us) item.expires = WallTime{from.expires_us};
    if (from.__isset.written_us) item.written = WallTime{from.written_us};
}

template <class From>
void copy_ttl(const From& from, RequestOptions& options) {
    if (from.__isset.ttl_s) options.ttl_s = from.ttl_s;
    if (from.__isset.ttl_ms) options.ttl_ms = from.ttl_ms;
}

void fill(const thrift::GetRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
    out.node_request.item.without_values = from.__isset.without_values && from.without_values;
    if (from.__isset.touch_s) out.options.touch_s = from.touch_s;
    if (from.__isset.touch_ms) out.options.touch_ms = from.touch_ms;
    out.options.knows_value = from.__isset.knows_value;
}
void fill(const thrift::ExistsRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
}

void fill(const thrift::PutRequest& from, ParsedRequest& out) {
    copy_put_fields(from, out.node_request.item);
    out.node_request.item.operation = from.__isset.operation && from.operation;
    copy_ttl(from, out.options);
}

void fill(const thrift::RemoveRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
    out.node_request.item.has_context = from.__isset.context;
    if (from.__isset.context) out.node_request.item.context = from.context;
}

void fill(const thrift::PutIfRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
    out.node_request.item.value = from.value;
    out.node_request.item.lacks_value = !from.__isset.value;
    out.node_request.item.context = from.expected;
    out.node_request.item.has_context = true;
    out.node_request.only_serial = from.__isset.only_serial && from.only_serial;
    copy_ttl(from, out.options);
    if (from.__isset.expires_us) out.node_request.item.expires = WallTime{from.expires_us};
}

void fill(const thrift::SettleRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
    out.node_request.only_serial = true;
    out.options.request_id = from.request_id;
    out.options.repeated = true;
}

void fill(const thrift::IncrementRequest& from, ParsedRequest& out) {
    out.node_request.item.key = from.key;
    wire::Increment& increment = out.node_request.increment;
    increment.amount = from.amount;
    if (from.__isset.min) increment.min = from.min;
    if (from.__isset.max) increment.max = from.max;
    increment.only_existing = from.__isset.only_existing && from.only_existing;
    increment.adds_ttl = from.adds_ttl;
    copy_ttl(from, out.options);
    if (!from.__isset.amount) out.verdict = fail(Code::invalid_request, "the field `amount` is not set");
}

void fill(const thrift::MultiGetRequest& from, ParsedRequest& out) {
    for (const std::string& key : from.keys) {
        port::Item item;
        item.key = key;
        out.items.push_back(item);
    }
    out.node_request.items = out.items;
}

void fill(const thrift::MultiPutRequest& from, ParsedRequest& out) {
    for (const thrift::PutItem& one : from.items) {
        port::Item item;
        copy_put_fields(one, item);
        // An invalid TTL fails this item only, not the whole batch.
        const bool is_in_ms = one.__isset.ttl_ms && (one.ttl_ms != 0 || !one.__isset.ttl_s);
        if (is_in_ms ? !apply_ttl_ms(one.ttl_ms, item) : one.__isset.ttl_s && !apply_ttl(one.ttl_s, item)) {
            item.has_ttl = true;
            item.ttl = Duration{-1};
        }
        out.items.push_back(item);
    }
    out.node_request.items = out.items;
}

void fill(const thrift::ScanRequest& from, ParsedRequest& out) {
    port::Request& node_request = out.node_request;
    node_request.has_page = from.__isset.page;
    if (node_request.has_page) node_request.page = from.page;
    if (from.__isset.prefix) node_request.prefix = from.prefix;
    if (from.__isset.from_key) node_request.from_key = from.from_key;
    if (from.__isset.to_key) node_request.to_key = from.to_key;
    node_request.reverse = from.__isset.reverse && from.reverse;
    node_request.keys_only = from.__isset.keys_only && from.keys_only;
    if (from.purpose == "export") node_request.purpose = port::ScanPurpose::exports;
    if (from.purpose == "remove") node_request.purpose = port::ScanPurpose::removes;
    if (from.limit < 0) out.verdict = fail(Code::invalid_request, "limit must not be negative");
    node_request.limit = static_cast<std::uint32_t>(from.limit);
}

template <class WaitingRequest>
port::Following& copy_wait_time(const WaitingRequest& from, ParsedRequest& out) {
    out.following.wait = milliseconds(from.wait_ms);
    out.node_request.following = &out.following;
    return out.following;
}

void fill(const thrift::WaitRequest& from, ParsedRequest& out) {
    port::Following& following = copy_wait_time(from, out);
    out.node_request.item.key = from.key;
    following.is_group = from.__isset.group && from.group;
    if (from.__isset.mark) following.position = from.mark;
}

void fill(const thrift::ChangesRequest& from, ParsedRequest& out) {
    port::Following& following = copy_wait_time(from, out);
    if (from.__isset.position) following.position = from.position;
    if (from.share != 0 || from.shares != 0) {
        following.share = from.share;
        following.shares = from.shares;
    }
    following.is_from_now = from.__isset.from_now && from.from_now;
    if (from.limit < 0) out.verdict = fail(Code::invalid_request, "limit must not be negative");
    out.node_request.limit = static_cast<std::uint32_t>(from.limit);
}

template <class Args>
ReadOutcome parse(port::Call call, WireFormat format, View payload, ParsedRequest& out) {
    auto args = std::make_shared<Args>();
    // The generated code treats a field with a default value as set, whether or not the client has sent it.
    if constexpr (requires { args->request.knows_value; }) args->request.__isset.knows_value = false;
    ReadOutcome outcome = read_args(format, payload, *args);
    out.node_request.call = call;
    if (outcome != ReadOutcome::fine) return outcome;
    out.node_request.table = args->request.table;
    if constexpr (requires { args->request.options; })
        if (args->request.__isset.options) copy_options(args->request.options, out.options);
    fill(args->request, out);
    out.holder = std::move(args);
    return outcome;
}

}  // namespace

ClientMethod client_method(View name) {
    for (std::size_t i = 1; i < std::size(client_names); ++i)
        if (client_names[i] == name) return static_cast<ClientMethod>(i);
    return ClientMethod::unknown;
}

View method_name(ClientMethod method) {
    return client_names[static_cast<std::size_t>(method)];
}

ReadOutcome parse_request(ClientMethod method, WireFormat format, View payload, ParsedRequest& out) {
    using port::Call;
    switch (method) {
        case ClientMethod::get:
            return parse<thrift::Ashlar_get_args>(Call::get, format, payload, out);
        case ClientMethod::put:
            return parse<thrift::Ashlar_put_args>(Call::put, format, payload, out);
        case ClientMethod::replace: {
            const ReadOutcome outcome = parse<thrift::Ashlar_put_args>(Call::put, format, payload, out);
            apply_replace(out.node_request.item);
            return outcome;
        }
        case ClientMethod::remove:
            return parse<thrift::Ashlar_remove_args>(Call::remove, format, payload, out);
        case ClientMethod::exists:
            return parse<thrift::Ashlar_exists_args>(Call::exists, format, payload, out);
        case ClientMethod::multi_get:
            return parse<thrift::Ashlar_multi_get_args>(Call::multi_get, format, payload, out);
        case ClientMethod::multi_put:
            return parse<thrift::Ashlar_multi_put_args>(Call::multi_put, format, payload, out);
        case ClientMethod::scan:
            return parse<thrift::Ashlar_scan_args>(Call::scan, format, payload, out);
        case ClientMethod::put_if:
            return parse<thrift::Ashlar_put_if_args>(Call::put_if, format, payload, out);
        case ClientMethod::settle:
            return parse<thrift::Ashlar_settle_args>(Call::settle, format, payload, out);
        case ClientMethod::increment:
            return parse<thrift::Ashlar_increment_args>(Call::increment, format, payload, out);
        case ClientMethod::wait_for_write:
            return parse<thrift::Ashlar_wait_for_write_args>(Call::wait_for_write, format, payload, out);
        case ClientMethod::changes:
            return parse<thrift::Ashlar_changes_args>(Call::changes, format, payload, out);
        case ClientMethod::unknown:
        case ClientMethod::hello:
        case ClientMethod::ring:
            break;
    }
    return ReadOutcome::malformed;
}

ReadOutcome parse_hello(WireFormat format, View payload, ParsedHello& out) {
    thrift::Ashlar_hello_args args;
    ReadOutcome outcome = read_args(format, payload, args);
    if (args.request.__isset.client) out.client = args.request.client;
    if (args.request.__isset.api_version) out.api_version = args.request.api_version;
    out.omits_newest_value = args.request.omit_newest_value;
    return outcome;
}

ReadOutcome parse_ring(WireFormat format, View payload, KnownRing& known) {
    thrift::Ashlar_ring_args args;
    ReadOutcome outcome = read_args(format, payload, args);
    if (args.request.__isset.epoch) known.epoch = args.request.epoch;
    if (args.request.__isset.addresses) known.addresses = args.request.addresses;
    return outcome;
}

}  // namespace ashlar::host
