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
    /// Sees each waiting call before it is validated. Returns true if the module has answered it, which ends the call.
    virtual bool defers(const port::Turn& turn, const port::Request& request) = 0;
    /// Answers an admitted request, now or later.
    virtual void serve(const port::Turn& turn, tables::ServedTable& table, const port::Request& request) = 0;

protected:
    ~WaitingCalls() = default;
};

/// Serves single-key requests to serial tables (resolver capability ordered_by_leader), in place of quorum reads and
/// writes. Both methods may end the operation (request_lifecycle.h).
class TableProtocol {
public:
    /// Takes over a validated operation, moves it to Stage::with_leader, and eventually answers it. This is called
    /// again whenever the operation's timer `epoch_wait.until` is due.
    virtual void route(const port::Turn& turn, Operation& op, const tables::ServedTable& table) = 0;
    /// Reports that the connection to the node for which the operation waits has broken.
    virtual void lost(const port::Turn& turn, Operation& op) = 0;

protected:
    ~TableProtocol() = default;
};

/// Intercepts authorised requests to the system table in which mirrors record their state (docs/disaster_recovery.md).
class MirrorRecordWrites {
public:
    /// Returns true if the module will serve the request later, after it has changed the mirrored table's settings.
    virtual bool defers(const port::Turn& turn, const port::Request& request) = 0;

protected:
    ~MirrorRecordWrites() = default;
};

/// Lets one module register for each of the three interfaces above. Calls whose module is absent fail as unsupported.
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
