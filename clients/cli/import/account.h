// What became of an import, for the person who waited and for scripts.
#pragma once

#include <string>

#include "common/result.h"
#include "connection/session.h"
#include "import/options.h"
#include "import/seen_keys.h"
#include "import/tally.h"
#include "output/progress.h"

namespace ashlar::cli::import {

struct Account {
    const Import& wanted;
    std::string format;
    std::string remark;        ///< of the reader
    Tally tally;               ///< of this run and those it goes on from
    std::int64_t before = 0;   ///< records of earlier runs
    std::int64_t as_text = 0;  ///< values that merge, in a table that keeps values as they are
    bool complete = false;
    const SeenKeys& seen;
};

/// Says it, with the failure that ended the run if there was one, and gives the exit code.
Exit report(const Account& account, const Result<Done>& moved, const Progress& progress, Session& session);

}  // namespace ashlar::cli::import
