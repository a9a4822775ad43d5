#include "import/restore.h"

#include <algorithm>
#include <set>

#include "ashlar_constants.h"
#include "common/signals.h"
#include "import/merging.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {

Result<bool> Restorer::table_merges() {
    if (merges_) return *merges_;
    // Probe the table with an invalid CRDT operation, which every table rejects, but for different reasons.
    thrift::PutRequest request;
    request.__set_table(habits_.table);
    request.__set_key("-");
    request.__set_value(std::string("\315crdt\1\1\0\6", 9));
    request.__set_operation(true);
    request.__set_ttl_s(0);
    const auto is_busy = [](const Fault& fault) { return is_transient(fault.refusal.error_code); };
    const auto answer = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::put, request, retrying(is_busy));
    const Failure why = answer ? failed("the node accepted an operation that it must refuse") : answer.failure();
    if (why.error_code == client::api.ERROR_INVALID_REQUEST)
        return merges_.emplace(why.reason != client::api.REASON_NOT_CRDT_TABLE);
    return why;
}

Result<bool> Restorer::plan(const Record& record, Course& course, Refusal& why) {
    std::set<std::string> kinds;
    for (const Value& value : record.values) {
        if (value.kind.empty()) {
            course.writes.push_back({KeyStep::Kind::put, value.bytes, habits_.expiry_of(value), value.written_us});
            continue;
        }
        auto merges = table_merges();
        if (!merges) return merges.failure();
        if (!*merges) {
            ++kept_as_text_;
            course.writes.push_back(
                {KeyStep::Kind::put, value.bytes, {habits_.ttl_s.value_or(0), {}}, value.written_us});
            continue;
        }
        kinds.insert(value.kind);
        const std::size_t limit = habits_.entry_bytes_max;
        auto operations =
            operations_for(value.kind, value.bytes, limit == 0 ? std::string::npos : limit - record.key.size());
        if (!operations) {
            why = {"value is not a valid " + value.kind, preview(value.bytes, example_bytes)};
            return false;
        }
        for (std::string& bytes : *operations)
            course.writes.push_back({KeyStep::Kind::operation, std::move(bytes), {0, {}}, value.written_us});
    }
    // Send CRDT operations before plain values, because a key that holds a plain value rejects operations.
    std::stable_sort(course.writes.begin(), course.writes.end(), [](const KeyStep& a, const KeyStep& b) {
        return a.kind != b.kind ? a.kind == KeyStep::Kind::operation : a.written_us < b.written_us;
    });
    course.apart = kinds.size() > 1;
    for (KeyStep& write : course.writes)
        if (course.apart || !(habits_.fills_gaps || habits_.keeps_times)) write.written_us.reset();
    if (habits_.fills_gaps && !course.apart) course.at = At::write;
    course.replaces = !record.replaces.empty();
    course.context = record.replaces;
    // A CRDT operation would be merged into the existing value instead of replacing it, so remove that value first.
    if (course.replaces && !kinds.empty()) course.at = At::clear;
    return true;
}

KeyRequest Restorer::next_request(const std::string& key, const Course& course) const {
    static const KeyStep read{KeyStep::Kind::read}, remove{KeyStep::Kind::remove};
    thrift::RequestOptions options = habits_.options;
    if (course.at == At::look) {
        if (options.consistency.level == thrift::g_ashlar_constants.LEVEL_ANY) options.__isset.consistency = false;
        return {key, read, "", options};
    }
    set_copy_id(options, course.attempt.request_id);
    if (course.attempt.is_repeated) options.__set_repeated(true);
    if (course.at == At::clear) return {key, remove, course.context, options};
    // Send every value of the record with the same causal context, so that the values become siblings. Sending no
    // context would do that too, but some tables reject puts without a context.
    const KeyStep& write = course.writes[course.written];
    const bool has_context = write.kind != KeyStep::Kind::operation || course.apart || course.replaces;
    return {key, write, has_context ? course.context : "", options};
}

