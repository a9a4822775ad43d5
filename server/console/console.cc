#include "server/console/console.h"

#include <algorithm>
#include <boost/json.hpp>
#include <memory>
#include <random>

#include <unistd.h>

#include "kit/hash.h"
#include "kit/text.h"
#include "server/console/asked_fields.h"
#include "server/console/change_json.h"
#include "server/console/console_file.h"
#include "server/console/key_json.h"
#include "server/console/key_list.h"
#include "server/console/request_guard.h"
#include "server/console/rights_json.h"
#include "server/console/slow_json.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;

constexpr View api = "/api/v1/";
constexpr Duration answer_age = seconds(1);
constexpr std::size_t made_a_second_max = 50;
constexpr std::size_t made_max = 256;
constexpr std::size_t calls_max = 4;
constexpr Duration call_time = seconds(2);
constexpr Duration plan_time = seconds(10);
constexpr Duration ticket_time = seconds(std::int64_t{12} * 60 * 60);
constexpr std::size_t tickets_max = 64;
constexpr std::size_t json_depth_max = 4;

std::vector<std::string> names_of(std::vector<std::string> out, const std::string& node) {
    out.push_back(node);
    char machine[256] = {};
    if (::gethostname(machine, sizeof machine - 1) == 0) out.emplace_back(machine);
    return out;
}

HttpResponse json_response(unsigned status, const json::object& body) {
    HttpResponse out{status, json::serialize(body) + "\n", "application/json"};
    harden(out);
    return out;
}

HttpResponse error_response(unsigned status, View why) {
    return json_response(status, {{"error", why}});
}

HttpResponse error_response(const port::Failure& failure) {
    const Code code = failure.error.code;
    const unsigned status = code == Code::invalid_request || code == Code::unsupported ? 400
                            : code == Code::not_authorized                             ? 403
                            : code == Code::not_found                                  ? 404
                            : code == Code::conflict                                   ? 409
                                                                                       : 503;
    return error_response(status, failure.error.detail);
}

HttpResponse no_ticket() {
    return error_response(403, "this action requires a ticket: open the link that `ashlar console` prints");
}

std::optional<json::object> parse_body(View body) {
    json::parse_options options;
    options.max_depth = json_depth_max;
    boost::system::error_code bad;
    json::value parsed = json::parse(json::string_view(body.data(), body.size()), bad, {}, options);
    if (bad || !parsed.is_object()) return std::nullopt;
    return std::move(parsed.get_object());
}

}  // namespace

Console::Console(const NodeInfo& node, host::PendingCalls& calls)
    : node_(node),
      info_(admin_info(node)),
      calls_(calls),
      node_calls_(calls, node.clock),
      names_(names_of(node.setup.http_names, node.ledger.state().name)) {}

std::string Console::new_ticket(const port::User& user) {
    const Instant now = node_.clock.now().steady;
    std::erase_if(tickets_, [&](const auto& ticket) { return ticket.second.until <= now; });
    if (tickets_.size() >= tickets_max)
        tickets_.erase(std::ranges::min_element(tickets_, {}, [](auto& t) { return t.second.until; }));
    std::random_device random;  // The OS's random source, so that tickets cannot be guessed.
    const auto half = [&] { return kit::hex16(std::uint64_t{random()} << 32 | random()); };
    const std::string out = half() + half();
    tickets_[out] = {user, now + ticket_time, node_.security.authorities_removed()};
    return out;
}

std::optional<port::User> Console::ticket_of(const HttpRequest& request) const {
    constexpr View begin = "Bearer ";
    if (!request.authorization.starts_with(begin)) return std::nullopt;
    const auto found = tickets_.find(std::string(request.authorization.substr(begin.size())));
    if (found == tickets_.end() || found->second.until <= node_.clock.now().steady) return std::nullopt;
    port::User out = found->second.user;
    if (out.expires.us != 0 && out.expires <= node_.clock.now().wall) return std::nullopt;
    if (found->second.authorities_removed != node_.security.authorities_removed()) return std::nullopt;
    out.address = request.user->address;
    return out;
}

/// Tells the page which actions to offer: "read" allows key lookups, and "admin" allows ring changes.
json::object Console::login_json(const port::User& user, bool has_ticket) const {
    json::array rights{"status"};
    if (has_ticket) rights.emplace_back("read");
    if (has_ticket && node_.node->guard().allows(user, kit::right::operate, nullptr)) rights.emplace_back("admin");
    return {{"rights", std::move(rights)}};
}

