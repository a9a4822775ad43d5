// A message of any bytes, read as every call of both services in both protocols; the hand-written codec must judge
// like the generated one and see the same request.
#include <cstdint>
#include <cstdlib>

#include "host/thrift/client_codec.h"
#include "host/thrift/hot_codec.h"
#include "kit/cluster_settings.h"
#include "kit/setting_text.h"
#include "kit/table_settings.h"
#include "server/admin_api/method_kinds.h"

using namespace ashlar;
using namespace ashlar::host;

namespace {

void must(bool holds) {
    if (!holds) std::abort();
}

bool same(const port::Request& a, const RequestOptions& v, const port::Request& b, const RequestOptions& w) {
    return a.call == b.call && a.table == b.table && a.item.key == b.item.key && a.item.value == b.item.value &&
           a.item.context == b.item.context && a.item.has_context == b.item.has_context &&
           a.item.overwrite == b.item.overwrite && a.item.expires == b.item.expires &&
           v.level.value_or(0) == w.level.value_or(0) && v.replicas == w.replicas && v.timeout_ms == w.timeout_ms &&
           v.sync == w.sync && v.request_id == w.request_id && v.ttl_s == w.ttl_s && v.strict == w.strict &&
           v.owners_only == w.owners_only;
}

void compare(ClientMethod method, port::Call call, View payload, View body) {
    ParsedRequest generated;
    ReadOutcome outcome = parse_request(method, WireFormat::binary, payload, generated);
    port::Request request;
    RequestOptions options;
    bool taken = decode_hot(call, body, request, options);
    must(taken == (outcome == ReadOutcome::fine));
    if (taken) must(same(request, options, generated.node_request, generated.options));
    Result<void> judged = apply_options(options, {}, Instant{0}, request);
    if (judged) must(request.deadline.us <= DeadlineRules{}.longest.us);
}

/// A setting that is taken can be written, and then reads the same.
template <class Settings, class Rows>
void take_settings(const Rows& rows, const std::vector<thrift::Fact>& facts) {
    kit::SettingTexts texts;
    for (const thrift::Fact& fact : facts) texts[fact.name] = fact.text;
    Settings taken, again;
    if (!kit::apply_texts(rows, texts, taken)) return;
    for (const auto& row : rows) {
        const std::string text = kit::text_of(row, taken);
        if (kit::apply_texts(rows, {{std::string(row.name), text}}, again)) must(kit::text_of(row, again) == text);
    }
}

template <class Request>
void read_admin(WireFormat format, View payload) {
    server::Arguments<Request> asked;
    if (read_args(format, payload, asked) != ReadOutcome::fine) return;
    if constexpr (std::is_same_v<Request, thrift::SetTableRequest>)
        take_settings<kit::TableSettings>(kit::table_settings, asked.request.settings);
    if constexpr (std::is_same_v<Request, thrift::SetClusterRequest>)
        take_settings<kit::ClusterSettings>(kit::cluster_settings, asked.request.settings);
}

template <class... Requests>
void read_as(WireFormat format, View payload) {
    (read_admin<Requests>(format, payload), ...);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    View payload(reinterpret_cast<const char*>(data), size);
    auto head = read_head(payload);
    if (!head) return 0;
    if (head->format == WireFormat::binary) {
        compare(ClientMethod::get, port::Call::get, payload, head->body);
        compare(ClientMethod::put, port::Call::put, payload, head->body);
        compare(ClientMethod::remove, port::Call::remove, payload, head->body);
        compare(ClientMethod::exists, port::Call::exists, payload, head->body);
    }
    for (int i = 0; i <= static_cast<int>(ClientMethod::ring); ++i) {
        ParsedRequest parsed;
        (void)parse_request(static_cast<ClientMethod>(i), head->format, payload, parsed);
        must(parsed.items.size() <= static_cast<std::size_t>(container_max));
    }
    ParsedHello hello;
    (void)parse_hello(head->format, payload, hello);
    KnownRing known;
    (void)parse_ring(head->format, payload, known);
    read_as<thrift::CancelErrandRequest, thrift::ChangeRingRequest, thrift::CheckpointRequest, thrift::ConfigRequest,
            thrift::CreateTableRequest, thrift::DescribeClusterRequest, thrift::DescribeTablesRequest,
            thrift::DropTableRequest, thrift::ErrandsRequest, thrift::ExplainKeyRequest, thrift::HistoryRequest,
            thrift::OpenConsoleRequest, thrift::OwnershipRequest, thrift::PluginsRequest, thrift::ReadCheckpointRequest,
            thrift::RepairRequest, thrift::ScrubRequest, thrift::SetClusterRequest, thrift::SetTableRequest,
            thrift::StatusRequest, thrift::UnnamedUsesRequest>(head->format, payload);
    Bytes reply;
    encode_unknown_method(head->format, head->number, head->method, reply);
    must(reply.size() < 300);
    return 0;
}
