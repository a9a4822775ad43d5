#include "server/http_api/api_request.h"

#include <algorithm>
#include <bitset>

#include "host/api/uuid.h"
#include "kit/setting_text.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

/// The things that a body can specify. Some have two names, of which a body may use only one.
enum class Field : std::uint8_t {
    key,
    value,
    kind,
    context,
    if_absent,
    ttl,
    touch,
    amount,
    min,
    max,
    only_existing,
    keys,
    items,
    prefix,
    from_key,
    to_key,
    reverse,
    keys_only,
    page,
    limit,
    position,
    from_now,
    wait,
    share,
    shares,
    consistency,
    owners_only,
    timeout,
    request_id,
    first_attempt,
    base64,
};

/// A set of the objects in which a field may appear: the bodies of calls, and the items of put_many.
using Places = std::uint32_t;
template <class... Calls>
constexpr Places bodies_of(Calls... calls) {
    return ((1u << static_cast<unsigned>(calls)) | ...);
}
constexpr Places batch_item = 1u << api_call_names.size(), every_body = batch_item - 1;

struct FieldRule {
    View name;
    Field field;
    Places places;
    bool is_base64() const { return name.ends_with("_base64"); }
};

constexpr auto field_rules = [] {
    using enum ApiCall;
    constexpr Places with_key = bodies_of(get, put, remove, increment, settle) | batch_item;
    constexpr Places with_value = bodies_of(put) | batch_item;
    return std::to_array<FieldRule>({
        {"key", Field::key, with_key},
        {"key_base64", Field::key, with_key},
        {"value", Field::value, with_value},
        {"value_base64", Field::value, with_value},
        {"kind", Field::kind, with_value},
        {"context", Field::context, with_value | bodies_of(remove)},
        {"if_absent", Field::if_absent, bodies_of(put)},
        {"ttl_s", Field::ttl, with_value | bodies_of(increment)},
        {"ttl_ms", Field::ttl, with_value | bodies_of(increment)},
        {"touch_s", Field::touch, bodies_of(get)},
        {"amount", Field::amount, bodies_of(increment)},
        {"min", Field::min, bodies_of(increment)},
        {"max", Field::max, bodies_of(increment)},
        {"only_existing", Field::only_existing, bodies_of(increment)},
        {"keys", Field::keys, bodies_of(get_many)},
        {"keys_base64", Field::keys, bodies_of(get_many)},
        {"items", Field::items, bodies_of(put_many)},
        {"prefix", Field::prefix, bodies_of(scan)},
        {"prefix_base64", Field::prefix, bodies_of(scan)},
        {"from_key", Field::from_key, bodies_of(scan)},
        {"from_key_base64", Field::from_key, bodies_of(scan)},
        {"to_key", Field::to_key, bodies_of(scan)},
        {"to_key_base64", Field::to_key, bodies_of(scan)},
        {"reverse", Field::reverse, bodies_of(scan)},
        {"keys_only", Field::keys_only, bodies_of(scan)},
        {"page", Field::page, bodies_of(scan)},
        {"limit", Field::limit, bodies_of(scan, changes)},
        {"position", Field::position, bodies_of(changes)},
        {"from_now", Field::from_now, bodies_of(changes)},
        {"wait_ms", Field::wait, bodies_of(changes)},
        {"share", Field::share, bodies_of(changes)},
        {"shares", Field::shares, bodies_of(changes)},
        {"consistency", Field::consistency, every_body},
        {"owners_only", Field::owners_only, bodies_of(get, put, remove, get_many, put_many)},
        {"timeout_ms", Field::timeout, every_body},
        {"request_id", Field::request_id, every_body},
        {"first_attempt", Field::first_attempt, bodies_of(put, remove, increment, put_many)},
        {"base64", Field::base64, bodies_of(get, get_many, put_many, scan, changes)},
    });
}();

constexpr std::int64_t api_ttl_max_s = 3'200'000'000, api_shares_max = 65'536;

class FieldSet {
public:
    bool has(Field field) const { return (bits_ >> static_cast<unsigned>(field) & 1) != 0; }
    void add(Field field) { bits_ |= 1u << static_cast<unsigned>(field); }

private:
    std::uint32_t bits_ = 0;
};

/// Lists the names of the fields that may appear in `place`, or only those for `field`.
std::string field_names(Places place, View separator, std::optional<Field> field = std::nullopt) {
    std::string out;
    for (const FieldRule& rule : field_rules)
        if ((rule.places & place) != 0 && (!field || rule.field == *field))
            out += kit::text(out.empty() ? "" : separator, rule.name);
    return out;
}

class BodyDecoder {
public:
    BodyDecoder(View body, std::size_t batch_items, ApiRequest& out)
        : in_(body, out.strings), batch_items_(batch_items), out_(out), request_(out.node_request) {}

