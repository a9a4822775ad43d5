// The command `export` writes a table as JSON Lines, from which `import` can recreate it (docs/import_export.md).
#include <algorithm>
#include <memory>

#include "arguments/verb.h"
#include "common/signals.h"
#include "connection/requests.h"
#include "output/byte_text.h"
#include "output/entry_line.h"
#include "output/json_output.h"
#include "output/output_file.h"
#include "settings/table_facts.h"

namespace ashlar::cli {
namespace {

struct Export {
    std::string table, prefix, file;  ///< An empty file name or "-" means standard output.
    thrift::RequestOptions options;
};

/// One run of the command.
class Exporting {
public:
    Exporting(const Export& wanted, Session& session) : wanted_(wanted), session_(session) {}

    Exit go();

private:
    bool to_file() const { return !wanted_.file.empty() && wanted_.file != "-"; }
    void look_at_table();
    Result<Done> walk();
    Result<Done> write_page(const thrift::ScanResponse& page);
    Result<Done> write(const std::string& line);
    void report();

    const Export& wanted_;
    Session& session_;
    std::unique_ptr<OutputFile> file_;
    std::optional<boost::json::object> settings_;  ///< The table's settings, which go into the first line.
    std::int64_t entries_ = 0, siblings_ = 0, bytes_ = 0;
};

Exit Exporting::go() {
    if (to_file()) {
        auto file = OutputFile::open(wanted_.file);
        if (!file) return session_.fail(file.failure());
        file_ = std::move(*file);
    }
    look_at_table();
    auto done = walk();
    session_.out.progress("");
    session_.out.flush();
    if (interrupted() != 0) return interrupted_exit();
    if (done && file_) done = file_->finish();
    if (!session_.out.trouble().empty()) return Exit::failed;  // The write error is reported when the program exits.
    if (session_.out.gone()) done = failed("the export is incomplete: the program reading it closed the pipe");
    if (!done) return session_.fail(done.failure());
    report();
    return Exit::ok;
}

void Exporting::look_at_table() {
    const TableFacts facts = table_facts(session_, wanted_.table, ring_nodes(session_));
    const auto hello = session_.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (facts.table) {
        settings_ = json_settings(*facts.table);
        // If the cluster restricts all tables, record this table as restricted, so that an import restricts it too.
        if (hello && hello->tables_named_only) (*settings_)["named_only"] = true;
    } else if (!facts.told) {
        session_.out.remark(
            "(the export will not include the table's settings, which import uses to create the table: " +
            facts.why_not + ")");
    }
}

Result<Done> Exporting::walk() {
    client::Pages pages(wanted_.table, {.prefix = wanted_.prefix}, {});
    pages.request.__set_options(wanted_.options);
    pages.request.__set_purpose("export");
    Result<Done> taken = Done{};
    auto walked = each_page(session_, pages, [&](const thrift::ScanResponse& page) {
        taken = write_page(page);
        return taken && interrupted() == 0 && !session_.out.gone() && session_.out.trouble().empty();
    });
    if (!walked) return walked;
    // An empty table's settings are written only to a file, because a program reading a pipe expects only entries.
    if (taken && entries_ == 0 && settings_ && file_) {
        return write(boost::json::serialize(boost::json::object{{"table", *settings_}}) + "\n");
    }
    return taken;
}

Result<Done> Exporting::write_page(const thrift::ScanResponse& page) {
    for (const thrift::ScanEntry& entry : page.entries) {
        if (entry.values.empty()) continue;
        ++entries_;
        siblings_ += entry.values.size() > 1 ? 1 : 0;
        if (auto done = write(entry_line(entry, settings_ ? &*settings_ : nullptr)); !done) return done;
        settings_.reset();
    }
    session_.out.progress(grouped(entries_) + " entries, " + byte_size(static_cast<double>(bytes_)));
    return Done{};
}

Result<Done> Exporting::write(const std::string& line) {
    bytes_ += static_cast<std::int64_t>(line.size());
    if (file_) return file_->write(line);
    session_.out.raw(line);
    return Done{};
}

void Exporting::report() {
    if (file_ && session_.json) {
        auto document = json_document();
        document["table"] = wanted_.table;
        document["file"] = wanted_.file;
        document["entries"] = entries_;
        document["with_siblings"] = siblings_;
        document["bytes"] = bytes_;
        session_.document(document);
        return;
    }
    session_.out.remark("exported " + grouped(entries_) + " entries from table " + escape(wanted_.table) +
                        (siblings_ > 0 ? ", " + grouped(siblings_) + " of them with siblings" : "") +
                        (file_ ? " to " + wanted_.file : ""));
}

Exit run(const Export& wanted, Session& session) {
    return Exporting(wanted, session).go();
}

}  // namespace

void add_export(Verb& ashlar) {
    Verb& verb = ashlar.verb("export", "Export a table as JSON Lines that import can read");
    auto& asked = verb.does<Export>(run);
    verb.table(asked.table);
    verb.bytes("--prefix", asked.prefix, "Export only keys that start with this prefix", "prefix");
    verb.option("-o,--output", &asked.file, "File to write (default: standard output)").offers(Offers::files);
    verb.request_options(asked.options, Verb::Requests::read);
}

}  // namespace ashlar::cli
