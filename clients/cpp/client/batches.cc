// The calls that take several keys. They split them into requests, and retry only the items that failed.
#include <utility>

#include "client/call.h"

namespace ashlar::client {
namespace {

using Indexes = std::vector<std::size_t>;

class Batch {
public:
    Batch(Call& call, const std::vector<std::string>& keys) : call_(call), keys_(keys), is_done_(keys.size()) {}

    /// Splits the keys into parts that each fit into one request, and calls `work` for each part until a request fails.
    /// If any key has not succeeded by then, it throws an Error that lists those keys.
    void in_parts(const std::function<std::size_t(std::size_t)>& value_bytes,
                  const std::function<void(Indexes)>& work) {
        try {
            if (call_.pool.batch_max == 0 && !keys_.empty()) call_.connect();
            for (std::size_t next = 0; next < keys_.size(); call_.restart()) work(next_part(next, value_bytes));
            if (failure_) call_.raise(*failure_, is_in_doubt_);
        } catch (const OutcomeUnknown& error) {
            throw with_keys(error);
        } catch (const Error& error) {
            if (is_in_doubt_)
                throw with_keys(
                    OutcomeUnknown(std::string("some writes may or may not have been applied: ") + error.what(),
                                   error.code, error.reason));
            if (const auto* rejected = dynamic_cast<const Rejected*>(&error)) throw with_keys(*rejected);
            throw with_keys(Unavailable(error.what(), error.code, error.reason));
        }
    }

    /// Sends requests for the items whose indexes are in `open`, and retries until each item has succeeded or has
    /// failed permanently. `ask` sends one request for the remaining items, and `on_item` is called for each success.
    template <class Ask, class ItemHandler>
    void send(Indexes open, Resend resend, Ask ask, ItemHandler on_item) {
        thrift::RequestOptions options;
        Retries retries{options, resend};
        call_.run(retries, [&](thrift::AshlarClient& client) {
            auto answer = ask(client, open, options);
            if (answer.items.size() != open.size()) return 0;
            Indexes again;
            thrift::StoreError summary;
            for (std::size_t i = 0; i < open.size(); ++i) {
                if (answer.items[i].status == api.STATUS_OK) {
                    on_item(open[i], answer.items[i]);
                    call_.restart();
                    continue;
                }
                const Fault fault = fault_of_item(answer.items[i]);
                const bool has_landed = resend != Resend::always && fault.may_have_landed();
                const std::int32_t code = fault.refusal.error_code;
                // The write goes ahead without this key's read.
                if (call_.is_optional() && (fault.is_transient() ? lacks_quorum(code) : !dooms_write(code))) continue;
                if (fault.is_transient() && (!has_landed || retries.may_resend())) {
                    again.push_back(open[i]);
                    const bool any_landed = summary.may_have_landed || has_landed;
                    if (fault.refusal.retry_after_ms >= summary.retry_after_ms) summary = fault.refusal;
                    summary.may_have_landed = any_landed;
                } else {
                    is_in_doubt_ = is_in_doubt_ || has_landed || retries.doubt;
                    failure_ = fault;
                    reasons_[keys_[open[i]]] = fault.refusal.reason;
                }
            }
            open = std::move(again);
            if (!open.empty()) throw summary;
            return answer.status;
        });
    }

    template <class ItemHandler>
    void read(const Indexes& part, ItemHandler on_item) {
        const auto ask = [this](thrift::AshlarClient& client, const Indexes& open,
                                const thrift::RequestOptions& options) {
            thrift::MultiGetRequest request;
            request.__set_table(call_.table);
            request.__set_options(options);
            for (std::size_t i : open) request.keys.push_back(keys_[i]);
            thrift::MultiGetResponse out;
            client.multi_get(out, request);
            for (thrift::MultiGetItem& item : out.items) {
                if (item.status != api.STATUS_OK || !is_partial(item)) continue;
                const thrift::StoreError error = partial_read();
                item = {};
                item.error_code = error.error_code;
                item.detail = error.detail;
            }
            return out;
        };
        send(part, Resend::always, ask, on_item);
    }

    void mark_done(std::size_t index) { is_done_[index] = true; }
    bool has_failed(std::size_t index) const { return reasons_.contains(keys_[index]); }

private:
    Indexes next_part(std::size_t& next, const std::function<std::size_t(std::size_t)>& value_bytes) const {
        constexpr std::size_t overhead = 1024;
        Indexes out;
        for (std::size_t bytes = overhead; next < keys_.size(); out.push_back(next++)) {
            bytes += keys_[next].size() + value_bytes(next) + overhead;
            const bool is_full =
                std::ssize(out) >= call_.pool.batch_max || std::cmp_greater(bytes, call_.pool.frame_bytes_max.load());
            if (is_full && !out.empty()) break;
        }
        return out;
    }

    template <class Kind>
    Kind with_keys(Kind error) const {
        for (std::size_t i = 0; i < keys_.size(); ++i)
            if (!is_done_[i]) error.failed_keys.push_back(keys_[i]);
        error.reasons = reasons_;
        for (const std::string& key : error.failed_keys) error.reasons.try_emplace(key, error.reason);
        if constexpr (requires { error.key; }) error.key.clear();
        return error;
    }

