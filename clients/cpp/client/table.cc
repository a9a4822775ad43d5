// The calls of a table that concern one key, and scans.
#include <charconv>

#include "client/call.h"
#include "client/pages.h"

namespace ashlar::client {
namespace {

using Client = thrift::AshlarClient;

void check_origin(const Call& call, const Entry& entry) {
    if (entry.origin != call.pool.id + call.table)
        throw Rejected("the entry was not read from table '" + call.table +
                       "' of this store: use put() to copy a value");
}

/// Throws unless the table is serial. In an ordinary table, two competing clients could both succeed.
void require_serial(Call& call, const std::string& key) {
    if (call.facts.kind != TableKind::serial) call.read(key, true);
    if (call.facts.kind != TableKind::serial)
        throw Rejected(
            "'" + call.table + "' is not a serial table: create one with `ashlar table create NAME --resolver serial`",
            api.ERROR_UNSUPPORTED);
}

/// Sends the entry's value with `ttl`, or else with the expiry that was read.
template <class Request, class Response>
Response send_entry(Call& call, void (Client::*method)(Response&, const Request&), Request& request, const Entry& entry,
                    Ttl ttl) {
    check_origin(call, entry);
    if (!entry.value) throw Rejected("the entry has no value to save: set one, or use remove()");
    request.__set_key(entry.key);
    request.__set_value(*entry.value);
    if (ttl || entry.expires == Time::max()) {
        request.__set_ttl_s(ttl ? ttl->count() : 0);
    } else if (entry.expires) {
        const auto left = std::chrono::ceil<std::chrono::seconds>(
            *entry.expires - std::chrono::time_point_cast<Time::duration>(Time::clock::now()));
        request.__set_ttl_s(std::max<std::int64_t>(left.count(), 1));
        request.__set_expires_us(entry.expires->time_since_epoch().count());
        try {
            return call.send(method, request, Resend::unless_latest_wins);
        } catch (const Rejected& error) {
            // The node's clock is past the expiry time or the request ID. Resend with a new ID and only the TTL.
            if (error.reason != api.REASON_ALREADY_EXPIRED && error.reason != api.REASON_REQUEST_ID_TOO_OLD) throw;
            request.__isset.expires_us = false;
        }
    }
    return call.send(method, request, Resend::unless_latest_wins);
}

void mark_saved(Entry& entry, std::string context, Ttl ttl) {
    entry.exists = true;
    entry.context = std::move(context);
    if (ttl)
        entry.expires =
            ttl->count() == 0 ? Time::max() : std::chrono::time_point_cast<Time::duration>(Time::clock::now()) + *ttl;
}

bool put_if_unchanged(Call& call, Entry& entry, Ttl ttl) {
    const bool is_serial = call.kind(entry.key) == TableKind::serial;
    thrift::PutIfRequest request;
    if (entry.exists || !is_serial) request.__set_expected(entry.context);
    if (is_serial) request.__set_only_serial(true);
    const auto answer = send_entry(call, &Client::put_if, request, entry, ttl);
    if (answer.stored) mark_saved(entry, answer.context, ttl);
    // The condition failed on a retry, perhaps only because the first attempt had been applied. Only a serial table can
    // recognise that case, so in other tables the outcome is unknown.
    if (!answer.stored && call.was_resent && !is_serial)
        call.raise(Fault(Fault::Kind::lost, "the first response was lost, and the key has changed since"), true);
    return answer.stored;
}

/// Saves an entry with its causal context. Returns false if the table is serial and the key has changed.
bool put_entry(Call& call, Entry& entry, Ttl ttl) {
    if (call.kind(entry.key) == TableKind::serial) return put_if_unchanged(call, entry, ttl);
    thrift::PutRequest request;
    request.__set_context(entry.context);
    mark_saved(entry, send_entry(call, &Client::put, request, entry, ttl).context, ttl);
    return true;
}

/// Reads the key's causal context, which makes a following put or remove safe to retry. Returns nothing if the write
/// must be sent without a context. That is the case if the read fails, or if the table is serial and
/// would treat the context as a compare-and-set condition.
std::optional<Entry> read_to_replace(Call& call, const std::string& key) {
    std::optional<Entry> out;
    if (call.facts.kind != TableKind::serial) call.try_read([&] { out = call.read(key, true); });
    return call.facts.kind == TableKind::serial ? std::nullopt : out;
}

bool settle_write(Call& call, const OutcomeUnknown& write) {
    thrift::SettleRequest request;
    request.__set_key(write.key);
    request.__set_request_id(write.request_id);
    try {
        return call.send(&Client::settle, request, Resend::always).stored;
    } catch (const Error& error) {
        call.raise(Fault(Fault::Kind::failed, std::string("settling it failed: ") + error.what()), true,
                   write.request_id);
    }
}

/// Whether a write was definitely refused for a lasting reason, such as a read-only table, a missing permission or a
/// full disk.
bool is_write_refused(const Error& error) {
    if (dynamic_cast<const OutcomeUnknown*>(&error) != nullptr) return false;
    return error.code == api.ERROR_INVALID_REQUEST || error.code == api.ERROR_NOT_AUTHORIZED ||
           error.code == api.ERROR_NO_SPACE;
}

bool remove_entry(Call& call, Entry& entry) {
    const bool is_serial = call.kind(entry.key) == TableKind::serial;
    thrift::RemoveRequest request;
    request.__set_key(entry.key);
    request.__set_context(entry.context);
    thrift::RemoveResponse answer;
    try {
        answer = call.send(&Client::remove, request, Resend::as_remove);
    } catch (const Error& error) {
        if (!is_serial || error.code != api.ERROR_CONFLICT) throw;
        // An earlier attempt of this remove may have caused the conflict, so ask whether that attempt was applied.
        const auto* unknown = dynamic_cast<const OutcomeUnknown*>(&error);
        answer.found = unknown != nullptr && settle_write(call, *unknown);
        if (!answer.found) return false;
    }
    entry = {entry.key, {}, {}, {}, false, answer.context, entry.origin};
    return answer.found || (call.was_resent && !is_serial);
}

/// Reads the sum after an increment whose response had none. Returns nothing if the user may not read the table.
std::optional<std::int64_t> read_sum(Call& call, const std::string& key) {
    try {
        const Entry entry = call.read(key, false);
        const std::string text = entry.exists ? entry.versions.back().value : "";
        std::int64_t sum = 0;
        const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), sum);
        if (problem == std::errc() && end == text.data() + text.size()) return sum;
        throw Unavailable("the read found no counter with a 64-bit sum");
    } catch (const Error& error) {
        if (error.code == api.ERROR_NOT_AUTHORIZED) return std::nullopt;
        throw OutcomeUnknown(
            std::string("the increment was stored and must not be repeated, but reading the sum failed: ") +
                error.what(),
            error.code, error.reason);
    }
}

}  // namespace