bool Restorer::handle_reply(Batch& batch, Course& course, const KeyReply& reply) {
    const std::int32_t error_code = reply.refusal.error_code;
    const Fault fault(reply.refusal);
    course.why = reply.refusal.detail;
    if (fault.is_transient()) {
        course.attempt.is_repeated = course.attempt.is_repeated || fault.may_have_landed();
        return false;
    }
    if (needs_new_id(fault) && ++course.restarts < Backoff().attempts) {
        begin_again(course);
        course.attempt = {};
        return false;
    }
    // A serial table cannot hold siblings, so it rejects the record's second value with a conflict. Send that value
    // again with the causal context of the previous write, so that it replaces the previous value.
    if (const auto& earlier = batch.contexts[course.index]; error_code == thrift::g_ashlar_constants.ERROR_CONFLICT &&
                                                            course.at == At::write && course.written > 0 &&
                                                            !earlier.empty() && course.context != earlier.back()) {
        course.context = earlier.back();
        course.attempt = {};
        return true;
    }
    if (error_code != 0) {
        course.at = At::end;
        const std::string example =
            preview(batch.records[course.index].key, example_bytes) + ": " + reply.refusal.detail;
        if (error_code == thrift::g_ashlar_constants.ERROR_INVALID_REQUEST && !needs_new_id(fault)) {
            batch.tally.refuse("refused by the node", example, fault.refusal.reason, batch.records[course.index].line);
        } else {
            batch.tally.fail(error_name(error_code), example, fault.refusal.reason);
        }
        return true;
    }
    course.attempt = {};
    const bool there = course.at == At::look && habits_.fills_gaps && reply.found;
    if (course.at == At::write || there) {
        if (course.at == At::write && course.writes[course.written].kind == KeyStep::Kind::put)
            batch.contexts[course.index].push_back(reply.context);
        if (!there && ++course.written < course.writes.size()) return true;
        course.at = At::end;
        batch.stored[course.index] = true;
        ++batch.tally.stored;
        return true;
    }
    course.context = reply.context;
    course.at = course.at == At::look && (reply.found || course.apart) ? At::clear : At::write;
    return true;
}

void Restorer::begin_again(Course& course) const {
    course.attempt.is_repeated = true;
    if (!habits_.fills_gaps) {
        // Start again from a read. Some writes may have been applied, and a repeat would increment a counter twice.
        course.at = At::look;
        course.written = 0;
    } else if (course.at == At::write && course.writes.size() == 1 &&
               course.writes.front().kind == KeyStep::Kind::operation) {
        // Read the key again instead of resending. Another node may not know the request ID, and would apply the
        // operation a second time.
        course.at = At::look;
    }
}

Result<Done> Restorer::store(Batch& batch) {
    batch.stored.assign(batch.records.size(), false);
    batch.contexts.assign(batch.records.size(), {});
    std::vector<Course> courses(batch.records.size());
    for (std::size_t i = 0; i < courses.size(); ++i) {
        courses[i].index = i;
        Refusal why;
        auto planned = plan(batch.records[i], courses[i], why);
        if (!planned) return planned.failure();
        if (*planned) continue;
        courses[i].at = At::end;
        batch.tally.refuse(why.reason, preview(batch.records[i].key, example_bytes) + ": " + why.detail,
                           "invalid_record", batch.records[i].line);
    }
    Backoff backoff = interruptible_backoff();
    while (true) {
        std::vector<Course*> open;
        for (Course& course : courses)
            if (course.at != At::end) open.push_back(&course);
        if (open.empty()) return Done{};
        // A large CRDT set takes many rounds of requests, so check for Ctrl-C in each round.
        if (interrupted() != 0) return failed("interrupted");
        std::vector<KeyRequest> requests;
        for (const Course* course : open) requests.push_back(next_request(batch.records[course->index].key, *course));
        auto replies = exchange(session_, habits_.table, requests);
        if (!replies) {
            if (!replies.failure().fails_over) return replies.failure();
            for (Course* course : open) begin_again(*course);
            continue;
        }
        bool any = false;
        std::int64_t not_before_ms = 0;
        for (std::size_t i = 0; i < open.size(); ++i) {
            const thrift::StoreError& refusal = (*replies)[i].refusal;
            if (is_lasting(refusal.error_code) && !is_transient(refusal.error_code)) return failure_of(Fault(refusal));
            if (refusal.__isset.retry_after_ms)
                not_before_ms = std::max<std::int64_t>(not_before_ms, refusal.retry_after_ms);
            any = handle_reply(batch, *open[i], (*replies)[i]) || any;
        }
        if (any) backoff = interruptible_backoff();
        if (any || backoff.wait(not_before_ms) || interrupted() != 0) continue;
        for (const Course* course : open) {
            batch.tally.fail("not accepted after " + std::to_string(Backoff().attempts) + " attempts",
                             preview(batch.records[course->index].key, example_bytes) + ": " + course->why);
        }
        return Done{};
    }
}

}  // namespace ashlar::cli::import
