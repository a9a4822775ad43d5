package main

import (
	"context"
	"log"

	ashlar "MODULE"
)

func main() {
	store, err := ashlar.Open("")
	if err != nil {
		log.Fatal(err)
	}
	defer store.Close()
	if err := ashlar.Text(store.Table("playground")).Latest().Put(context.Background(), "go", "tea"); err != nil {
		log.Fatal(err)
	}
}
