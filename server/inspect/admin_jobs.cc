#include "server/inspect/admin_jobs.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"

namespace ashlar::server {

bool AdminJobs::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto audit = [&](const auto& call) { guard_.audit().asked(request.user, call.need().what); };
    if (const auto* scrubbing = request.call.as<Scrub>())
        audit(*scrubbing), scrub(turn, request.ticket);
    else if (const auto* repairing = request.call.as<Repair>())
        audit(*repairing), repair(turn, request.ticket, *repairing);
    else if (const auto* cancelling = request.call.as<CancelJob>())
        audit(*cancelling), cancel(turn, request.ticket, *cancelling);
    else
        return false;
    return true;
}

AdminJobs::Kept* AdminJobs::find(std::uint64_t number) {
    auto found = std::find_if(kept_.begin(), kept_.end(), [&](const Kept& kept) { return kept.job.number == number; });
    return found == kept_.end() ? nullptr : &*found;
}

AdminJobs::Kept* AdminJobs::begin(const port::Turn& turn, port::Ticket ticket, AdminJob::Kind kind) {
    auto running = [](const Kept& kept) { return kept.job.state == AdminJob::State::running; };
    if (static_cast<std::size_t>(std::count_if(kept_.begin(), kept_.end(), running)) >= remembered) {
        port::refuse(turn, ticket,
                     fail(Code::overloaded, kit::text("this node is already running the maximum of ", remembered,
                                                      " jobs: wait for one to finish, or cancel one")));
        return nullptr;
    }
    Kept& kept = kept_.emplace_back();
    // Numbers start from the Unix time in seconds, so that they are not reused after a restart.
    last_ = std::max(last_ + 1, static_cast<std::uint64_t>(std::max<std::int64_t>(turn.now.wall.us, 0) / 1'000'000));
    kept.job.number = last_;
    kept.job.kind = kind;
    kept.job.began = turn.now.steady;
    return &kept;
}

void AdminJobs::end(const port::Turn& turn, Kept& kept, const Result<void>& outcome) {
    AdminJob& job = kept.job;
    job.ended = turn.now.steady;
    if (job.state == AdminJob::State::running && !outcome) {
        job.state = AdminJob::State::failed;
        job.error = outcome.error();
    } else if (job.state == AdminJob::State::running) {
        job.state = AdminJob::State::done;
    }
    auto over = [](const Kept& other) { return other.job.state != AdminJob::State::running; };
    if (static_cast<std::size_t>(std::count_if(kept_.begin(), kept_.end(), over)) > remembered)
        kept_.erase(std::find_if(kept_.begin(), kept_.end(), over));
}

void AdminJobs::scrub(const port::Turn& turn, port::Ticket ticket) {
    for (const Kept& kept : kept_)
        if (kept.job.kind == AdminJob::Kind::scrub && kept.job.state == AdminJob::State::running)
            return turn.effects.answer(ticket, JobStarted{kept.job.number});
    Kept* kept = begin(turn, ticket, AdminJob::Kind::scrub);
    if (kept == nullptr) return;
    const std::uint64_t number = kept->job.number;
    auto work = maintenance_.scrub(
        turn, [this, number](const port::Turn& later, const Result<void>& outcome, const ScrubWork& scrub) {
            Kept* going = find(number);
            if (going == nullptr) return false;
            if (outcome && scrub.left && going->job.state == AdminJob::State::running) return true;
            ScrubReport& report = going->job.scrub;
            report.blocks = scrub.blocks;
            report.bytes = scrub.bytes;
            for (BadBlock bad : scrub.bad) {
                const TableId table = engine_.table_of(bad);
                if (table != TableId{}) bad.detail += ", in a block" + block_repair_.of_table(table);
                report.bad.push_back({std::move(bad), Healing::kept, table});
            }
            going->work = nullptr;
            check_ledger(later, number, outcome);
            return false;
        });
    if (!work) {
        kept_.pop_back();
        return port::refuse(turn, ticket, work.error());
    }
    kept->work = *work;
    const EngineStats stats = engine_.stats();
    kept->job.scrub.bytes_in_all = stats.disk_bytes + stats.log_bytes;
    turn.effects.answer(ticket, JobStarted{number});
}

/// Verifies the node metadata file. This is the last part of a scrub, and runs whatever the earlier parts found.
void AdminJobs::check_ledger(const port::Turn& turn, std::uint64_t number, const Result<void>& scrubbed) {
    changes_.check(turn, [this, number, scrubbed](const port::Turn& later, const Result<void>& good) {
        Kept* ended = find(number);
        if (ended == nullptr) return;
        if (!good) {
            const std::string why = good.error().code == Code::not_found ? "the file is missing" : good.error().detail;
            const BadBlock bad{std::string(ledger::Ledger::name), 0, TokenRange{}, why, true};
            ended->job.scrub.bad.push_back({bad, Healing::kept});
        }
        end(later, *ended, scrubbed);
    });
}

