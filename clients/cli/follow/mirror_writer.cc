#include "follow/mirror_writer.h"

#include <charconv>

#include "output/byte_text.h"

namespace ashlar::cli::follow {
namespace {

using import::Record, import::Value;
using Versions = std::vector<thrift::VersionValue>;

/// A key that still differs after this many writes is one that the target cannot represent, or that others write.
constexpr int rounds_max = 10;
/// The number of removes that are sent before their responses are read.
constexpr std::size_t removes_in_flight = 200;

std::string crdt_kind(const thrift::VersionValue& version) {
    return version.kind == "plain" ? "" : version.kind;
}

/// Compares what an export shows. A table without CRDTs reports no kinds, and holds a CRDT as its text.
bool is_mirrored(const Versions& wanted, const Versions& found) {
    const bool has_kinds = !found.empty() && found.front().__isset.kind;
    return std::ranges::is_permutation(wanted, found, [has_kinds](const auto& a, const auto& b) {
        return a.value == b.value && a.expires_us == b.expires_us && (!has_kinds || crdt_kind(a) == crdt_kind(b));
    });
}

std::optional<std::int64_t> leading_number(std::string_view text) {
    std::int64_t out = 0;
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), out);
    return parsed.ec == std::errc() ? std::optional(out) : std::nullopt;
}

Value value_to_restore(const thrift::VersionValue& version) {
    const auto expires_us = version.__isset.expires_us ? std::optional(version.expires_us) : std::nullopt;
    return {version.value, expires_us, !expires_us, crdt_kind(version)};
}

/// Returns the increment that takes a counter from one sum to another, unless a node's subtotal could overflow.
std::optional<std::int64_t> counter_step(const std::string& from, const std::string& to) {
    const auto is_moderate = [](std::int64_t sum) { return sum > INT64_MIN / 8 && sum < INT64_MAX / 8; };
    const std::int64_t first = leading_number(from).value_or(INT64_MAX), last = leading_number(to).value_or(INT64_MAX);
    return is_moderate(first) && is_moderate(last) ? std::optional(last - first) : std::nullopt;
}

/// A CRDT whose record has a context is removed and then built again. A counter or a register needs only one operation.
Record record_to_restore(const thrift::ScanEntry& wanted, const thrift::ScanEntry& found) {
    Record out{wanted.key, {}, {}, found.context};
    std::ranges::transform(wanted.values, std::back_inserter(out.values), value_to_restore);
    Value& value = out.values.front();
    if (out.values.size() != 1 || found.values.size() != 1 || value.kind != found.values.front().kind) return out;
    const auto step = value.kind == "counter" ? counter_step(found.values.front().value, value.bytes) : std::nullopt;
    if (step) value.bytes = std::to_string(*step);
    if (step || value.kind == "register") out.replaces.clear();
    return out;
}

}  // namespace

MirrorWriter::MirrorWriter(MirrorTable& target, MirrorLock& lock, MirrorReport& report)
    : target_(target), lock_(lock), report_(report), restorer_(target.session, habits_) {
    habits_.table = target.name;
    habits_.options = target.options;
    habits_.entry_bytes_max = target.entry_bytes_max;
    habits_.fills_gaps = habits_.is_mirror = true;
}

Result<Done> MirrorWriter::apply(std::vector<thrift::ScanEntry> changes) {
    for (std::span rest(changes); !rest.empty();) {
        const std::size_t size = std::min(rest.size(), target_.batch_max);
        if (auto applied = apply_batch(rest.first(size)); !applied) return applied;
        rest = rest.subspan(size);
    }
    return Done{};
}

