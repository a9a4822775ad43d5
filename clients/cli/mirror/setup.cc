#include "mirror/setup.h"

#include "mirror/first_contact.h"
#include "mirror/promotion.h"
#include "output/byte_text.h"
#include "settings/table_facts.h"

namespace ashlar::cli::mirror {
namespace {

Result<Done> reach_cluster(Link& link, Side side, Session& session) {
    const auto reached = make_contact(link, side, session.data, &thrift::AshlarClient::hello);
    return reached ? reached : at_side(side, reached.failure());
}

Result<Done> identify_table(Link& link, Side side, RemoteTable& table) {
    return link.persist(side, [&table] {
        const auto greeted = table.greet();
        return greeted ? table.identify() : greeted;
    });
}

/// Fetches a table's settings from the admin port, and waits if the nodes are at their connection limit.
TableFacts patient_facts(Link& link, Side side, RemoteTable& table) {
    Session& session = table.session;
    const auto ring =
        link.persist(side, [&] { return session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring); });
    const auto done =
        ring ? make_contact(link, side, session.admin, &thrift::AshlarAdminClient::status) : ring.failure();
    if (!done) return TableFacts{false, done.failure().sentence, {}, {}};
    std::vector<std::string> nodes;
    for (const auto& member : ring->members) nodes.push_back(member.node);
    return table_facts(session, table.name, nodes);
}

/// Looks up the ID of a table in the target cluster, and leaves the ID empty if the table does not exist.
Result<Done> identify_if_present(Link& link, RemoteTable& table) {
    const auto identified = identify_table(link, Side::target, table);
    return identified || identified.failure().error_code != client::api.ERROR_NOT_FOUND ? identified : Done{};
}

Failure cannot_create(const RemoteTable& table, const std::string& why, const std::string& options) {
    Failure out = failed("table " + escape(table.name) + " does not exist and could not be created: " + why +
                         ". Create it with `ashlar table create " + escape(table.name) + options + "`");
    out.exit = Exit::not_found;
    return at_side(Side::target, out);
}

Result<Done> create_at_target(Link& link, RemoteTable& table, const TableChange& change, const std::string& options) {
    Session& session = table.session;
    if (session.admin_route.endpoints.empty())
        return cannot_create(table, "the target's admin port is not known (--into-admin)", options);
    // This also proves that the admin port belongs to the same cluster as the client port.
    const TableFacts facts = patient_facts(link, Side::target, table);
    if (!facts.told) return cannot_create(table, facts.why_not, options);
    if (!facts.table) {
        Result<Done> made = Done{};
        const auto answered = link.persist(Side::target, [&] {
            made = without_value(set_table(session, change));
            return made || may_pass(made.failure()) ? made : Done{};
        });
        if (!answered) return answered;
        // An earlier attempt, or a process that mirrors another token range, may have created the table meanwhile.
        const std::int32_t refusal = made ? 0 : made.failure().error_code;
        if (table.name == kit::mirror_records_table &&
            (refusal == client::api.ERROR_INVALID_REQUEST || refusal == client::api.ERROR_UNSUPPORTED))
            return at_side(Side::target,
                           failed("this cluster cannot be the target of a mirror, which keeps its position in "
                                  "a serial table: " +
                                  made.failure().sentence));
        if (!made && refusal != client::api.ERROR_CONFLICT)
            return cannot_create(table, made.failure().sentence, options);
        if (made) session.out.remark("created table " + escape(table.name) + " at the target");
    }
    // The node at the client port may learn of the table a moment later.
    for (Backoff backoff = interruptible_backoff();;) {
        auto identified = identify_table(link, Side::target, table);
        if (identified || identified.failure().error_code != client::api.ERROR_NOT_FOUND || !backoff.wait())
            return identified;
    }
}

Result<Done> create_like_source(Remotes& remotes, Link& link) {
    const TableFacts facts = patient_facts(link, Side::source, remotes.source);
    if (!facts.table) return cannot_create(remotes.target, "the source's settings are not known: " + facts.why_not, "");
    const auto change = request_from(json_settings(*facts.table), remotes.target.name);
    if (!change) return change.failure();
    return create_at_target(link, remotes.target, *change, " --resolver " + facts.table->resolver);
}

Result<Done> open_source(Remotes& remotes, Link& link) {
    if (auto opened = open_table(link, Side::source, remotes.source); !opened) return opened;
    return link.persist(Side::source, [&remotes] { return remotes.feed.open(); });
}

Result<Done> check_distinct(const Remotes& remotes) {
    if (remotes.target.id != remotes.source.id) return Done{};
    return failed("the source and the target are the same table: name another cluster or another table");
}

/// Returns whether the target has keys. Fails if no mirror may write to it.
Result<bool> inspect_target(Remotes& remotes, Link& link) {
    if (remotes.target.id.empty()) return false;
    if (auto fresh = link.refresh(Side::target); !fresh) return fresh.failure();
    if (link.state(Side::target).is_promoted) return promoted_target(remotes.target.name);
    for (std::optional<std::string> next;;) {
        const auto page = link.persist(Side::target, [&] { return link.target.list(next, false); });
        if (!page) return page.failure();
        if (!page->keys.empty() || !(next = page->next)) return !page->keys.empty();
    }
}

Result<Baseline> find_baseline(const Share& share, Remotes& remotes, Link& link) {
    const TableState target = link.state(Side::target);
    const auto records = target.is_target ? read_records(link) : std::vector<Record>();
    if (!records) return records.failure();
    std::optional<Baseline> out;
    for (const Record& record : *records) {
        if (record.target != remotes.target.id || record.is_void(target) || !record.share.overlaps(share) ||
            is_superseded(record, *records))
            continue;
        // The earliest recovery point of all shares is safe, because it makes no change of the source look like a loss.
        if (const Baseline one = baseline_of(record, link); !out || one.synced_us < out->synced_us) out = one;
    }
    if (out) return *out;
    Record own;
    own.source = remotes.source.id;
    own.target = remotes.target.id;
    const auto fork = find_fork(link, own, remotes.source_records, remotes.target_records);
    if (!fork) return fork.failure();
    // A restored backup is the only kind of copy that has no records.
    if (!*fork && !target.is_target) return Baseline{};
    own.fork = fork->value_or(Fork{});
    own.fork->ended_us = end_of_time_us;
    own.progress.is_forked = true;
    return baseline_of(own, link);
}

Result<thrift::TableDescription> describe_quickly(const RemoteTable& table) {
    Common quick{table.session.data_route, table.session.admin_route};
    if (quick.admin.endpoints.empty()) return failed("the target's admin port is not known (--into-admin)");
    quick.clients.timeout_ms = quick.admin.timeout_ms = 1000;
    Session session(quick, table.session.out);
    const TableFacts facts = table_facts(session, table.name, ring_nodes(session));
    return facts.table ? Result<thrift::TableDescription>(*facts.table) : failed(facts.why_not);
}

}  // namespace

