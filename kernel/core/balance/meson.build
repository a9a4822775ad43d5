kernel_sources += files(
  'cut_ring.cc', 'load_survey.cc', 'move_steps.cc', 'node_machines.cc', 'node_names.cc', 'ring_mover.cc', 'ring_plan.cc', 'unserved_table.cc',
  'receive_rate.cc',
)
