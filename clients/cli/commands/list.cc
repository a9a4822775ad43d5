// Registers all commands, with their groups and examples in the help. Each add_ function is at the end of the file that
// implements its commands.
#include <initializer_list>

#include "arguments/verb.h"

namespace ashlar::cli {

using AddVerbs = void(Verb& ashlar);

AddVerbs add_get, add_put, add_exists, add_scan, add_import, add_export, add_key, add_status, add_table, add_job,
    add_cluster, add_rights, add_cluster_autoscale, add_cluster_simulate, add_plugin, add_config, add_doctor,
    add_playground, add_backup_create, add_backup, add_backup_verify, add_backup_get, add_backup_prune,
    add_backup_restore, add_keys, add_keys_renew, add_keys_revoke, add_keys_status, add_bench, add_console, add_machine,
    add_restarts, add_slow, add_watch, add_follow, add_table_role, add_token, add_pod, add_reconcile;

namespace {

/// The help lists the commands in the order of these calls.
void group_commands(Verb& ashlar) {
    const auto group = [&ashlar](const char* heading, std::initializer_list<const char*> names) {
        for (const std::string name : names) {
            ashlar.verb(name).group = heading;
            ashlar.verbs.splice(ashlar.verbs.end(), ashlar.verbs, std::ranges::find(ashlar.verbs, name, &Verb::name));
        }
    };
    group("Data commands", {"get", "put", "update", "remove", "exists", "scan", "watch", "settle"});
    group("Table and backup commands", {"table", "import", "export", "follow", "backup", "reconcile"});
    group("Cluster commands", {"status", "cluster", "node", "ring", "console"});
    group("Repair and diagnostic commands", {"slow", "repair", "verify", "scrub", "job", "key", "doctor"});
    group("Security commands", {"cert", "token", "acl"});
    group("Node configuration commands", {"config", "plugin", "machine", "pod"});
    group("Testing commands", {"playground", "bench"});
}

/// Each example is one command without pipes or redirections, so that tests/unit/cli/help_test.cc can parse it.
void add_data_examples(Verb& ashlar) {
    ashlar.examples = {"ashlar playground", "ashlar put greeting 'good morning'", "ashlar get greeting",
                       "ashlar help table create"};
    ashlar.verb("get").examples = {"ashlar get greeting", "ashlar get ann -t carts --level one --json"};
    ashlar.verb("put").examples = {"ashlar put greeting 'good morning'", "ashlar put session:42 ann --ttl 30m",
                                   "ashlar put 14C ann -t seats --if-absent"};
    ashlar.verb("update").examples = {"ashlar update teapot -t stock --increment -1 --min 0",
                                      "ashlar update ann -t quotas --increment 1 --max 100 --ttl 1m",
                                      "ashlar update visits -t counters --increment 1",
                                      "ashlar update ann -t carts --add teapot"};
    ashlar.verb("remove").examples = {"ashlar remove greeting", "ashlar remove ann/ --prefix -t orders"};
    ashlar.verb("exists").examples = {"ashlar exists greeting --quiet"};
    ashlar.verb("scan").examples = {"ashlar scan --prefix session: --keys-only",
                                    "ashlar scan -t orders --prefix ann/ --reverse --limit 10"};
    ashlar.verb("import").examples = {"ashlar import users.csv -t users --create-table --key-column email",
                                      "ashlar import orders.jsonl.gz -t orders --key-field id"};
    ashlar.verb("export").examples = {"ashlar export -t users -o users.jsonl"};
    ashlar.verb("watch").examples = {"ashlar watch checkout -t flags", "ashlar watch ann/ --prefix -t orders --json"};
    ashlar.verb("follow").examples = {
        "ashlar follow carts --position carts.position", "ashlar follow carts --position carts-3.position --share 3/8",
        "ashlar follow carts --into dr1,dr2,dr3", "ashlar follow carts --into dr1,dr2,dr3 --compare"};

    Verb& reconcile = ashlar.verb("reconcile");
    reconcile.examples = {"ashlar reconcile plan carts --copy dr1 -o carts.plan", "ashlar reconcile list carts.plan",
                          "ashlar reconcile apply carts.plan --take lost-write,lost-removal"};
    reconcile.verb("plan").examples = {"ashlar reconcile plan carts --copy dr1 -o carts.plan",
                                       "ashlar reconcile plan carts --copy-table carts-old --prefix ann/ -o ann.plan"};
    reconcile.verb("list").examples = {"ashlar reconcile list carts.plan --kind conflict"};
    reconcile.verb("apply").examples = {"ashlar reconcile apply carts.plan --take removed"};

    Verb& table = ashlar.verb("table");
    table.examples = {"ashlar table create sessions --ttl 30m", "ashlar table list"};
    table.verb("create").examples = {
        "ashlar table create sessions --ttl 30m", "ashlar table create seats --resolver serial",
        "ashlar table create counters --resolver crdt", "ashlar table create orders --group-by /"};
    table.verb("alter").examples = {"ashlar table alter sessions --read one --rate-limit 5000",
                                    "ashlar table alter carts --restricted"};
    table.verb("rename").examples = {"ashlar table rename basket carts",
                                     "ashlar table rename carts-new carts --move-existing-to carts-old"};
    table.verb("promote").examples = {"ashlar table promote carts -e dr1 --admin dr1"};
    table.verb("demote").examples = {"ashlar table demote carts --admin db1"};
    table.verb("grant").examples = {"ashlar table grant carts web read,write"};
    table.verb("revoke").examples = {"ashlar table revoke carts web write"};

    Verb& backup = ashlar.verb("backup");
    backup.examples = {"ashlar backup create --to /mnt/backups", "ashlar backup list --from /mnt/backups",
                       "ashlar backup restore --from /mnt/backups"};
    backup.verb("create").examples = {"ashlar backup create --to /mnt/backups"};
    backup.verb("restore").examples = {"ashlar backup restore --from /mnt/backups --dry-run",
                                       "ashlar backup restore --from /mnt/backups -t carts --into carts-restored"};
    backup.verb("prune").examples = {"ashlar backup prune --from /mnt/backups --keep-daily 7 --keep-weekly 4"};
}

void add_operation_examples(Verb& ashlar) {
    ashlar.verb("status").examples = {"ashlar status", "ashlar status --admin db2 --counters"};
    ashlar.verb("slow").examples = {"ashlar slow", "ashlar slow -t carts --since 1h --requests"};
    ashlar.verb("repair").examples = {"ashlar repair -t carts"};
    ashlar.verb("key").verb("explain").examples = {"ashlar key explain ann -t carts"};
    ashlar.verb("config").verb("show").examples = {"ashlar config show listen"};
    ashlar.verb("acl").examples = {"ashlar acl", "ashlar acl --ungranted", "ashlar acl --apply permissions.json"};
    ashlar.verb("playground").examples = {"ashlar playground --keep /tmp/ashlar",
                                          "ashlar playground --nodes 5 --set storage_engine.use=memory"};
    ashlar.verb("bench").examples = {"ashlar bench --workload b --for 30s --connections 64"};

    Verb& cluster = ashlar.verb("cluster");
    cluster.examples = {"ashlar cluster plan --join n4", "ashlar cluster commit PLAN", "ashlar cluster status"};
    cluster.verb("plan").examples = {"ashlar cluster plan --join n4 --join n5", "ashlar cluster plan --leave n1",
                                     "ashlar cluster plan --replace n3=n7", "ashlar cluster plan balance"};
    cluster.verb("autoscale").examples = {"ashlar cluster autoscale --min-nodes 3 --max-nodes 12 --dry-run"};
    cluster.verb("simulate").examples = {"ashlar cluster simulate --nodes 9 --racks 3 --lose rack",
                                         "ashlar cluster simulate --today --join 2"};
    cluster.verb("grant").examples = {"ashlar cluster grant prometheus status"};
    cluster.verb("alter").examples = {"ashlar cluster alter --restricted --tables-restricted"};

    Verb& cert = ashlar.verb("cert");
    cert.examples = {"ashlar cert init --cluster shop", "ashlar cert node n1 --address db1.example.com",
                     "ashlar cert client web", "ashlar status --tls-dir ashlar-keys/client-admin"};
    cert.verb("node").examples = {"ashlar cert node n1 --address db1.example.com --address 10.0.0.1"};
    cert.verb("renew").examples = {"ashlar cert renew", "ashlar cert renew n1 web --days 90"};
    cert.verb("revoke").examples = {"ashlar cert revoke web", "ashlar cert revoke --crl company.crl"};

    Verb& token = ashlar.verb("token");
    token.examples = {"ashlar token create shop", "ashlar token list"};
    token.verb("create").examples = {"ashlar token create shop --days 90"};
    token.verb("revoke").examples = {"ashlar token revoke 3f9c0a7be2d41c58"};
}

}  // namespace

void add_verbs(Verb& ashlar) {
    for (AddVerbs* add : {add_get,
                          add_put,
                          add_exists,
                          add_scan,
                          add_import,
                          add_export,
                          add_watch,
                          add_follow,
                          add_reconcile,
                          add_key,
                          add_status,
                          add_table,
                          add_table_role,
                          add_job,
                          add_cluster,
                          add_rights,
                          add_cluster_autoscale,
                          add_cluster_simulate,
                          add_restarts,
                          add_plugin,
                          add_config,
                          add_machine,
                          add_pod,
                          add_doctor,
                          add_playground,
                          add_backup_create,
                          add_backup,
                          add_backup_verify,
                          add_backup_get,
                          add_backup_prune,
                          add_backup_restore,
                          add_keys,
                          add_keys_renew,
                          add_keys_revoke,
                          add_keys_status,
                          add_token,
                          add_bench,
                          add_slow,
                          add_console})
        add(ashlar);
    group_commands(ashlar);
    add_data_examples(ashlar);
    add_operation_examples(ashlar);
}

}  // namespace ashlar::cli
