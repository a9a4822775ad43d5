#include "backup/settings_plan.h"

#include <algorithm>
#include <utility>

#include "arguments/aliases.h"
#include "kit/rights.h"
#include "output/byte_text.h"
#include "server/tokens/token_entry.h"
#include "settings/json.h"

namespace ashlar::cli::backup {
namespace {

using Step = SettingChange::Step;

/// Nodes drop the revocation of a certificate this long after it has expired.
constexpr std::int64_t revocation_kept_s = std::int64_t{30} * 86'400;

const boost::json::object* object_in(const boost::json::object& from, std::string_view name) {
    const boost::json::value* value = from.if_contains(name);
    return value == nullptr ? nullptr : value->if_object();
}

/// Copies the settings that the JSON object contains into `into`.
template <class Owner, std::size_t count>
Result<Done> read_settings(const boost::json::object& from, const kit::Setting<Owner> (&rows)[count], Owner& into) {
    const auto texts = texts_in(from, rows);
    if (!texts) return failed("the settings in the backup are invalid: " + texts.failure().sentence);
    if (const auto applied = kit::apply_texts(rows, *texts, into); !applied) return failed(applied.error().detail);
    return Done{};
}

/// A setting as its command-line option spells it, which may differ from its stored name.
std::string shown_setting(const std::string& name) {
    return option_of_setting(name).substr(2);
}

bool is_access_setting(View name) {
    return name == "readers" || name == "writers" || name == "named-only";
}

bool has_name(const kit::Names& names, const std::string& name) {
    return std::ranges::binary_search(names, name);
}

void add_name(kit::Names& names, const std::string& name) {
    if (!has_name(names, name)) names.insert(std::ranges::lower_bound(names, name), name);
}

std::string list_edit(const kit::Names& from, const kit::Names& to) {
    std::string out;
    for (const std::string& name : to)
        if (!has_name(from, name)) out += (out.empty() ? "+" : ",+") + name;
    for (const std::string& name : from)
        if (!has_name(to, name)) out += (out.empty() ? "-" : ",-") + name;
    return out;
}

class SettingsPlanner {
public:
    SettingsPlanner(const Manifest& manifest, const BackupRestore& wanted, const Destination& destination)
        : manifest_(manifest),
          wanted_(wanted),
          here_(destination),
          before_(destination.cluster.value_or(kit::ClusterSettings())),
          next_(before_) {}

    Result<SettingsPlan> plan(const kit::Names& revoked, std::int64_t now_s) {
        if (wanted_.rights && !manifest_.rights.empty() && !here_.cluster)
            return failed(
                "nothing was changed: --rights requires administrator permission, on a cluster that supports "
                "permissions");
        if (wanted_.rights && manifest_.rights.empty())
            out_.notes.emplace_back(
                "the backup contains no permissions, because none had been granted when it was taken");
        if (auto done = plan_cluster_settings(); !done) return done.failure();
        if (auto done = plan_revocations(revoked, now_s); !done) return done.failure();
        if (auto done = plan_tokens(revoked, now_s); !done) return done.failure();
        for (const Destination::Table& table : here_.tables)
            if (auto done = plan_table(table); !done) return done.failure();
        if (auto done = prevent_lock_out(); !done) return done.failure();
        for (const auto& row : kit::cluster_settings)
            compare(row.name == "revoked" ? Step::revoke : Step::access, "", row, before_, next_);
        std::ranges::stable_sort(out_.changes, {}, &SettingChange::step);
        if (!manifest_.rights.empty() && !here_.is_backed_up_cluster)
            out_.notes.push_back("the backup was taken at " + utc_time(manifest_.began_us).substr(0, 19) +
                                 "Z: any certificate or grant that was revoked after that time must be revoked again");
        return std::move(out_);
    }

private:
    bool restores_cluster() const { return wanted_.rights && wanted_.tables.empty() && !manifest_.rights.empty(); }

    template <class Owner>
    void compare(Step step, const std::string& table, const kit::Setting<Owner>& row, const Owner& from,
                 const Owner& to) {
        SettingChange change{step, table, std::string(row.name), kit::text_of(row, from), kit::text_of(row, to), {}};
        if (change.from == change.to) return;
        const auto* list = std::get_if<kit::Names Owner::*>(&row.member);
        change.edit = list != nullptr ? list_edit(from.**list, to.**list) : change.to;
        out_.changes.push_back(std::move(change));
    }

    Result<Done> plan_cluster_settings() {
        if (!restores_cluster()) return Done{};
        auto recorded = cluster_settings_in(manifest_);
        if (!recorded) return recorded.failure();
        next_ = std::move(*recorded);
        next_.revoked = before_.revoked;
        next_.tokens = before_.tokens;
        return Done{};
    }