Result<Done> MirrorWriter::apply_batch(std::span<thrift::ScanEntry> changes) {
    expired_until_us_ = 0;
    std::vector<Task> tasks;
    for (thrift::ScanEntry& change : changes) tasks.push_back({&change});
    Tasks open;
    for (Task& task : tasks) open.push_back(&task);
    Backoff backoff;
    for (int round = 0; !open.empty(); ++round) {
        if (round == rounds_max)
            return target_.at_side(failed("the key " + preview(open.front()->wanted->key, import::example_bytes) +
                                          " still differs after several writes: check that both tables have the same "
                                          "conflict resolver, and that only the mirror writes to the target"));
        // The replica that coordinates the next write may not have received the previous one yet.
        if (round > 2) backoff.wait();
        if (auto done = run_round(open); !done) return done;
        std::erase_if(open, [](const Task* task) { return task->is_done; });
    }
    report_.update([&](MirrorStatus& status) {
        for (const Task& task : tasks)
            ++(!task.was_different ? status.unchanged : task.wanted->values.empty() ? status.removed : status.written);
    });
    return Done{};
}

Result<Done> MirrorWriter::compare(const Tasks& tasks) {
    std::vector<std::string> keys;
    for (const Task* task : tasks) keys.push_back(task->wanted->key);
    auto found = target_.read(keys);
    if (!found) return found.failure();
    for (std::size_t i = 0; i < tasks.size(); ++i) {
        Task& task = *tasks[i];
        fit_to_target(task.wanted->values);
        task.found = std::move((*found)[i]);
        task.is_done = is_mirrored(task.wanted->values, task.found.values);
        task.was_different = task.was_different || !task.is_done;
    }
    return Done{};
}

Result<Done> MirrorWriter::run_round(const Tasks& open) {
    if (auto compared = compare(open); !compared) return compared;
    Tasks plain, gone, others;
    for (Task* task : open) {
        const Versions& values = task->wanted->values;
        const bool is_plain = values.size() == 1 && crdt_kind(values.front()).empty();
        if (!task->is_done) (values.empty() ? gone : is_plain ? plain : others).push_back(task);
    }
    auto done = put_plain(std::move(plain));
    if (done) done = remove(std::move(gone));
    return done ? restore(std::move(others)) : done;
}

void MirrorWriter::fit_to_target(Versions& values) {
    std::erase_if(values,
                  [this](const auto& one) { return one.__isset.expires_us && one.expires_us <= expired_until_us_; });
    if (values.size() < 2 || target_.kind == client::TableKind::keeps_siblings) return;
    values = {std::ranges::max(values, {}, &thrift::VersionValue::written_us)};
    if (!std::exchange(has_dropped_siblings_, true))
        target_.session.out.remark("(the target table cannot hold siblings, so it gets the most recent one)");
}

/// A write that may have arrived is sent again under the same request ID. Otherwise it could surface later, from a
/// replica that the next read has missed, as a sibling of its own retry.
Result<Done> MirrorWriter::put_plain(Tasks tasks) {
    if (tasks.empty()) return Done{};
    thrift::MultiPutRequest request;
    request.__set_table(target_.name);
    request.__set_options(target_.options);
    // In a serial table the context is a condition, which makes a retry safe without an ID.
    if (target_.kind != client::TableKind::serial) request.options.__set_request_id(new_request_id());
    return target_.persist([&]() -> Result<Done> {
        if (auto held = lock_.renew(); !held) return held;
        request.items.clear();
        for (const Task* task : tasks) {
            thrift::PutItem& item = request.items.emplace_back();
            item.__set_key(task->wanted->key);
            item.__set_value(task->wanted->values.front().value);
            item.__set_context(task->found.context);
            habits_.life_of(value_to_restore(task->wanted->values.front())).set(item);
        }
        const auto answer = target_.session.data.ask(Repeat::never, &thrift::AshlarClient::multi_put, request);
        if (!answer) return answer.failure();
        if (answer->items.size() != tasks.size()) return failed("the node did not answer for every key of a batch");
        Outcomes outcomes;
        for (const thrift::MultiPutItem& item : answer->items)
            outcomes.push_back(item.status == client::api.STATUS_OK ? Result<Done>(Done{}) : failure_of_item(item));
        return take_outcomes(outcomes, tasks);
    });
}

