#include "mirror/remote_writes.h"

#include "import/key_requests.h"
#include "import/merging.h"
#include "kit/hash.h"
#include "mirror/difference.h"

namespace ashlar::cli::mirror {
namespace {

using import::Expiry, import::KeyStep;

/// The number of requests that are sent before their responses are read.
constexpr std::size_t writes_in_flight = 200;

/// The steps of one write. Each is sent after the one before it has been acknowledged.
struct KeySteps {
    Write* write;
    std::vector<KeyStep> steps;
    std::string context = write->context;
    std::size_t next = 0;
};

Expiry expiry_of_version(const thrift::VersionValue& version) {
    if (!version.__isset.expires_us) return {0, {}};
    return {import::seconds_left(version.expires_us, import::now_us()), version.expires_us};
}

/// Returns the operations that store the entry's CRDTs. `replaces` selects one operation for each of them.
Result<std::vector<KeyStep>> crdt_steps(const WriteRules& rules, const Entry& entry, bool replaces) {
    std::vector<KeyStep> out;
    for (const thrift::VersionValue& version : entry.values) {
        if (crdt_kind(version).empty()) continue;
        const std::size_t room = rules.entry_bytes_max - std::min(entry.key.size(), rules.entry_bytes_max);
        auto operations = replaces ? import::replacement_for(version.kind, version.value)
                                   : import::operations_for(version.kind, version.value, room);
        if (!operations) return failed("the value is not a valid " + version.kind);
        for (std::string& bytes : *operations) out.push_back({KeyStep::Kind::operation, std::move(bytes)});
    }
    return out;
}

Result<std::vector<KeyStep>> steps_of(const WriteRules& rules, const Write& entry) {
    if (entry.only_marks) return std::vector{KeyStep{KeyStep::Kind::mark}};
    if (entry.values.empty()) return std::vector{KeyStep{KeyStep::Kind::remove}};
    auto out = rules.holds_crdts ? crdt_steps(rules, entry, !entry.only_adds) : std::vector<KeyStep>();
    const auto is_too_large = [&](const KeyStep& step) {
        return entry.key.size() + step.value.size() > rules.replacement_bytes_max;
    };
    if (out && !entry.only_adds && std::ranges::any_of(*out, is_too_large)) {
        out = crdt_steps(rules, entry, false);
        if (out) out->insert(out->begin(), KeyStep{KeyStep::Kind::remove});
    }
    if (!out) return out;
    Versions values = entry.values;
    std::ranges::stable_sort(values, {}, &thrift::VersionValue::written_us);
    for (thrift::VersionValue& version : values)
        if (!rules.holds_crdts || crdt_kind(version).empty())
            out->push_back({KeyStep::Kind::put, std::move(version.value), expiry_of_version(version)});
    // Only the first step can have a condition, because it changes the key.
    const bool is_conditional = rules.is_conditional || (rules.is_serial && entry.context.empty());
    if (is_conditional && !out->empty() && out->front().kind != KeyStep::Kind::remove)
        out->front().kind = KeyStep::Kind::put_if;
    return out;
}

/// Returns the options for one write. A serial table gets one write for each key, so its keys share the ID of the copy.
thrift::RequestOptions options_of_write(const WriteRules& rules, const std::string& key, std::size_t number) {
    thrift::RequestOptions out = rules.options;
    out.__set_request_id(rules.request_id);
    if (rules.is_serial) {
        import::set_copy_id(out, rules.request_id);
        return out;
    }
    std::uint64_t mark = kit::hash64(key) + number;
    for (std::size_t i = 8; i < out.request_id.size(); ++i, mark >>= 8) out.request_id[i] ^= static_cast<char>(mark);
    return out;
}

/// Whether a plain value is too large for an ordinary write, because it was merged from siblings.
bool is_merged(const WriteRules& rules, const std::string& key, const KeyStep& step) {
    return step.kind != KeyStep::Kind::operation && key.size() + step.value.size() > rules.entry_bytes_max;
}

/// Returns the outcome of a write that has failed. If the nodes cannot tell whether they have applied the write, the
/// key must be read again. The rejection of a mark by a read-only table is ignored, because the key already has the
/// right value.
Result<Done> outcome_of_failure(const Write& write, const Fault& fault) {
    Failure why = failure_of(fault);
    if (write.only_marks && why.error_code == client::api.ERROR_INVALID_REQUEST) return Done{};
    if (import::needs_new_id(fault)) why.error_code = client::api.ERROR_CONFLICT;
    return why;
}

Result<Done> send_one_by_one(Session& session, const WriteRules& rules, std::vector<KeySteps> open) {
    while (!open.empty()) {
        std::vector<import::KeyRequest> requests;
        for (const KeySteps& one : std::span(open).first(std::min(open.size(), writes_in_flight))) {
            const std::string& key = one.write->key;
            requests.push_back({key, one.steps[one.next], one.context, options_of_write(rules, key, one.next)});
            if (is_merged(rules, key, one.steps[one.next])) requests.back().options.__set_merged_value(true);
        }
        const auto replies = import::exchange(session, rules.table, requests);
        if (!replies) return replies.failure();
        for (std::size_t i = 0; i < requests.size(); ++i) {
            KeySteps& one = open[i];
            const import::KeyReply& reply = (*replies)[i];
            if (reply.refusal.error_code != 0)
                one.write->outcome = outcome_of_failure(*one.write, Fault(reply.refusal));
            if (one.steps[one.next++].kind == KeyStep::Kind::remove) one.context = reply.context;
        }
        std::erase_if(open, [](const KeySteps& one) { return !one.write->outcome || one.next == one.steps.size(); });
    }
    return Done{};
}

Result<Done> send_as_batch(Session& session, const WriteRules& rules, const std::vector<KeySteps>& puts) {
    if (puts.empty()) return Done{};
    thrift::MultiPutRequest request;
    request.__set_table(rules.table);
    request.__set_options(options_of_write(rules, "", 0));
    for (const KeySteps& one : puts) {
        thrift::PutItem& item = request.items.emplace_back();
        item.key = one.write->key;
        item.__set_value(one.steps.front().value);
        item.__set_context(one.context);
        one.steps.front().expiry.set(item);
    }
    const auto answer = session.data.ask(Repeat::never, &thrift::AshlarClient::multi_put, request);
    if (!answer) return answer.failure();
    if (answer->items.size() != puts.size()) return failed("the node did not answer for every key of a batch");
    for (std::size_t i = 0; i < puts.size(); ++i)
        if (const thrift::MultiPutItem& item = answer->items[i]; item.status != client::api.STATUS_OK)
            puts[i].write->outcome = outcome_of_failure(*puts[i].write, fault_of_item(item));
    return Done{};
}

}  // namespace

Result<Done> send_writes(Session& session, const WriteRules& rules, Writes writes) {
    std::vector<KeySteps> puts, others;
    for (Write* write : writes) {
        auto steps = steps_of(rules, *write);
        if (!steps) {
            write->outcome = steps.failure();
            continue;
        }
        // A batch has room only for values of the ordinary size.
        const bool is_one_put = steps->size() == 1 && steps->front().kind == KeyStep::Kind::put &&
                                !is_merged(rules, write->key, steps->front());
        (is_one_put ? puts : others).push_back({write, std::move(*steps)});
    }
    // Send the plain puts last, because the other writes include removals, which may make room for them.
    const auto done = send_one_by_one(session, rules, std::move(others));
    return done ? send_as_batch(session, rules, puts) : done;
}

}  // namespace ashlar::cli::mirror
