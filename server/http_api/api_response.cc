#include "server/http_api/api_response.h"

#include <algorithm>

#include "host/security/misplaced_tokens.h"
#include "kit/byte_encoding.h"
#include "kit/text.h"
#include "server/http_api/json_text.h"

namespace ashlar::server {
namespace {

/// Appends one JSON object to a string. The object ends when the writer is destroyed.
class ObjectWriter {
public:
    /// With `is_base64`, bytes are written in base64 even if they are UTF-8.
    ObjectWriter(std::string& out, bool is_base64) : out_(out), is_base64_(is_base64) { out_.push_back('{'); }
    ~ObjectWriter() { out_.push_back('}'); }
    ObjectWriter(const ObjectWriter&) = delete;
    ObjectWriter& operator=(const ObjectWriter&) = delete;

    /// Adds an integer or a boolean.
    void add(View name, std::integral auto value) { kit::put_text(begin_member(name), value); }
    void add_text(View name, View text) { append_json_string(begin_member(name), text); }
    void add_bytes(View name, View bytes) {
        if (!is_base64_) return append_bytes_member(separate(), name, bytes);
        kit::append_base64(separate().append("\"").append(name).append("_base64\":\""), bytes);
        out_.push_back('"');
    }
    /// Adds bytes that the client only passes back, unless there are none.
    void add_opaque(View name, View bytes) {
        if (bytes.empty()) return;
        kit::append_base64(begin_member(name).append("\""), bytes);
        out_.push_back('"');
    }
    ObjectWriter add_object(View name) { return ObjectWriter(begin_member(name), is_base64_); }
    /// Adds an array with an object for each element, which `write(object, element)` fills.
    template <class Element, class Write>
    void add_array(View name, std::span<const Element> elements, Write write) {
        begin_member(name).push_back('[');
        for (const Element& element : elements) {
            if (&element != elements.data()) out_.push_back(',');
            ObjectWriter object(out_, is_base64_);
            write(object, element);
        }
        out_.push_back(']');
    }

private:
    std::string& separate() { return std::exchange(is_empty_, false) ? out_ : out_.append(","); }
    std::string& begin_member(View name) { return separate().append("\"").append(name).append("\":"); }

