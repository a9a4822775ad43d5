// This program is the Go side of clients/java/tests/bench.py. For each line of input, it makes that number of gets and then prints a line.
package main

import (
	"context"
	"fmt"
	"log"

	ashlar "example.org/ashlar/clients/go"
)

func main() {
	store, err := ashlar.Open("")
	if err != nil {
		log.Fatal(err)
	}
	table, ctx := store.Table("playground"), context.Background()
	for left := 0; ; {
		if _, err := fmt.Scanln(&left); err != nil {
			return
		}
		bytes := 0
		for ; left > 0; left-- {
			entry, err := table.Get(ctx, "bench")
			if err != nil {
				log.Fatal(err)
			}
			bytes += len(entry.Value)
		}
		fmt.Println(bytes)
	}
}
