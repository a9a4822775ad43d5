#include "import/target.h"

#include <algorithm>

#include "connection/session.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;

}  // namespace

Result<Done> Target::look() {
    auto hello = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return hello.failure();
    hello_ = *hello;
    place_.cluster = hello_.cluster;
    place_.cluster_id = hello_.cluster_id;
    place_.table = wanted_.table;
    place_.nodes = ring_nodes(session_);
    facts_ = table_facts(session_, wanted_.table, place_.nodes);
    if (facts_.table) place_.table_id = facts_.table->id;
    return Done{};
}

Result<Done> Target::prepare(const std::string& settings) {
    const json::value given = settings.empty() ? json::object() : json::parse(settings);
    const json::object& object = given.get_object();
    const json::value* name = object.if_contains("name");
    const bool same_name = name != nullptr && *name == json::value(wanted_.table);
    if (!facts_.told) {
        if (wanted_.create_table) return failed("cannot look up the table: " + facts_.why_not);
        return Done{};
    }
    if (facts_.table) {
        if (name != nullptr) compare(object);
        return Done{};
    }
    if (wanted_.create_table || same_name) return make(object);
    Failure missing = failed("table " + wanted_.table + " does not exist: use --create-table to create it" +
                             (name != nullptr ? " with the settings from the file" : ""));
    missing.exit = Exit::not_found;
    return missing;
}

/// Reports the settings in which the existing table differs. An import never alters a table, which may be in use.
void Target::compare(const json::object& settings) {
    const std::string differing = differences(*facts_.table, settings);
    if (!differing.empty()) {
        session_.out.remark("(table " + escape(wanted_.table) +
                            " already exists and keeps its settings, which differ from the file: " + escape(differing) +
                            ")");
    }
}

Result<Done> Target::make(const json::object& settings) {
    auto request = request_from(settings, wanted_.table);
    if (!request) return request.failure();
    // Drop the default TTL that earlier releases allowed on a CRDT table. Each value brings its own expiry time.
    const json::value* ttl_s = settings.if_contains("ttl_s");
    if (facts_.holds_crdts(text_in(settings, "resolver")) && ttl_s != nullptr && *ttl_s != json::value(0)) {
        request->settings.erase("ttl");
        session_.out.remark("(table " + escape(wanted_.table) +
                            " is created without its default TTL, which CRDT tables do not support)");
    }
    auto made = set_table(session_, *request);
    if (!made) {
        Failure why = made.failure();
        why.sentence = "cannot create table " + wanted_.table +
                       (settings.empty() ? "" : " with the settings from the file") + ": " + why.sentence +
                       " (to use different settings, create it first with ashlar table create)";
        return why;
    }
    facts_.table = made->table;
    place_.table_id = made->table.id;
    // An older node ignores the settings that it does not know.
    const std::string differing = settings.empty() ? "" : differences(made->table, settings);
    session_.out.remark("created table " + escape(wanted_.table) +
                        (settings.empty() ? "" : " with its original settings") +
                        (differing.empty() ? "" : ", except for: " + escape(differing)));
    print_confirmation_notes(made->confirmation, session_);
    return wait_until_served();
}

/// Waits until the node that will receive the records knows the table, which another node may have created.
Result<Done> Target::wait_until_served() {
    thrift::ExistsRequest request;
    request.__set_table(wanted_.table);
    request.__set_key("-");
    const auto is_missing = [](const Fault& fault) { return fault.refusal.error_code == client::api.ERROR_NOT_FOUND; };
    const auto answer =
        session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::exists, request, retrying(is_missing));
    if (answer || answer.failure().error_code != client::api.ERROR_NOT_FOUND) return Done{};
    return answer.failure();
}

Result<std::string> Target::group_separator() {
    auto ring = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return ring.failure();
    const auto table = std::ranges::find(ring->tables, wanted_.table, &thrift::RingTable::name);
    if (table != ring->tables.end() && !table->group_by.empty()) return table->group_by;
    return misused(
        "a compound key needs an existing table with key groups, whose separator joins the parts: ashlar table create "
        "NAME --group-by /");
}

std::optional<bool> Target::merges() const {
    if (!facts_.table) return std::nullopt;
    return facts_.holds_crdts(facts_.table->resolver);
}

bool Target::may_have(const std::string& key) {
    thrift::ExistsRequest request;
    request.__set_table(wanted_.table);
    request.__set_key(key);
    request.__isset.options = request.options.__isset.consistency = true;
    request.options.consistency.__set_owners_only(true);
    auto answer = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::exists, request);
    return !answer || answer->found;
}

}  // namespace ashlar::cli::import