    Call& call_;
    const std::vector<std::string>& keys_;
    std::vector<bool> is_done_;
    std::map<std::string, std::string> reasons_;  ///< For each key that failed permanently.
    std::optional<Fault> failure_;                ///< The fault of the last item that failed permanently.
    bool is_in_doubt_ = false;                    ///< An item that failed permanently may have been written.
};

/// Reads the causal contexts with which these keys should be removed. The result omits a key if the table is serial,
/// if its read failed, or if a degraded read did not find it. Such a key must be removed by itself.
std::map<std::string, Entry> read_to_remove(const Table& table, const std::vector<std::string>& keys) {
    std::map<std::string, Entry> out;
    Call call(table);
    Batch batch(call, keys);
    const auto on_item = [&](std::size_t i, thrift::MultiGetItem& item) {
        if (item.values.empty() && is_degraded(item)) return;
        (out[keys[i]] = call.entry(keys[i], item.values, std::move(item.context))).versions.clear();
    };
    try {
        call.try_read([&] {
            if (call.kind(keys.front()) == TableKind::serial || Clock::now() < call.facts.unreadable_until) return;
            batch.in_parts([](std::size_t) { return std::size_t{0}; },
                           [&](const Indexes& part) { batch.read(part, on_item); });
        });
    } catch (const Rejected&) {
        // Ignore the error here. Removing the offending key by itself will report it.
    }
    return out;
}

}  // namespace

std::vector<Entry> Table::get_many(const std::vector<std::string>& keys) const {
    Call call(*this);
    Batch batch(call, keys);
    std::vector<Entry> out(keys.size());
    const auto on_item = [&](std::size_t i, thrift::MultiGetItem& item) {
        out[i] = call.entry(keys[i], item.values, std::move(item.context));
        out[i].degraded = is_degraded(item);
        batch.mark_done(i);
    };
    batch.in_parts([](std::size_t) { return std::size_t{0}; }, [&](const Indexes& part) { batch.read(part, on_item); });
    call.release();
    for (Entry& entry : out) merge_siblings(options_, entry);
    return out;
}

void Table::put_many(const std::map<std::string, std::string>& items, Ttl ttl) const {
    std::vector<std::string> keys;
    for (const auto& item : items) keys.push_back(item.first);
    Call call(*this);
    Batch batch(call, keys);
    const auto write_part = [&](Indexes part) {
        // Read the keys first, as put() does. A key whose read fails is overwritten.
        std::map<std::size_t, std::string> contexts;
        const auto keep = [&](std::size_t i, thrift::MultiGetItem& item) { contexts[i] = std::move(item.context); };
        call.try_read([&] {
            if (call.kind(keys.front()) != TableKind::serial) call.try_read([&] { batch.read(part, keep); });
        });
        std::erase_if(part, [&](std::size_t i) { return batch.has_failed(i); });
        const auto ask = [&](thrift::AshlarClient& client, const Indexes& open, const thrift::RequestOptions& options) {
            thrift::MultiPutRequest request;
            request.__set_table(name_);
            request.__set_options(options);
            for (std::size_t i : open) {
                thrift::PutItem& item = request.items.emplace_back();
                item.__set_key(keys[i]);
                item.__set_value(items.at(keys[i]));
                contexts.contains(i) ? item.__set_context(contexts[i]) : item.__set_overwrite(true);
                if (ttl) item.__set_ttl_s(ttl->count());
            }
            thrift::MultiPutResponse out;
            client.multi_put(out, request);
            return out;
        };
        const Resend resend = contexts.size() == part.size() ? Resend::unless_latest_wins : Resend::if_serial;
        if (!part.empty()) batch.send(part, resend, ask, [&](std::size_t i, const auto&) { batch.mark_done(i); });
    };
    batch.in_parts([&](std::size_t i) { return items.at(keys[i]).size(); }, write_part);
}

std::size_t Table::remove_many(const std::vector<std::string>& keys) const {
    // The API has no batch remove, but the read before each remove can be batched. That is done only for `read_min`
    // keys or more, because a batch read also transfers the values.
    constexpr std::ptrdiff_t read_min = 10, read_max = 100;
    std::map<std::string, Entry> read;
    std::size_t removed = 0;
    Rejected invalid("");
    for (auto key = keys.begin(); key != keys.end(); ++key) {
        try {
            if ((key - keys.begin()) % read_max == 0 && keys.end() - key >= read_min)
                read = read_to_remove(*this, {key, key + std::min(keys.end() - key, read_max)});
            auto known = read.extract(*key);
            removed += (known ? remove(known.mapped()) : remove_key(*this, *key, true)) ? 1 : 0;
        } catch (Error& error) {
            error.failed_keys = std::move(invalid.failed_keys);
            // Only an invalid request concerns this key alone. After any other error, the rest would fail too.
            const bool is_local = error.code == api.ERROR_INVALID_REQUEST && dynamic_cast<Rejected*>(&error) != nullptr;
            error.failed_keys.insert(error.failed_keys.end(), key, is_local ? key + 1 : keys.end());
            error.reasons = std::move(invalid.reasons);
            for (auto one = key; one != (is_local ? key + 1 : keys.end()); ++one) error.reasons[*one] = error.reason;
            if (!is_local) throw;
            static_cast<Error&>(invalid) = std::move(error);
        }
    }
    if (!invalid.failed_keys.empty()) throw invalid;
    return removed;
}

}  // namespace ashlar::client
