// What happens in a playground that serves, told as it happens: nodes that end, its load, and how it grows and shrinks.
#pragma once

#include "connection/session.h"
#include "playground/daemons.h"
#include "playground/layout.h"

namespace ashlar::cli::play {

/// Signs that a line of text may have: as many as the terminal shows, but not so many that it is hard to read.
std::size_t text_width(const Output& out);

/// What will happen by itself, and by which rules, in a few sentences.
std::string scene_of(const Playground& wanted);

/// Until somebody asks to end, or the load is over; then it stops the nodes. Fails when a request failed, a write was
/// lost or a node does not end cleanly.
Exit watch(const Playground& wanted, const Layout& layout, Daemons& daemons, Session& session);

}  // namespace ashlar::cli::play
