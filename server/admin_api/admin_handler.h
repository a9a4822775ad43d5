// Handles the calls of the admin API. It looks up the method (see admin_method.h), which either answers at once or
// produces a call for the node. Use the class only on the event loop.
#pragma once

#include "host/api/connection.h"
#include "host/api/event_sink.h"
#include "host/api/frame_handler.h"
#include "host/api/pending_calls.h"
#include "server/status/admin_info.h"

namespace ashlar::server {

class AdminHandler final : public host::FrameHandler {
public:
    AdminHandler(host::PendingCalls& calls, host::EventSink& sink, AdminInfo looks)
        : calls_(calls), sink_(sink), info_(std::move(looks)) {}

    bool take(host::Connection& from, View payload) override;
    bool refuse_call(host::Connection& from, View beginning, const port::Rejection& why) override;
    void forget(port::Ticket ticket) override { calls_.close(ticket); }

private:
    host::PendingCalls& calls_;
    host::EventSink& sink_;
    AdminInfo info_;
};

}  // namespace ashlar::server
