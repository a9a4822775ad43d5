#include "backup/node_checkpoint.h"

#include <thread>

#include "common/signals.h"
#include "connection/session.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::cli::backup {
namespace {

using Client = thrift::AshlarAdminClient;

constexpr std::int32_t checkpoint_piece_bytes = 1024 * 1024;
constexpr std::chrono::seconds keep_every{3};  // A node removes a checkpoint that is not kept alive.
constexpr std::chrono::milliseconds longest_wait{500};

}  // namespace

NodeCheckpoint::NodeCheckpoint(NodeCheckpoint&& other) noexcept
    : node_(other.node_),
      number_(std::exchange(other.number_, 0)),
      form_(std::move(other.form_)),
      engine_(std::move(other.engine_)),
      count_(std::move(other.count_)),
      files_(std::move(other.files_)),
      asked_(other.asked_) {}

template <class Answer, class Request>
Result<Answer> NodeCheckpoint::ask(Link& link, void (Client::*method)(Answer&, const Request&),
                                   const Request& request) const {
    auto answer = link.ask(Repeat::never, method, request, retrying());
    if (answer) return answer;
    Failure why = answer.failure();
    why.sentence = "node " + node_->status.name + ": " + why.sentence;
    return why;
}

Result<thrift::CheckpointResponse> NodeCheckpoint::send_checkpoint_request(const thrift::CheckpointRequest& request) {
    asked_ = std::chrono::steady_clock::now();
    return ask(*node_->link, &Client::checkpoint, request);
}

Result<Done> NodeCheckpoint::begin(bool count) {
    thrift::CheckpointRequest request;
    if (count) request.__set_count(true);
    auto answer = send_checkpoint_request(request);
    if (!answer) return answer.failure();
    number_ = answer->checkpoint;
    return Done{};
}

Result<Done> NodeCheckpoint::wait_until_ready() {
    thrift::CheckpointRequest request;
    request.__set_checkpoint(number_);
    auto pause = std::chrono::milliseconds(10);
    while (true) {
        auto answer = send_checkpoint_request(request);
        if (!answer) return answer.failure();
        form_ = answer->form;
        engine_ = answer->engine;
        if (answer->__isset.count) count_ = answer->count;
        for (const thrift::CheckpointFile& file : answer->files) files_.push_back(file);
        if (answer->ready && !answer->more) return Done{};
        if (interrupted() != 0) return failed("interrupted");
        if (answer->ready) {
            if (answer->files.empty())
                return failed("node " + node().name + " reported more checkpoint files but did not list any");
            request.__set_files_after(answer->files.back().name);
            continue;
        }
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, longest_wait);
    }
}

Result<Done> NodeCheckpoint::keep_alive() {
    if (std::chrono::steady_clock::now() - asked_ < keep_every) return Done{};
    thrift::CheckpointRequest request;
    request.__set_checkpoint(number_);
    request.__set_files_after("~");
    auto answer = send_checkpoint_request(request);
    if (!answer) return answer.failure();
    return Done{};
}

Result<bool> NodeCheckpoint::is_counting() {
    if (!count_ || count_->done) return false;
    thrift::CheckpointRequest request;
    request.__set_checkpoint(number_);
    request.__set_files_after("~");
    auto answer = send_checkpoint_request(request);
    if (!answer) return answer.failure();
    if (!answer->__isset.count) return failed("node " + node().name + " stopped reporting its entry count");
    count_ = std::move(answer->count);
    return !count_->done;
}

Result<Done> NodeCheckpoint::copy(Link& link, const thrift::CheckpointFile& file,
                                  const std::function<Result<Done>(std::string_view)>& on_chunk) const {
    thrift::ReadCheckpointRequest request;
    request.__set_checkpoint(number_);
    request.__set_file(file.name);
    request.__set_bytes(checkpoint_piece_bytes);
    for (std::int64_t at = 0; at < file.bytes;) {
        if (out_of_time()) return failed("interrupted");
        request.__set_offset(at);
        auto piece = ask(link, &Client::read_checkpoint, request);
        if (!piece) return piece.failure();
        if (piece->content.empty() || piece->checksum != kit::hex16(kit::hash64(piece->content)))
            return failed("node " + node().name + ": " + file.name + " was truncated or corrupted in transit at byte " +
                          std::to_string(at) + ": check the network and start the backup again");
        at += static_cast<std::int64_t>(piece->content.size());
        if (auto handled = on_chunk(piece->content); !handled) return handled;
    }
    return Done{};
}

void NodeCheckpoint::remove(bool complete) {
    if (number_ == 0) return;
    thrift::CheckpointRequest request;
    request.__set_checkpoint(std::exchange(number_, 0));
    request.__set_remove(true);
    if (complete) request.__set_complete(true);
    // If this request is lost, the node removes the checkpoint later by itself.
    static_cast<void>(node_->link->ask(Repeat::never, &Client::checkpoint, request));
}

}  // namespace ashlar::cli::backup
