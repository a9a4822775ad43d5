# Compares two nodes on two cores with one node on one core, for clients that send each request to its replica.
bench_cores = executable('bench-cores', 'main.cc', 'owners.cc', dependencies: bench_parties)
