#include "follow/outages.h"

#include "common/signals.h"
#include "output/byte_text.h"

namespace ashlar::cli::follow {

Result<client::PatientChannel> open_patient_channel(Session& session) {
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return hello.failure();
    const auto is_cancelled = [&session] { return interrupted() != 0 || session.out.check_gone(); };
    const auto report = [&session, is_out = false](const Fault* fault) mutable {
        // A rate limit is no outage.
        if (fault != nullptr && fault->refusal.__isset.retry_after_ms) return;
        if (fault != nullptr && !is_out) session.out.remark("(retrying: " + escape(fault->what()) + ")");
        if (fault == nullptr && is_out) session.out.remark("(the cluster responds again)");
        is_out = fault != nullptr;
    };
    return client::PatientChannel(session.data.channel(), {is_cancelled, report});
}

}  // namespace ashlar::cli::follow
