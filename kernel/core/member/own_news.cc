#include "member/own_news.h"

#include <tuple>

namespace ashlar::member {
namespace {

auto news_fields(const wire::RosterEntry& e) {
    return std::tuple_cat(
        std::tie(e.name, e.datacentre, e.rack, e.machine, e.machine_nodes, e.disk_device, e.capacity),
        std::tie(e.clients_at, e.link_at, e.background_at, e.http_at, e.admin_at),
        std::tie(e.protocol_min, e.protocol_max, e.parts, e.settings, e.formats),
        std::tie(e.stopping, e.accuses, e.counters, e.disk, e.alarms, e.known, e.expect, e.join),
        std::tuple(e.epoch.value == 0, e.refilling_milli == 0, e.filling_milli == 0, e.busy_milli == 0));
}

}  // namespace

void OwnNews::observe(const wire::RosterEntry& self) {
    if (news_fields(self) == news_fields(observed_)) return;
    observed_ = self;
    is_pending_ = true;
}

void OwnNews::beat(wire::RosterEntry& self, bool always) {
    if (!always) observe(self);
    ++self.heartbeat;
    self.news_age = always || is_pending_ ? 0 : self.news_age + 1;
    is_pending_ = always;
}

}  // namespace ashlar::member
