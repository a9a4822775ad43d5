// The permission that each admin call requires, and the description of the call in errors and in the audit log.
#include "port/admin_calls.h"

#include "kit/quoted_name.h"
#include "kit/setting_text.h"

namespace ashlar::port {
namespace {

/// The name comes from a client, so it is truncated and quoted.
std::string table_words(View name) {
    return "table " + kit::quoted_name(name.substr(0, 64));
}

std::string plan_words(const RingRequest& plan) {
    std::string out = "plan a ring change";
    const auto add = [&out](View option, View node) { out += kit::text(" --", option, " ", node); };
    for (const std::string& node : plan.join) add("join", node);
    for (const std::string& node : plan.leave) add("leave", node);
    for (const std::string& node : plan.dead) add("dead", node);
    for (const auto& [before, next] : plan.replace) add("replace", before + "=" + next);
    if (plan.partitions != 0) add("partitions", kit::text(plan.partitions));
    return out;
}

}  // namespace

Need CreateTable::need() const {
    const std::string settings = kit::listed(kit::texts_of(kit::table_settings, table));
    return {kit::right::admin, kit::text("create ", table_words(table.name), settings.empty() ? "" : ": ", settings)};
}

Need DropTable::need() const {
    return {kit::right::admin, "drop " + table_words(name)};
}

Need AlterTable::need() const {
    return {kit::right::admin, kit::text("alter ", table_words(name), ": ", kit::listed(settings))};
}

Need RenameTable::need() const {
    return {kit::right::admin,
            kit::text("rename ", table_words(name), " to ", kit::quoted_name(View(new_name).substr(0, 64)))};
}

Need ExplainKey::need() const {
    return {kit::right::read, "read " + table_words(table), table};
}

Need Scrub::need() const {
    return {kit::right::operate, "start a scrub"};
}

Need Repair::need() const {
    return {kit::right::operate,
            kit::text(dry_run ? "verify " : "repair ", table.empty() ? "all tables" : table_words(table))};
}

Need CancelJob::need() const {
    return {kit::right::operate, kit::text("cancel job ", job)};
}

Need ChangeRing::need() const {
    switch (ring.action) {
        case RingRequest::Action::status:
        case RingRequest::Action::advice:
            return {kit::right::status, "view the ring status"};
        case RingRequest::Action::plan:
            return {kit::right::operate, plan_words(ring)};
        case RingRequest::Action::commit:
            return {kit::right::operate, "commit plan " + kit::hex16(ring.plan)};
        case RingRequest::Action::pause:
            return {kit::right::operate, "pause rebalancing"};
        case RingRequest::Action::resume:
            return {kit::right::operate, "resume rebalancing"};
        case RingRequest::Action::note:
            return {kit::right::operate, "store the autoscaler's status"};
        case RingRequest::Action::cancel:
            break;
    }
    return {kit::right::operate, "cancel rebalancing"};
}

Need AskCheckpoint::need() const {
    return {kit::right::backup, "create a backup"};
}

Need ReadCheckpoint::need() const {
    return {kit::right::backup, "create a backup"};
}

Need AlterCluster::need() const {
    std::string what = kit::listed(settings);
    for (const auto& [table, texts] : tables)
        what += kit::text(what.empty() ? "" : "; ", table_words(table), ": ", kit::listed(texts));
    return {kit::right::admin, "alter the cluster: " + what};
}

Need CheckStop::need() const {
    return {kit::right::status, "check whether a node is safe to stop"};
}

Need AskUnnamed::need() const {
    return {kit::right::status, "view ungranted access"};
}

Need AskSlow::need() const {
    return {kit::right::status, "view slow requests"};
}

}  // namespace ashlar::port