    std::string& out_;
    bool is_base64_;
    bool is_empty_ = true;
};

/// Returns a response whose body is the object that `write(object)` fills.
template <class Write>
HttpResponse json_response(unsigned status, std::size_t expected_bytes, bool is_base64, Write write) {
    constexpr std::size_t usual_bytes = 256;
    HttpResponse out{status, {}, json_content_type};
    out.body.reserve(usual_bytes + expected_bytes);
    {
        ObjectWriter object(out.body, is_base64);
        write(object);
    }
    out.body.push_back('\n');
    return out;
}

struct ErrorKind {
    unsigned status;
    View code;
};

ErrorKind kind_of_code(Code code) {
    switch (code) {
        case Code::invalid_request:
            return {400, "invalid_request"};
        case Code::unsupported:
            return {400, "unsupported"};
        case Code::not_authorized:
            return {403, "not_authorized"};
        case Code::not_found:
            return {404, "not_found"};
        case Code::conflict:
            return {409, "conflict"};
        case Code::overloaded:
            return {429, "overloaded"};
        case Code::no_space:
            return {507, "no_space"};
        case Code::unavailable:
            return {503, "unavailable"};
        case Code::timed_out:
            return {503, "timed_out"};
        case Code::corrupt:
            return {503, "corrupt"};
        case Code::closed:
            return {503, "closed"};
        case Code::io:
            break;
    }
    return {503, "io"};
}

/// Only 410 and 504 stand for a write that may have been applied. With 410, an immediate retry does not help.
ErrorKind kind_of_failure(const port::Failure& failure) {
    const ErrorKind kind = kind_of_code(failure.error.code);
    if (!failure.may_have_landed) return kind;
    return failure.error.code == Code::invalid_request ? ErrorKind{410, "outcome_unknown"} : ErrorKind{504, kind.code};
}

/// Adapts a failure of the node to the HTTP API.
port::Failure reported_failure(port::Failure failure, const ApiAsked& asked) {
    failure.retry_safe = failure.retry_safe || asked.is_idempotent;
    // The node's message recommends a call that only Thrift has.
    if (failure.reason == wire::Reason::touch_unsupported && failure.error.code == Code::unsupported)
        failure.error.detail =
            "this table does not support touch_s: to extend a TTL, write the value again with its context and a new "
            "ttl_s";
    return failure;
}

void write_error(ObjectWriter& out, View code, const port::Failure& failure) {
    const View reason = wire::name_of(failure.reason);
    out.add_text("code", code);
    out.add_text("reason", reason.empty() ? code : reason);
    out.add_text("message", host::redact_tokens(failure.error.detail));
    out.add("retry_safe", failure.retry_safe);
    out.add("may_have_been_applied", failure.may_have_landed);
    if (failure.retry_after.us != 0) out.add("retry_after_ms", (failure.retry_after.us + 999) / 1000);
}

void write_counter(ObjectWriter& out, const port::Reply& reply) {
    out.add("value", reply.increment.value);
    if (reply.expires_in.us != 0) out.add("expires_in_ms", (reply.expires_in.us + 999) / 1000);
}

/// `counter` has the current state of a counter whose increment was refused.
HttpResponse error_response(ErrorKind kind, const port::Failure& failure, const port::Reply* counter = nullptr) {
    HttpResponse out = json_response(kind.status, failure.error.detail.size(), false, [&](ObjectWriter& object) {
        write_error(object, kind.code, failure);
        if (counter != nullptr) write_counter(object, *counter);
    });
    if (kind.status == 415) out.headers = "Accept-Encoding: identity\r\n";
    if (kind.status == 429)
        out.headers = kit::text(
            "Retry-After: ", std::max<std::int64_t>((failure.retry_after.us + 999'999) / 1'000'000, 1), "\r\n");
    return out;
}

HttpResponse refusal_without_effect(ErrorKind kind, View message, const port::Reply* counter = nullptr) {
    port::Failure failure;
    failure.error.detail = message;
    if (kind.status == 413) failure.reason = wire::Reason::request_too_large;
    return error_response(kind, failure, counter);
}

HttpResponse refused_increment(const port::Reply& reply) {
    const wire::IncrementResult& result = reply.increment;
    using Outcome = wire::IncrementResult::Outcome;
    if (result.outcome == Outcome::out_of_bounds)
        return refusal_without_effect({409, "out_of_bounds"}, "the result would be below min or above max", &reply);
    if (result.outcome == Outcome::overflow)
        return refusal_without_effect({409, "overflow"}, "the result would not fit into a signed 64-bit integer",
                                      &reply);
    if (result.outcome == Outcome::missing)
        return refusal_without_effect({409, "missing"}, "the key does not exist, and only_existing is set");
    return refusal_without_effect({409, "not_a_number"}, "the key's value is not a signed 64-bit decimal integer");
}

void write_version(ObjectWriter& out, const port::ReplyVersion& version) {
    out.add_bytes("value", version.value);
    out.add("written_us", version.wall.us);
    if (version.expires.us != 0) out.add("expires_us", version.expires.us);
    if (!version.kind.empty()) out.add_text("kind", version.kind);
}

void write_contents(ObjectWriter& out, const port::ReplyItem& item) {
    out.add("exists", !item.values.empty());
    if (item.achieved.degraded) out.add("degraded", true);
    if (!item.values.empty()) write_version(out, port::newest_of(item.values));
    if (item.values.size() > 1) out.add_array("siblings", item.values, write_version);
    out.add_opaque("context", item.context);
}

void write_entry(ObjectWriter& out, const port::ReplyItem& item) {
    out.add_bytes("key", item.key);
    write_contents(out, item);
}

void write_listed_key(ObjectWriter& out, const port::ReplyItem& item) {
    out.add_bytes("key", item.key);
    out.add("exists", true);
    out.add_opaque("context", item.context);
}

void write_batch(ObjectWriter& out, const port::Reply& reply, const ApiAsked& asked) {
    out.add_array("items", reply.items, [&](ObjectWriter& object, const port::ReplyItem& item) {
        object.add_bytes("key", item.key);
        if (item.failure != nullptr) {
            const port::Failure failure = reported_failure(*item.failure, asked);
            ObjectWriter error = object.add_object("error");
            write_error(error, kind_of_failure(failure).code, failure);
        } else if (reply.call == port::Call::multi_get) {
            write_contents(object, item);
        } else {
            object.add_opaque("context", item.context);
        }
    });
}

void write_write_result(ObjectWriter& out, const port::Reply& reply) {
    out.add_opaque("context", reply.item.context);
    if (reply.written.us != 0) out.add("written_us", reply.written.us);
}

void write_changes(ObjectWriter& out, const port::Reply& reply) {
    const port::Followed& followed = *reply.followed;
    out.add_array("changes", reply.items, write_entry);
    out.add_opaque("position", followed.position);
    out.add("snapshot_begins", followed.snapshot_begins);
    out.add("snapshot_ends", followed.snapshot_ends);
    out.add("caught_up", followed.is_caught_up);
    out.add("lag_us", followed.lag.us);
    out.add("unreachable", followed.unreachable);
    if (followed.snapshot_milli) out.add("snapshot_milli", *followed.snapshot_milli);
}

void write_reply(ObjectWriter& out, const port::Reply& reply, const ApiAsked& asked) {
    switch (reply.call) {
        case port::Call::get:
            out.add_bytes("key", asked.key);
            return write_contents(out, reply.item);
        case port::Call::put:
        case port::Call::put_if:
            return write_write_result(out, reply);
        case port::Call::remove:
            out.add("found", reply.found);
            if (reply.item.achieved.owners == 0) out.add("degraded", true);
            return out.add_opaque("context", reply.item.context);
        case port::Call::increment:
            return write_counter(out, reply);
        case port::Call::settle:
            out.add("applied", reply.stored);
            if (reply.stored) write_write_result(out, reply);
            if (reply.increment.outcome == wire::IncrementResult::Outcome::applied) write_counter(out, reply);
            return;
        case port::Call::multi_get:
        case port::Call::multi_put:
            return write_batch(out, reply, asked);
        case port::Call::scan:
            out.add_array("entries", reply.items, asked.keys_only ? write_listed_key : write_entry);
            if (reply.has_page) out.add_opaque("page", asked.page_scope + Bytes(reply.page));
            return;
        case port::Call::changes:
            return write_changes(out, reply);
        case port::Call::exists:
        case port::Call::wait_for_write:
            return;  // The HTTP API does not make these calls.
    }
}

}  // namespace

ApiAsked api_asked_of(const port::Request& request) {
    return {request.call == port::Call::get ? Bytes(request.item.key) : Bytes(), request.keys_only,
            request.repeated && request.call != port::Call::get};
}

HttpResponse api_reply(const port::Reply& reply, const ApiAsked& asked, std::size_t expected_bytes) {
    if (reply.call == port::Call::put_if && !reply.stored)
        return refusal_without_effect(kind_of_code(Code::conflict), "the key already exists, and if_absent is set");
    if (reply.call == port::Call::increment && reply.increment.outcome != wire::IncrementResult::Outcome::applied)
        return refused_increment(reply);
    return json_response(200, expected_bytes, asked.wants_base64,
                         [&](ObjectWriter& object) { write_reply(object, reply, asked); });
}

HttpResponse api_failure(const port::Failure& failure, const ApiAsked& asked) {
    const port::Failure reported = reported_failure(failure, asked);
    return error_response(kind_of_failure(reported), reported);
}

HttpResponse api_rejection(unsigned status, View message) {
    const View code = status == 401                    ? "unauthenticated"
                      : status == 404                  ? "unknown_path"
                      : status == 408                  ? "too_slow"
                      : status == 413 || status == 431 ? "too_large"
                      : status == 429                  ? "overloaded"
                                                       : "invalid_request";
    return refusal_without_effect({status, code}, message);
}

HttpResponse api_unauthenticated(View message, bool has_token) {
    HttpResponse out = api_rejection(401, message);
    out.headers =
        kit::text("WWW-Authenticate: Bearer realm=\"ashlar\"", has_token ? ", error=\"invalid_token\"" : "", "\r\n");
    return out;
}

}  // namespace ashlar::server
