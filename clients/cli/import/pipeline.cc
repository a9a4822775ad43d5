#include "import/pipeline.h"

#include <algorithm>
#include <numeric>

#include "ashlar_constants.h"
#include "common/signals.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t in_flight_max = 4;
constexpr std::size_t batch_bytes_min = 4 * 1024, batch_bytes_max = 1024 * 1024;
constexpr std::chrono::milliseconds quick{250}, slow{1000};

/// Lets the sending half of a call pass through Connection::ask, which looks at the status of answers.
struct Sent {
    std::int32_t status = 1;
};

std::vector<std::size_t> all_of(const Batch& batch) {
    std::vector<std::size_t> out(batch.records.size());
    std::iota(out.begin(), out.end(), std::size_t{0});
    return out;
}

}  // namespace

thrift::MultiPutRequest Pipeline::request_of(const Flight& flight, const Which& which) const {
    const Habits& habits = flight.batch.habits != nullptr ? *flight.batch.habits : habits_;
    thrift::MultiPutRequest out;
    out.__set_table(habits.table);
    thrift::RequestOptions options = habits.options;
    set_copy_id(options, flight.request_id);
    if (flight.is_repeated) options.__set_repeated(true);
    out.__set_options(options);
    for (std::size_t index : which) {
        const Record& record = flight.batch.records[index];
        thrift::PutItem& item = out.items.emplace_back();
        item.__set_key(record.key);
        item.__set_value(record.values.front().bytes);
        if (!habits.fills_gaps) item.__set_overwrite(true);
        if (!record.replaces.empty()) item.__set_context(record.replaces);
        if (const auto& written = record.values.front().written_us;
            (habits.fills_gaps || habits.keeps_times) && written)
            item.__set_written_us(*written);
        habits.expiry_of(record.values.front()).set(item);
    }
    return out;
}

Result<Done> Pipeline::send(Batch batch) {
    while (in_flight_.size() >= in_flight_max) {
        if (auto done = settle_one(); !done) return done;
    }
    for (const Record& record : batch.records) keys_.insert(record.key);
    Flight& flight = in_flight_.emplace_back();
    flight.batch = std::move(batch);
    flight.batch.stored.assign(flight.batch.records.size(), false);
    flight.batch.contexts.assign(flight.batch.records.size(), {});
    flight.request_id = new_copy_id();
    if (flight.batch.records.empty()) return Done{};
    const auto request = request_of(flight, all_of(flight.batch));
    flight.awaited = true;
    auto result = session_.data.ask(Repeat::never, [&](auto& client) {
        client.send_multi_put(request);
        return Sent{};
    });
    return result ? Result<Done>(Done{}) : lost(result.failure());
}

Result<Done> Pipeline::drain() {
    while (!in_flight_.empty()) {
        if (auto done = settle_one(); !done) return done;
    }
    return Done{};
}

Result<Done> Pipeline::settle_one() {
    if (auto done = receive(in_flight_.front()); !done) return done;
    std::size_t count = 1;
    if (!in_flight_.front().again.empty()) {
        // The connection answers in order: what is in flight must be heard before anything is asked again.
        count = in_flight_.size();
        for (Flight& flight : in_flight_) {
            if (auto done = receive(flight); !done) return done;
        }
    }
    for (; count > 0; --count) {
        Flight& flight = in_flight_.front();
        if (auto done = send_again(flight); !done) return done;
        if (auto done = settled_(flight.batch); !done) return done;
        for (const Record& record : flight.batch.records) keys_.erase(keys_.find(record.key));
        in_flight_.pop_front();
    }
    return Done{};
}

Result<Done> Pipeline::lost(const Failure& failure) {
    if (!failure.fails_over) return failure;
    for (Flight& flight : in_flight_) {
        if (!std::exchange(flight.awaited, false)) continue;
        flight.again = all_of(flight.batch);
        flight.is_repeated = true;
        flight.why = failure.sentence;
    }
    return Done{};
}

