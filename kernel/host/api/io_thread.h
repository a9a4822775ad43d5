// One thread that reads and writes sockets of clients for the loop, and makes and opens their TLS records.
//
// The two sides exchange batches, under a lock that is held only to swap them. Who is awake is not woken, so under load
// neither makes a system call for the other. The thread decides nothing: who may do what, all limits and all time-outs
// stay with the Connection on the loop. What is under way is bounded by the three numbers below (decision 86).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/files/descriptor.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

class IoSocket;

/// Of one socket: bytes that are read before its connection has taken them.
inline constexpr std::size_t io_receive_window = 64 * 1024;
/// Of one socket: replies that the thread holds because the system has not taken them yet.
inline constexpr std::size_t io_send_window = 256 * 1024;
/// Of one thread: with so much received that the loop has not fetched, it reads nothing more.
inline constexpr std::size_t io_batch_bytes = 1024 * 1024;

/// What the thread has of a socket. From `open` until `gone` the loop touches only `written`.
struct ThreadSocket {
    IoSocket* owner = nullptr;  ///< never looked into by the thread
    FileDescriptor descriptor;
    std::shared_ptr<TlsSession> tls;        ///< nullptr: plain
    std::atomic<std::uint64_t> written{0};  ///< bytes of replies that the system has taken, in all
    std::size_t credit = io_receive_window;
    Bytes unsent;                  ///< as they go on the wire
    std::size_t unsent_plain = 0;  ///< the replies in them, with what has left since it was last empty
    bool is_readable = false;      ///< it may have unread bytes, or its end
    bool is_hung_up = false;
    bool is_listed = false;  ///< among those to be read
    bool is_ended = false;   ///< nothing more is read
    bool is_broken = false;  ///< nor written
    bool tells_drained = false;
};

/// What one side tells the other about its sockets, in order, with the bytes one behind the other.
struct IoBatch {
    enum class Kind : std::uint8_t {
        // To the thread.
        open,
        send,
        credit,         ///< `count` more bytes may be read
        await_drained,  ///< answer with `drained` once nothing is unsent
        shut_down,      ///< nothing more is sent
        close,          ///< `count` 1: with TLS's notice of the end. Answered with `gone`
        // To the loop.
        received,  ///< `count`: the credit that they took
        ended,     ///< the client sends no more
        failed,
        tls_failed,  ///< the bytes say why
        drained,
        gone,  ///< the last word about this socket
    };
    struct Piece {
        ThreadSocket* socket;
        Kind kind;
        std::size_t bytes;
        std::size_t count;
    };
    void add(ThreadSocket& socket, Kind kind, View more = {}, std::size_t count = 0) {
        pieces.push_back({&socket, kind, more.size(), count});
        bytes.append(more);
    }
    /// Leaves `from` empty.
    void take(IoBatch& from);
    /// Keeps its memory, unless a burst has made that large.
    void clear();
    bool empty() const { return pieces.empty(); }

    std::vector<Piece> pieces;
    Bytes bytes;
};

class IoThread {
public:
    /// The thread calls `wake` when there is something to fetch(). Fails with io.
    static Result<std::unique_ptr<IoThread>> start(std::function<void()> wake);
    /// Carries out what was handed over, as far as the sockets take it at once.
    ~IoThread();
    IoThread(const IoThread&) = delete;
    IoThread& operator=(const IoThread&) = delete;

    // Loop only.
    /// Leaves `orders` empty.
    void hand_over(IoBatch& orders);
    /// Appends what has happened since the last time.
    void fetch(IoBatch& news);

private:
    explicit IoThread(std::function<void()> wake);
    void ring();

    // The thread only.
    void run();
    void note_events(bool may_wait);
    void carry_out(const IoBatch::Piece& order, View bytes);
    void open(ThreadSocket& socket);
    void close(ThreadSocket& socket, bool with_notice);
    void list(ThreadSocket& socket);
    void read_listed(std::size_t room);
    void read(ThreadSocket& socket);
    void deliver(ThreadSocket& socket, View received);
    void send(ThreadSocket& socket, View plain);
    std::size_t write(ThreadSocket& socket, View bytes);
    void write_unsent(ThreadSocket& socket);
    void give_up(ThreadSocket& socket, IoBatch::Kind how, View why = {});

    const std::function<void()> wake_;
    FileDescriptor epoll_, bell_;

    std::mutex lock_;  ///< of the next five
    IoBatch to_thread_, to_loop_;
    bool is_waiting_ = false;  ///< only the bell wakes the thread
    bool wants_room_ = false;  ///< it waits for the loop to fetch
    bool is_ending_ = false;

    IoBatch orders_, news_;
    std::vector<ThreadSocket*> listed_;  ///< readable, and with credit; oldest first
    Bytes scratch_, plain_, records_;

    std::thread thread_;
};

}  // namespace ashlar::host