bool Console::serve(const HttpRequest& request, const HttpServer::Answer& answer) {
    const ConsoleFile* file = console_file(request.path);
    if (file == nullptr && !request.path.starts_with("/api/")) return false;
    if (const auto refused = refusal_of(request, names_)) {
        answer(*refused);
    } else if (file != nullptr) {
        HttpResponse page{200, std::string(file->bytes), std::string(file->type)};
        harden(page);
        answer(page);
    } else if (!request.path.starts_with(api)) {
        answer(error_response(404, "unknown route: all routes begin with /api/v1/"));
    } else if (request.is_post) {
        answer_post(request, answer);
    } else {
        answer_get(request, answer);
    }
    return true;
}

void Console::answer_get(const HttpRequest& request, const HttpServer::Answer& answer) {
    const Instant now = node_.clock.now().steady;
    const std::optional<port::User> ticket = ticket_of(request);
    const port::User& user = ticket ? *ticket : *request.user;
    if (const auto why = info_.admit(user, {kit::right::status, "view the console"}))
        return answer(error_response(403, why->error.detail));
    const std::string wanted =
        kit::text(request.path.substr(api.size()), "?", request.query, ticket ? "&ticket" : "", " ", request.host, "\n",
                  user.is_node, user.name(), "\n", node_.node->guard().obeys().value);
    if (const auto known = made_.find(wanted); known == made_.end() || known->second.until <= now) {
        if (now.us / 1'000'000 != second_) {
            second_ = now.us / 1'000'000;
            made_now_ = 0;
        }
        if (++made_now_ > made_a_second_max) {
            HttpResponse later = error_response(429, "too many requests: retry in a second");
            later.headers += "Retry-After: 1\r\n";
            return answer(later);
        }
        const View route = request.path.substr(api.size());
        if (route == "unnamed") return ask_members(port::AskUnnamed{}, user, wanted, answer);
        if (route == "slow") {
            auto asked = parse_slow_query(parse_query(request.query));
            if (!asked) return answer(error_response(400, asked.error().detail));
            asked->hides_keys = !ticket;
            return ask_members(std::move(*asked), user, wanted, answer);
        }
        const Result<RingReport> change = route == "rights" ? Result<RingReport>(RingReport{}) : ring_status(user);
        // If the ring status is unavailable, the route `change` must fail, because an empty report would wrongly say
        // that no ring change is pending. The other routes can be answered with an empty report.
        if (!change && route == "change" && change.error().code == Code::unavailable)
            return answer(error_response(503, change.error().detail));
        auto body = made(route, parse_query(request.query), request.host, user, change ? *change : RingReport{});
        if (!body) return answer(error_response(404, "unknown route"));
        if (route == "overview") (*body)["login"] = login_json(user, ticket.has_value());
        std::erase_if(made_, [&](const auto& one) { return one.second.until <= now; });
        if (made_.size() >= made_max) made_.clear();
        made_[wanted] = {json::serialize(*body) + "\n", now + answer_age};
    }
    HttpResponse out{200, made_[wanted].body, "application/json"};
    harden(out);
    answer(out);
}

/// Serves a route whose answer the node has to collect from all members.
void Console::ask_members(port::AdminCall call, const port::User& user, const std::string& wanted,
                          const HttpServer::Answer& answer) {
    if (node_calls_.under_way() >= calls_max)
        return answer(error_response(429, "the node is busy with other console requests: retry in a second"));
    const port::AdminRequest request{std::move(call), node_.clock.now().steady + call_time, {}, user};
    node_calls_.ask(request, [this, wanted, answer](const NodeCalls::Told& told) {
        const auto* uses = NodeCalls::answer_in<port::UnnamedUses>(told);
        const auto* slow = NodeCalls::answer_in<SlowReport>(told);
        if (uses == nullptr && slow == nullptr) return answer(error_response(*std::get<const port::Failure*>(told)));
        const HttpResponse out = json_response(200, uses != nullptr ? unnamed_json(*uses) : slow_json(*slow));
        if (made_.size() < made_max) made_[wanted] = {out.body, node_.clock.now().steady + answer_age};
        answer(out);
    });
}

Result<RingReport> Console::ring_status(const port::User& user) {
    Result<RingReport> out = RingReport{};
    // The node answers a status request before ask() returns, so capturing `out` by reference is safe.
    node_calls_.ask(port::AdminRequest{ChangeRing{}, node_.clock.now().steady + call_time, {}, user},
                    [&out](const NodeCalls::Told& told) {
                        if (const auto* report = NodeCalls::answer_in<RingReport>(told)) out = *report;
                        if (const auto* failure = std::get_if<const port::Failure*>(&told)) out = (*failure)->error;
                    });
    return out;
}

