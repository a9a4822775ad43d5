#include "access/difference.h"

#include <algorithm>
#include <iterator>

#include "access/rights.h"
#include "kit/quoted_name.h"
#include "kit/setting_text.h"

namespace ashlar::access {
namespace {

/// Collects changes into lines, and repeats the action and the setting at the start of each new line.
class DifferenceLines {
public:
    /// `action` is text such as "alter table 'carts'". `setting` and `value` are empty if the action needs no details.
    void add(const std::string& action, View setting = {}, View value = {}) {
        const std::string assignment = kit::text(setting, " ", value);
        const std::string whole = setting.empty() ? action : kit::text(action, ": ", assignment);
        const std::string more = action != action_     ? "; " + whole
                                 : setting_.empty()    ? ": " + assignment
                                 : setting != setting_ ? ", " + assignment
                                                       : kit::text(",", value);
        if (lines_.empty() || lines_.back().size() + more.size() > difference_line_bytes)
            lines_.push_back(whole);
        else
            lines_.back() += more;
        action_ = action;
        setting_ = setting;
    }
    std::vector<std::string> take() { return std::move(lines_); }

private:
    std::vector<std::string> lines_;
    std::string action_, setting_;
};

/// Quotes a value that is empty or contains spaces or unusual characters, so that it stands out in the log line.
std::string quoted_if_odd(View value) {
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               View("._-:/@=,").find(c) != View::npos;
    };
    return !value.empty() && std::ranges::all_of(value, is_plain) ? std::string(value) : kit::quoted_name(value);
}

void add_list_changes(DifferenceLines& out, const std::string& action, View setting, const kit::Names& before,
                      const kit::Names& next) {
    kit::Names added, removed;
    std::ranges::set_difference(next, before, std::back_inserter(added));
    std::ranges::set_difference(before, next, std::back_inserter(removed));
    for (const std::string& name : added) out.add(action, setting, "+" + quoted_if_odd(name));
    for (const std::string& name : removed) out.add(action, setting, "-" + quoted_if_odd(name));
}

template <class Owner>
void add_setting_change(DifferenceLines& out, const std::string& action, const kit::Setting<Owner>& row,
                        const std::type_identity_t<Owner>& before, const std::type_identity_t<Owner>& next,
                        bool with_old_value = true) {
    if (const auto* list = std::get_if<kit::Names Owner::*>(&row.member))
        return add_list_changes(out, action, row.name, before.**list, next.**list);
    const std::string was = kit::text_of(row, before), is = kit::text_of(row, next);
    if (was == is) return;
    const bool says_was = with_old_value && !row.is_switch();
    out.add(action, row.name, quoted_if_odd(is) + (says_was ? " (was " + quoted_if_odd(was) + ")" : ""));
}

/// Returns the settings that a table gets if it is created without options.
kit::TableSettings new_table_defaults(const ledger::Agreed& state) {
    kit::TableSettings out;
    if (const port::Table* model = table_named(state, "default")) {
        out.replication = model->replication;
        out.resolver = model->resolver;
        out.read = model->read;
        out.write = model->write;
    }
    return out;
}

void add_table_changes(DifferenceLines& out, const ledger::Agreed& before, const ledger::Agreed& next) {
    for (const port::Table& table : before.tables) {
        const port::Table* later = same_table(next, table);
        if (later == nullptr)
            out.add("drop table " + kit::quoted_name(table.name));
        else if (later->name != table.name)
            out.add(kit::text("rename table ", kit::quoted_name(table.name), " to ", kit::quoted_name(later->name)));
    }
    const kit::TableSettings defaults = new_table_defaults(before);
    for (const port::Table& table : next.tables) {
        const kit::TableSettings* old = same_table(before, table);
        if (old != nullptr && *old == static_cast<const kit::TableSettings&>(table)) continue;
        const std::string action = (old == nullptr ? "create table " : "alter table ") + kit::quoted_name(table.name);
        if (old == nullptr) out.add(action);
        for (const auto& row : kit::table_settings)
            if (row.use != kit::Use::obsolete && row.use != kit::Use::derived)
                add_setting_change(out, action, row, old == nullptr ? defaults : *old, table, old != nullptr);
    }
}

void add_member_changes(DifferenceLines& out, const ledger::Agreed& before, const ledger::Agreed& next,
                        const ledger::State& here) {
    const auto name_of = [&here](NodeId node) {
        if (node == here.node) return quoted_if_odd(here.name);
        const auto noted = std::ranges::find(here.addresses, node, &ledger::Address::node);
        return noted != here.addresses.end() && !noted->name.empty() ? quoted_if_odd(noted->name)
                                                                     : kit::hex16(node.value);
    };
    const std::string action = "alter the ring";
    for (const Member& member : next.ring.members)
        if (before.ring.member(member.node) == nullptr) out.add(action, "members", "+" + name_of(member.node));
    for (const Member& member : before.ring.members)
        if (next.ring.member(member.node) == nullptr) out.add(action, "members", "-" + name_of(member.node));
    for (const Member& member : next.ring.members)
        if (const Member* old = before.ring.member(member.node); old != nullptr && old->capacity != member.capacity)
            out.add(action, "capacity",
                    kit::text(name_of(member.node), "=", member.capacity, " (was ", old->capacity, ")"));
    if (before.replicator != next.replicator) out.add(action, "replicator", quoted_if_odd(next.replicator));
}

}  // namespace

std::vector<std::string> describe_difference(const ledger::Agreed& before, const ledger::Agreed& next,
                                             const ledger::State& here) {
    DifferenceLines out;
    const std::string of_cluster = "alter the cluster";
    add_member_changes(out, before, next, here);
    for (const auto& row : kit::cluster_settings)
        if (row.name != "revoked") add_setting_change(out, of_cluster, row, before.settings, next.settings);
    add_table_changes(out, before, next);
    add_list_changes(out, of_cluster, "revoked", before.settings.revoked, next.settings.revoked);
    return out.take();
}

}  // namespace ashlar::access
