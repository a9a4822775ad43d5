// Records that take more than one write: siblings, and values that merge.
//
// What is there is taken away first, then the values are put beside each other, a write of every record at a time. When
// a node goes away with some of it unanswered, the records concerned begin anew with what is there then.
//
// Where gaps are filled (Habits), only older values are taken away, by their context: the write without an answer is
// sent again under its request id.
#pragma once

#include <string>
#include <vector>

#include "connection/session.h"
#include "import/batch.h"

namespace ashlar::cli::import {

class Restorer {
public:
    Restorer(Session& session, const Habits& habits) : session_(session), habits_(habits) {}

    static bool is_for(const Record& record) { return record.values.size() > 1 || !record.values.front().kind.empty(); }
    /// Whether the table merges values, where that is known.
    void know(std::optional<bool> merges) { merges_ = merges; }
    /// Stores them, with nothing else in flight, and fills in `stored` and the tally.
    Result<Done> store(Batch& batch);
    /// Values that merge, stored as their text since the table keeps values as they are.
    std::int64_t kept_as_text() const { return kept_as_text_; }

private:
    /// One write of a record: a value to be put, or an operation.
    struct Write {
        std::string bytes;
        Life life;
        bool operation = false;
        std::optional<std::int64_t> written_us = {};
    };
    /// look: whether something is there; leave: something, for a key that was never there, so that its removal gives a
    /// context; clear: take it away; write: one write after the other
    enum class At { look, leave, clear, write, end };
    /// A record and how far it is.
    struct Course {
        std::size_t index = 0;
        std::vector<Write> writes;
        std::size_t written = 0;
        At at = At::look;
        bool apart = false;     ///< several kinds that merge: each must not have seen the others
        bool replaces = false;  ///< gaps are filled, but this key has older values
        std::string context;    ///< of what was there, then of its removal
        std::string request_id = new_request_id();
        std::string why;
    };
    struct Reply {
        thrift::StoreError refusal;  ///< error_code 0: done
        std::string context;
        bool found = false;
    };

    /// Whether the table merges values. If that is not known, a node is asked once.
    Result<bool> table_merges();
    /// False, with the reason, for a record that cannot be stored.
    Result<bool> plan(const Record& record, Course& course, Refusal& why);
    /// One call for each, all at once.
    Result<std::vector<Reply>> ask(const Batch& batch, const std::vector<Course*>& courses);
    void send(thrift::AshlarClient& client, const std::string& key, const Course& course) const;
    static Reply receive(thrift::AshlarClient& client, At at);
    /// After a connection was lost with the last write of it unanswered.
    void begin_again(Course& course) const;
    /// Whether it brought the record on.
    bool take(Batch& batch, Course& course, const Reply& reply);

    Session& session_;
    const Habits& habits_;
    std::optional<bool> merges_;
    std::int64_t kept_as_text_ = 0;
};

}  // namespace ashlar::cli::import
