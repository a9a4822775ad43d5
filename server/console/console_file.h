// The console's static files, which embed.py compiles into the program from pages/.
#pragma once

#include "ashlar/types.h"

namespace ashlar::server {

struct ConsoleFile {
    View path;  ///< The URL path, such as "/js/app.js". "/" is index.html.
    View type;
    View bytes;
};

/// Returns the file at `path`, or nullptr if there is none.
const ConsoleFile* console_file(View path);

}  // namespace ashlar::server
