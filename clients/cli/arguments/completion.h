// Shell completion. The scripts in packaging/completion call `ashlar --complete WORD...`.
#pragma once

#include "output/output.h"

namespace ashlar::cli {

/// `words` are the arguments after the program's name, ending with the one at the cursor. Prints each candidate as
/// "WORD<tab>description", or ":files" if a file name is expected. Table and plugin names are fetched from a node, with
/// a timeout of one second.
int complete(int count, char** words, Output& out);

}  // namespace ashlar::cli