Remotes::Remotes(const follow::Options& wanted, Session& at_source, Session& at_target)
    : source(at_source, wanted.table, wanted.request),
      target(at_target, wanted.into_table, {}),
      feed(source, wanted.share),
      records(at_target, wanted.into_table),
      source_records(at_source, ""),
      target_records(at_target, "") {}

Result<std::vector<std::string>> check_upstream(Remotes& remotes, Link& link) {
    std::vector<std::string> upstream;
    if (!remotes.may_read_source_records) return upstream;
    const auto records = read_records(link, Side::source, remotes.source_records);
    if (!records && records.failure().error_code == client::api.ERROR_NOT_AUTHORIZED) {
        remotes.may_read_source_records = false;
        link.host.remark(
            "(cannot check whether the source is itself a mirror, and how far behind, without the read "
            "permission for its table " +
            remotes.source_records.table.name + ")");
        return upstream;
    }
    if (!records) return records.failure();
    if (auto fresh = link.refresh(Side::source); !fresh) return fresh.failure();
    const TableState& source = link.state(Side::source);
    for (const Record& record : *records) {
        if (record.target != remotes.source.id || record.is_void(source)) continue;
        upstream = record.upstream;
        upstream.push_back(record.source);
        if (std::ranges::find(upstream, remotes.target.id) == upstream.end()) continue;
        return needs_operator(
            "the source is itself a mirror of the target, and a mirror works in one direction only. To reverse it "
            "after a failover, run `ashlar table promote " +
            escape(remotes.source.name) + "` at the source");
    }
    return upstream;
}

Result<Done> open_table(Link& link, Side side, RemoteTable& table) {
    auto done = reach_cluster(link, side, table.session);
    if (done) done = identify_table(link, side, table);
    return done ? link.refresh(side) : done;
}

Result<Baseline> open_comparison(const Share& share, Remotes& remotes, Link& link) {
    auto done = open_source(remotes, link);
    if (done) done = open_table(link, Side::target, remotes.target);
    if (done) done = check_distinct(remotes);
    return done ? find_baseline(share, remotes, link) : done.failure();
}

