// The final report of an import, as text or JSON.
#pragma once

#include <string>

#include "common/result.h"
#include "connection/session.h"
#include "import/options.h"
#include "import/record.h"
#include "import/seen_keys.h"
#include "import/tally.h"
#include "output/progress.h"

namespace ashlar::cli::import {

/// What the reader has noticed about the records, including those that an earlier run has stored.
struct Findings {
    bool has_items = false;             ///< The input is a DynamoDB export, of which nothing may be left behind.
    std::int64_t expiries_ignored = 0;  ///< Records that never expire, although the input gives them a TTL or a time.
    Reason short_rows;                  ///< CSV rows whose missing last fields were taken to be empty.
    Reason possibly_cut_rows;           ///< CSV rows whose last field may continue on the next line.

    void add(const Found& found);
};

struct Account {
    const Import& wanted;
    std::string format;
    std::string remark;        ///< A remark from the file's reader.
    Tally tally;               ///< Includes the earlier runs that this one resumed.
    std::int64_t before = 0;   ///< The records that earlier runs processed.
    std::int64_t as_text = 0;  ///< CRDT values that were stored as plain text, because the table is not a CRDT table.
    bool complete = false;
    const SeenKeys& seen;
    const Findings& findings;
};

/// Prints the report, including the failure that ended the run, if any. Returns the exit code.
Exit report(const Account& account, const Result<Done>& moved, const Progress& progress, Session& session);

}  // namespace ashlar::cli::import
