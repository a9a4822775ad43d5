// The commands `put`, `update` and `remove`.
#include "arguments/argument_values.h"
#include "arguments/verb.h"
#include "commands/increment.h"
#include "commands/remove_prefix.h"
#include "commands/settle.h"
#include "commands/value_source.h"
#include "connection/requests.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

struct Put {
    enum class When { overwrite, on_context, blind, if_context };
    std::string table, key;
    Source value;
    When when = When::overwrite;
    std::string context;
    std::optional<std::int64_t> ttl_s;
    thrift::RequestOptions options;
};
/// An operation on a CRDT, or an increment in a serial table.
struct Update {
    std::string table, key;
    std::string operation;
    std::optional<std::string> context;
    std::optional<std::int64_t> amount;  ///< Set if the operation is one increment, without --field.
    std::optional<std::int64_t> min, max, ttl_s;
    bool needs_serial_table() const { return min || max || ttl_s; }
    thrift::RequestOptions options;
};
struct Remove {
    std::string table, key;
    std::optional<std::string> context;
    thrift::RequestOptions options;
    bool is_prefix = false, sure = false;
    std::string from, to;  ///< The bounds for --prefix.
};

/// Prints the outcome of a write, but only with --json or on a terminal.
template <class Answer>
void report(const char* done, const std::string& table, const std::string& key, const Answer& answer, Session& session,
            const char* fact, bool value) {
    if (session.json) {
        auto document = json_document();
        document["table"] = table;
        add_bytes(document, "key", key);
        document[fact] = value;
        document["context"] = to_base64(answer.context);
        if constexpr (requires { answer.written_us; })
            if (answer.__isset.written_us) document["written_us"] = answer.written_us;
        document["achieved"] = json_achieved(answer.achieved);
        session.document(document);
        return;
    }
    if (!value || !session.out.to_terminal()) return;
    const auto& got = answer.achieved;
    session.out.line(session.out.paint(
        Colour::dim, std::string(done) + ": " + std::to_string(got.answered) + " of " + std::to_string(got.replicas) +
                         " replicas, " + std::to_string(got.synced) + " on disk" +
                         (got.hints > 0 ? ", " + std::to_string(got.hints) + " hints" : "")));
}

Exit put_if(const Put& put, const std::string& value, Session& session) {
    thrift::PutIfRequest request;
    request.__set_table(put.table);
    request.__set_key(put.key);
    request.__set_value(value);
    request.__set_expected(put.context);
    if (put.ttl_s) request.__set_ttl_s(*put.ttl_s);
    request.__set_options(put.options);
    auto answer = write_with_retries(session, &thrift::AshlarClient::put_if, std::move(request), Resend::if_serial);
    if (!answer) return session.fail(answer.failure());
    report("stored", put.table, put.key, *answer, session, "stored", answer->stored);
    if (answer->stored) return Exit::ok;
    session.out.complain(put.context.empty() ? "not stored: the key already exists"
                                             : "not stored: the key has changed since that context was read");
    return Exit::conflict;
}

Exit run(const Put& put, Session& session) {
    auto value = read_value(put.value);
    if (!value) return session.fail(value.failure());
    if (put.when == Put::When::if_context) return put_if(put, *value, session);
    thrift::PutRequest request;
    request.__set_table(put.table);
    request.__set_key(put.key);
    request.__set_value(*value);
    if (put.when == Put::When::on_context) request.__set_context(put.context);
    if (put.when == Put::When::overwrite) request.__set_overwrite(true);
    if (put.ttl_s) request.__set_ttl_s(*put.ttl_s);
    request.__set_options(put.options);
    const Resend resend = put.when == Put::When::overwrite ? Resend::if_serial : Resend::unless_latest_wins;
    auto answer = write_with_retries(session, &thrift::AshlarClient::put, std::move(request), resend);
    if (!answer) return session.fail(answer.failure());
    report("stored", put.table, put.key, *answer, session, "stored", true);
    return Exit::ok;
}

thrift::IncrementRequest as_increment(const Update& update, std::int64_t amount) {
    thrift::IncrementRequest request;
    request.__set_table(update.table);
    request.__set_key(update.key);
    request.__set_amount(amount);
    if (update.min) request.__set_min(*update.min);
    if (update.max) request.__set_max(*update.max);
    if (update.ttl_s) request.__set_ttl_s(*update.ttl_s);
    if (update.ttl_s) request.__set_adds_ttl(true);
    request.__set_options(update.options);
    return request;
}

