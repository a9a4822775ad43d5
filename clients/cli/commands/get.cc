// get and exists: one key.
#include <algorithm>
#include <chrono>

#include "arguments/duration.h"
#include "arguments/verb.h"
#include "client/degraded_reads.h"
#include "commands/printed_value.h"
#include "commands/siblings.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct Get {
    std::string table, key;
    thrift::RequestOptions options;
    bool show_context = false;
    bool strict = false;
    std::size_t sibling = 0;  ///< print only this one, raw; 0: all
    std::int64_t touch_s = 0;
};
struct Exists {
    std::string table, key;
    thrift::RequestOptions options;
    bool quiet = false;
};

/// Asks something that changes nothing of one key, so that another node may be asked if one fails.
template <class Request, class Response, class Asked, class Call>
auto ask_of_key(const Asked& asked, Session& session, Call call) {
    Request request;
    request.__set_table(asked.table);
    request.__set_key(asked.key);
    request.__set_options(asked.options);
    return session.data.ask(Repeat::elsewhere, [&](auto& node) {
        Response out;
        call(node, out, request);
        if (client::is_partial(out)) throw client::partial_read();
        return out;
    });
}

std::string quoted(const Get& get, const Session& session) {
    return "\"" + session.shown(get.key) + "\"";
}

template <class Response>
void warn_if_degraded(const Response& answer, Session& session) {
    if (session.json || !client::is_degraded(answer)) return;
    session.out.complain(
        "warning: this read is degraded: too few replicas of the key responded, so it may miss a recent write or "
        "removal. With --owners-only, such a read fails");
}

void print_json(const Get& get, const thrift::GetResponse& answer, Session& session) {
    auto document = json_document();
    document["table"] = get.table;
    add_bytes(document, "key", get.key);
    document["found"] = !answer.values.empty();
    document["siblings"] = answer.values.size();
    document["values"] = json_versions(answer.values);
    document["context"] = to_base64(answer.context);
    document["degraded"] = client::is_degraded(answer);
    document["achieved"] = json_achieved(answer.achieved);
    session.document(document);
}

/// A node answers a touch that it could not make like any get. `asked`: before the request was sent.
void check_touched(const Get& get, const thrift::GetResponse& answer, std::chrono::system_clock::time_point asked,
                   Session& session) {
    // A second for the difference of clocks.
    const std::int64_t least_s =
        std::chrono::duration_cast<std::chrono::seconds>(asked.time_since_epoch()).count() + get.touch_s - 1;
    const auto is_short = [least_s](const thrift::VersionValue& version) {
        return version.__isset.expires_us && version.expires_us / 1'000'000 < least_s;
    };
    if (get.touch_s == 0 || std::ranges::none_of(answer.values, is_short)) return;
    session.out.remark("the TTL was not extended: the value expires in less than " + kit::written_seconds(get.touch_s) +
                       ". Too few replicas accepted the write, or the table is read-only");
}

Exit run(const Get& get, Session& session) {
    const auto asked = std::chrono::system_clock::now();
    auto answer =
        ask_of_key<thrift::GetRequest, thrift::GetResponse>(get, session, [&](auto& client, auto& out, auto request) {
            if (get.touch_s != 0) request.__set_touch_s(get.touch_s);
            client.get(out, request);
        });
    if (!answer) return session.fail(answer.failure());
    warn_if_degraded(*answer, session);
    check_touched(get, *answer, asked, session);
    bool several = answer->values.size() > 1;
    if (session.json) {
        print_json(get, *answer, session);
    } else if (answer->values.empty()) {
        session.out.complain(quoted(get, session) + " is not in table " + escape(get.table));
        if (get.show_context) session.out.line("context: " + to_base64(answer->context));
    } else if (get.sibling > answer->values.size()) {
        return session.fail(failed("there is no sibling " + std::to_string(get.sibling) + " of " +
                                   quoted(get, session) + ": the key has " + std::to_string(answer->values.size())));
    } else if (several && get.sibling == 0) {
        print_siblings(get.table, get.key, *answer, session);
    } else {
        print_value(answer->values[get.sibling == 0 ? 0 : get.sibling - 1].value, session);
        // On standard error, so that the value on standard output stays as it is.
        if (get.show_context) session.out.remark("context: " + to_base64(answer->context));
    }
    if (answer->values.empty()) return Exit::not_found;
    // A pipe got no value.
    const bool unsettled = get.sibling == 0 && !session.json && !session.out.to_terminal();
    return several && (get.strict || unsettled) ? Exit::conflict : Exit::ok;
}

Exit run(const Exists& exists, Session& session) {
    auto answer = ask_of_key<thrift::ExistsRequest, thrift::ExistsResponse>(
        exists, session, [](auto& client, auto& out, const auto& request) { client.exists(out, request); });
    if (!answer) return session.fail(answer.failure());
    if (!exists.quiet) warn_if_degraded(*answer, session);
    if (session.json && !exists.quiet) {
        auto document = json_document();
        document["table"] = exists.table;
        add_bytes(document, "key", exists.key);
        document["found"] = answer->found;
        document["siblings"] = answer->siblings;
        document["degraded"] = client::is_degraded(*answer);
        document["achieved"] = json_achieved(answer->achieved);
        session.document(document);
    } else if (!exists.quiet) {
        std::string siblings = answer->siblings > 1 ? " (" + std::to_string(answer->siblings) + " siblings)" : "";
        session.out.line(answer->found ? "yes" + siblings : "no");
    }
    return answer->found ? Exit::ok : Exit::not_found;
}

}  // namespace

void add_get(Verb& ashlar) {
    Verb& get = ashlar.verb("get", "Print the value of a key");
    auto& got = get.does<Get>(run);
    get.key(got.key);
    get.table(got.table);
    get.option("--show-context", &got.show_context, "Also print the causal context, for use with put --context");
    get.option("--strict", &got.strict, "Exit with code 6 if the key has siblings");
    get.number("--sibling", got.sibling, "Print only the sibling with this number, starting at 1", 1);
    const auto touch = [&got](const std::string& typed) -> std::optional<Failure> {
        const auto seconds = kit::read_seconds(typed);
        if (!seconds)
            return misused("--touch " + typed + " is not a duration in whole seconds, such as 30s, 1h30m or 7d");
        got.touch_s = *seconds;
        return std::nullopt;
    };
    get.parsed("--touch", touch, "Extend the TTL, if there is one, to at least this duration: 30s, 1h30m, 7d")
        .called("TIME");
    get.request_options(got.options, Verb::Requests::read);
}

void add_exists(Verb& ashlar) {
    Verb& exists = ashlar.verb("exists", "Check whether a key exists (exit code 0 if it does, 5 if not)");
    auto& sought = exists.does<Exists>(run);
    exists.key(sought.key);
    exists.table(sought.table);
    exists.option("-q,--quiet", &sought.quiet, "Print nothing; only set the exit code");
    exists.request_options(sought.options, Verb::Requests::read);
}

}  // namespace ashlar::cli
