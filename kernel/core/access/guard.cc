#include "access/guard.h"

#include <algorithm>
#include <utility>

namespace ashlar::access {
namespace {

constexpr std::int64_t second_ns = 1'000'000'000;

}  // namespace

Guard::Guard(const ledger::Changes& changes, Log& log, Meter& meter)
    : changes_(changes),
      audit_(changes, log),
      refused_(
          meter.metric("ashlar_not_authorized_total",
                       "Requests and admin calls denied because of a missing permission or a revoked certificate.")),
      counted_(
          meter.metric("ashlar_unnamed_uses_total",
                       "Requests and admin calls that would be denied if the table or the cluster were restricted.")),
      limited_(meter.metric("ashlar_over_table_limit_total", "Requests rejected by a table's rate limit.")) {
    follow();
}

void Guard::set_own(OwnSecurity own) {
    own_ = std::move(own);
    follow();
}

void Guard::follow() {
    const ledger::Agreed& state = agreed();
    obeys_ = state.epoch();
    ++generation_;
    lacks_.clear();
    revoked_ = kit::Revocations(state.settings.revoked);
    revoked_.add(own_.revoked);
    named_ = named_users(state);
    has_rules_ = has_rules(state);
    is_restricted_ = access::is_restricted(state);
    std::map<TableId, const port::Table*> tables;
    std::map<TableId, std::uint32_t> with_limit;
    for (const port::Table& table : state.tables) {
        tables[table.id] = &table;
        if (table.requests_a_second != 0) with_limit[table.id] = table.requests_a_second;
    }
    is_idle_ = !has_rules_ && revoked_.empty() && with_limit.empty();
    // If a table's rate limit has changed, its usage is reset, including any overdraft caused by a large batch.
    std::erase_if(limits_, [&](const auto& one) {
        const auto limit = with_limit.find(one.first);
        return limit == with_limit.end() || limit->second != one.second.per_second;
    });
    unnamed_.forget([&](const std::string& name, TableId id, kit::Rights right) {
        const auto found = tables.find(id);
        const port::Table* table = found == tables.end() ? nullptr : found->second;
        const bool is_dropped = id.value != 0 && table == nullptr;
        return !has_rules_ || is_dropped || (granted(state, port::User{{name, {}, {}}}, table) & right) != 0;
    });
}

void Guard::connected(const Now& now, const port::User& user) {
    if (check_certificate(now, user) || user.name().empty()) return;
    if (!user.is_node) unnamed_.connected(now.steady, user.name());
    audit_.daily(now.steady, "connection", user, "connected with " + user.certificate.label());
}

port::Objection Guard::check_certificate(const Now& now, const port::User& user) {
    if (!revoked_.has(user.certificate)) return {};
    refused_.add();
    const kit::SigningCa* ca = revoked_.revoked_ca(user.certificate);
    audit_.refused(now.steady, user,
                   (ca != nullptr ? "CA certificate " + ca->serial : user.certificate.label()) + " was revoked");
    return port::reject(Code::not_authorized, wire::Reason::revoked, revoked_.sentence(user.certificate));
}

void Guard::cache_permissions(const port::User& user) {
    // The key "," stands for nodes, because no user name contains a comma.
    const bool is_named = std::ranges::binary_search(named_, user.name());
    const auto [known, is_new] = lacks_.try_emplace(user.is_node ? "," : is_named ? user.name() : "");
    std::vector<kit::Rights>& lacks = known->second;
    if (is_new) {
        lacks.reserve(agreed().tables.size());
        for (const port::Table& table : agreed().tables) {
            const kit::Rights has = has_rules_ ? granted(agreed(), user, &table) : kit::right::all;
            lacks.push_back((kit::right::all & ~has) | audited | (table.requests_a_second != 0 ? limited : 0));
        }
    }
    user.by_table = lacks.data();
    user.known_in = generation_;
}

template <class What>
port::Objection Guard::lacking(const Now& now, const port::User& user, kit::Rights lacks, const port::Table* table,
                               What what) {
    if (lacks == kit::right::none || !has_rules_) return {};
    const View name = table != nullptr ? View(table->name) : View();
    if (!is_closed(agreed(), table)) {
        counted_.add();
        for (const kit::NamedRight& right : kit::named_rights) {
            if ((lacks & right.bit) == 0) continue;
            if (!unnamed_.count(now.steady, user, table != nullptr ? table->id : TableId{}, right.bit)) continue;
            audit_.daily(now.steady, "unnamed", user,
                         kit::text("used the ", right.name, " permission on ", name.empty() ? "the cluster" : "table ",
                                   name, " without a grant"));
        }
        return {};
    }
    refused_.add();
    const std::string words = what();
    audit_.refused(now.steady, user,
                   "may not " + words + (user.certificate.is_token ? " with " + user.certificate.label() : ""));
    const std::string help =
        user.name().empty()
            ? kit::text(
                  "This requires the ", kit::rights_text(lacks),
                  " permission: connect over TLS with a client certificate that names a user (ashlar cert client NAME)")
            : "An administrator can grant access with: " + kit::grant_command(user.name(), lacks, name);
    return port::reject(Code::not_authorized, wire::Reason::permission_denied,
                        kit::text(name_words(user), " may not ", View(words).substr(0, 200), ". ", help));
}

std::optional<port::Failure> Guard::judge(const Now& now, const port::Request& request, std::size_t position) {
    const port::Table& table = agreed().tables[position];
    if (request.user != nullptr) {
        const port::User& user = *request.user;
        if (user.known_in != generation_) {
            if (auto why = check_certificate(now, user)) return port::Failure(*why);
            cache_permissions(user);
        }
        const kit::Rights lacks = user.by_table[position] & needs_of(request) & kit::right::all;
        const auto what = [&] {
            const char* verb = lacks == kit::right::read    ? "read"
                               : lacks == kit::right::write ? "write to"
                                                            : "read and write";
            return kit::text(verb, " '", table.name, "'");
        };
        if (auto why = lacking(now, user, lacks, &table, what)) return port::Failure(*why);
    }
    auto refusal = over_limit(now.steady, table, request);
    if (!refusal && request.user != nullptr && (needs_of(request) & audited) != 0) audit_.scans(now.steady, request);
    return refusal;
}

/// Works like a token bucket that holds one second's worth of requests. A batch is admitted if any budget is left, so
/// that no batch is too large for the limit, and later requests pay off its debt.
std::optional<port::Failure> Guard::over_limit(Instant now, const port::Table& table, const port::Request& request) {
    if (table.requests_a_second == 0) return std::nullopt;
    const bool is_batch_read = request.call == port::Call::multi_get;
    const bool follows = request.mirroring.is_follower && (is_batch_read || request.call == port::Call::scan);
    // A mirror's writes are not rate-limited, because it must keep up with all nodes of the source cluster together.
    if (table.mirror_target && request.mirroring.is_mirror) return std::nullopt;
    if (follows && is_batch_read && request.items.empty()) return std::nullopt;
    const std::int64_t now_ns = now.us * 1000, each_ns = second_ns / table.requests_a_second;
    const auto count = std::max<std::int64_t>(std::ssize(request.items), 1);
    RateLimit& limit =
        limits_.try_emplace(table.id, RateLimit{table.requests_a_second, now_ns - second_ns}).first->second;
    std::int64_t& used = port::may_wait(request.call) || follows ? limit.followed_until_ns : limit.used_until_ns;
    used = std::max(used, now_ns - second_ns);
    if (used + each_ns <= now_ns) {
        used += each_ns * count;
        return std::nullopt;
    }
    limited_.add();
    port::Failure out(
        port::reject(Code::overloaded, wire::Reason::rate_limited,
                     kit::text("table '", table.name, "' is over its rate limit of ", table.requests_a_second,
                               " req/s per node. Send fewer requests, or raise the limit: ashlar table alter ",
                               table.name, " --rate-limit NUMBER")));
    // The client is told to wait at least 10 ms, so that its retries do not cost as much as serving it would, and at
    // most 3 s, so that it soon notices a raised limit.
    out.retry_after = milliseconds(std::clamp<std::int64_t>((used + each_ns - now_ns) / 1'000'000 + 1, 10, 3000));
    return out;
}

void Guard::charge(TableId table, std::size_t keys) {
    if (const auto limit = limits_.find(table); limit != limits_.end())
        limit->second.followed_until_ns += second_ns / limit->second.per_second * static_cast<std::int64_t>(keys);
}

port::Objection Guard::admit(const Now& now, const port::User& user, const port::Need& need) {
    if (auto why = check_certificate(now, user)) return why;
    const bool is_of_table = (need.rights & (kit::right::read | kit::right::write)) != 0;
    const port::Table* table = is_of_table ? table_named(agreed(), need.table) : nullptr;
    if (is_of_table && table == nullptr) return {};  // The call itself reports the missing table.
    const kit::Rights lacks = need.rights & ~granted(agreed(), user, table);
    return lacking(now, user, lacks, table, [&] { return need.what; });
}

bool Guard::allows(const port::User& user, kit::Rights rights, const port::Table* table) const {
    return !revoked_.has(user.certificate) && access::allows(agreed(), user, rights, table);
}

bool Guard::may_see(const port::User& user, const port::Table& table) const {
    return access::may_see(agreed(), user, table) && !revoked_.has(user.certificate);
}

}  // namespace ashlar::access
