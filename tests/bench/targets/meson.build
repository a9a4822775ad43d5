# The table of targets is run.py; this is the one figure that no other benchmark has.
bench_system_call = executable('bench-system-call', 'system_call.cc')
