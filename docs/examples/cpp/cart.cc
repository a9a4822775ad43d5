// Uses the C++ client library with the nodes in ASHLAR_ENDPOINTS and the certificates in ASHLAR_TLS_DIR, if any.
//
//   g++ -std=c++20 cart.cc $(pkg-config --cflags --libs ashlar-client) -o cart
#include <iostream>

#include <ashlar/client.h>

using namespace std::chrono_literals;

int main() {
    try {
        const ashlar::client::Store store;
        const auto carts = store.table("default", {.timeout = 10s, .take_latest = true});
        carts.put("ann/cart", "tea", 1h);

        // A save replaces exactly what was read, and preserves the expiry.
        auto cart = carts.get("ann/cart");
        cart.value = cart.value.value_or("") + " and milk";
        carts.save(cart);

        for (const auto& entry : carts.scan({.prefix = "ann/"})) std::cout << entry.key << ": " << *entry.value << '\n';
    } catch (const ashlar::client::Error& error) {
        std::cerr << error.what() << '\n';
        return 1;
    }
}
