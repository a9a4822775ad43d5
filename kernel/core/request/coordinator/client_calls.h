// The interfaces through which modules take part in clients' requests. Event loop only.
#pragma once

#include "port/turn.h"
#include "tables/catalogue.h"

namespace ashlar::request {

class SlowRequests;
struct Operation;

/// Serves the calls that may wait for a write (port::may_wait).
class WaitingCalls {
public:
    /// Sees the request before it is admitted, and returns true if it has answered it.
    virtual bool defers(const port::Turn& turn, const port::Request& request) = 0;
    /// Answers an admitted request, now or later.
    virtual void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) = 0;

protected:
    ~WaitingCalls() = default;
};

/// Replaces quorum reads and writes for the single keys of a table whose resolver has the capability ordered_by_leader.
/// Both methods may end the operation (request_lifecycle.h).
class TableProtocol {
public:
    /// Moves an admitted operation to Stage::with_leader, and eventually answers it. This is called again whenever the
    /// operation's timer `epoch_wait.until` is due.
    virtual void route(const port::Turn& turn, Operation& op, const tables::ServedTable& table) = 0;
    /// Reports that the connection to the node for which the operation waits has broken.
    virtual void lost(const port::Turn& turn, Operation& op) = 0;

protected:
    ~TableProtocol() = default;
};

/// Sees each request for the table of the mirrors' records once its permissions have been checked.
class MirrorRecordWrites {
public:
    /// Returns true if it has taken the request over, because a target's settings must change first.
    virtual bool defers(const port::Turn& turn, const port::Request& request) = 0;

protected:
    ~MirrorRecordWrites() = default;
};

/// Each of the three roles has at most one module. A call that needs a missing one fails with unsupported.
class ClientCalls {
public:
    virtual void connect(WaitingCalls& calls) = 0;
    virtual void connect(TableProtocol& protocol) = 0;
    virtual void connect(MirrorRecordWrites& writes) = 0;
    /// Serves a request as if it had just arrived.
    virtual void request(const port::Turn& turn, const port::Request& request) = 0;
    virtual SlowRequests& slow_requests() = 0;

protected:
    ~ClientCalls() = default;
};

}  // namespace ashlar::request
