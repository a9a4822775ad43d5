# libFuzzer targets for what one node hears of another: frames and the messages in them, gossip as the roster hears it, hints,
# states that are agreed on and votes. seed_corpora writes what the real encoders make, to begin with. Run:
#   build-fuzz/tests/fuzz/wire/fuzz_wire_frame -max_total_time=60 CORPUS
heartbeat_folder = '../../../plugins/failure_detector/heartbeat'
wire_folders = include_directories('../../../kernel/core', '../../../kernel', '../../..', heartbeat_folder)
wire_modules = [member_sources, files(heartbeat_folder / 'heartbeat.cc', '../../../kernel/features/feed/position.cc')]
foreach module : ['base/repeats', 'base/token_ranges', 'consensus/acceptor', 'consensus/recovery', 'ledger/agreed', 'ledger/agreed_move', 'ledger/codec',
                  'ledger/agreed_machines', 'ledger/compact_ring', 'ledger/departures',
                  'ledger/fields', 'ledger/ledger', 'tables/hint_record', 'wire/codec', 'wire/frame', 'wire/heartbeat_list',
                  'wire/compressed_lines']
  wire_modules += files('../../../kernel/core' / module + '.cc')
endforeach
heard = static_library('fuzzed-wire', wire_modules, include_directories: wire_folders, dependencies: [interfaces, lz4], cpp_args: fuzzed_args)
# Nothing in the fuzz target refers to the messages of modules, so a library would not contribute them.
module_messages = files('../../../kernel/features/feed/messages.cc', '../../../kernel/features/serial/messages.cc',
  '../../../server/inspect/messages.cc', '../../../server/planning/messages.cc',
  '../../../server/quota/messages.cc', '../../../server/slow_log/messages.cc')
foreach target : ['wire_frame', 'gossip', 'hint', 'agreed', 'position']
  fuzzers += executable('fuzz_' + target, 'fuzz_' + target + '.cc', target == 'wire_frame' ? module_messages : [],
    include_directories: wire_folders, link_with: heard, dependencies: interfaces, cpp_args: fuzz_args, link_args: fuzz_args)
endforeach
fuzzers += executable('seed_corpora', 'seed_corpora.cc', include_directories: wire_folders, link_with: heard,
  dependencies: interfaces, cpp_args: fuzzed_args, link_args: fuzzed_args)
