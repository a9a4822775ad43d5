// Messages that a module defines for itself.
//
// Such a message is a struct with a member `static const wire::MessageType type`. Defining that member with
// wire::describe() (fields.h) registers the message, so a program understands the messages of exactly those modules
// that it links. The struct converts to wire::Message, and wire::get_if() converts it back.
#pragma once

#include <any>
#include <concepts>
#include <cstdint>
#include <utility>
#include <vector>

namespace ashlar::wire {

class FieldReader;
class FieldSizer;
class FieldWriter;

/// The identity and the codec of one message. All instances are constructed before main() begins.
struct MessageType {
    struct Codec {
        void (*count)(FieldSizer&, const std::any&);
        void (*write)(FieldWriter&, const std::any&);
        void (*read)(FieldReader&, std::any&);
    };

    /// Stops the process if another message has the same number.
    MessageType(std::uint8_t wire_number, const char* log_name, std::uint8_t first_protocol, Codec functions);
    MessageType(const MessageType&) = delete;

    const std::uint8_t number;
    const char* const name;
    const std::uint8_t since;  ///< The first protocol that has the message.
    const Codec codec;
};

template <class M>
concept IsModuleMessage = std::same_as<decltype(M::type), const MessageType>;

struct ModuleMessage {
    ModuleMessage() = default;
    template <IsModuleMessage M>
    ModuleMessage(M message) : type_of_body(&M::type), body(std::move(message)) {}

    const MessageType* type_of_body = nullptr;
    std::any body;
};

using MessageTypes = std::vector<const MessageType*>;

template <IsModuleMessage... M>
MessageTypes types_of() {
    return {&M::type...};
}

}  // namespace ashlar::wire
