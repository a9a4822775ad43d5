#include "access/audit.h"

#include <utility>

namespace ashlar::access {
namespace {

constexpr Duration audit_minute = seconds(60);
constexpr Duration audit_day = seconds(86'400);

/// Parts of it come from outside, and the ledger takes texts of 1,024 bytes.
std::string clipped(View text) {
    std::size_t most = 1000;
    if (text.size() > most)
        while (most > 0 && (static_cast<unsigned char>(text[most]) & 0xc0) == 0x80) --most;  // a whole character
    std::string out(text.substr(0, most));
    for (char& c : out)
        if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') c = '?';
    return text.size() > most ? out + "..." : out;
}

}  // namespace

std::string name_words(const port::User& user) {
    if (user.name().empty()) return user.is_node ? "this node" : "somebody without a name";
    return kit::text(user.is_node ? "node '" : "'", user.name(), "'");
}

std::string user_words(const port::User& user) {
    return kit::text(name_words(user), user.address.empty() ? "" : " from ", user.address);
}

void Audit::write(View kind, View user, View line) {
    log_.write_fields(LogLevel::info, line, {{"audit", kind}, {"user", user}});
}

void Audit::follow(const port::Turn& turn, const port::AdminRequest& request, Edit& edit, ledger::Changes::Then& then) {
    const std::string what = std::visit([](const auto& call) { return call.need().what; }, request.call);
    const ledger::NotedChange change{
        {}, turn.now.wall, clipped(changes_.state().name), clipped(user_words(request.user)), clipped(what)};
    edit = [change, edit = std::move(edit)](ledger::Agreed& state) {
        auto edited = edit(state);
        if (edited) state.history.push_back(change);
        return edited;
    };
    then = [this, change, user = request.user.name(), then = std::move(then)](const port::Turn& later,
                                                                              const Result<void>& outcome) {
        const bool is_open = !outcome && outcome.error().code == Code::timed_out;
        if (outcome)
            write("change", user, kit::text("changed by ", change.who, ": ", change.what));
        else
            write(is_open ? "change" : "failure", user,
                  kit::text(is_open ? "perhaps" : "not", " changed by ", change.who, ": ", change.what, " (",
                            clipped(outcome.error().detail), ")"));
        then(later, outcome);
    };
}

void Audit::learned(const ledger::Agreed& before, const ledger::Agreed& now) {
    if (before.epoch().value == 0) return;
    for (const ledger::NotedChange& change : now.history)
        if (before.epoch() < change.epoch && change.node != changes_.state().name)
            write("change", {}, kit::text("changed by ", change.who, " at ", change.node, ": ", change.what));
}

void Audit::asked(const port::User& user, View what) {
    write("call", user.name(), kit::text("asked by ", user_words(user), ": ", clipped(what)));
}

void Audit::refused(Instant now, const port::User& user, View why) {
    begin_minute(now);
    std::string line = kit::text("refused ", user_words(user), ": ", clipped(why));
    if (const auto known = refusals_.find(line); known != refusals_.end()) {
        ++known->second.times;
    } else if (refusals_.size() >= kinds_max) {
        ++left_out_;
    } else {
        write("refusal", user.name(), line);
        refusals_.emplace(std::move(line), Repeats{user.name()});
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
        ++left_out_;
        return begin_minute(now);
    }
    write(kind, user.name(), line);
    daily_[std::move(line)] = now + audit_day;
}

void Audit::begin_minute(Instant now) {
    if (minute_ends_ == port::never) minute_ends_ = now + audit_minute;
}

void Audit::end_minute(Instant now) {
    std::erase_if(refusals_, [](const auto& one) { return one.second.times == 0; });
    for (auto& [line, repeats] : refusals_)
        write("refusal", repeats.user, kit::text(line, " (", std::exchange(repeats.times, 0), " more in a minute)"));
    if (left_out_ != 0)
        write("refusal", {},
              kit::text(std::exchange(left_out_, 0), " more refusals and connections in a minute are not named"));
    minute_ends_ = refusals_.empty() ? port::never : now + audit_minute;
}

}  // namespace ashlar::access