Result<Findings> compare_remotes(const Share& share, Link& link, Baseline baseline, const DifferenceHandler& on_batch) {
    baseline.is_for_plan = true;
    auto findings = compare_tables(link, baseline, on_batch,
                                   link.state(Side::target).is_target ? std::optional(share) : std::nullopt);
    return findings || link.check_clocks() ? findings
                                           : failed("cannot compare the tables " + findings.failure().sentence);
}

Result<std::string> other_settings(Remotes& remotes) {
    auto source = describe_quickly(remotes.source);
    const auto target = source ? describe_quickly(remotes.target) : source;
    if (!target) return target.failure();
    source->replicas = target->replicas;
    source->per_datacentre = target->per_datacentre;
    std::string out = differences(*target, json_settings(*source));
    std::erase_if(out, [](char sign) { return sign == '"' || sign == '\\'; });
    return out;
}

Result<Record> set_up_mirror(const follow::Options& wanted, Remotes& remotes, Link& link) {
    RemoteTable &target = remotes.target, &records_table = remotes.records.table;
    if (target.name == records_table.name) return misused("table " + target.name + " cannot be a mirror");
    // Check the target before the source. If a mirror is restarted after a failover, it should report that the target
    // was promoted, not that the source is unreachable.
    auto done = reach_cluster(link, Side::target, target.session);
    if (done) done = identify_if_present(link, target);
    if (!done) return done.failure();
    // Check whether the target has keys before reading the mirror records. A mirror stores its record before its first
    // key, so if another mirror wrote those keys, the later read is sure to find its record.
    const auto is_filled = inspect_target(remotes, link);
    if (!is_filled) return is_filled.failure();
    // A source without a feed should be reported before anything is created at the target.
    done = open_source(remotes, link);
    if (done) done = link.persist(Side::source, [&remotes] { return remotes.feed.check(); });
    if (done) done = check_distinct(remotes);
    if (!done) return done.failure();
    const auto upstream = check_upstream(remotes, link);
    if (!upstream) return upstream.failure();
    const std::int32_t upstream_term = link.state(Side::source).term;

    const auto records = read_records(link);
    if (!records) return records.failure();
    // The mirror of another share may have created the table and its record since the first look.
    if (target.id.empty() && !records->empty()) done = identify_if_present(link, target);
    if (!done) return done.failure();
    const TableState state = link.state(Side::target);
    const bool is_new = std::ranges::all_of(*records, [&state](const Record& one) { return one.is_void(state); });
    if (*is_filled && is_new && !state.is_target && !wanted.force)
        return failed("the target table " + escape(target.name) +
                      " already has keys, which a mirror would replace or remove: pass --force if that is intended. "
                      "To have them checked against the source first, run `ashlar table demote " +
                      escape(target.name) + "` at the target instead");

    Record own;
    own.table = target.name;
    own.share = wanted.share;
    own.source = remotes.source.id;
    own.target = target.id;
    own.upstream = *upstream;
    own.lease_ms = wanted.lease_ms;
    own.term = state.term;
    // --force takes effect only when the table first becomes a mirror target. A process supervisor repeats the option
    // at every restart, and it must not keep allowing the target to be overwritten.
    own.is_forced = wanted.force && is_new && !state.is_target;
    if (is_new && (state.is_target || (own.is_forced && !target.id.empty()))) {
        const auto fork = find_fork(link, own, remotes.source_records, remotes.target_records);
        if (!fork) return fork.failure();
        own.fork = *fork;
        if (!own.fork && state.is_target && (state.term != 0 || upstream_term != 0)) own.fork.emplace();
        // Applications may still be writing to a target that has not been demoted.
        if (own.fork) own.fork->ended_us = state.is_target ? state.clock_us : end_of_time_us;
    }
    if (own.fork && std::exchange(own.is_forced, false))
        link.host.remark(
            "(the target may have writes from before a failover that never reached the source, so it is checked in "
            "spite of --force)");
    if (!upstream->empty()) {
        own.progress.upstream_term = upstream_term;
        link.host.remark("(the source is itself a mirror's target, so the lag includes that of its mirror)");
    }
    done = check_same_link(*records, own, state);
    if (done && records_table.id.empty())
        done = create_at_target(link, records_table, {records_table.name, {{"resolver", "serial"}}, true},
                                " --resolver serial");
    if (done && target.id.empty()) done = create_like_source(remotes, link);
    if (!done) return done.failure();
    own.target = target.id;
    remotes.source.holds_crdts = target.holds_crdts = target.resolver_tag == remotes.source.resolver_tag;
    // Mark the reads as a mirror's, which exempts them from the target table's rate limit.
    target.options.__set_mirror_term(own.term);
    return own;
}

}  // namespace ashlar::cli::mirror
