#include "backup/read_back.h"

#include <thread>

#include "common/signals.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::chrono::seconds moment{1};
constexpr std::size_t waiting_bytes_max = 64 * 1024 * 1024;

}  // namespace

void ReadBack::add(RestoredTable& table, import::Batch batch) {
    Waiting one;
    one.table = &table;
    one.batch.habits = &table.habits;
    for (std::size_t i = 0; i < batch.records.size(); ++i) {
        if (!batch.stored[i]) continue;
        one.batch.bytes += batch.records[i].key.size();
        for (const import::Value& value : batch.records[i].values) one.batch.bytes += value.bytes.size();
        one.batch.records.push_back(std::move(batch.records[i]));
        one.batch.contexts.push_back(std::move(batch.contexts[i]));
    }
    if (one.batch.records.empty()) return;
    bytes_ += one.batch.bytes;
    waiting_.push_back(std::move(one));
}

void ReadBack::mark(const Position& at) {
    waiting_.emplace_back().mark = at;
}

Result<Done> ReadBack::read(bool all) {
    while (!waiting_.empty()) {
        Waiting& first = waiting_.front();
        const auto age = Clock::now() - first.since;
        if (!all && age < moment && bytes_ < waiting_bytes_max) break;
        // When checking the last records, sleep for the rest of the delay only if other clients have been seen writing
        // to the table. Otherwise there are no concurrent writes to wait for.
        if (all && age < moment && others_write_ && interrupted() == 0) std::this_thread::sleep_for(moment - age);
        if (first.mark) {
            through_(*first.mark);
        } else if (auto done = check(first); !done) {
            return done;
        }
        bytes_ -= first.batch.bytes;
        waiting_.pop_front();
    }
    return Done{};
}

Result<Done> ReadBack::check(Waiting& one) {
    RestoredTable& table = *one.table;
    const bool fills = table.habits.fills_gaps;
    auto found = comparison_.of(one.batch, fills ? Comparison::Until::there : Comparison::Until::same);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < found->size(); ++i) {
        const Held held = (*found)[i].held;
        if (held == Held::same) continue;
        others_write_ = true;
        const import::Record& record = one.batch.records[i];
        if (fills && held == Held::beside) {
            if (auto done = remove_restored_value(table, record.key, one.batch.contexts[i]); !done) return done;
            --table.tally.stored;
            ++table.withdrawn;
        } else if (fills && held != Held::nothing) {
            ++table.rewritten;
        } else if (table.differing++ == 0) {
            table.differing_example = record.key;
        }
    }
    return Done{};
}

Result<Done> ReadBack::remove_restored_value(const RestoredTable& table, const std::string& key,
                                             const std::vector<std::string>& contexts) {
    for (const std::string& context : contexts) {
        thrift::RemoveRequest request;
        request.__set_table(table.name);
        request.__set_key(key);
        request.__set_context(context);
        const auto done = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::remove, request, retrying());
        if (!done) return done.failure();
    }
    return Done{};
}

}  // namespace ashlar::cli::backup