    Result<void> decode(ApiCall call) {
        const FieldSet given = read_fields("the body", bodies_of(call), request_.item);
        if (call == ApiCall::settle && !given.has(Field::request_id))
            in_.reject("the body must have the field request_id, which names the write to settle");
        if (is_first_attempt_ && !given.has(Field::request_id)) in_.reject("first_attempt requires a request_id");
        if (request_.call == port::Call::put_if && given.has(Field::context))
            in_.reject("a put cannot have both if_absent and a context");
        if ((share_ == 0) != (shares_ == 0)) in_.reject("share and shares must be given together");
        if (shares_ != 0) {
            out_.following.share = share_;
            out_.following.shares = shares_;
        }
        request_.only_serial = request_.call == port::Call::put_if || call == ApiCall::settle;
        if (request_.call == port::Call::put_if) {
            // An empty context expects the key to be absent.
            request_.item.has_context = true;
            request_.item.overwrite = false;
        }
        // Proxies and middleware resend a request unchanged, so any request may be a retry unless it says otherwise.
        out_.options.repeated = request_.request.given() && !is_first_attempt_;
        request_.items = out_.items;
        return in_.finish();
    }

private:
    /// Reads a body or an item of put_many. The fields for one key go into `item`.
    FieldSet read_fields(View what, Places place, port::Item& item) {
        FieldSet given, filled;
        std::bitset<field_rules.size()> names;
        in_.read_object(what, [&](View name) {
            const auto rule = std::ranges::find(field_rules, name, &FieldRule::name);
            if (rule == field_rules.end() || (rule->places & place) == 0)
                return in_.reject(kit::text(what, " has the unknown field '", name.substr(0, 32), "'; its fields are ",
                                            field_names(place, ", ")));
            // Generated clients send an empty default under the name that the program did not use.
            const auto index = static_cast<std::size_t>(rule - field_rules.begin());
            const bool is_empty = in_.is_empty_value();
            // Two TTLs of 0 are ambiguous, because they could mean "never" or the table's default.
            const bool is_twice =
                filled.has(rule->field) ? !is_empty : is_empty && rule->field == Field::ttl && given.has(Field::ttl);
            if (names[index] || is_twice)
                return in_.reject(
                    kit::text(what, " has more than one field ", field_names(place, " or ", rule->field)));
            names.set(index);
            given.add(rule->field);
            if (filled.has(rule->field)) return skip_empty_field(*rule);
            if (!is_empty) filled.add(rule->field);
            read_field(*rule, item);
        });
        for (const FieldRule& rule : field_rules) {
            const Field field = rule.field;
            if ((rule.places & place) == 0 || given.has(field)) continue;
            if (field == Field::key || field == Field::value || field == Field::keys || field == Field::items)
                in_.reject(kit::text(what, " must have the field ", field_names(place, " or ", field)));
        }
        item.overwrite = given.has(Field::value) && !given.has(Field::context);
        if (given.has(Field::value) && !given.has(Field::kind)) out_.has_value_without_kind = true;
        return given;
    }

    /// Checks the type of an empty value that is not used.
    void skip_empty_field(const FieldRule& rule) {
        if (rule.field == Field::ttl)
            in_.read_integer(rule.name, 0, 0);
        else if (rule.field == Field::keys)
            in_.read_array(rule.name, [] {});
        else
            in_.read_string(rule.name);
    }

