#include "access/audit.h"

#include <memory>
#include <utility>

#include "access/difference.h"
#include "kit/quoted_name.h"

namespace ashlar::access {
namespace {

constexpr Duration audit_minute = seconds(60);
constexpr Duration audit_day = seconds(86'400);

/// Truncates and sanitises text that may come from a client. A text in the metadata may have at most 1,024 bytes.
std::string clipped(View text, std::size_t most = 1000) {
    if (text.size() > most)
        while (most > 0 && (static_cast<unsigned char>(text[most]) & 0xc0) == 0x80) --most;  // Keeps UTF-8 valid.
    std::string out(text.substr(0, most));
    for (char& c : out)
        if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = '?';
    return text.size() > most ? out + "..." : out;
}

constexpr View abridged_mark = " more lines in the audit log)";

/// Returns the one-line summary of a change for the cluster's change history. Only the audit log gets all lines.
std::string history_text(const std::vector<std::string>& lines) {
    const std::string first = clipped(lines.front(), 950);
    return lines.size() == 1 ? first : kit::text(first, " (and ", lines.size() - 1, abridged_mark);
}

/// Whether history_text() has left lines out. The mark is part of the format of the cluster metadata.
bool is_abridged(const ledger::NotedChange& change) {
    return change.what.ends_with(abridged_mark);
}

}  // namespace

std::string name_words(const port::User& user) {
    if (user.name().empty()) return user.is_node ? "this node" : "an anonymous client";
    return kit::text(user.is_node ? "node " : "", kit::quoted_name(user.name()));
}

std::string user_words(const port::User& user) {
    return kit::text(name_words(user), user.address.empty() ? "" : " from ", user.address);
}

void Audit::write(View kind, View user, View line) {
    log_.write_fields(LogLevel::info, line, {{"audit", kind}, {"user", user}});
}

void Audit::follow(const port::Turn& turn, const port::AdminRequest& request, Edit& edit, ledger::Changes::Then& then) {
    const port::Need need = request.call.need();
    const ledger::NotedChange change{
        {}, turn.now.wall, clipped(changes_.state().name), clipped(user_words(request.user)), clipped(need.what)};
    const bool explains_changes = need.explains_changes;
    // The edit is run again if a concurrent change commits first. `lines` keeps the description from the last run.
    const auto lines = std::make_shared<std::vector<std::string>>();
    undecided_.insert(change.at);
    edit = [this, change, explains_changes, lines, edit = std::move(edit)](ledger::Agreed& state) -> Result<void> {
        const ledger::Agreed before = state;
        lines->clear();
        if (auto edited = edit(state); !edited || state == before) return edited;
        *lines = describe_difference(before, state, changes_.state());
        if (lines->empty())
            lines->push_back(change.what);
        else if (explains_changes)
            lines->front().insert(0, change.what + "; ");
        state.history.push_back(change);
        state.history.back().what = history_text(*lines);
        return {};
    };
    then = [this, change, lines, user = request.user.name(), then = std::move(then)](const port::Turn& later,
                                                                                     const Result<void>& outcome) {
        if (const auto at = undecided_.find(change.at); at != undecided_.end()) undecided_.erase(at);
        const bool is_open = !outcome && outcome.error().code == Code::timed_out;
        const std::string why = outcome ? "" : kit::text(" (", clipped(outcome.error().detail), ")");
        if (!outcome && (!is_open || lines->empty()))
            write("failure", user, kit::text("failed change by ", change.who, ": ", change.what, why));
        else if (lines->empty())
            write("call", user, kit::text("requested by ", change.who, " (nothing to change): ", change.what));
        else
            for (const std::string& line : *lines)
                write("change", user,
                      kit::text(is_open ? "possibly " : "", "changed by ", change.who, ": ", line, why));
        then(later, outcome);
    };
}

void Audit::learned(const ledger::Agreed& before, const ledger::Agreed& now) {
    if (before.epoch().value == 0) return;
    const ledger::State& here = changes_.state();
    const bool is_next = now.epoch().value == before.epoch().value + 1;
    // The change history is incomplete if it was cleared, or if it has dropped changes that this node has not seen. In
    // that case the difference between the two versions of the metadata is logged instead.
    bool is_incomplete = !before.history.empty() && (now.history.empty() ? undecided_.empty()
                                                                         : now.history.size() == ledger::history_max &&
                                                                               before.epoch() < now.history[0].epoch);
    for (const ledger::NotedChange& change : now.history) {
        if (change.epoch <= before.epoch() || (change.node == here.name && undecided_.contains(change.at))) continue;
        const std::string user = kit::unquoted_name(change.who);
        for (const std::string& line :
             is_abridged(change) && is_next ? describe_difference(before, now, here) : std::vector{change.what})
            write("change", user, kit::text("changed by ", change.who, " at ", change.node, ": ", line));
        is_incomplete = is_incomplete || (is_abridged(change) && !is_next);
    }
    if (!is_incomplete) return;
    for (const std::string& line : describe_difference(before, now, here))
        write("summary", {},
              kit::text("changed between epochs ", before.epoch().value, " and ", now.epoch().value, ": ", line));
}

void Audit::asked(const port::User& user, View what) {
    write("call", user.name(), kit::text("requested by ", user_words(user), ": ", clipped(what)));
}

void Audit::refused(Instant now, const port::User& user, View why) {
    write_or_count(now, refusals_, user, kit::text("refused ", user_words(user), ": ", clipped(why)));
}

void Audit::scans(Instant now, const port::Request& scan) {
    const bool is_whole = scan.prefix.empty() && scan.from_key.empty() && scan.to_key.empty();
    const char* verb = scan.purpose == port::ScanPurpose::exports   ? " exports "
                       : scan.purpose == port::ScanPurpose::removes ? " removes "
                                                                    : " scans ";
    const char* part = is_whole ? "all keys" : scan.prefix.empty() ? "a range of keys" : "the keys with a prefix";
    write_or_count(now, scan.purpose == port::ScanPurpose::unstated ? scans_ : bulk_, *scan.user,
                   kit::text(user_words(*scan.user), verb, part, " of table ", kit::quoted_name(scan.table)));
}

void Audit::follows(Instant now, const port::Request& changes) {
    write_or_count(
        now, bulk_, *changes.user,
        kit::text(user_words(*changes.user), " follows the changes of table ", kit::quoted_name(changes.table)));
}

void Audit::configured(View what) {
    write("config", {}, what);
}

void Audit::write_or_count(Instant now, Repeated& among, const port::User& user, std::string line) {
    begin_minute(now);
    if (const auto known = among.lines.find(line); known != among.lines.end()) {
        ++known->second.times;
    } else if (among.lines.size() >= kinds_max) {
        ++among.left_out;
    } else {
        write(among.kind, user.name(), line);
        among.lines.emplace(std::move(line), Repeats{user.name()});
    }
}

void Audit::daily(Instant now, View kind, const port::User& user, View what) {
    std::string line = kit::text(user_words(user), " ", what);
    if (daily_.size() >= daily_max && daily_tidied_ + audit_minute <= now) {
        daily_tidied_ = now;
        std::erase_if(daily_, [now](const auto& one) { return one.second <= now; });
    }
    const auto known = daily_.find(line);
    if (known != daily_.end() && now < known->second) return;
    if (known == daily_.end() && daily_.size() >= daily_max) {
        ++refusals_.left_out;
        return begin_minute(now);
    }
    write(kind, user.name(), line);
    daily_[std::move(line)] = now + audit_day;
}

void Audit::begin_minute(Instant now) {
    if (minute_ends_ == port::never) minute_ends_ = now + audit_minute;
}

void Audit::end_minute(Instant now) {
    minute_ends_ = port::never;
    for (Repeated* among : {&refusals_, &scans_, &bulk_}) {
        std::erase_if(among->lines, [](const auto& one) { return one.second.times == 0; });
        for (auto& [line, repeats] : among->lines)
            write(among->kind, repeats.user,
                  kit::text(line, " (", std::exchange(repeats.times, 0), " more in the last minute)"));
        if (among->left_out != 0)
            write(among->kind, {},
                  kit::text(std::exchange(among->left_out, 0), " more ", among->left_out_words,
                            " in the last minute were not logged individually"));
        if (!among->lines.empty()) begin_minute(now);
    }
}

}  // namespace ashlar::access