Exit run(const Update& update, Session& session) {
    if (update.amount) {
        const auto is_serial = update.needs_serial_table() ? true : is_serial_table(session, update.table);
        if (!is_serial) return session.fail(is_serial.failure());
        if (*is_serial) return run_increment(as_increment(update, *update.amount), session);
    }
    thrift::PutRequest request;
    request.__set_table(update.table);
    request.__set_key(update.key);
    request.__set_value(update.operation);
    request.__set_operation(true);
    if (update.context) request.__set_context(*update.context);
    // CRDT operations never expire, regardless of the table's default TTL.
    request.__set_ttl_s(0);
    request.__set_options(update.options);
    auto answer = write_with_retries(session, &thrift::AshlarClient::put, std::move(request), Resend::never);
    if (!answer) return session.fail(answer.failure());
    report("updated", update.table, update.key, *answer, session, "stored", true);
    return Exit::ok;
}

Exit run(const Remove& remove, Session& session) {
    if (remove.is_prefix)
        return remove_prefix({remove.table, {remove.key, remove.from, remove.to}, remove.options, remove.sure},
                             session);
    thrift::RemoveRequest request;
    request.__set_table(remove.table);
    request.__set_key(remove.key);
    if (remove.context) request.__set_context(*remove.context);
    request.__set_options(remove.options);
    const Resend resend = request.context.empty() ? Resend::if_serial : Resend::as_remove;
    auto answer = write_with_retries(session, &thrift::AshlarClient::remove, std::move(request), resend);
    if (!answer) return session.fail(answer.failure());
    report("removed", remove.table, remove.key, *answer, session, "found", answer->found);
    if (answer->achieved.owners == 0) {
        session.out.complain(
            "warning: no replica of the key is reachable, so fallback nodes have stored the removal. A value that it "
            "has not seen can return with the replicas; check the key again then");
        return Exit::ok;
    }
    if (answer->found) return Exit::ok;
    if (!session.json)
        session.out.complain("\"" + session.shown(remove.key) + "\" was not in table " + escape(remove.table));
    return Exit::not_found;
}

struct TypedPut {
    std::string file, context, ttl;
    std::optional<std::string> value;        ///< The positional argument, where "-" means standard input.
    std::optional<std::string> plain_value;  ///< The value of --value, which is taken literally.
    std::optional<std::string> if_context;   ///< An empty context requires that the key does not exist.
    bool standard_input = false, blind = false, if_absent = false;
};

std::optional<Failure> finish_put(const TypedPut& typed, Put& out) {
    if (auto bad = finish_ttl(typed.ttl, out.ttl_s)) return bad;
    if (typed.value.has_value() + typed.plain_value.has_value() + !typed.file.empty() + typed.standard_input != 1) {
        return misused(
            "put needs exactly one value: pass it as an argument, with --value VALUE (if it begins with a dash), with "
            "--file FILE, or on standard input with - or -x");
    }
    if (typed.plain_value) {
        out.value = {Source::Kind::argument, *typed.plain_value};
    } else if (typed.standard_input || typed.value == "-") {
        out.value.kind = Source::Kind::standard_input;
    } else if (typed.value) {
        out.value = {Source::Kind::argument, *typed.value};
    } else {
        out.value = {Source::Kind::file, typed.file};
    }
    if (!typed.context.empty() + typed.blind + typed.if_context.has_value() + typed.if_absent > 1) {
        return misused("--context, --blind, --if-context and --if-absent are mutually exclusive");
    }
    if (typed.blind) out.when = Put::When::blind;
    if (!typed.context.empty()) out.when = Put::When::on_context;
    if (typed.if_context || typed.if_absent) out.when = Put::When::if_context;
    return finish_context(typed.context + typed.if_context.value_or(""), out.context);
}

void describe_put(Verb& put) {
    auto& asked = put.does<Put>(run);
    auto& typed = put.keep<TypedPut>();
    put.key(asked.key);
    // CLI11 2.4 rejects a positional argument that has the same name as an option.
    put.option("new_value", &typed.value, "The value, or - to read it from standard input");
    put.option("--value", &typed.plain_value, "The value, taken literally even if it begins with a dash");
    put.option("-f,--file", &typed.file, "Read the value from this file").offers(Offers::files);
    put.option("-x,--stdin", &typed.standard_input, "Read the value from standard input");
    put.table(asked.table);
    put.option("--context", &typed.context,
               "Replace only the values covered by this causal context from a read (base64)");
    put.option("--blind", &typed.blind, "Write without a context, keeping existing values as siblings");
    put.option("--if-context", &typed.if_context,
               "Write only if the key is unchanged since this context was read (empty: if absent)");
    put.option("--if-absent", &typed.if_absent, "Write only if the key does not exist");
    put.option("--ttl", &typed.ttl,
               "Expire the value after this duration: 90 (seconds), 30s, 1h30m, 7d, or 0 for never");
    put.request_options(asked.options, Verb::Requests::write_one_key);
    put.check([&](const Common&) { return finish_put(typed, asked); });
}

