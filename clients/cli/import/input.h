// The file an import reads: opened, its format known, its identity for the state file.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "import/dynamodb.h"
#include "import/lines.h"
#include "import/options.h"

namespace ashlar::cli::import {

/// json, csv or control by the file's name; empty when it says nothing.
std::string guess_format(std::string_view file);
/// The same by the first bytes of the text: what begins like JSON or a control file is nothing else.
std::string format_of(std::string_view head);

class Input {
public:
    /// "-" is standard input. A directory must be a DynamoDB export, whose files are read as one decompressed text.
    static Result<std::unique_ptr<Input>> open(const std::string& file);
    ~Input();
    Input(const Input&) = delete;
    Input& operator=(const Input&) = delete;

    /// Ends with ECANCELED when a signal comes that ends the import.
    ByteSource source() const;
    /// More comes within this time, or the end.
    bool is_ready(std::chrono::milliseconds within) const;
    bool regular() const { return regular_; }
    bool is_export() const { return !parts_.empty(); }
    /// Reads the files of an export, and fails if one is damaged or has another number of items than the manifest says.
    Result<Done> check_parts() const;
    std::uint64_t size() const { return size_; }
    /// Path, size, time of change and a hash of the first bytes.
    Result<std::string> identity() const;

private:
    Input(int descriptor, std::string file) : descriptor_(descriptor), file_(std::move(file)) {}

    ByteSource source_of_parts() const;

    int descriptor_;
    std::vector<DataFile> parts_;  ///< The data files of an export.
    std::string file_;
    bool regular_ = false;
    std::uint64_t size_ = 0;
    std::int64_t changed_ns_ = 0;
};

}  // namespace ashlar::cli::import
