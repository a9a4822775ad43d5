#include "follow/outages.h"

#include <set>
#include <utility>

#include "common/signals.h"
#include "output/byte_text.h"

namespace ashlar::cli::follow {
namespace {

constexpr std::size_t outage_reasons_most = 32;

/// Removes the digits from a message, so that messages that differ only in numbers or addresses compare equal.
std::string without_digits(std::string text) {
    std::erase_if(text, [](char sign) { return '0' <= sign && sign <= '9'; });
    return text;
}

}  // namespace

Result<client::PatientChannel> open_patient_channel(Session& session) {
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return hello.failure();
    const auto is_cancelled = [&session] { return interrupted() != 0 || session.out.check_gone(); };
    const auto report = [&session, reasons = std::set<std::string>()](const Fault* fault) mutable {
        if (fault == nullptr) {
            if (!std::exchange(reasons, {}).empty()) session.out.remark("(the cluster responds again)");
            return;
        }
        if (fault->refusal.reason == client::api.REASON_RATE_LIMITED) return;  // That is not an outage.
        if (reasons.size() < outage_reasons_most && reasons.insert(without_digits(fault->what())).second)
            session.out.remark("(retrying: " + escape(fault->what()) + ")");
    };
    return client::PatientChannel(session.data.channel(), {is_cancelled, report});
}

}  // namespace ashlar::cli::follow
