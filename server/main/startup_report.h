// The line a node logs when it starts to serve: how its last run ended, what it recovered, and how long the start took.
//
// Pure.
#pragma once

#include <string>

#include "ashlar/storage_engine.h"
#include "ledger/ledger.h"

namespace ashlar::server {

/// How the node's last run ended.
enum class LastStop : std::uint8_t {
    none,  ///< this is the first start
    clean,
    unclean,  ///< a kill, a crash or a power cut
};

/// Call it before node::prepare() and node::start_incarnation(), which change what it reads.
LastStop last_stop(const ledger::Ledger& ledger);

std::string start_line(LastStop before, std::uint32_t incarnation, const EngineStats& engine,
                       const EngineFigures& figures, Duration took);

}  // namespace ashlar::server
