#include "connection/error_text.h"

namespace ashlar::cli {
namespace {

using client::api;

Exit exit_of(std::int32_t error_code) {
    if (error_code == api.ERROR_UNAVAILABLE || error_code == api.ERROR_TIMED_OUT) return Exit::few_replicas;
    if (error_code == api.ERROR_CONFLICT) return Exit::conflict;
    if (error_code == api.ERROR_NOT_FOUND) return Exit::not_found;
    return Exit::failed;
}

std::string advice(const thrift::StoreError& error) {
    if (error.error_code == api.ERROR_OVERLOADED && error.__isset.retry_after_ms) {
        return " (try again in " + std::to_string(error.retry_after_ms) + " ms)";
    }
    if (error.error_code == api.ERROR_TIMED_OUT && !error.retry_safe) {
        return " (the request may still take effect: check with a read before you retry)";
    }
    return "";
}

Failure refused(const Fault& fault) {
    const thrift::StoreError& error = fault.refusal;
    Failure out = failed(error.detail.empty() ? error_name(error.error_code) : error.detail, error.reason);
    out.sentence += advice(error);
    out.exit = exit_of(error.error_code);
    out.error_code = error.error_code;
    out.may_have_landed = fault.may_have_landed();
    if (error.__isset.retry_after_ms) out.retry_after_ms = error.retry_after_ms;
    if (error.__isset.achieved) out.achieved = error.achieved;
    return out;
}

}  // namespace

bool is_lasting(std::int32_t error_code) {
    return error_code == api.ERROR_NOT_AUTHORIZED || error_code == api.ERROR_NO_SPACE || error_code == api.ERROR_IO ||
           error_code == api.ERROR_UNSUPPORTED || error_code == api.ERROR_NOT_FOUND || error_code == api.ERROR_CLOSED;
}

Failure failure_of(const Fault& fault) {
    using Kind = Fault::Kind;
    if (fault.kind == Kind::refused) return refused(fault);
    const std::string node = fault.node.text();
    const std::map<Kind, std::string> sentences{
        {Kind::unknown_call, node + " runs an older version that does not support this call: " + fault.what()},
        {Kind::failed, node + " failed to answer: " + fault.what()},
        {Kind::empty, node + " returned an empty response: a proxy in between may be dropping its error replies"},
        {Kind::unreachable, fault.what()},
        {Kind::timed_out,
         node + " did not answer in time; the request may still take effect (use --timeout to wait longer)"},
        {Kind::lost, "the connection to " + node + " was lost; the request may or may not have taken effect"},
        {Kind::garbled, node + " sent a response that is not in Ashlar's protocol: check the address, and that the "
                               "client and admin ports are not swapped"},
    };
    Failure out = failed(sentences.at(fault.kind));
    if (fault.is_unanswered()) out.exit = Exit::unreachable;
    out.unknown_call = fault.kind == Kind::unknown_call;
    if (out.unknown_call) out.reason = error_name(api.ERROR_UNSUPPORTED);
    out.may_have_landed = fault.may_have_landed();
    out.fails_over = fault.fails_over;
    return out;
}

}  // namespace ashlar::cli
