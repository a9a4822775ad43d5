#include "connection/pages.h"

#include "connection/patience.h"

namespace ashlar::cli {

Result<Done> each_page(Session& session, thrift::ScanRequest& request,
                       const std::function<bool(const thrift::ScanResponse&)>& take) {
    Patience patience;
    while (true) {
        auto answer = session.data.ask(Repeat::elsewhere, [&](auto& client) {
            thrift::ScanResponse out;
            client.scan(out, request);
            return out;
        });
        if (!answer) {
            const auto wait_ms = answer.failure().retry_after_ms;  // as at the limit of a table
            if (wait_ms && patience.wait(*wait_ms)) continue;
            return answer.failure();
        }
        patience = {};
        if (!take(*answer) || !answer->__isset.page) return Done{};
        if (request.__isset.page && request.page == answer->page) {
            return failed("the node returned the same page twice; stopping to avoid an endless loop");
        }
        request.__set_page(answer->page);
    }
}

void KeyRange::fill(thrift::ScanRequest& request) const {
    if (!prefix.empty()) request.__set_prefix(prefix);
    if (!from.empty()) request.__set_from_key(from);
    if (!to.empty()) request.__set_to_key(to);
}

}  // namespace ashlar::cli