/// Splits MAP/NAME into its names.
std::vector<std::string> field_path(std::string_view field) {
    std::vector<std::string> out;
    for (std::size_t at = 0; !field.empty() && at <= field.size(); at += out.back().size() + 1)
        out.emplace_back(field.substr(at, field.find('/', at) - at));
    return out;
}

void describe_update(Verb& update) {
    auto& asked = update.does<Update>(run);
    auto& operation = update.keep<CrdtOperation>();
    update.key(asked.key);
    update.table(asked.table);
    const auto at_field = [&operation](const std::string& field) -> std::string {
        // An empty field name would apply the operation to the key's whole value instead of a field of its map.
        if (field.empty()) return "a field name cannot be empty; omit --field to update the key's own value";
        operation.at(field_path(field));
        return "";
    };
    update.option("--field", at_field, "Apply the operations that follow to this map field: NAME or MAP/NAME")
        .in_order();
    constexpr auto lowest = std::numeric_limits<std::int64_t>::min(),
                   highest = std::numeric_limits<std::int64_t>::max();
    const auto increment = Verb::whole_number(
        [&](std::int64_t by) {
            operation.increment(by);
            if (!operation.is_at_field()) asked.amount = by;
        },
        lowest, highest);
    update.option("--increment", increment, "Add this amount to a counter").called("INT").in_order();
    auto& ttl = update.keep<std::string>();
    update.number("--min", asked.min, "Serial tables: exit with code 6 if the result would be lower", lowest);
    update.number("--max", asked.max, "Serial tables: exit with code 6 if the result would be higher", lowest);
    update.option("--ttl", &ttl, "Serial tables: the TTL for a key that is new or has no expiry time, such as 30s");
    const auto step = [&update](const char* name, const char* about, auto act) {
        const auto take = [act](const std::string& text) {
            act(text);
            return std::string();
        };
        update.option(name, take, about).in_order();
    };
    step("--add", "Add an element to a set", [&operation](const std::string& text) { operation.add(text); });
    step("--remove", "Remove an element from a set", [&operation](const std::string& text) { operation.remove(text); });
    step("--assign", "Set the value of a register", [&operation](const std::string& text) { operation.assign(text); });
    step("--clear", "Remove this field from a map, whatever its type", [&operation](const std::string& field) {
        operation.at(field_path(field));
        operation.clear();
    });
    update.base64("--context", asked.context,
                  "Remove only what is covered by this causal context from a read (base64)");
    update.request_options(asked.options, Verb::Requests::write_one_key);
    update.check([&](const Common&) -> std::optional<Failure> {
        if (operation.steps() == 0) return misused("update needs --increment, --add, --remove, --assign or --clear");
        asked.operation = operation.bytes();
        if (operation.steps() != 1 || asked.context) asked.amount.reset();
        if (auto bad = finish_ttl(ttl, asked.ttl_s)) return bad;
        if (asked.needs_serial_table() && !asked.amount)
            return misused("--min, --max and --ttl require a single --increment, without --field or --context");
        if (asked.min && asked.max && *asked.min > *asked.max) return misused("--min is greater than --max");
        return std::nullopt;
    });
}

}  // namespace

void add_put(Verb& ashlar) {
    describe_put(ashlar.verb("put", "Store a value, replacing the current one"));
    describe_update(ashlar.verb("update", "Increment a counter in a serial table, or update a CRDT"));

    Verb& remove = ashlar.verb("remove", "Remove a key, or all keys with a prefix");
    auto& asked = remove.does<Remove>(run);
    remove.key(asked.key);
    remove.table(asked.table);
    remove.base64("--context", asked.context,
                  "Remove only the values covered by this causal context from a read (base64)");
    remove.option("--prefix", &asked.is_prefix, "Remove all keys that begin with KEY, such as a key group")
        .excludes("--context");
    remove.bytes("--from", asked.from, "With --prefix: start at this key (inclusive)", "bound");
    remove.bytes("--to", asked.to, "With --prefix: stop at this key (exclusive)", "bound");
    remove.option("--yes", &asked.sure, "With --prefix: allow a prefix that is not within one key group");
    remove.request_options(asked.options, Verb::Requests::write_one_key);
    remove.check([&asked](const Common&) -> std::optional<Failure> {
        if (!asked.is_prefix && (asked.sure || !asked.from.empty() || !asked.to.empty()))
            return misused("--from, --to and --yes require --prefix");
        if (asked.is_prefix && asked.key.empty())
            return misused("the prefix is empty: to remove all keys of a table, drop it and create it again");
        return std::nullopt;
    });
    describe_settle(ashlar.verb("settle", "Find out whether a write to a serial table was applied"));
}

}  // namespace ashlar::cli
