// A method of the admin API, as the server sees it. Each is one object in a file of this folder (method_kinds.h).
#pragma once

#include <array>
#include <optional>
#include <span>

#include "host/api/pending_calls.h"
#include "host/thrift/read_outcome.h"
#include "server/status/admin_info.h"

namespace ashlar::host {

struct Asking {
    const AdminInfo& node;
    const port::User& user;
};

/// What became of a call: it is refused, or has its reply, or is for the node.
struct Taken {
    ReadOutcome read = ReadOutcome::fine;
    Result<void> verdict{};
    Bytes reply{};  ///< a whole frame
    std::optional<port::AdminCall> for_node{};
    Duration time{0};  ///< that the node has for it
};

class AdminMethod : public AnswerEncoder {
public:
    explicit constexpr AdminMethod(View called) : name(called) {}
    const View name;
    /// `payload` is the whole message.
    virtual Taken take(const ReplyTo& to, View payload, const Asking& asking) const = 0;
    void tell(const ReplyTo&, const port::AdminAnswer&, Bytes&) const override {}

protected:
    ~AdminMethod() = default;
};

/// Those of one subject.
using AdminMethods = std::span<const AdminMethod* const>;
extern const AdminMethods status_methods, table_methods, ring_methods, job_methods, explain_methods, checkpoint_methods,
    rights_methods, slow_methods;

inline auto admin_methods() {
    return std::array{status_methods,  table_methods,      ring_methods,   job_methods,
                      explain_methods, checkpoint_methods, rights_methods, slow_methods};
}

/// nullptr: there is none.
inline const AdminMethod* admin_method(View name) {
    for (const AdminMethods& some : admin_methods())
        for (const AdminMethod* method : some)
            if (method->name == name) return method;
    return nullptr;
}

}  // namespace ashlar::host
