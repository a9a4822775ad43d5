#include "host/thrift/hot_codec.h"

#include "host/thrift/error_code.h"
#include "host/thrift/hot_reader.h"
#include "host/thrift/hot_writer.h"

namespace ashlar::host {
namespace {

using enum WireType;

// The depth of structs, counted like the generated code: arguments 1, request 2, options 3, consistency 4.

void read_consistency(HotReader& in, RequestOptions& options) {
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (f.is(1, i32))
            options.level = in.i32();
        else if (f.is(2, i32))
            options.replicas = in.i32();
        else if (f.is(3, boolean))
            options.strict = in.boolean();
        else if (f.is(4, boolean))
            options.owners_only = in.boolean();
        else
            in.skip(f.type, 4);
    }
}

[[gnu::noinline]] void read_rare_option(HotReader& in, const HotReader::Field& f, RequestOptions& options) {
    port::Mirroring& mirroring = options.mirroring;
    if (f.is(7, boolean)) {
        mirroring.is_follower = in.boolean();
    } else if (f.is(8, i32)) {
        mirroring.term = static_cast<std::uint32_t>(in.i32());
        mirroring.is_mirror = true;
    } else if (f.is(9, i64)) {
        mirroring.until.us = in.i64();
    } else if (f.is(10, boolean)) {
        mirroring.protects = in.boolean();
    } else if (f.is(11, i64)) {
        options.copied_until_us = in.i64();
    } else if (f.is(12, boolean)) {
        options.merged_value = in.boolean();
    } else {
        in.skip(f.type, 3);
    }
}

void read_options(HotReader& in, RequestOptions& options) {
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (f.is(1, structure))
            read_consistency(in, options);
        else if (f.is(2, i32))
            options.timeout_ms = in.i32();
        else if (f.is(3, i32))
            options.sync = in.i32();
        else if (f.is(4, string))
            options.request_id = in.bytes();
        else if (f.is(5, string))
            options.traceparent = in.bytes();
        else if (f.is(6, boolean))
            options.repeated = in.boolean();
        else
            read_rare_option(in, f, options);
    }
}

/// Reads a field that all four requests have: table, key, or the options with the given id. False: it is another field.
bool read_common(HotReader& in, const HotReader::Field& f, std::int16_t options_id, port::Request& node_request,
                 RequestOptions& options) {
    if (f.is(1, string))
        node_request.table = in.bytes();
    else if (f.is(2, string))
        node_request.item.key = in.bytes();
    else if (f.is(options_id, structure))
        read_options(in, options);
    else
        return false;
    return true;
}

void read_context(HotReader& in, port::Item& item) {
    item.context = in.bytes();
    item.has_context = true;
}

void read_value(HotReader& in, port::Item& item) {
    item.value = in.bytes();
    item.lacks_value = false;
}

void read_get(HotReader& in, port::Request& node_request, RequestOptions& options) {
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (read_common(in, f, 3, node_request, options)) continue;
        if (f.is(4, boolean))
            node_request.item.without_values = in.boolean();
        else if (f.is(5, i64) && node_request.call == port::Call::get)
            options.touch_s = in.i64();
        else if (f.is(6, i64) && node_request.call == port::Call::get)
            options.touch_ms = in.i64();
        else {
            options.knows_value |= f.is(7, string);
            in.skip(f.type, 2);
        }
    }
}

void read_put(HotReader& in, port::Request& node_request, RequestOptions& options) {
    node_request.item.lacks_value = true;
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (read_common(in, f, 7, node_request, options)) continue;
        if (f.is(3, string))
            read_value(in, node_request.item);
        else if (f.is(4, string))
            read_context(in, node_request.item);
        else if (f.is(5, boolean))
            node_request.item.overwrite = in.boolean();
        else if (f.is(6, i64))
            options.ttl_s = in.i64();
        else if (f.is(8, boolean))
            node_request.item.operation = in.boolean();
        else if (f.is(9, i64))
            node_request.item.expires = WallTime{in.i64()};
        else if (f.is(10, i64))
            node_request.item.written = WallTime{in.i64()};
        else if (f.is(11, i64))
            options.ttl_ms = in.i64();
        else
            in.skip(f.type, 2);
    }
}

void read_remove(HotReader& in, port::Request& node_request, RequestOptions& options) {
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (read_common(in, f, 4, node_request, options)) continue;
        if (f.is(3, string))
            read_context(in, node_request.item);
        else
            in.skip(f.type, 2);
    }
}

void write_timing(HotWriter& out, const port::Timing& timing) {
    out.i64_field(9, timing.took.us);
    if (timing.cause == wire::WaitCause::none) return;
    out.bytes_field(10, wire::name_of(timing.cause));
    out.bytes_field(11, timing.node);
    out.i64_field(12, timing.waited.us);
}

