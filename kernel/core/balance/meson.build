kernel_sources += files(
  'agreement_check.cc', 'capacity_advice.cc', 'capacity_history.cc', 'capacity_watch.cc', 'claim_loads.cc', 'copy_bytes.cc', 'cut_ring.cc', 'data_spread.cc', 'imagined_nodes.cc', 'load_plan.cc', 'load_survey.cc', 'move_steps.cc',
  'machine_risk.cc', 'named_edits.cc', 'named_machines.cc', 'only_copies.cc', 'plan_figures.cc', 'plan_risks.cc', 'rack_risk.cc', 'ring_cancel.cc', 'ring_changes.cc', 'ring_mover.cc', 'ring_plan.cc',
  'ring_simulation.cc', 'ring_view.cc', 'unserved_table.cc', 'group_notes.cc',
)
