#include "import/account.h"

#include <cstdio>

#include "common/signals.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::import {
namespace {

constexpr std::int64_t refused_least = 10, refused_percent = 1;
constexpr std::size_t line_ranges_shown = 20;

/// Whether so many records were not stored that the import has failed. A few bad rows are normal, but many suggest that
/// the file was misread.
bool has_failed(const Account& account) {
    const std::int64_t refused = Tally::total(account.tally.refused);
    // Other stores keep expired records for a while, so these are no sign of a misread file.
    std::int64_t odd = refused;
    for (const auto& [name, reason] : account.tally.refused)
        if (reason.cause == "already_expired" && !account.wanted.expires_field.empty()) odd -= reason.count;
    const bool many = odd >= refused_least && odd * 100 > account.tally.records() * refused_percent;
    return !account.tally.failed.empty() || (refused > 0 && account.tally.stored == 0) || many ||
           (odd > 0 && (account.wanted.strict || account.findings.has_items));
}

boost::json::object json_rows(const Reason& rows) {
    return {{"count", rows.count}, {"lines", boost::json::value_from(rows.lines)}};
}

void print_json(const Account& account, const Result<Done>& moved, const Progress& progress, Session& session) {
    auto document = json_document();
    document["file"] = account.wanted.file;
    document["format"] = account.format;
    document["table"] = account.wanted.table;
    document["complete"] = account.complete;
    document["records"] = account.tally.records();
    document["records_of_earlier_runs"] = account.before;
    document["stored"] = account.tally.stored;
    document["refused"] = json_reasons(account.tally.refused);
    document["failed"] = json_reasons(account.tally.failed);
    document["keys_repeated"] = account.seen.repeated();
    document["expiries_ignored"] = account.findings.expiries_ignored;
    document["short_rows"] = json_rows(account.findings.short_rows);
    document["possibly_cut_rows"] = json_rows(account.findings.possibly_cut_rows);
    document["seconds"] = progress.seconds();
    document["records_per_second"] = progress.per_second(account.tally.records() - account.before);
    if (!account.remark.empty()) document["remark"] = account.remark;
    if (!moved || has_failed(account))
        document["error"] =
            json_failure(moved ? failed("some records were not stored", "incomplete") : moved.failure()).at("error");
    session.document(document);
}

/// Lists the first lines as in "on lines 3, 7-9, 12". One line can have several records.
std::string line_list(const Reason& reason) {
    std::string out = reason.lines.front() == reason.lines.back() ? "on line " : "on lines ";
    std::size_t at = 0;
    for (std::size_t ranges = 0; at < reason.lines.size() && ranges < line_ranges_shown; ++ranges) {
        const std::uint64_t first = reason.lines[at];
        std::uint64_t last = first;
        while (at < reason.lines.size() && reason.lines[at] - last <= 1) last = reason.lines[at++];
        out += (ranges == 0 ? "" : ", ") + std::to_string(first) + (last == first ? "" : "-" + std::to_string(last));
    }
    const std::int64_t others = reason.count - static_cast<std::int64_t>(at);
    if (others == 0) return out;
    return out + " and " + grouped(others) + " more" + (at < reason.lines.size() ? " (see --json)" : "");
}

void print_reasons(const char* word, const Reasons& reasons, Colour colour, Output& out) {
    const std::int64_t total = Tally::total(reasons);
    out.line(out.paint(total > 0 ? colour : Colour::plain, std::string(word) + grouped(total)));
    for (const auto& [name, reason] : reasons) {
        out.line("  " + grouped(reason.count) + " x " + escape(name) + " (" + escape(reason.example) + ")");
        if (!reason.lines.empty()) out.line("    " + line_list(reason));
    }
}

void print_text(const Account& account, const Progress& progress, Output& out) {
    const Tally& tally = account.tally;
    char speed[64];
    std::snprintf(speed, sizeof speed, "%.1f s, %.0f records/s", progress.seconds(),
                  progress.per_second(tally.records() - account.before));
    out.line(
        out.paint(Colour::bold, "stored  " + grouped(tally.stored)) + " records from " + account.wanted.file +
        " in table " + escape(account.wanted.table) +
        (account.before > 0 ? ", including " + grouped(account.before) + " records processed in earlier runs" : "") +
        " (" + speed + ")");
    print_reasons("refused ", tally.refused, Colour::yellow, out);
    print_reasons("failed  ", tally.failed, Colour::red, out);
    if (!account.remark.empty()) out.line(account.remark);
    if (const Reason& rows = account.findings.short_rows; rows.count > 0) {
        out.line(out.paint(Colour::yellow, grouped(rows.count) + (rows.count == 1 ? " row has" : " rows have") +
                                               " fewer fields than the header") +
                 ", " + line_list(rows) + ". The missing fields were taken to be empty, as spreadsheets omit them" +
                 (account.wanted.allow_short_rows ? "" : ". If such rows are damaged, use --strict to refuse them"));
    }
    if (const Reason& rows = account.findings.possibly_cut_rows; rows.count > 0) {
        out.line(out.paint(Colour::yellow,
                           grouped(rows.count) + (rows.count == 1 ? " row" : " rows") + " may be incomplete") +
                 ", " + line_list(rows) +
                 ". The line above or below is not a whole row, so a line break may have split a field. If so, put "
                 "that field in quotes and import the file again, or use --strict to refuse such rows");
    }
    if (account.seen.repeated() > 0) {
        out.line(out.paint(Colour::yellow, (account.seen.full() ? "at least " : "") + grouped(account.seen.repeated()) +
                                               (account.seen.repeated() == 1 ? " key" : " keys") +
                                               " appeared more than once") +
                 ": the last record for each key was kept, replacing " + grouped(account.seen.repeats()) + " earlier " +
                 (account.seen.repeats() == 1 ? "record" : "records") +
                 ". If a key has several parts, repeat --key-column or --key-field");
    }
    if (const std::int64_t ignored = account.findings.expiries_ignored; ignored > 0) {
        out.line(grouped(ignored) + (ignored == 1 ? " record" : " records") +
                 " will never expire, because the TTL or expiry time is not a number or is out of range, as one in "
                 "milliseconds is");
    }
    if (account.as_text > 0) {
        out.line(grouped(account.as_text) + " CRDT values were stored as plain text, because table " +
                 escape(account.wanted.table) + " does not use the crdt resolver");
    }
}

}  // namespace

void Findings::add(const Found& found) {
    has_items = has_items || found.is_item;
    if (found.ignores_expiry) ++expiries_ignored;
    if (found.is_short) short_rows.add(found.line);
    if (found.may_be_cut) possibly_cut_rows.add(found.line);
}

Exit report(const Account& account, const Result<Done>& moved, const Progress& progress, Session& session) {
    if (session.json) {
        print_json(account, moved, progress, session);
    } else {
        print_text(account, progress, session.out);
    }
    if (interrupted() != 0) {
        session.out.complain("interrupted: run the same command again to resume");
        return interrupted_exit();
    }
    if (!moved) {
        session.out.complain(escape(moved.failure().sentence));
        return moved.failure().exit;
    }
    if (!account.tally.failed.empty()) {
        session.out.complain("some records failed: run the same command again to retry from the first failed record");
        return Exit::failed;
    }
    const std::int64_t refused = Tally::total(account.tally.refused);
    if (refused == 0) return Exit::ok;
    const bool none = account.tally.stored == 0;
    session.out.complain((none ? "nothing was stored: " : "") + grouped(refused) + " of " +
                         grouped(account.tally.records()) + " records were refused");
    return has_failed(account) ? Exit::failed : Exit::ok;
}

}  // namespace ashlar::cli::import
