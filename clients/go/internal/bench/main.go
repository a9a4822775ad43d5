//go:build bench

// This program measures the library's CPU time per call, alternating with Thrift's generated code in one run. Start it with run.sh.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"syscall"

	"ashlarthrift"

	"github.com/apache/thrift/lib/go/thrift"

	ashlar "example.org/ashlar/clients/go"
)

const rounds, calls, key = 21, 200, "bench"

var (
	value   = make([]byte, 1000)
	timeout = int32(2000)
	ctx     = context.Background()
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func used() float64 {
	var u syscall.Rusage
	check(syscall.Getrusage(0, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1000
}

func main() {
	store, err := ashlar.Open("")
	check(err)
	table := store.Table("playground")
	check(table.Put(ctx, key, value))

	conf := &thrift.TConfiguration{}
	socket := thrift.NewTSocketConf(strings.Split(os.Getenv("ASHLAR_ENDPOINTS"), ",")[0], conf)
	transport := thrift.NewTFramedTransportConf(socket, conf)
	check(transport.Open())
	client := ashlarthrift.NewAshlarClientFactory(transport, thrift.NewTBinaryProtocolFactoryConf(conf))
	get := func() []byte {
		found, err := client.Get(ctx, &ashlarthrift.GetRequest{Table: "playground", Key: []byte(key),
			Options: &ashlarthrift.RequestOptions{TimeoutMs: &timeout}})
		check(err)
		return found.Context
	}
	ways := map[string][2]func(){
		"get": {func() { _, err := table.Get(ctx, key); check(err) }, func() { get() }},
		"put": {func() { check(table.Put(ctx, key, value)) }, func() { // Like the library, this put first reads the causal context.
			id := make([]byte, 16)
			rand.Read(id)
			_, err := client.Put(ctx, &ashlarthrift.PutRequest{Table: "playground", Key: []byte(key), Value: value, Context: get(),
				Options: &ashlarthrift.RequestOptions{TimeoutMs: &timeout, RequestID: id}})
			check(err)
		}},
	}
	for _, name := range []string{"get", "put"} {
		var took [2][]float64
		for round := -3; round < rounds; round++ { // The rounds with negative numbers are a warm-up.
			for way, work := range ways[name] {
				began := used()
				for i := 0; i < calls; i++ {
					work()
				}
				if round >= 0 {
					took[way] = append(took[way], (used()-began)/calls)
				}
			}
		}
		for way := range took {
			sort.Float64s(took[way])
		}
		own, theirs := took[0][rounds/2], took[1][rounds/2]
		fmt.Printf("%s: %.0f us, generated code %.0f us: %.2f times\n", name, own, theirs, own/theirs)
	}
}
