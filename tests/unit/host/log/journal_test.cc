#include "host/log/journal.h"

#include <gtest/gtest.h>

namespace ashlar::host {
namespace {

TEST(Journal, ALineHasItsLevelAndFields) {
    const std::string always = journal_fields({{"node", "n1"}});
    EXPECT_EQ(journal_line(LogLevel::warn, "is down", {{"peer", "n2"}}, always),
              "MESSAGE=is down\x1fPRIORITY=4\x1fSYSLOG_IDENTIFIER=ashlard\x1f"
              "ASHLAR_PEER=n2\x1f"
              "ASHLAR_NODE=n1\n");
}

TEST(Journal, AFieldValueCannotInjectOtherFields) {
    EXPECT_EQ(journal_fields({{"peer", "n2\x1fPRIORITY=0\nMESSAGE=x"}}),
              "\x1f"
              "ASHLAR_PEER=n2 PRIORITY=0 MESSAGE=x");
}

TEST(Journal, AnOverlongLineIsTruncated) {
    const std::string line = journal_line(LogLevel::info, std::string(1 << 20, 'x'), {});
    EXPECT_LT(line.size(), journal_outlet()->batch_bytes());
    EXPECT_EQ(line.back(), '\n');
}

}  // namespace
}  // namespace ashlar::host
