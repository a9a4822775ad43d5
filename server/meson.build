# The daemon: the kernel, and everything that operators need around it. Headers are included as in "server/http/http_server.h".
server_folders = [include_directories('..'), kernel_folders]

# The lag of a mirror's target, which `ashlar table promote` computes too.
mirror_lag_library = static_library('ashlar-mirror-lag', 'mirrors/table_lag.cc', dependencies: interfaces, include_directories: server_folders)
mirror_lag = declare_dependency(link_with: mirror_lag_library, include_directories: server_folders)

# The secrets and the stored entries of bearer tokens, which `ashlar token` needs too.
token_entry_library = static_library('ashlar-token-entry', 'tokens/token_entry.cc', dependencies: [interfaces, openssl],
  include_directories: server_folders)
token_entry = declare_dependency(link_with: token_entry_library, dependencies: openssl, include_directories: server_folders)

# The modules that attach to a node. They are as deterministic as the core, and the simulator runs them too.
operator_modules_library = static_library('ashlar-operator-modules',
  'backup/checkpoint_works.cc', 'backup/checkpoints.cc', 'backup/entry_file.cc', 'backup/merged_replicas.cc', 'backup/piece_reads.cc',
  'inspect/admin_jobs.cc', 'inspect/key_explain.cc', 'inspect/key_lookup.cc', 'inspect/stop_check.cc', 'inspect/stop_risks.cc',
  'mirrors/lag_watch.cc', 'mirrors/record_writes.cc',
  'modules/operator_modules.cc', 'planning/capacity_advice.cc', 'planning/capacity_history.cc', 'planning/capacity_need.cc',
  'planning/capacity_sample.cc',
  'planning/capacity_watch.cc', 'planning/claim_loads.cc', 'planning/copy_bytes.cc', 'planning/data_spread.cc', 'planning/doubling.cc',
  'planning/group_notes.cc',
  'planning/imagined_nodes.cc', 'planning/load_plan.cc', 'planning/lost_majority.cc', 'planning/machine_risk.cc',
  'planning/only_copies.cc', 'planning/plan_draft.cc',
  'planning/plan_figures.cc', 'planning/plan_risks.cc', 'planning/rack_risk.cc', 'planning/rebuild_estimates.cc',
  'planning/forced_removals.cc', 'planning/messages.cc', 'planning/ring_changes.cc', 'planning/ring_simulation.cc', 'planning/ring_view.cc',
  'quota/local_usage.cc', 'quota/usage_exchange.cc',
  'slow_log/slow_groups.cc', 'slow_log/slow_history.cc', 'slow_log/slow_log.cc', 'slow_log/slow_report.cc',
  'inspect/messages.cc', 'inspect/refused_requests.cc', 'inspect/shares.cc', 'planning/agreement_check.cc', 'planning/named_edits.cc',
  'planning/named_machines.cc', 'planning/ring_cancel.cc', 'planning/ring_request.cc', 'quota/messages.cc', 'slow_log/messages.cc',
  dependencies: kernel, include_directories: server_folders)
operator_modules = declare_dependency(link_with: operator_modules_library, dependencies: [features, mirror_lag], include_directories: server_folders)

# The HTTP server, and the console's page and guard, which the playground of `ashlar` uses too.
console_files = custom_target('console_files', output: 'console_files.cc', depfile: 'console_files.d',
  input: 'console/embed.py', command: [find_program('python3'), '@INPUT@', meson.current_source_dir() / 'console/pages', '@OUTPUT@', '@DEPFILE@'])
http_server_library = static_library('ashlar-http-server', console_files, 'console/request_guard.cc', 'http/http_connection.cc',
  'http/http_connection_request.cc', 'http/http_server.cc', 'http/http_stream.cc', 'http/request_target.cc', 'http/response_text.cc',
  cpp_args: program_args, dependencies: host_ports, include_directories: server_folders)
http_server = declare_dependency(link_with: http_server_library, dependencies: host_ports, include_directories: server_folders)

server_needs = [operator_modules, host, http_server, token_entry]
server_library = static_library('ashlar-server',
  'admin_api/admin_handler.cc', 'admin_api/checkpoints.cc', 'admin_api/explain_key.cc', 'admin_api/jobs.cc', 'admin_api/rights.cc',
  'admin_api/ring.cc', 'admin_api/status.cc', 'admin_api/tables.cc', 'console/change_json.cc', 'console/client_times.cc', 'console/console.cc',
  'console/console_routes.cc', 'console/key_json.cc', 'console/key_list.cc', 'console/node_calls.cc', 'console/rights_json.cc',
  'console/traffic_history.cc', 'main/ready_file.cc', 'main/startup_report.cc',
  'monitoring/counter_metrics.cc', 'monitoring/metric_text.cc', 'monitoring/metrics_page.cc', 'monitoring/monitoring_port.cc',
  'monitoring/node_pages.cc', 'monitoring/process_figures.cc', 'monitoring/starting_pages.cc', 'offline/backup_reader.cc', 'offline/hand_over.cc',
  'offline/reading_plan.cc', 'offline/ring_simulator.cc', 'offline/setup_json.cc', 'status/cluster_health.cc', 'status/machine_health.cc',
  'status/node_info.cc', 'systemd/service_manager.cc', 'systemd/service_report.cc', 'systemd/start_progress.cc',
  'admin_api/slow_requests.cc', 'console/slow_json.cc', 'offline/convert_command.cc', 'offline/engine_conversion.cc', 'offline/entry_copy.cc',
  'tokens/expiry_warnings.cc', 'tokens/token_authenticator.cc',
  cpp_args: program_args, dependencies: server_needs)

openapi_source = configure_file(input: 'http_api/openapi.cc.in', output: 'openapi.cc',
  configuration: {'DESCRIPTION': import('fs').read('http_api/openapi.json')})
http_api_library = static_library('ashlar-http-api', openapi_source, 'http_api/api_port.cc', 'http_api/api_request.cc',
  'http_api/api_response.cc', 'http_api/json_reader.cc', 'http_api/json_text.cc', 'http_api/metadata_watch.cc', 'http_api/response_size.cc',
  'http_api/scan_pages.cc',
  'http_api/fitted_reply.cc', 'http_api/waiter_slots.cc', 'http_api/crdt_writes.cc',
  cpp_args: program_args, dependencies: server_needs)
server = declare_dependency(link_with: [http_api_library, server_library], dependencies: server_needs)
subdir('main')