    /// Adds the backup's valid tokens to those of the cluster. A revoked token is skipped even with --no-revocations.
    Result<Done> plan_tokens(const kit::Names& revoked, std::int64_t now_s) {
        kit::Revocations revocations(revoked);
        revocations.add(before_.revoked);
        std::vector<server::TokenEntry> tokens = server::parse_tokens(manifest_.tokens);
        std::erase_if(tokens, [&](const server::TokenEntry& token) {
            return token.expires_s <= now_s || revocations.has({token.user, token.id(), {}}) ||
                   has_name(before_.tokens, token.text());
        });
        if (tokens.empty()) return Done{};
        const std::string which = counted(tokens.size(), "token");
        if (!wanted_.rights || !wanted_.tables.empty()) {
            if (!here_.is_backed_up_cluster)
                out_.notes.push_back("the backup contains " + which + ", which only --rights without --table restores");
            return Done{};
        }
        if (!here_.supports_tokens) {
            out_.notes.push_back("skipping " + which +
                                 ": tokens can be restored only by an administrator, and only to 0.15.0 or later");
            return Done{};
        }
        for (const server::TokenEntry& token : tokens) add_name(next_.tokens, token.text());
        const std::size_t most = kit::setting_named(kit::cluster_settings, "tokens")->most;
        if (next_.tokens.size() > most)
            return failed(kit::text("nothing was changed: with those of the backup, the cluster would have ",
                                    next_.tokens.size(), " tokens, and the limit is ", most,
                                    ". Revoke some first, or restore without --rights"));
        out_.notes.push_back("this cluster will accept " + which +
                             " from the backup: check `ashlar token list` for any that were revoked since");
        return Done{};
    }

    Result<Done> plan_revocations(kit::Names revoked, std::int64_t now_s) {
        std::erase_if(revoked, [&](const std::string& entry) {
            const auto one = kit::Revocation::read(entry);
            return has_name(before_.revoked, entry) ||
                   (one && one->ends_s != 0 && one->ends_s <= now_s - revocation_kept_s);
        });
        if (revoked.empty()) return Done{};
        const std::string which = counted(revoked.size(), "revocation");
        if (!wanted_.revocations) {
            out_.notes.push_back("--no-revocations skips " + which +
                                 " in the backup, so this cluster will accept those certificates");
            return Done{};
        }
        // The user lacks the permission to read or set revocations. That is acceptable when restoring into the cluster
        // that took the backup, because that cluster already has them.
        if (!here_.cluster && here_.is_backed_up_cluster) return Done{};
        if (!here_.cluster)
            return failed("nothing was changed: the backup contains " + which +
                          ", which only an administrator can restore. Use an administrator's certificate, or skip "
                          "revocations with --no-revocations");
        if (!here_.user.serial.empty() && kit::Revocations(revoked).has(here_.user))
            return failed(
                "nothing was changed: the backup revokes the certificate of '" + here_.user.name +
                "', which this command is using. Use another certificate, or skip revocations with --no-revocations");
        for (const std::string& entry : revoked) add_name(next_.revoked, entry);
        return Done{};
    }

    /// Sets the grants of a table, and whether it is restricted.
    Result<Done> plan_grants(const BackupTable& from, const kit::TableSettings& recorded,
                             kit::TableSettings& next) const {
        const boost::json::object* tables = object_in(manifest_.rights, "tables");
        const boost::json::object* grants = tables == nullptr ? nullptr : object_in(*tables, from.name);
        if (!wanted_.rights || grants == nullptr) return Done{};
        if (auto read = read_settings(*grants, kit::table_settings, next); !read) return read;
        // The table may have been restricted only by a cluster-wide setting. If the cluster's settings are not
        // restored, restrict the table itself so that it does not become open to everyone.
        if (!restores_cluster() && recorded.named_only) next.named_only = true;
        return Done{};
    }

