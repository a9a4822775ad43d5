// Opens an import file, decompresses and decodes it, and creates the reader for its format.
#pragma once

#include <memory>
#include <string>

#include "import/input.h"
#include "import/lines.h"
#include "import/options.h"
#include "import/record.h"

namespace ashlar::cli::import {

class SourceText {
public:
    /// Opens the file and determines its format.
    static Result<std::unique_ptr<SourceText>> open(const Import& wanted);

    const std::string& format() const { return format_; }
    const Input& input() const { return *input_; }
    /// The size of the decoded text, or 0 if that is unknown.
    std::uint64_t size() const { return size_; }
    /// Call this once, before reader() and lines(). `separator` joins the parts of a compound key.
    Result<Done> open_reader(std::size_t entry_bytes_max, const std::string& separator);
    Reader& reader() { return *reader_; }
    Lines& lines() { return *lines_; }

private:
    explicit SourceText(const Import& wanted) : wanted_(wanted) {}

    std::string with_plain_line_ends(std::string sample) const;
    std::string look_into_pipe(bool& is_over);
    Result<Done> check_encoding();

    const Import& wanted_;
    std::unique_ptr<Input> input_;
    ByteSource text_;
    bool has_bare_returns_ = false;
    std::uint64_t size_ = 0;
    std::string format_;
    std::unique_ptr<Lines> lines_;
    std::unique_ptr<Reader> reader_;
};

}  // namespace ashlar::cli::import