Result<repair::RepairRequest> AdminJobs::request_of(const Repair& asked) const {
    const Ring& ring = *catalogue_.ring();
    repair::RepairRequest out;
    if (ring.claims.empty())
        return fail(Code::unavailable, "this node has not joined a cluster yet, so there are no replicas to compare");
    if (ring.member(catalogue_.self()) == nullptr)
        return fail(Code::unavailable, "this node is not in the ring, so it has no replicas to compare");
    if (!asked.table.empty()) {
        const tables::ServedTable* table = catalogue_.find(asked.table);
        if (table == nullptr) return fail(Code::not_found, kit::text("there is no table '", asked.table, "'"));
        out.table = table->table->id;
    }
    if (asked.tokens.first > asked.tokens.last)
        return fail(Code::invalid_request,
                    kit::text("the token range ends at ", kit::hex16(asked.tokens.last),
                              ", which is before its start at ", kit::hex16(asked.tokens.first)));
    if (!asked.datacentre.empty() && asked.datacentre != catalogue_.seat().datacentre)
        return fail(Code::invalid_request, kit::text("this node is in data centre ", catalogue_.seat().datacentre,
                                                     " and cannot compare the replicas in ", asked.datacentre,
                                                     ": send the request to a node in that data centre"));
    out.tokens = asked.tokens;
    out.datacentre = asked.datacentre;
    out.as_first = asked.as_first;
    out.dry_run = asked.dry_run;
    return out;
}

std::uint64_t AdminJobs::elsewhere(const repair::RepairRequest& request) const {
    const Ring& ring = *catalogue_.ring();
    std::uint64_t out = 0;
    for (const port::Table& table : catalogue_.tables()) {
        if (request.table.value != 0 && request.table != table.id) continue;
        tables::ServedTable* served = catalogue_.find(table.id);
        for (std::size_t at = ring.partition_of(request.tokens.first); at < ring.claims.size(); ++at) {
            if (ring.claims[at].first > request.tokens.last) break;
            const Walk& walk = served->placement->walk(ring.claims[at].first);
            auto owners_end = walk.nodes.begin() + static_cast<std::ptrdiff_t>(walk.owners);
            if (std::find(walk.nodes.begin(), owners_end, catalogue_.self()) == owners_end) ++out;
        }
    }
    return out;
}

void AdminJobs::repair(const port::Turn& turn, port::Ticket ticket, const Repair& asked) {
    auto request = request_of(asked);
    if (!request) return port::refuse(turn, ticket, request.error());
    Kept* kept = begin(turn, ticket, asked.dry_run ? AdminJob::Kind::verify : AdminJob::Kind::repair);
    if (kept == nullptr) return;
    AdminJob& job = kept->job;
    job.table = asked.table;
    job.tokens = asked.tokens;
    job.datacentre = asked.datacentre;
    job.partitions_elsewhere = elsewhere(*request);
    const std::uint64_t number = job.number;
    auto begun = anti_entropy_.request(
        turn, *request, [this, number](const port::Turn& later, const Result<repair::RepairReport>& report) {
            Kept* ended = find(number);
            if (ended == nullptr) return;
            if (report) ended->job.repair = *report;
            end(later, *ended, report ? Result<void>{} : Result<void>(report.error()));
        });
    if (!begun) {
        std::erase_if(kept_, [&](const Kept& other) { return other.job.number == number; });
        return port::refuse(turn, ticket, begun.error());
    }
    // If there was nothing to compare, the job has already ended.
    if (Kept* going = find(number)) going->request = *begun;
    turn.effects.answer(ticket, JobStarted{number});
}

void AdminJobs::cancel(const port::Turn& turn, port::Ticket ticket, const CancelJob& asked) {
    Kept* kept = find(asked.job);
    if (kept == nullptr)
        return port::refuse(turn, ticket, fail(Code::not_found, kit::text("this node has no job ", asked.job)));
    if (kept->job.state == AdminJob::State::running) {
        kept->job.state = AdminJob::State::cancelled;
        kept->job.ended = turn.now.steady;
        // A scrub needs no cancelling, since it stops by itself after its current slice.
        if (kept->job.kind != AdminJob::Kind::scrub) {
            if (auto report = anti_entropy_.progress(kept->request)) kept->job.repair = *report;
            anti_entropy_.cancel(turn, kept->request);
        }
    }
    turn.effects.answer(ticket, JobStarted{asked.job});
}

Healing AdminJobs::fate(const ScrubReport::Bad& bad, const std::set<repair::BadBlockRepair::Name>& to_discard) const {
    const BadBlock& block = bad.block;
    if (block.at_hand && block.file == ledger::Ledger::name) {
        if (!changes_.worn()) return Healing::rewritten;
        return changes_.worn()->empty() ? Healing::rewriting : Healing::kept;
    }
    // A block that the engine is still trying to read counts as being repaired, so that `ashlar scrub` waits for it.
    for (const BadBlock& left : engine_.rewriting()) {
        if (left.file != block.file || left.at_hand != block.at_hand) continue;
        return !left.detail.empty() ? Healing::kept : block.at_hand ? Healing::rewriting : Healing::refilling;
    }
    if (block.at_hand) return Healing::rewritten;
    if (!block_repair_.was_discarded(block))
        return to_discard.contains({block.file, block.offset}) ? Healing::refilling : Healing::kept;
    const bool is_missing = bad.table == TableId{} ? base::holds_any(missing_.tokens(), block.tokens)
                                                   : !missing_.complete(bad.table, block.tokens);
    return is_missing ? Healing::refilling : Healing::refilled;
}

std::vector<AdminJob> AdminJobs::all() const {
    std::vector<AdminJob> out;
    const std::set<repair::BadBlockRepair::Name> to_discard = block_repair_.to_discard();
    for (const Kept& kept : kept_) {
        AdminJob& job = out.emplace_back(kept.job);
        if (kept.work != nullptr) {
            job.scrub.blocks = kept.work->blocks;
            job.scrub.bytes = kept.work->bytes;
        } else if (job.state == AdminJob::State::running) {
            if (auto report = anti_entropy_.progress(kept.request)) job.repair = *report;
        }
        for (ScrubReport::Bad& bad : job.scrub.bad) bad.healing = fate(bad, to_discard);
    }
    return out;
}

}  // namespace ashlar::server
