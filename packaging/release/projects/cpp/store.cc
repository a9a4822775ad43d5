#include <ashlar/client.h>

int main() {
    const ashlar::client::Store store;
    store.table("playground", {.take_latest = true}).put("cpp", "tea");
}
