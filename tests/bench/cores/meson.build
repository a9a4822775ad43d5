# Two nodes on two processors beside one node on one, for clients that know the ring.
bench_cores = executable('bench-cores', 'main.cc', 'owners.cc', dependencies: bench_parties)