/// From the first byte sent to the answer, with those before it.
void Pipeline::adapt(const Flight& flight) {
    const auto took = std::chrono::steady_clock::now() - flight.begun;
    if (took < quick) bytes_most_ = std::min(bytes_most_ * 2, batch_bytes_max);
    if (took > slow) bytes_most_ = std::max(bytes_most_ / 2, batch_bytes_min);
}

Result<Done> Pipeline::receive(Flight& flight) {
    if (!flight.awaited) return Done{};
    auto answer = session_.data.ask(Repeat::answer, [](auto& client) {
        thrift::MultiPutResponse out;
        client.recv_multi_put(out);
        return out;
    });
    if (!answer && answer.failure().exit == Exit::unreachable) return lost(answer.failure());
    flight.awaited = false;
    adapt(flight);
    if (!answer) return refused_whole(flight, all_of(flight.batch), answer.failure());
    return judge(flight, all_of(flight.batch), *answer);
}

Result<Done> Pipeline::refused_whole(Flight& flight, const Which& which, const Failure& failure) {
    flight.is_repeated = flight.is_repeated || failure.may_have_landed;
    if (!is_transient(failure.error_code)) return failure;
    flight.again = which;
    flight.why = failure.sentence;
    flight.not_before_ms = failure.retry_after_ms.value_or(0);
    return Done{};
}

Result<Done> Pipeline::judge(Flight& flight, const Which& which, const thrift::MultiPutResponse& answer) {
    if (answer.items.size() != which.size()) {
        return failed("the node returned results for " + std::to_string(answer.items.size()) + " of " +
                      std::to_string(which.size()) + " records");
    }
    flight.again.clear();
    flight.not_before_ms = 0;
    bool renews_id = false;
    for (std::size_t i = 0; i < which.size(); ++i) {
        const thrift::MultiPutItem& item = answer.items[i];
        if (item.status == thrift::g_ashlar_constants.STATUS_OK) {
            flight.batch.stored[which[i]] = true;
            flight.batch.contexts[which[i]] = {item.context};
            ++flight.batch.tally.stored;
            continue;
        }
        std::string example = preview(flight.batch.records[which[i]].key, example_bytes) + ": " + item.detail;
        const Fault fault = fault_of_item(item);
        if (fault.is_transient() || needs_new_id(fault)) {
            renews_id = renews_id || needs_new_id(fault);
            flight.is_repeated = flight.is_repeated || fault.may_have_landed();
            flight.again.push_back(which[i]);
            flight.why = item.detail;
            if (item.__isset.retry_after_ms)
                flight.not_before_ms = std::max<std::int64_t>(flight.not_before_ms, item.retry_after_ms);
        } else if (is_lasting(item.error_code)) {
            Failure out = failed(item.detail, fault.refusal.reason);
            out.error_code = item.error_code;
            return out;
        } else if (item.error_code == thrift::g_ashlar_constants.ERROR_INVALID_REQUEST) {
            flight.batch.tally.refuse("refused by the node", example, fault.refusal.reason,
                                      flight.batch.records[which[i]].line);
        } else {
            flight.batch.tally.fail(error_name(item.error_code), example, fault.refusal.reason);
        }
    }
    // The records must still be stored, and a second copy of a plain value does no harm.
    if (renews_id) {
        flight.request_id = new_copy_id();
        flight.is_repeated = false;
    }
    return Done{};
}

/// With nothing else in flight.
Result<Done> Pipeline::send_again(Flight& flight) {
    Backoff backoff = interruptible_backoff();
    while (!flight.again.empty() && backoff.wait(flight.not_before_ms)) {
        const Which which = flight.again;
        const auto request = request_of(flight, which);
        auto answer = session_.data.ask(Repeat::never, &thrift::AshlarClient::multi_put, request);
        auto done = answer ? judge(flight, which, *answer) : refused_whole(flight, which, answer.failure());
        if (!done && !done.failure().fails_over) return done;
    }
    if (!flight.again.empty() && interrupted() != 0) return failed("interrupted");
    for (std::size_t index : flight.again) {
        flight.batch.tally.fail("not accepted after " + std::to_string(Backoff().attempts) + " attempts",
                                preview(flight.batch.records[index].key, example_bytes) + ": " + flight.why);
    }
    return Done{};
}

}  // namespace ashlar::cli::import
