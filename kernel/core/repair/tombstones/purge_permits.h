// The newest purge permit of each partition: tombstones written before it may be purged.
//
// A permit is valid for ever (purge_proofs.h), so only the newest counts. One that claims more than the grace period
// allows by this node's clock is reduced. Each new permit is passed to the engine, which need not store it: this
// copy is lost at a restart too, so the next proof is passed on again. Loop only.
#pragma once

#include <map>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "kit/text.h"
#include "port/turn.h"
#include "tables/catalogue.h"

namespace ashlar::repair {

class PurgePermits {
public:
    PurgePermits(StorageEngine& engine, const tables::Catalogue& catalogue, Log& log, Duration grace)
        : engine_(engine), catalogue_(catalogue), log_(log), grace_(grace) {}

    Duration grace() const { return grace_; }
    /// The permit that covers all these tokens; 0: none is known.
    WallTime known(TableId table, const TokenRange& tokens) const {
        auto at = permits_.upper_bound({table, tokens.first});
        if (at == permits_.begin()) return WallTime{0};
        --at;
        const bool whole = at->first.first == table && tokens.last <= at->second.last;
        return whole ? at->second.before : WallTime{0};
    }
    void adopt(const port::Turn& turn, TableId table, const TokenRange& tokens, WallTime before) {
        before = catalogue_.purge_limit(table, std::min(before, WallTime{turn.now.wall.us - grace_.us}));
        if (before <= known(table, tokens)) return;
        Retirement retirement;
        retirement.table = table;
        retirement.tokens = tokens;
        retirement.forget_before = before;
        if (auto retired = engine_.retire(retirement); !retired)
            return log_.write(LogLevel::warn, "tombstones cannot be purged yet: " + retired.error().detail);
        // After a change of partition borders old permits cover parts only. They are dropped, since new proofs replace
        // them.
        permits_.erase(permits_.lower_bound({table, tokens.first}), permits_.upper_bound({table, tokens.last}));
        permits_[{table, tokens.first}] = Permit{tokens.last, before};
    }
    /// Forgets the permits that reach beyond this time, so that comparisons see new tombstones again.
    void forget_beyond(WallTime time) {
        std::erase_if(permits_, [time](const auto& one) { return one.second.before > time; });
    }

private:
    struct Permit {
        Token last = 0;
        WallTime before{0};
    };
    StorageEngine& engine_;
    const tables::Catalogue& catalogue_;
    Log& log_;
    Duration grace_;
    std::map<std::pair<TableId, Token>, Permit> permits_;  ///< by table and first token
};

}  // namespace ashlar::repair