Result<Done> MirrorWriter::remove(Tasks all) {
    struct Replies {
        std::int32_t status = client::api.STATUS_OK;
        Outcomes outcomes;
    };
    thrift::RemoveRequest request;
    request.__set_table(target_.name);
    request.__set_options(target_.options);
    while (!all.empty()) {
        Tasks tasks(all.end() - static_cast<std::ptrdiff_t>(std::min(all.size(), removes_in_flight)), all.end());
        all.resize(all.size() - tasks.size());
        const auto send_all = [&](thrift::AshlarClient& client) {
            for (const Task* task : tasks) {
                request.__set_key(task->wanted->key);
                request.__set_context(task->found.context);
                client.send_remove(request);
            }
            Replies out;
            while (out.outcomes.size() < tasks.size()) {
                try {
                    thrift::RemoveResponse answer;
                    client.recv_remove(answer);
                    out.outcomes.push_back(Done{});
                } catch (const thrift::StoreError& refusal) {
                    out.outcomes.push_back(refused(refusal));
                }
            }
            return out;
        };
        const auto done = target_.persist([&]() -> Result<Done> {
            if (auto held = lock_.renew(); !held) return held;
            const auto replies = target_.session.data.ask(Repeat::never, send_all);
            return replies ? take_outcomes(replies->outcomes, tasks) : replies.failure();
        });
        if (!done) return done;
    }
    return Done{};
}

Result<Done> MirrorWriter::take_outcomes(const Outcomes& outcomes, Tasks& tasks) {
    Result<Done> out = Done{};
    Tasks again;
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        tasks[i]->is_done = static_cast<bool>(outcomes[i]);
        if (outcomes[i]) continue;
        Failure why = outcomes[i].failure();
        if (may_pass(why)) {
            again.push_back(tasks[i]);
            out = why;
        } else if (why.error_code != client::api.ERROR_CONFLICT && !notes_expiry(why.sentence)) {
            why.sentence =
                "cannot write the key " + preview(tasks[i]->wanted->key, import::example_bytes) + ": " + why.sentence;
            return why;
        }
    }
    tasks = std::move(again);
    return out;
}

Result<Done> MirrorWriter::restore(Tasks tasks) {
    if (tasks.empty()) return Done{};
    bool is_retry = false;
    return target_.persist([&]() -> Result<Done> {
        // A failed attempt may have written a part, so each retry begins with a new read.
        if (std::exchange(is_retry, true)) {
            if (auto compared = compare(tasks); !compared) return compared;
            std::erase_if(tasks, [](const Task* task) { return task->is_done || task->wanted->values.empty(); });
        }
        if (auto held = lock_.renew(); !held) return held;
        import::Batch batch;
        for (const Task* task : tasks) batch.records.push_back(record_to_restore(*task->wanted, task->found));
        if (auto stored = restorer_.store(batch); !stored) return stored;
        for (const auto& [reason, refusal] : batch.tally.refused)
            if (!notes_expiry(refusal.example)) return failed("cannot write the key " + refusal.example);
        if (batch.tally.failed.empty()) return Done{};
        Failure why = failed("cannot write the key " + batch.tally.failed.begin()->second.example);
        why.error_code = client::api.ERROR_UNAVAILABLE;
        return why;
    });
}

/// A value can expire on its way. The target then rejects it and says what its clock shows, and the next round leaves
/// the value out. The clock of this machine plays no part.
bool MirrorWriter::notes_expiry(const std::string& refusal) {
    constexpr std::string_view words = "that is in the past: this node's clock shows ";
    const std::size_t at = refusal.rfind(words);
    const auto clock_us = at == std::string::npos ? std::nullopt : leading_number(refusal.substr(at + words.size()));
    if (clock_us) expired_until_us_ = *clock_us;
    return clock_us.has_value();
}

}  // namespace ashlar::cli::follow
