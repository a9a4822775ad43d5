// An I/O thread, which reads and writes client sockets for the event loop and encrypts and decrypts their TLS records.
//
// The thread and the loop exchange batches under a lock that is held only for the swap. A side that is already awake is
// not signalled, so under load the exchange needs no system calls. The thread makes no decisions: permissions, limits
// and timeouts stay with the Connection on the loop. The three constants below bound the data in flight (decision 86).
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

/// How many bytes the thread may read from a socket before the connection has consumed them.
inline constexpr std::size_t io_receive_window = 64 * 1024;
/// How many bytes of replies the thread may hold for a socket that is not accepting them.
inline constexpr std::size_t io_send_window = 256 * 1024;
/// A thread stops reading when this many received bytes are waiting for the loop to fetch them.
inline constexpr std::size_t io_batch_bytes = 1024 * 1024;

/// The thread's state for one socket. Between the `open` and `gone` messages, the loop accesses only `written`.
struct ThreadSocket {
    IoSocket* owner = nullptr;  ///< The loop's handle for this socket, which the thread never dereferences.
    FileDescriptor descriptor;
    std::shared_ptr<TlsSession> tls;        ///< Null for a plaintext connection.
    std::atomic<std::uint64_t> written{0};  ///< The total bytes of replies written to the socket.
    std::size_t credit = io_receive_window;
    Bytes unsent;                  ///< Bytes waiting to be written, already encrypted if TLS is used.
    std::size_t unsent_plain = 0;  ///< The plaintext bytes added to `unsent` since it was last empty.
    bool is_readable = false;      ///< The socket may have unread bytes or an end-of-file.
    bool is_hung_up = false;
    bool is_listed = false;  ///< The socket is in the thread's list of sockets to read.
    bool is_ended = false;   ///< Nothing more will be read.
    bool is_broken = false;  ///< The socket has failed, so nothing more will be written either.
    bool reports_drained = false;
};

/// An ordered batch of messages about sockets, from the loop to the thread or back. The payloads of all messages are
/// concatenated in `bytes`.
struct IoBatch {
    enum class Kind : std::uint8_t {
        // Messages to the thread.
        open,
        send,
        credit,         ///< The thread may read `count` more bytes.
        await_drained,  ///< Reply with `drained` once everything has been sent.
        shut_down,      ///< Shut down the sending side.
        close,          ///< Close the socket and reply with `gone`. If `count` is 1, send close_notify first.
        // Messages to the loop.
        received,  ///< Bytes have arrived. Reading them has used `count` bytes of the receive window.
        ended,     ///< The client has closed its sending side.
        failed,
        tls_failed,  ///< The payload is the reason.
        drained,
        gone,  ///< The last message about this socket.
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
    /// Appends the messages of `from` and leaves it empty.
    void append_from(IoBatch& from);
    /// Empties the batch. Its buffer is kept for reuse, unless a burst has made it large.
    void clear();
    bool empty() const { return pieces.empty(); }

    std::vector<Piece> pieces;
    Bytes bytes;
};

class IoThread {
public:
    /// Starts the thread, which calls `wake` whenever it has messages for fetch(). Fails with Code::io.
    static Result<std::unique_ptr<IoThread>> start(std::function<void()> wake);
    /// Handles the remaining messages to the thread, as far as that is possible without blocking, and joins it.
    ~IoThread();
    IoThread(const IoThread&) = delete;
    IoThread& operator=(const IoThread&) = delete;

    // Call the following methods only on the event loop.
    /// Passes the messages in `orders` to the thread, and leaves that batch empty.
    void hand_over(IoBatch& orders);
    /// Appends the thread's messages since the last call to `news`.
    void fetch(IoBatch& news);

private:
    explicit IoThread(std::function<void()> wake);
    void ring();

    // The following methods run only on the I/O thread.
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

    std::mutex lock_;  ///< Protects the next five members.
    IoBatch to_thread_, to_loop_;
    bool is_waiting_ = false;  ///< The thread may be asleep, and must be woken through bell_.
    bool wants_room_ = false;  ///< The thread has stopped reading until the event loop calls fetch().
    bool is_ending_ = false;

    IoBatch orders_, news_;
    std::vector<ThreadSocket*> listed_;  ///< Readable sockets with room in their receive window, oldest first.
    Bytes scratch_, plain_, records_;

    std::thread thread_;
};

}  // namespace ashlar::host
