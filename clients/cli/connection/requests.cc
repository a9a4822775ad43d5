#include "connection/requests.h"

#include <ctime>

#include "kit/request_id.h"
#include "kit/text.h"

namespace ashlar::cli {
namespace {

using client::TableKind;

/// Finds out whether the table is serial. It reads the key only if a retry at an older node depends on how the table
/// resolves conflicts, because a write must not need a read quorum. Returns nothing on a transient error.
std::optional<TableKind> look_up_kind(Session& session, const thrift::GetRequest& request,
                                      const client::Retries& retries) {
    const auto after = [](const Failure& why) {
        return why.exit == Exit::unreachable || is_transient(why.error_code) ? std::nullopt
                                                                             : std::optional(TableKind::unknown);
    };
    const auto is_serial = is_serial_table(session, request.table);
    if (!is_serial) return after(is_serial.failure());
    if (*is_serial) return TableKind::serial;
    if (retries.resend == Resend::if_serial || retries.nodes_check_retry()) return TableKind::unknown;
    const auto read = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::get, request);
    if (!read) return after(read.failure());
    return read->latest_wins ? TableKind::latest_wins : TableKind::keeps_siblings;
}

}  // namespace

Result<Done> each_page(Session& session, client::Pages& pages,
                       const std::function<bool(const thrift::ScanResponse&)>& on_page) {
    while (pages.has_more()) {
        auto page =
            session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::scan, pages.request, retrying(asks_to_wait));
        if (!page) return page.failure();
        if (const auto advanced = pages.advance(*page); !advanced) return failed(advanced.error().detail);
        if (!on_page(*page)) break;
    }
    return Done{};
}

Result<bool> is_serial_table(Session& session, const std::string& table) {
    const auto ring = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return ring.failure();
    return std::ranges::any_of(ring->tables, [&table](const auto& one) { return one.name == table && one.serial; });
}

Result<Done> write_key(Session& session, const std::string& table, const std::string& key,
                       thrift::RequestOptions& options, Resend resend, const GoOn& otherwise, const WriteAsker& ask) {
    // A request ID that the user has supplied may have been sent before. It is marked as a retry only if it has a time,
    // because the nodes could otherwise never accept its first attempt.
    RequestId given;
    options.request_id.copy(reinterpret_cast<char*>(given.bytes.data()), given.bytes.size());
    if (kit::creation_time(given, WallTime{std::time(nullptr) * 1'000'000})) options.__set_repeated(true);
    if (options.__isset.request_id && !kit::is_marked_as_timed(given))
        session.out.complain(
            "warning: a late retry with this --request-id can replace a newer write; for new writes, use a version 7 "
            "UUID with its hyphens (see ashlar(1)), or omit the option");
    if (!options.__isset.request_id) options.__set_request_id(new_request_id());
    thrift::GetRequest read;
    read.__set_table(table);
    read.__set_key(key);
    read.options.__set_timeout_ms(options.timeout_ms);
    read.__isset.options = true;
    client::Retries retries{.options = options, .resend = resend, .met = session.data.channel().met.get()};
    retries.look_up = [&] { return look_up_kind(session, read, retries); };
    Backoff backoff = interruptible_backoff();
    const auto done = ask(retries, [&](const Fault& fault) {
        if (!retries.doubt && !fault.may_have_landed()) return otherwise && otherwise(fault);
        if (!retries.doubt)
            backoff.deadline = client::Clock::now() + std::chrono::milliseconds(session.data_route.timeout_ms);
        if (!fault.is_unanswered()) session.data.move_on();
        session.data.greet_every_node();
        return retries.go_on(fault, backoff);
    });
    if (done || !retries.doubt) return done;
    // In a serial table, a conflict on a retry proves that no attempt was applied, so the outcome is not in doubt.
    const bool is_serial = retries.kind == TableKind::serial;
    if (is_serial && done.failure().error_code == client::api.ERROR_CONFLICT) return done;
    Failure out = session.data.explain(*retries.doubt);
    if (done.failure().sentence != out.sentence)
        out.sentence += "; the last retry failed with: " + done.failure().sentence;
    out.request_id = kit::hex(options.request_id);
    out.reason = client::api.REASON_OUTCOME_UNKNOWN;
    // The nodes cannot tell whether the write was applied, so neither a further retry nor `settle` would help.
    if (done.failure().reason == client::api.REASON_OUTCOME_UNKNOWN) return out;
    out.sentence += "; to retry it as the same write, add --request-id " + out.request_id;
    if (is_serial) out.sentence += "; `ashlar settle` with this option tells whether the write was applied";
    return out;
}

void correct_for_retry(const thrift::PutIfRequest&, thrift::PutIfResponse& response) {
    if (!response.stored) throw Fault(Fault::Kind::failed, "the key has changed, perhaps through the first attempt");
}

void correct_for_retry(const thrift::RemoveRequest& request, thrift::RemoveResponse& response) {
    // A remove with a context can be applied a second time, and then finds nothing.
    if (!request.context.empty()) response.found = true;
}

}  // namespace ashlar::cli