Entry Table::get(const std::string& key, Ttl touch) const {
    if (touch && touch->count() <= 0) throw Rejected("a touch needs a positive duration");
    Entry entry = Call(*this).read(key, false, touch);
    merge_siblings(options_, entry);
    return entry;
}

void Table::put(const std::string& key, const std::string& value, Ttl ttl) const {
    Call call(*this);
    const auto old = read_to_replace(call, key);
    thrift::PutRequest request;
    request.__set_key(key);
    request.__set_value(value);
    if (ttl) request.__set_ttl_s(ttl->count());
    old ? request.__set_context(old->context) : request.__set_overwrite(true);
    call.send(&Client::put, request, old ? Resend::unless_latest_wins : Resend::if_serial);
}

void Table::save(Entry& entry, Ttl ttl) const {
    Call call(*this);
    if (!put_entry(call, entry, ttl))
        throw Rejected("the key has changed since the entry was read: read it again, or use update()",
                       api.ERROR_CONFLICT);
}

bool Table::save_if_unchanged(Entry& entry, Ttl ttl) const {
    Call call(*this);
    return put_if_unchanged(call, entry, ttl);
}

Entry Table::update(const std::string& key, const std::function<std::string(std::optional<std::string>)>& change,
                    Ttl ttl) const {
    Call call(*this);
    do {
        Entry entry = call.read(key, false);
        call.release();
        merge_siblings(options_, entry, true);
        entry.value = change(std::move(entry.value));
        if (put_entry(call, entry, ttl)) return entry;
    } while (call.backoff.wait());
    throw Unavailable("the update conflicted with other writes until its timeout", api.ERROR_CONFLICT);
}

