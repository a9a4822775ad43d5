// Framed binary Thrift on a socket. It numbers the calls and checks the number of each response, which Thrift's
// generated clients do not. Calls may be pipelined.
#pragma once

#include <arpa/inet.h>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "client/fault.h"
#include "client/socket.h"

namespace ashlar::client {

class Wire : public apache::thrift::protocol::TBinaryProtocolT<apache::thrift::transport::TMemoryBuffer> {
public:
    using MessageType = apache::thrift::protocol::TMessageType;
    static constexpr int frame_bytes_max = 256 * 1024 * 1024;

    Wire(const Endpoint& to, const std::shared_ptr<const TlsKeys>& keys, Socket::Timeout timeout)
        : TBinaryProtocolT(std::make_shared<apache::thrift::transport::TMemoryBuffer>(
              std::make_shared<apache::thrift::TConfiguration>(frame_bytes_max, frame_bytes_max))),
          socket(to, keys, timeout) {}

    std::uint32_t writeMessageBegin_virt(const std::string& name, MessageType type, std::int32_t) override {
        trans_->resetBuffer();
        writeI32(0);  // the place for the frame's size
        return writeMessageBegin(name, type, static_cast<std::int32_t>(++sent));
    }

    std::uint32_t writeMessageEnd_virt() override {
        std::string frame = trans_->getBufferAsString();
        const std::uint32_t size = htonl(static_cast<std::uint32_t>(frame.size() - sizeof size));
        socket.write(frame.replace(0, sizeof size, reinterpret_cast<const char*>(&size), sizeof size));
        return 0;
    }

    std::uint32_t readMessageBegin_virt(std::string& name, MessageType& type, std::int32_t& number) override {
        std::uint32_t size = 0;
        socket.read({reinterpret_cast<char*>(&size), sizeof size});
        size = ntohl(size);
        if (size == 0 || size > frame_bytes_max) throw Fault(Fault::Kind::garbled, "the response has an invalid size");
        trans_->resetBuffer();
        socket.read({reinterpret_cast<char*>(trans_->getWritePtr(size)), size});
        trans_->wroteBytes(size);
        // Thrift allocates a string or a list before it reads it, and neither can be longer than its frame.
        setStringSizeLimit(static_cast<std::int32_t>(size));
        setContainerSizeLimit(static_cast<std::int32_t>(size));
        const std::uint32_t read = readMessageBegin(name, type, number);
        if (number != static_cast<std::int32_t>(++received))
            throw Fault(Fault::Kind::garbled, "the response belongs to another call");
        return read;
    }

    Socket socket;
    std::uint32_t sent = 0, received = 0;
};

}  // namespace ashlar::client
