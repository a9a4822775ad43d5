// Operations: their bytes as docs/crdt.md gives them to clients, and those that are refused.
#include "crdt_stage.h"

namespace ashlar::crdt {
namespace {

class Operations : public CrdtStage {};

TEST_F(Operations, TheBytesAreThoseOfThePageForClients) {
    // docs/crdt.md
    EXPECT_EQ(Steps().increment(5).bytes(), Bytes("\xcd\x63\x72\x64\x74\x01\x01\x00\x01\x0a", 10));
    EXPECT_EQ(Steps().add("milk", {"tags"}).bytes(),
              Bytes("\xcd\x63\x72\x64\x74\x01\x01\x01\x04\x74\x61\x67\x73\x02\x04\x6d\x69\x6c\x6b"));
}

TEST_F(Operations, OperationsThatAreNoneExpireOrGrowTooLargeAreRefused) {
    for (Bytes bad : {Steps().bytes(), Steps().increment(1).bytes() + "x", Steps().increment(1).bytes().substr(0, 8),
                      Steps().assign("v", {""}).bytes(), Steps().assign("v", {"\xff"}).bytes(),
                      Steps().assign("v", Names(9, "n")).bytes(), Steps().clear({}).bytes(),
                      Bytes("\xcd"
                            "crdt\x01\xff\xff\xff\xff\xff\x7f")}) {
        EXPECT_EQ(refusal("", change(1, bad)).code, Code::invalid_request);
    }
    Steps many;
    for (int i = 0; i < 100; ++i) many.increment(1);
    EXPECT_EQ(value(apply("", 1, many)), "100");
    const Bytes too_many = many.increment(1).bytes();
    EXPECT_EQ(refusal("", change(1, too_many)).code, Code::invalid_request);
    const Bytes one = Steps().increment(1).bytes();
    Change expiring = change(1, one);
    expiring.expires = WallTime{wall_ + 1000};
    EXPECT_EQ(refusal("", expiring).code, Code::invalid_request);
    Crdt small(1024);
    const Bytes large = Steps().add(Bytes(600, 'x')).bytes();
    auto refused = small.update("", change(1, large));
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().detail.find("entry_bytes_max"), std::string::npos);
}

TEST_F(Operations, AReplacementTakesThePlaceOfAllThatItsContextHasSeen) {
    const Bytes counter = join(apply("", 1, Steps().increment(40)), apply("", 2, Steps().increment(2)));
    const Bytes seen = context_of(counter), seven = Steps().replace().increment(7).bytes();
    const Bytes replaced = made(counter, change(1, seven, seen));
    EXPECT_EQ(value(join(replaced, counter)), "7");
    EXPECT_EQ(value(join(made("", change(3, seven, seen)), counter)), "7") << "also at a replica that has missed it";
    EXPECT_EQ(value(join(replaced, apply("", 4, Steps().increment(1)))), "8");

    Steps many;
    many.replace();
    for (int i = 0; i < 500; ++i) many.add(std::to_string(i));
    const Bytes set = many.bytes();
    EXPECT_EQ(std::ranges::count(value(made(counter, change(2, set, seen))), ','), 499);
    for (const Steps& bad : {Steps().replace(), Steps().add("x").replace(), Steps().replace().remove("x")})
        EXPECT_NE(refusal("", change(1, bad.bytes())).detail.find("is malformed"), std::string::npos);
}

TEST_F(Operations, AQuestionIsAnsweredWithEveryKindThatIsThereAndChangesNothing) {
    const Bytes question = Steps().tell().bytes();
    auto told = [&](View held) { return refusal(held, change(9, question)).detail; };
    EXPECT_EQ(told(""), "the key holds nothing");
    const Bytes counter = apply("", 1, Steps().increment(42));
    EXPECT_EQ(told(counter), "the key holds counter 0000000000000001:1:1");
    EXPECT_EQ(told(apply("", 2, Steps().assign("42"))), "the key holds register 0000000000000002:1:1");
    EXPECT_EQ(told(apply("", 3, Steps().add("42"))), "the key holds set 0000000000000003:1:1");
    EXPECT_EQ(told(apply("", 4, Steps().increment(1, {"n"}))), "the key holds map 0000000000000004:1:1");
    // A plain value beside it, and the counter counted on: of each value only the version that shows it.
    const Bytes both = made(join(counter, apply("", 5, Steps().increment(1))), change(6, "42"));
    EXPECT_EQ(told(both), "the key holds counter 0000000000000005:1:1, plain 0000000000000006:1:1");
    const Bytes seen = context_of(counter);
    Change removal = change(1, "", seen);
    removal.remove = true;
    EXPECT_EQ(told(made(counter, removal)), "the key holds nothing");
    for (const Steps& bad : {Steps().tell().increment(1), Steps().tell({"field"}), Steps().add("x").tell()})
        EXPECT_NE(refusal("", change(1, bad.bytes())).detail.find("is malformed"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::crdt