std::optional<json::object> Console::made(View route, const Query& query, View asked_at, const port::User& user,
                                          const RingReport& change) {
    if (route == "rights") return rights_json(info_.state().agreed, user);
    const StatusFacts status = info_.status(false);
    const std::optional<TableSizes> sizes = route == "tables" ? info_.table_sizes() : std::nullopt;
    const std::vector<TrafficPoint> traffic = route == "overview"
                                                  ? traffic_.points_until(node_.clock.now().steady, calls_.requests())
                                                  : std::vector<TrafficPoint>();
    const RingView& ring = node_.modules->ring_view.get();
    const bool tls = node_.security.mode() == host::SecurityMode::required;
    const ConsoleFacts facts{status, info_.tables(), sizes, ring, change, traffic, asked_at, tls};
    if (route == "overview") return overview_json(facts);
    if (route == "ring") return ring_json(facts);
    if (route == "nodes") return nodes_json(facts, query);
    if (route == "tables") return tables_json(facts, query);
    if (route == "change") return change_json(facts);
    return std::nullopt;
}

void Console::answer_post(const HttpRequest& request, const HttpServer::Answer& answer) {
    const View route = request.path.substr(api.size());
    const auto asked = parse_body(request.body);
    if (!asked) return answer(error_response(400, "the body must be a JSON object with at most 4 levels of nesting"));
    if (node_calls_.under_way() >= calls_max)
        return answer(error_response(429, "the node is busy with other console requests: retry in a second"));
    const bool lists = route == "list" || route == "remove";
    if (route != "key" && route != "change" && !lists) return answer(error_response(404, "unknown route"));
    const std::optional<port::User> user = ticket_of(request);
    if (!user) return answer(no_ticket());
    if (route == "key") return look_up_key(*user, *asked, answer);
    if (lists) {
        const auto told = [answer](const Result<json::object>& out) {
            port::Failure failure;
            if (!out) failure.error = out.error();
            answer(out ? json_response(200, *out) : error_response(failure));
        };
        const Instant until = node_.clock.now().steady + call_time;
        return (route == "list" ? list_keys : remove_listed)(node_calls_, *user, *asked, until, told);
    }
    change_ring(*user, *asked, answer);
}

/// Requests the key's value and the state of its replicas in parallel, and responds when both have arrived.
void Console::look_up_key(const port::User& user, const json::object& asked, const HttpServer::Answer& answer) {
    const std::string shown = asked_text(asked, "key"), table = asked_text(asked, "table");
    const auto key = asked_flag(asked, "hex") ? from_hex(shown) : shown;
    if (!key) return answer(error_response(400, "invalid hex key: each byte needs two hex digits"));

    struct Found {
        std::vector<FoundValue> values;
        std::optional<Explanation> explanation;
        std::optional<HttpResponse> refusal;
        int awaited = 2;
    };
    const auto found = std::make_shared<Found>();
    const auto come = [found, shown, answer](const NodeCalls::Told& told) {
        if (const auto* failure = std::get_if<const port::Failure*>(&told)) found->refusal = error_response(**failure);
        if (const auto* reply = std::get_if<const port::Reply*>(&told))
            for (const port::ReplyVersion& version : (*reply)->item.values)
                found->values.push_back(
                    {kit::hash64(version.value), std::string(version.value.substr(0, value_shown_max))});
        if (const auto* explanation = NodeCalls::answer_in<Explanation>(told)) found->explanation = *explanation;
        if (--found->awaited != 0) return;
        // Show the state of the replicas even if reading the value failed.
        if (found->explanation)
            answer(json_response(200, key_json(*found->explanation, shown, found->values)));
        else
            answer(*found->refusal);
    };
    const Instant until = node_.clock.now().steady + call_time;
    node_calls_.ask(port::AdminRequest{ExplainKey{table, *key}, until, {}, user}, come);
    port::Request read;
    read.table = table;
    read.item.key = *key;
    read.deadline = until;
    read.user = &user;
    node_calls_.ask(read, come);
}

void Console::change_ring(const port::User& user, const json::object& asked, const HttpServer::Answer& answer) {
    auto wanted = parse_change(asked);
    if (!wanted) return answer(error_response(400, wanted.error().detail));
    port::AdminRequest request{ChangeRing{std::move(*wanted)}, node_.clock.now().steady + plan_time, {}, user};
    node_calls_.ask(std::move(request), [answer](const NodeCalls::Told& told) {
        if (const auto* failure = std::get_if<const port::Failure*>(&told)) return answer(error_response(**failure));
        if (const auto* report = NodeCalls::answer_in<RingReport>(told)) answer(json_response(200, plan_json(*report)));
    });
}

}  // namespace ashlar::server