    Result<Done> plan_table(const Destination::Table& table) {
        kit::TableSettings recorded;
        if (auto read = read_settings(table.from->settings, kit::table_settings, recorded); !read) return read;
        // Earlier releases let a CRDT table have a default TTL, which can no longer be set.
        if (table.had_crdts) recorded.ttl = table.settings ? table.settings->ttl : Duration{0};
        // The table may have been over its quota when it was backed up, so the quota is set after the keys.
        const kit::ByteCount quota =
            std::exchange(recorded.quota_bytes, table.settings ? table.settings->quota_bytes : 0);
        const kit::TableSettings before = table.settings.value_or(recorded);
        kit::TableSettings next = before;
        std::string created, kept;
        for (const auto& row : kit::table_settings) {
            if (row.is_local()) continue;
            const std::string name(row.name), was = kit::text_of(row, recorded), is = kit::text_of(row, before);
            if (row.since == 100 || !row.is_usual(recorded))
                created += (created.empty() ? "" : ", ") + name + " " + was;
            if (was == is || (wanted_.rights && is_access_setting(name) && !manifest_.rights.empty())) continue;
            // The number of replicas is not restored, because changing it would move data and may not suit this
            // cluster.
            if (wanted_.rights && !row.is_fixed() && name != "replicas" && !is_access_setting(name))
                static_cast<void>(kit::apply_texts(kit::table_settings, {{name, was}}, next));
            else
                kept += (kept.empty() ? "" : ", ") + shown_setting(name) + " " + is + " instead of " + was;
        }
        if (const auto read_only = table.from->read_only; read_only && *read_only != before.read_only) {
            if (wanted_.rights || (*read_only && table.is_unused))
                next.read_only = *read_only;
            else if (*read_only)
                kept += (kept.empty() ? "" : ", ") + std::string("read-only false instead of true");
        }
        if (wanted_.rights || !table.settings || (table.is_unused && before.quota_bytes == 0))
            next.quota_bytes = quota;
        else if (quota != before.quota_bytes)
            kept += kit::text(kept.empty() ? "" : ", ", "quota-bytes ",
                              kit::Form<kit::ByteCount>::write(before.quota_bytes), " instead of ",
                              kit::Form<kit::ByteCount>::write(quota));
        const bool tightens_quota =
            next.quota_bytes != 0 && (before.quota_bytes == 0 || next.quota_bytes < before.quota_bytes);
        if (auto done = plan_grants(*table.from, recorded, next); !done) return done;
        if (!table.settings) out_.changes.push_back({Step::create, table.name, "", "", created, ""});
        for (const auto& row : kit::table_settings) {
            const bool freezes =
                (row.name == "read-only" && next.read_only) || (row.name == "quota-bytes" && tightens_quota);
            compare(is_access_setting(row.name) ? Step::access
                    : freezes                   ? Step::freeze
                                                : Step::alter,
                    table.name, row, before, next);
        }
        if (!kept.empty())
            out_.notes.push_back("table " + table.name +
                                 " already exists and keeps its settings, which differ from the backup: " + kept);
        if (before.read_only && next.read_only)
            out_.notes.push_back(
                "table " + table.name +
                " is read-only, so no keys can be restored into it until you run: ashlar table alter " + table.name +
                " --no-read-only");
        if (closed_to_user_.empty() && !may_fill(next)) closed_to_user_ = table.name;
        return Done{};
    }

    bool may_fill(const kit::TableSettings& table) const {
        const std::string& user = here_.user.name;
        if ((!table.named_only && !next_.tables_named_only) || has_name(next_.admin, user)) return true;
        return (has_name(table.readers, user) || has_name(next_.readers, user)) &&
               (has_name(table.writers, user) || has_name(next_.writers, user));
    }

    Result<Done> prevent_lock_out() {
        const std::string& user = here_.user.name;
        if (here_.user_is_node || !here_.cluster || has_name(next_.admin, user)) return Done{};
        const bool loses_cluster = restores_cluster() && (next_.named_only || has_name(before_.admin, user));
        if (!loses_cluster && closed_to_user_.empty()) return Done{};
        const std::string what = closed_to_user_.empty() ? "the cluster" : "table " + closed_to_user_;
        if (user.empty())
            return failed("nothing was changed: " + what +
                          " would be restricted to users with a grant, and this command is not using a certificate. "
                          "Connect with a certificate, or create the tables yourself and restore without --rights");
        if (!restores_cluster())
            return failed("nothing was changed: " + what + " would be restricted, and '" + user +
                          "' would not be allowed to write to it. Become an administrator first: " +
                          kit::grant_command(user, kit::right::admin, {}));
        add_name(next_.admin, user);
        out_.notes.push_back(
            "'" + user +
            "' is not an administrator in the backup, but will be made one so that the restore does not lock you out");
        return Done{};
    }

    const Manifest& manifest_;
    const BackupRestore& wanted_;
    const Destination& here_;
    const kit::ClusterSettings before_;
    kit::ClusterSettings next_;
    std::string closed_to_user_;  ///< The first table that the user would be unable to read and write.
    SettingsPlan out_;
};

}  // namespace

std::string SettingChange::text() const {
    const std::string where = table.empty() ? "cluster: " : "table " + table + ": ";
    if (step == Step::create) return where + "create with " + to;
    if (edit == to)
        return where + shown_setting(setting) + ": " + from + " -> " + to +
               (step == Step::freeze ? ", after its keys are restored" : "");
    std::string parts;
    for (const View part : kit::comma_parts(edit)) {
        const auto token = setting == "tokens" ? server::TokenEntry::parse(part.substr(1)) : std::nullopt;
        parts += kit::text(parts.empty() ? "" : ", ", part.starts_with('+') ? "add " : "remove ",
                           token ? token->id() + " for " + token->user : std::string(part.substr(1)));
    }
    return where + shown_setting(setting) + ": " + parts;
}

bool SettingsPlan::stays_read_only(const Destination::Table& table) const {
    return table.settings && table.settings->read_only &&
           std::ranges::none_of(changes, [&](const SettingChange& change) {
               return change.table == table.name && change.setting == "read-only";
           });
}

Result<kit::ClusterSettings> cluster_settings_in(const Manifest& manifest) {
    kit::ClusterSettings out;
    if (const boost::json::object* cluster = object_in(manifest.rights, "cluster"))
        if (auto read = read_settings(*cluster, kit::cluster_settings, out); !read) return read.failure();
    return out;
}

Result<SettingsPlan> plan_settings(const Manifest& manifest, const kit::Names& revoked, const BackupRestore& wanted,
                                   const Destination& destination, std::int64_t now_s) {
    return SettingsPlanner(manifest, wanted, destination).plan(revoked, now_s);
}

}  // namespace ashlar::cli::backup
