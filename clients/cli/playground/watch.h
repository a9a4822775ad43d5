// The main loop of a running playground, which reports node exits, the load and the scaling as they happen.
#pragma once

#include "connection/session.h"
#include "playground/daemons.h"
#include "playground/layout.h"

namespace ashlar::cli::play {

/// Returns the line width for text: the terminal's, but limited so that the text stays readable.
std::size_t text_width(const Output& out);

/// Returns a few sentences that tell the user what the playground will do by itself.
std::string scene_of(const Playground& wanted);

/// Runs until the user interrupts or the load is over, and then stops the nodes. Fails if a request failed, a write was
/// lost or a node does not exit cleanly.
Exit watch(const Playground& wanted, const Layout& layout, Daemons& daemons, Session& session);

}  // namespace ashlar::cli::play
