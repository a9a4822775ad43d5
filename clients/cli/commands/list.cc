// All commands, in the order of the help. Each function is at the end of the file that carries its verbs out.
#include "arguments/verb.h"

namespace ashlar::cli {

using AddVerbs = void(Verb& ashlar);

AddVerbs add_get, add_put, add_exists, add_scan, add_import, add_export, add_key, add_status, add_table, add_job,
    add_cluster, add_rights, add_cluster_autoscale, add_cluster_simulate, add_plugin, add_config, add_doctor,
    add_playground, add_backup_create, add_backup, add_backup_verify, add_backup_get, add_backup_prune,
    add_backup_restore, add_keys, add_keys_renew, add_keys_revoke, add_keys_status, add_bench, add_console, add_machine;

void add_verbs(Verb& ashlar) {
    for (AddVerbs* add : {add_get,
                          add_put,
                          add_exists,
                          add_scan,
                          add_import,
                          add_export,
                          add_key,
                          add_status,
                          add_table,
                          add_job,
                          add_cluster,
                          add_rights,
                          add_cluster_autoscale,
                          add_cluster_simulate,
                          add_plugin,
                          add_config,
                          add_machine,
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
                          add_bench,
                          add_console})
        add(ashlar);
}

}  // namespace ashlar::cli
