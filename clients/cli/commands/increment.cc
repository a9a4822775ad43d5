#include "commands/increment.h"

#include "ashlar_constants.h"
#include "connection/requests.h"
#include "kit/text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

std::string crossed_bound(const thrift::IncrementRequest& request, std::int64_t value) {
    // This sum cannot overflow, because the node would have reported an overflow as an error.
    const bool is_low = request.__isset.min && value + request.amount < request.min;
    return kit::text("not incremented: the value is ", value, ", and adding ", request.amount, " would put it ",
                     is_low ? "below the minimum of " : "above the maximum of ", is_low ? request.min : request.max);
}

}  // namespace

Exit run_increment(const thrift::IncrementRequest& request, Session& session) {
    const auto answer = write_with_retries(session, &thrift::AshlarClient::increment, request, Resend::if_serial);
    if (!answer) return session.fail(answer.failure());
    const auto& constants = thrift::g_ashlar_constants;
    if (answer->outcome == constants.INCREMENT_OVERFLOW)
        return session.fail(failed(kit::text("not incremented: the value is ", answer->value, ", and adding ",
                                             request.amount, " would overflow a signed 64-bit integer"),
                                   "overflow"));
    const bool is_applied = answer->outcome == constants.INCREMENT_APPLIED;
    if (!is_applied && answer->outcome != constants.INCREMENT_OUT_OF_BOUNDS)
        return session.fail(failed(kit::text("not incremented: the value of \"", session.shown(request.key),
                                             "\" is not a signed 64-bit integer in plain decimal form, such as -42"),
                                   "not_a_number"));
    if (session.json) {
        auto document = json_document();
        document["table"] = request.table;
        add_bytes(document, "key", request.key);
        document["stored"] = is_applied;
        document["value"] = answer->value;
        if (answer->__isset.expires_in_ms) document["expires_in_ms"] = answer->expires_in_ms;
        document["achieved"] = json_achieved(answer->achieved);
        session.document(document);
    } else if (is_applied) {
        session.out.line(std::to_string(answer->value));
    }
    if (is_applied) return Exit::ok;
    session.out.complain(crossed_bound(request, answer->value));
    return Exit::conflict;
}

}  // namespace ashlar::cli
