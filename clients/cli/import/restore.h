// Stores the records that need more than one write: siblings and CRDT values.
//
// The key's existing value is removed first, and then the values are written as siblings. Each round sends one request
// for every record. If a node fails with requests unanswered, the affected records start again from a read.
//
// When existing keys must be preserved (Habits::fills_gaps), only older values are removed, using their causal context,
// and an unanswered write is retried with the same request ID.
#pragma once

#include <string>
#include <vector>

#include "import/key_requests.h"

namespace ashlar::cli::import {

class Restorer {
public:
    Restorer(Session& session, const Habits& habits) : session_(session), habits_(habits) {}

    static bool is_for(const Record& record) { return record.values.size() > 1 || !record.values.front().kind.empty(); }
    /// Sets whether the table is a CRDT table, if that is known.
    void know(std::optional<bool> merges) { merges_ = merges; }
    /// Stores the batch and fills in its `stored` and `tally`. No other request may be in flight on the connection.
    Result<Done> store(Batch& batch);
    /// The number of CRDT values that were stored as plain text, because the table is not a CRDT table.
    std::int64_t kept_as_text() const { return kept_as_text_; }

private:
    /// The stages through which a record passes. `look` reads the key, `clear` removes it, and `write` sends the writes
    /// one by one.
    enum class At { look, clear, write, end };
    /// The identity of a record's next write.
    struct Attempt {
        std::string request_id = new_copy_id();
        bool is_repeated = false;  ///< An attempt with this ID may have been applied.
    };
    /// The progress of one record.
    struct Course {
        std::size_t index = 0;
        std::vector<KeyStep> writes;
        std::size_t written = 0;
        At at = At::look;
        bool apart = false;     ///< The record has several kinds of CRDT, which must be written as concurrent siblings.
        bool replaces = false;  ///< With Habits::fills_gaps, the key has older values that must be replaced.
        /// The causal context of the key's existing value or, once that is removed, of the removal.
        std::string context;
        Attempt attempt;
        int restarts = 0;  ///< How often a write has needed a new ID.
        std::string why;
    };

    /// Whether the table is a CRDT table. If that is not known, a node is asked once.
    Result<bool> table_merges();
    /// Prepares the record's writes. Returns false and sets `why` if the record cannot be stored.
    Result<bool> plan(const Record& record, Course& course, Refusal& why);
    KeyRequest next_request(const std::string& key, const Course& course) const;
    /// Resets a record whose last request may or may not have been applied.
    void begin_again(Course& course) const;
    /// Handles a reply. Returns whether the record made progress.
    bool handle_reply(Batch& batch, Course& course, const KeyReply& reply);

    Session& session_;
    const Habits& habits_;
    std::optional<bool> merges_;
    std::int64_t kept_as_text_ = 0;
};

}  // namespace ashlar::cli::import