void write_achieved(HotWriter& out, std::int16_t id, const port::Achieved& achieved) {
    out.field(structure, id);
    out.i32_field(1, static_cast<std::int32_t>(achieved.answered));
    out.i32_field(2, static_cast<std::int32_t>(achieved.owners));
    out.i32_field(3, static_cast<std::int32_t>(achieved.synced));
    out.i32_field(4, static_cast<std::int32_t>(achieved.hints));
    out.i32_field(5, static_cast<std::int32_t>(achieved.needed));
    out.i32_field(6, static_cast<std::int32_t>(achieved.replicas));
    out.i64_field(7, static_cast<std::int64_t>(achieved.epoch.value));
    out.boolean_field(8, achieved.merged);
    if (achieved.timing != nullptr) write_timing(out, *achieved.timing);
    out.stop();
}

void write_values(HotWriter& out, std::span<const port::ReplyVersion> values) {
    out.field(list, 2);
    out.list(structure, values.size());
    for (const port::ReplyVersion& version : values) {
        out.bytes_field(1, version.value);
        out.i64_field(2, version.wall.us);
        if (version.expires.us != 0) out.i64_field(3, version.expires.us);
        char dot[dot_text_max];
        out.bytes_field(4, View(dot, write_dot(version.dot, dot)));
        if (!version.kind.empty()) out.bytes_field(5, version.kind);
        out.stop();
    }
}

void write_entries(HotWriter& out, std::span<const port::ReplyItem> entries) {
    out.field(list, 2);
    out.list(structure, entries.size());
    for (const port::ReplyItem& entry : entries) {
        out.bytes_field(1, entry.key);
        write_values(out, entry.values);
        out.bytes_field(3, entry.context);
        out.stop();
    }
}

void write_answer(HotWriter& out, const ReplyTo& to, const port::Reply& reply) {
    out.i32_field(1, 1);  // STATUS_OK
    switch (reply.call) {
        case port::Call::get:
            write_values(out, reply.item.values);
            out.bytes_field(3, reply.item.context);
            write_achieved(out, 4, reply.item.achieved);
            if (reply.latest_wins) out.boolean_field(5, true);
            if (reply.is_serial) out.boolean_field(6, true);
            if (to.with_newest_value && !reply.item.values.empty())
                out.bytes_field(7, port::newest_of(reply.item.values).value);
            out.boolean_field(8, reply.item.achieved.degraded);
            break;
        case port::Call::exists:
            out.boolean_field(2, reply.found);
            out.i32_field(3, static_cast<std::int32_t>(reply.item.values.size()));
            write_achieved(out, 4, reply.item.achieved);
            out.boolean_field(5, reply.item.achieved.degraded);
            break;
        case port::Call::scan:
            write_entries(out, reply.items);
            if (reply.has_page) out.bytes_field(3, reply.page);
            write_achieved(out, 4, reply.item.achieved);
            break;
        default:  // put and remove
            out.bytes_field(2, reply.item.context);
            write_achieved(out, 3, reply.item.achieved);
            if (reply.call == port::Call::remove)
                out.boolean_field(4, reply.found);
            else if (reply.sum)
                out.i64_field(4, *reply.sum);
    }
    out.stop();
}

}  // namespace

bool is_hot(port::Call call) {
    return call == port::Call::get || call == port::Call::put || call == port::Call::remove ||
           call == port::Call::exists;
}

bool decode_hot(port::Call call, View body, port::Request& node_request, RequestOptions& options) {
    node_request.call = call;
    HotReader in(body);
    for (auto f = in.field(); f.type != stop; f = in.field()) {
        if (!f.is(1, structure))
            in.skip(f.type, 1);
        else if (call == port::Call::put)
            read_put(in, node_request, options);
        else if (call == port::Call::remove)
            read_remove(in, node_request, options);
        else
            read_get(in, node_request, options);
    }
    return in.done();
}

void encode_hot(const ReplyTo& to, const port::Reply& reply, Bytes& out) {
    HotWriter writer(out);
    writer.begin(to, message_reply);
    writer.field(structure, 0);
    write_answer(writer, to, reply);
    writer.stop();
    writer.end();
}

void encode_hot_refusal(const ReplyTo& to, const port::Failure& failure, Bytes& out) {
    HotWriter writer(out);
    writer.begin(to, message_reply);
    writer.field(structure, 1);
    writer.i32_field(1, error_code_of(failure.error.code));
    writer.bytes_field(2, failure.error.detail);
    writer.boolean_field(3, failure.retry_safe);
    if (failure.retry_after.us != 0) writer.i32_field(4, static_cast<std::int32_t>(failure.retry_after.us / 1000));
    write_achieved(writer, 5, failure.achieved);
    writer.boolean_field(6, failure.may_have_landed);
    if (const View reason = reason_of(failure); !reason.empty()) writer.bytes_field(7, reason);
    writer.stop();
    writer.stop();
    writer.end();
}

}  // namespace ashlar::host
