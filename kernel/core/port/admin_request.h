// An admin call that goes through the state machine, and its answer.
//
// Both are containers for a struct of any type, so a module defines its own. A call is a struct with a method need(),
// and an answer is any aggregate. The views in an answer are valid only during Effects::answer.
#pragma once

#include <any>
#include <concepts>
#include <type_traits>
#include <utility>

#include "port/request.h"
#include "port/user.h"

namespace ashlar::port {

template <class T>
concept IsAdminCall = std::is_aggregate_v<T> && std::same_as<decltype(std::declval<const T&>().need()), Need>;
template <class T>
concept IsAdminAnswer = std::is_aggregate_v<T> && !std::same_as<T, Error>;

class AdminCall {
public:
    /// A default-constructed object holds no call, and must be assigned one before need() is called.
    AdminCall() = default;
    template <IsAdminCall Call>
    AdminCall(Call call)
        : call_(std::move(call)), need_([](const std::any& held) { return std::any_cast<Call>(&held)->need(); }) {}

    Need need() const { return need_(call_); }
    /// Returns nullptr if the call has another type.
    template <class Call>
    const Call* as() const {
        return std::any_cast<Call>(&call_);
    }
    template <class Call>
    Call* as() {
        return std::any_cast<Call>(&call_);
    }

private:
    std::any call_;
    Need (*need_)(const std::any&) = nullptr;
};

struct AdminRequest {
    AdminCall call;
    Instant deadline{};  ///< If 0, the default deadline for metadata changes applies.
    Ticket ticket{};
    User user = node_user();
};

class AdminAnswer {
public:
    template <IsAdminAnswer Answer>
    AdminAnswer(Answer answer) : answer_(std::move(answer)) {}

    /// Returns nullptr if the answer has another type.
    template <class Answer>
    const Answer* as() const {
        return std::any_cast<Answer>(&answer_);
    }

private:
    std::any answer_;
};

}  // namespace ashlar::port