    void read_field(const FieldRule& rule, port::Item& item) {
        const View name = rule.name;
        const auto read_int32 = [&](std::int64_t least, std::int64_t most = INT32_MAX) {
            return static_cast<std::int32_t>(in_.read_integer(name, least, most));
        };
        switch (rule.field) {
            case Field::key:
                item.key = read_bytes(rule, name);
                break;
            case Field::value:
                item.value = read_bytes(rule, name);
                break;
            case Field::kind:
                if (in_.read_string(name) != "plain")
                    in_.reject("kind must be plain, because the HTTP API cannot write a CRDT: use a client library");
                break;
            case Field::context:
                item.context = read_opaque(name);
                item.has_context = true;
                break;
            case Field::if_absent:
                if (in_.read_boolean(name)) request_.call = port::Call::put_if;
                break;
            case Field::ttl:
                item.ttl = name == "ttl_s" ? seconds(in_.read_integer(name, 0, api_ttl_max_s))
                                           : milliseconds(in_.read_integer(name, 0, api_ttl_max_s * 1000));
                item.has_ttl = true;
                break;
            case Field::touch:
                item.touch = seconds(in_.read_integer(name, 0, api_ttl_max_s));
                break;
            case Field::amount:
                request_.increment.amount = in_.read_integer(name, INT64_MIN, INT64_MAX);
                break;
            case Field::min:
                request_.increment.min = in_.read_integer(name, INT64_MIN, INT64_MAX);
                break;
            case Field::max:
                request_.increment.max = in_.read_integer(name, INT64_MIN, INT64_MAX);
                break;
            case Field::only_existing:
                request_.increment.only_existing = in_.read_boolean(name);
                break;
            case Field::keys:
            case Field::items:
                read_batch(rule);
                break;
            case Field::prefix:
                request_.prefix = read_bytes(rule, name);
                break;
            case Field::from_key:
                request_.from_key = read_bytes(rule, name);
                break;
            case Field::to_key:
                request_.to_key = read_bytes(rule, name);
                break;
            case Field::reverse:
                request_.reverse = in_.read_boolean(name);
                break;
            case Field::keys_only:
                request_.keys_only = in_.read_boolean(name);
                break;
            case Field::page:
                request_.page = read_opaque(name);
                request_.has_page = true;
                break;
            case Field::limit:
                request_.limit = static_cast<std::uint32_t>(read_int32(0));
                break;
            case Field::position:
                out_.following.position = read_opaque(name);
                break;
            case Field::from_now:
                out_.following.is_from_now = in_.read_boolean(name);
                break;
            case Field::wait:
                out_.following.wait = std::min(milliseconds(read_int32(0)), api_wait_max);
                break;
            case Field::share:
                share_ = read_int32(0, api_shares_max);
                break;
            case Field::shares:
                shares_ = read_int32(0, api_shares_max);
                break;
            case Field::consistency:
                read_consistency();
                break;
            case Field::owners_only:
                // Generated clients send false for a field that was not set, which must not relax a strict table.
                out_.options.strict = in_.read_boolean(name);
                break;
            case Field::timeout:
                out_.options.timeout_ms = read_int32(0);
                break;
            case Field::request_id:
                if (const auto id = host::request_id_of_uuid(in_.read_string(name)))
                    request_.request = *id;
                else
                    in_.reject("request_id must be a version 7 UUID, whose timestamp is the time of the first attempt");
                break;
            case Field::first_attempt:
                is_first_attempt_ = in_.read_boolean(name);
                break;
            case Field::base64:
                out_.wants_base64 = in_.read_boolean(name);
                break;
        }
    }

    View read_bytes(const FieldRule& rule, View what) {
        return rule.is_base64() ? in_.read_base64(what) : in_.read_string(what);
    }

    /// Reads bytes from an earlier response. An empty string is most likely a variable that was never set.
    View read_opaque(View name) {
        const View bytes = in_.read_base64(name);
        if (bytes.empty()) in_.reject(kit::text(name, " must not be empty: pass it on from a response, or omit it"));
        return bytes;
    }

    void read_batch(const FieldRule& rule) {
        in_.read_array(rule.name, [&] {
            if (out_.items.size() == batch_items_) {
                out_.reason = wire::Reason::request_too_large;
                return in_.reject(
                    kit::text(rule.name, " has more than ", batch_items_, " elements (limits.batch_items)"));
            }
            port::Item& item = out_.items.emplace_back();
            const std::string what = kit::text(rule.name, "[", out_.items.size() - 1, "]");
            if (rule.field == Field::keys)
                item.key = read_bytes(rule, what);
            else
                read_fields(what, batch_item, item);
        });
    }

    void read_consistency() {
        const auto& names = kit::Form<Consistency>::names;
        const auto found =
            std::find(names.begin() + static_cast<int>(Level::one), names.end(), in_.read_string("consistency"));
        if (found == names.end())
            return in_.reject(
                "consistency must be one, two, three, quorum, all, local_one, local_quorum, each_quorum or any");
        out_.options.level = static_cast<std::int32_t>(found - names.begin());
    }

    JsonReader in_;
    std::size_t batch_items_;
    ApiRequest& out_;
    port::Request& request_;
    bool is_first_attempt_ = false;
    std::int32_t share_ = 0, shares_ = 0;
};

}  // namespace

std::optional<ApiRoute> parse_api_path(View path) {
    constexpr View tables = "/v1/tables/";
    if (!path.starts_with(tables)) return std::nullopt;
    path.remove_prefix(tables.size());
    const std::size_t slash = path.find('/');
    if (slash == 0 || slash == View::npos) return std::nullopt;
    const auto name = std::ranges::find(api_call_names, path.substr(slash + 1));
    if (name == api_call_names.end()) return std::nullopt;
    return ApiRoute{path.substr(0, slash), static_cast<ApiCall>(name - api_call_names.begin())};
}

port::Call node_call_of(ApiCall call) {
    using enum port::Call;
    constexpr std::array<port::Call, api_call_names.size()> calls{get,       put,       remove, increment, settle,
                                                                  multi_get, multi_put, scan,   changes};
    return calls[static_cast<std::size_t>(call)];
}

Result<void> decode_api_request(const ApiRoute& route, View body, std::size_t batch_items, ApiRequest& out) {
    out.node_request.call = node_call_of(route.call);
    out.node_request.table = route.table;
    if (route.call == ApiCall::increment) out.node_request.increment = {.amount = 1, .adds_ttl = true};
    if (route.call == ApiCall::changes) out.node_request.following = &out.following;
    return BodyDecoder(body, batch_items, out).decode(route.call);
}

}  // namespace ashlar::server
