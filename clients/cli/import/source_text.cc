#include "import/source_text.h"

#include <algorithm>
#include <chrono>

#include "common/signals.h"
#include "import/control.h"
#include "import/csv.h"
#include "import/decode.h"
#include "import/json_records.h"
#include "import/unpack.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t ion_mark_bytes = 8, format_bytes = 4096, text_bytes = 64 * 1024;
/// By default a record may have 48 MiB plus 24 times the entry size limit. That is enough for the 8 MiB that a key can
/// have with all its siblings, even if JSON needs six characters for each byte.
constexpr std::size_t record_bytes_least = 48 * 1024 * 1024;
constexpr std::size_t bytes_spelled = 24;

/// Whether the input is readable, and has nothing but a little white space.
bool is_empty_input(Lines& lines) {
    constexpr std::size_t most = 1024;
    const std::string_view head = lines.ahead(most);
    return head.size() < most && json_trimmed(head).empty() && lines.trouble().empty();
}

CsvColumns::Doubtful doubtful_rows(const Import& wanted) {
    if (wanted.allow_short_rows) return CsvColumns::Doubtful::accepted;
    return wanted.strict ? CsvColumns::Doubtful::refused : CsvColumns::Doubtful::judged;
}

}  // namespace

Result<std::unique_ptr<SourceText>> SourceText::open(const Import& wanted) {
    std::unique_ptr<SourceText> out(new SourceText(wanted));
    auto input = Input::open(wanted.file);
    if (!input) return input.failure();
    out->input_ = std::move(*input);
    watch_interrupts();
    if (auto whole = out->input_->check_parts(); !whole) return whole.failure();
    Unpacked bytes = unpacked(out->input_->source());
    if (!bytes.flaw.empty()) return failed("cannot import " + wanted.file + ": " + bytes.flaw);
    if (is_ion(look_at(bytes.source, ion_mark_bytes))) return ion_export(wanted.file);
    Decoded text = decoded(std::move(bytes.source), wanted.encoding);
    if (!text.flaw.empty()) return misused(text.flaw);
    out->size_ = bytes.packed || text.converted ? 0 : out->input_->size();
    out->text_ = std::move(text.source);
    out->has_bare_returns_ = text.has_bare_returns;
    out->format_ = wanted.format.empty() ? guess_format(wanted.file) : wanted.format;
    if (out->input_->is_export()) out->format_ = "json";
    if (out->format_.empty()) out->format_ = format_of(out->with_plain_line_ends(look_at(out->text_, format_bytes)));
    if (out->format_.empty()) {
        return misused("cannot detect the format of " + wanted.file +
                       " from its name or contents: specify --format json, csv or control");
    }
    if (auto known = out->check_encoding(); !known) return known.failure();
    return out;
}

std::string SourceText::with_plain_line_ends(std::string sample) const {
    if (has_bare_returns_) std::ranges::replace(sample, '\r', '\n');
    return sample;
}

/// Samples a pipe, which cannot be read twice. Stops at the first pause, so that slow input is imported as it arrives.
std::string SourceText::look_into_pipe(bool& is_over) {
    using Clock = std::chrono::steady_clock;
    constexpr std::size_t most = 16 * 1024 * 1024;
    constexpr std::chrono::milliseconds pause{500};
    constexpr std::chrono::seconds patience{5};
    const std::size_t least = format_ == "json" ? 0 : text_bytes;
    const auto begun = Clock::now();
    bool goes_on = true;
    std::string out = look_at(text_, most, [&](std::size_t had) {
        return goes_on = had < least || (Clock::now() - begun < patience && input_->is_ready(pause));
    });
    is_over = goes_on && out.size() < most;
    return out;
}

/// Fails before anything is stored if the text is not UTF-8. Debian control files are exempt, because they are stored
/// as raw bytes.
Result<Done> SourceText::check_encoding() {
    if (!wanted_.encoding.empty() || format_ == "control") return Done{};
    bool whole = false;
    std::string head = with_plain_line_ends(input_->regular() ? look_at(text_, text_bytes) : look_into_pipe(whole));
    if (input_->regular()) whole = head.size() < text_bytes;
    if (whole) head += '\n';
    std::uint64_t line = code_page_line(head);
    // The first non-ASCII character may be anywhere, so a regular file is scanned in an extra pass.
    if (!whole && input_->regular()) {
        auto again = Input::open(wanted_.file);
        if (!again) return again.failure();
        Decoded text = decoded(unpacked((*again)->source()).source, wanted_.encoding);
        line = code_page_line(has_bare_returns_ ? with_line_feeds(text.source) : text.source);
    }
    const auto lines = std::string_view(head).substr(0, head.rfind('\n') + 1);
    const bool is_ascii = std::ranges::all_of(lines, [](char c) { return (c & 0x80) == 0; });
    if (!whole && !input_->regular() && is_ascii) text_ = until_code_page(std::move(text_));
    if (line == 0) return Done{};
    return failed("cannot import " + wanted_.file + ": line " + std::to_string(line) +
                  " is not UTF-8. Specify the file's encoding, for example --encoding windows-1252, or use --encoding "
                  "binary to accept any bytes");
}

Result<Done> SourceText::open_reader(std::size_t entry_bytes_max, const std::string& separator) {
    const std::size_t bound =
        wanted_.record_bytes_max > 0 ? wanted_.record_bytes_max : record_bytes_least + bytes_spelled * entry_bytes_max;
    if (!wanted_.ttl_field.empty() && format_ != "json")
        return misused("--ttl-field applies only to JSON, but " + wanted_.file + " is being read as " + format_ +
                       ": use --ttl to set one TTL for all records");
    if (!wanted_.value_column.empty() && wanted_.value_column != "value" && format_ != "csv")
        return misused("--value-column applies only to CSV, but " + wanted_.file + " is being read as " + format_);
    if (!wanted_.expires_field.empty() && format_ == "control")
        return misused("--expires-field applies only to JSON and CSV, but " + wanted_.file + " is being read as " +
                       format_);
    const MoreFields more{wanted_.more_key_fields, separator, wanted_.expires_field};
    const auto has_escapes = wanted_.escape.empty() ? std::nullopt : std::optional(wanted_.escape == "backslash");
    lines_ = std::make_unique<Lines>(std::move(text_), bound, has_bare_returns_);
    // A pipe is exempt, because the export of an empty table writes nothing to it.
    if (format_ == "json" && wanted_.strict && input_->regular() && !input_->is_export() && is_empty_input(*lines_))
        return failed(wanted_.file + ": the JSON file is empty");
    if (format_ == "json") reader_ = std::make_unique<JsonRecords>(*lines_, wanted_.key_field, wanted_.ttl_field, more);
    if (format_ == "control") reader_ = std::make_unique<ControlParagraphs>(*lines_);
    if (format_ != "csv") return Done{};
    auto rows = std::make_unique<CsvRows>(
        *lines_, CsvColumns{wanted_.key_field, wanted_.value_column, wanted_.delimiter, wanted_.header_line,
                            wanted_.encoding == any_bytes, has_escapes, more, doubtful_rows(wanted_)});
    const auto flaw = rows->open();
    if (flaw) return failed(wanted_.file + ": " + (lines_->trouble().empty() ? *flaw : lines_->trouble()));
    reader_ = std::move(rows);
    return Done{};
}

}  // namespace ashlar::cli::import
