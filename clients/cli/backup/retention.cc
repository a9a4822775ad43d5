#include "backup/retention.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <functional>

namespace ashlar::cli::backup {
namespace {

/// Returns the date of a backup ID such as 20260131-235959.
std::chrono::year_month_day date_of(const std::string& id) {
    int year = 0;
    unsigned month = 0, day = 0;
    if (id.size() < 8) return {};
    std::from_chars(id.data(), id.data() + 4, year);
    std::from_chars(id.data() + 4, id.data() + 6, month);
    std::from_chars(id.data() + 6, id.data() + 8, day);
    return std::chrono::year(year) / std::chrono::month(month) / std::chrono::day(day);
}

int day_of(const std::string& id) {
    return std::chrono::sys_days(date_of(id)).time_since_epoch().count();
}

/// Returns the number of the backup's week. Weeks begin on Monday, and 1 January 1970 was a Thursday.
int week_of(const std::string& id) {
    return (day_of(id) + 3) / 7;
}

int month_of(const std::string& id) {
    const auto date = date_of(id);
    return static_cast<int>(date.year()) * 12 + static_cast<int>(static_cast<unsigned>(date.month()));
}

}  // namespace

std::set<std::string> kept(std::vector<std::string> ids, const BackupPrune& rule) {
    std::ranges::sort(ids, std::greater<>());
    std::set<std::string> out(ids.begin(), ids.begin() + std::min<std::ptrdiff_t>(rule.last, std::ssize(ids)));
    auto keep = [&](std::uint32_t count, int (*period_of)(const std::string&)) {
        std::set<int> periods;
        for (const std::string& id : ids) {
            if (periods.size() == count) break;
            if (periods.insert(period_of(id)).second) out.insert(id);
        }
    };
    keep(rule.daily, day_of);
    keep(rule.weekly, week_of);
    keep(rule.monthly, month_of);
    return out;
}

std::set<std::string> kept(const std::vector<std::string>& ids, const std::vector<std::string>& whole,
                           const BackupPrune& rule) {
    std::set<std::string> out = kept(ids, rule);
    out.merge(kept(whole, rule));
    return out;
}

}  // namespace ashlar::cli::backup
