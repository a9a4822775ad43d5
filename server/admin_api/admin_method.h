// The interface of a method of the admin API. Each method is one object, of a kind from method_kinds.h, defined in a
// file of this directory.
#pragma once

#include <array>
#include <optional>
#include <span>

#include "host/api/pending_calls.h"
#include "host/thrift/read_outcome.h"
#include "server/status/admin_info.h"

namespace ashlar::server {

struct Asking {
    const AdminInfo& node;
    const port::User& user;
};

/// The result of decoding a call: an error, a finished reply, or a call for the node.
struct CallOutcome {
    host::ReadOutcome read = host::ReadOutcome::fine;
    Result<void> verdict{};
    wire::Reason reason = wire::Reason::general;  ///< The reason for a negative verdict.
    Bytes reply{};                                ///< A complete reply frame.
    std::optional<port::AdminCall> for_node{};
    Duration time{0};  ///< How long the node may take to answer `for_node`.
};

class AdminMethod : public host::AnswerEncoder {
public:
    explicit constexpr AdminMethod(View called) : name(called) {}
    const View name;
    /// Decodes and handles a call. `payload` is the whole message.
    virtual CallOutcome handle_call(const host::ReplyTo& to, View payload, const Asking& asking) const = 0;
    void tell(const host::ReplyTo&, const port::AdminAnswer&, Bytes&) const override {}

protected:
    ~AdminMethod() = default;
};

/// The methods for one subject, such as tables.
using AdminMethods = std::span<const AdminMethod* const>;
extern const AdminMethods status_methods, table_methods, ring_methods, job_methods, explain_methods, checkpoint_methods,
    rights_methods, slow_methods;

inline auto admin_methods() {
    return std::array{status_methods,  table_methods,      ring_methods,   job_methods,
                      explain_methods, checkpoint_methods, rights_methods, slow_methods};
}

/// Looks up a method by its name. Returns nullptr if there is no such method.
inline const AdminMethod* admin_method(View name) {
    for (const AdminMethods& some : admin_methods())
        for (const AdminMethod* method : some)
            if (method->name == name) return method;
    return nullptr;
}

}  // namespace ashlar::server
