// The admin methods with which a backup reads this node: checkpoint and read_checkpoint.
#include "kit/hash.h"
#include "server/admin_api/method_kinds.h"
#include "server/backup/calls.h"

namespace ashlar::server {
namespace {

Result<port::AdminCall> checkpoint_call(const thrift::CheckpointRequest& asked) {
    if (asked.__isset.checkpoint && asked.checkpoint < 1)
        return out_of_range("checkpoint", asked.checkpoint, "omit it to create a checkpoint");
    return port::AdminCall(AskCheckpoint{static_cast<std::uint64_t>(asked.checkpoint), asked.files_after, asked.remove,
                                         asked.remove && asked.complete, asked.count});
}

void fill_checkpoint(const Checkpoint& checkpoint, thrift::CheckpointResponse& response) {
    response.checkpoint = static_cast<std::int64_t>(checkpoint.number);
    response.ready = checkpoint.ready;
    response.form = checkpoint.form;
    for (const CheckpointFile& from : checkpoint.files) {
        thrift::CheckpointFile& file = response.files.emplace_back();
        file.name = from.name;
        file.bytes = static_cast<std::int64_t>(from.bytes);
        file.mark = kit::hex16(from.mark);
    }
    response.more = checkpoint.more;
    response.__set_engine(std::string(checkpoint.engine));
    if (checkpoint.count == nullptr) return;
    response.__isset.count = true;
    response.count.done = checkpoint.count->done;
    for (const auto& [id, entries] : checkpoint.count->entries) {
        thrift::CheckpointTable& table = response.count.tables.emplace_back();
        table.id = static_cast<std::int32_t>(id.value);
        table.entries = static_cast<std::int64_t>(entries);
    }
    response.count.damaged_blocks = static_cast<std::int64_t>(checkpoint.count->damaged_blocks);
    response.count.damage = checkpoint.count->damage;
}

Result<port::AdminCall> piece_call(const thrift::ReadCheckpointRequest& asked) {
    if (asked.checkpoint < 1)
        return out_of_range("checkpoint", asked.checkpoint, "it must be the number of an existing checkpoint");
    if (asked.offset < 0) return out_of_range("offset", asked.offset, "it must be 0 or more");
    if (asked.bytes < 1) return out_of_range("bytes", asked.bytes, "it must be 1 or more");
    return port::AdminCall(ReadCheckpoint{static_cast<std::uint64_t>(asked.checkpoint), asked.file,
                                          static_cast<std::uint64_t>(asked.offset),
                                          static_cast<std::uint32_t>(asked.bytes)});
}

void fill_piece(const CheckpointPiece& piece, thrift::ReadCheckpointResponse& response) {
    response.content = piece.bytes;
    response.checksum = kit::hex16(kit::hash64(piece.bytes));
}

constexpr AskedOfNode checkpoint_method{"checkpoint", &Api::checkpoint, &checkpoint_call, &fill_checkpoint};
constexpr AskedOfNode piece_method{"read_checkpoint", &Api::read_checkpoint, &piece_call, &fill_piece};
constexpr const AdminMethod* checkpoint_list[] = {&checkpoint_method, &piece_method};

}  // namespace

const AdminMethods checkpoint_methods = checkpoint_list;

}  // namespace ashlar::server
