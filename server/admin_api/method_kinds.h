// The two kinds of admin methods. Their requests and responses are Thrift's generated structs, whose types are
// deduced from the method of the generated interface:
//
//   constexpr AnsweredHere config{"config", &Api::config, kit::right::status, "see the configuration", &fill_config};
//   constexpr AskedOfNode repair{"repair", &Api::repair, &repair_call, &tell_job};
//
// A call for the node declares the permission that it needs in its method need().
#pragma once

#include <type_traits>

#include "AshlarAdmin.h"
#include "ashlar_constants.h"
#include "host/thrift/struct_codec.h"
#include "kit/invariant.h"
#include "kit/text.h"
#include "server/admin_api/admin_method.h"
#include "server/admin_api/decode_settings.h"

namespace ashlar::server {

using Api = thrift::AshlarAdminIf;

inline Error out_of_range(View what, std::int64_t given, View allowed) {
    return fail(Code::invalid_request, kit::text(what, " is ", given, "; ", allowed));
}

/// Decodes the argument list `(1: Request request)`, which all admin methods have.
template <class Request>
struct Arguments {
    Request request;
    void read(apache::thrift::protocol::TProtocol* in) {
        namespace protocol = apache::thrift::protocol;
        const protocol::TInputRecursionTracker depth(*in);
        std::string field;
        protocol::TType type{};
        std::int16_t number = 0;
        in->readStructBegin(field);
        while (in->readFieldBegin(field, type, number), type != protocol::T_STOP) {
            number == 1 && type == protocol::T_STRUCT ? request.read(in) : in->skip(type);
            in->readFieldEnd();
        }
        in->readStructEnd();
    }
};

/// Encodes the result struct of a successful call.
template <class Response>
struct Success {
    Response response;
    Success() { response.status = thrift::g_ashlar_constants.STATUS_OK; }
    void write(apache::thrift::protocol::TProtocol* out) const {
        out->writeStructBegin("result");
        out->writeFieldBegin("success", apache::thrift::protocol::T_STRUCT, 0);
        response.write(out);
        out->writeFieldEnd();
        out->writeFieldStop();
        out->writeStructEnd();
    }
};

/// A method that only reads this node's state, and is answered at once.
template <class Request, class Response>
class AnsweredHere final : public AdminMethod {
public:
    using Act = Result<void> (*)(const Asking&, const Request&, Response&);
    /// `right` is the permission that the method requires, and `what` describes the action in errors (see port::Need).
    constexpr AnsweredHere(View called, void (Api::*)(Response&, const Request&), kit::Rights right, View what,
                           std::type_identity_t<Act> act)
        : AdminMethod(called), right_(right), what_(what), act_(act) {}

    CallOutcome handle_call(const host::ReplyTo& to, View payload, const Asking& asking) const override {
        Arguments<Request> asked;
        CallOutcome out{host::read_args(to.format, payload, asked)};
        if (out.read != host::ReadOutcome::fine) return out;
        Success<Response> success;
        if (const auto why = asking.node.admit(asking.user, {right_, std::string(what_)}))
            return {out.read, why->error, why->reason};
        out.verdict = act_(asking, asked.request, success.response);
        if (out.verdict) host::write_message(to, host::message_reply, success, out.reply);
        return out;
    }

private:
    kit::Rights right_;
    View what_;
    Act act_;
};

/// A method that is passed to the node as an event. The node may answer at once or later.
template <class Request, class Response, class Answer>
class AskedOfNode final : public AdminMethod {
public:
    /// `usual` is the timeout for requests that do not set timeout_ms. Its default is long enough for the members to
    /// agree on a metadata change. For a call that starts a background job, the timeout covers only the start.
    constexpr AskedOfNode(View called, void (Api::*)(Response&, const Request&),
                          Result<port::AdminCall> (*call)(const Request&), void (*fill)(const Answer&, Response&),
                          Duration usual = seconds(10))
        : AdminMethod(called), call_(call), fill_(fill), usual_(usual) {}

    CallOutcome handle_call(const host::ReplyTo& to, View payload,
                            [[maybe_unused]] const Asking& asking) const override {
        Arguments<Request> asked;
        CallOutcome out{host::read_args(to.format, payload, asked)};
        if (out.read != host::ReadOutcome::fine) return out;
        out.time = usual_;
        if constexpr (requires { asked.request.timeout_ms; }) {
            const std::int32_t ms = asked.request.timeout_ms;
            if (asked.request.__isset.timeout_ms) out.time = milliseconds(ms);
            if (out.time.us <= 0 || ms > 60'000) out.verdict = out_of_range("timeout_ms", ms, "it must be 1 to 60000");
        }
        Result<port::AdminCall> call = call_(asked.request);
        if (!call) out.verdict = call.error();
        if constexpr (requires { asked.request.settings; })
            if (out.verdict)
                out.verdict = reject_bare_tokens(asked.request.settings, asking.node.state().agreed.settings.tokens);
        if (out.verdict) out.for_node = std::move(*call);
        return out;
    }
    void tell(const host::ReplyTo& to, const port::AdminAnswer& answer, Bytes& out) const override {
        Success<Response> success;
        fill_(kit::existing(answer.as<Answer>(), "a call receives the answer of its own kind"), success.response);
        host::write_message(to, host::message_reply, success, out);
    }

private:
    Result<port::AdminCall> (*call_)(const Request&);
    void (*fill_)(const Answer&, Response&);
    Duration usual_;
};

}  // namespace ashlar::server
