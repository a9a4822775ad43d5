// What became of the records so far: stored, refused and failed, the latter two by reason with an example.
//
// The number of reasons is bounded, since some may come from a server; what is over goes to "other reasons".
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <boost/json.hpp>

namespace ashlar::cli::import {

struct Reason {
    std::int64_t count = 0;
    std::string example;
    std::string cause =
        {};  ///< A fixed word for scripts, such as the node's reason, or "several" if the records differ.
    std::vector<std::uint64_t> lines = {};  ///< Where the records begin in the input. At most 5,000 are listed.

    /// Counts one more record, which begins on this line.
    void add(std::uint64_t line);
};
using Reasons = std::map<std::string, Reason>;

struct Tally {
    std::int64_t stored = 0;
    Reasons refused, failed;

    /// `line` is 0 if the input has no lines.
    void refuse(const std::string& reason, const std::string& example, const std::string& cause = "invalid_record",
                std::uint64_t line = 0) {
        add(refused, reason, {1, example, cause, std::vector<std::uint64_t>(line == 0 ? 0 : 1, line)});
    }
    void fail(const std::string& reason, const std::string& example, const std::string& cause = "unavailable") {
        add(failed, reason, {1, example, cause});
    }
    void merge(const Tally& other);
    static std::int64_t total(const Reasons& reasons);
    std::int64_t records() const { return stored + total(refused) + total(failed); }

private:
    static void add(Reasons& into, const std::string& reason, const Reason& more);
};

boost::json::object json_reasons(const Reasons& reasons);
/// The opposite of json_reasons; nothing from anything else.
Reasons reasons_from(const boost::json::value& value);

}  // namespace ashlar::cli::import