bool remove_key(const Table& table, const std::string& key, bool skips_missing) {
    Call call(table);
    // A degraded read may have missed the value, so it is no evidence that there is nothing to remove.
    if (auto old = read_to_replace(call, key); old && (old->exists || !old->degraded)) {
        if (old->exists) return remove_entry(call, *old);
        // Send the remove even if the key seems missing: a node whose clock is fast reports a live value as expired.
        try {
            if (!skips_missing && !old->context.empty()) remove_entry(call, *old);
        } catch (const Error& error) {
            if (!is_write_refused(error)) throw;
        }
        return false;
    }
    thrift::RemoveRequest request;
    request.__set_key(key);
    return call.send(&Client::remove, request, Resend::if_serial).found;
}

bool Table::remove(const std::string& key) const {
    return remove_key(*this, key, false);
}

bool Table::remove(Entry& entry) const {
    Call call(*this);
    check_origin(call, entry);
    return entry.exists && remove_entry(call, entry);
}

Scan Table::scan(const KeyRange& range, const ScanOptions& options) const {
    struct Position {
        Pages pages;
        std::vector<Entry> entries;  ///< The rest of the current page, in reverse order.
    };
    auto at = std::make_shared<Position>(Position{{name_, range, options}, {}});
    return Scan([table = *this, at, keys_only = options.keys_only]() -> std::optional<Entry> {
        while (at->entries.empty() && at->pages.has_more()) {
            Call call(table);
            auto page = call.send(&Client::scan, at->pages.request, Resend::always);
            if (const auto advanced = at->pages.advance(page); !advanced) throw Unavailable(advanced.error().detail);
            for (auto one = page.entries.rbegin(); one != page.entries.rend(); ++one) {
                if (keys_only) one->values.clear();
                at->entries.push_back(call.entry(std::move(one->key), one->values, std::move(one->context)));
                at->entries.back().exists = true;
            }
        }
        if (at->entries.empty()) return std::nullopt;
        Entry entry = std::move(at->entries.back());
        at->entries.pop_back();
        merge_siblings(table.options_, entry);
        return entry;
    });
}

std::optional<std::int64_t> Table::apply(const std::string& key, const CrdtOperation& operation) const {
    thrift::PutRequest request;
    request.__set_key(key);
    request.__set_value(operation.bytes());
    request.__set_operation(true);
    request.__set_ttl_s(0);
    Call call(*this);
    const auto answer = call.send(&Client::put, request, Resend::never);
    // A node before 1.0.0 also reports the part of a counter that a fallback node holds.
    if (answer.__isset.sum && !lacks_replicas(answer)) return answer.sum;
    return operation.has_sum_ ? read_sum(call, key) : std::nullopt;
}

std::optional<Entry> Table::create(const std::string& key, const std::string& value, Ttl ttl) const {
    Call call(*this);
    require_serial(call, key);
    Entry entry{key, value, {}, {}, false, {}, pool_->id + name_};
    return put_if_unchanged(call, entry, ttl) ? std::optional(entry) : std::nullopt;
}

std::optional<std::int64_t> Table::increment(const std::string& key, std::int64_t amount,
                                             const IncrementOptions& options) const {
    const IncrementResult result = try_increment(key, amount, options);
    return result.applied ? std::optional(result.value) : std::nullopt;
}

IncrementResult Table::try_increment(const std::string& key, std::int64_t amount,
                                     const IncrementOptions& options) const {
    Call call(*this);
    require_serial(call, key);
    thrift::IncrementRequest request;
    request.__set_key(key);
    request.__set_amount(amount);
    if (options.min) request.__set_min(*options.min);
    if (options.max) request.__set_max(*options.max);
    if (options.ttl) request.__set_ttl_s(options.ttl->count());
    if (options.ttl) request.__set_adds_ttl(true);
    const auto answer = call.send(&Client::increment, request, Resend::if_serial);
    IncrementResult out{answer.outcome == api.INCREMENT_APPLIED, answer.value, {}};
    if (answer.__isset.expires_in_ms) out.expires_in = std::chrono::milliseconds(answer.expires_in_ms);
    if (out.applied || answer.outcome == api.INCREMENT_OUT_OF_BOUNDS) return out;
    if (answer.outcome == api.INCREMENT_OVERFLOW)
        throw Rejected("the result would overflow a signed 64-bit integer", 0, "overflow");
    throw Rejected("the value is not a signed 64-bit integer in decimal form", 0, "not_a_number");
}

bool Table::settle(const OutcomeUnknown& write) const {
    if (write.key.empty()) throw Rejected("only the write of a single key can be settled");
    Call call(*this);
    if (call.facts.kind != TableKind::unknown) require_serial(call, write.key);
    return settle_write(call, write);
}

}  // namespace ashlar::client
