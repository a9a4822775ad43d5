kernel_sources += files(
  'agreement_check.cc', 'cut_ring.cc', 'load_survey.cc', 'move_steps.cc', 'named_edits.cc', 'named_machines.cc', 'ring_cancel.cc', 'ring_mover.cc',
  'ring_plan.cc', 'unserved_table.cc',
)
