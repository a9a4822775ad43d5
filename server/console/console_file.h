// The files of the console's page, which are part of the program: pages/, made into a source by embed.py.
#pragma once

#include "ashlar/types.h"

namespace ashlar::host {

struct ConsoleFile {
    View path;  ///< as it is asked for: "/js/app.js"; "/" is index.html
    View type;
    View bytes;
};

/// nullptr: there is none.
const ConsoleFile* console_file(View path);

}  // namespace ashlar::host
