package ashlar

import (
	"context"
	"fmt"
	"sync"
	"testing"
)

func TestInMemoryStoresShareCopiesOfValuesOnlyIfTheirAddressesMatch(t *testing.T) {
	ctx := context.Background()
	open := func(address string) *Table[[]byte] {
		store, err := Open(address)
		if err != nil {
			t.Fatal(err)
		}
		return store.Table("default")
	}
	here, again, elsewhere := open("memory://one"), open("memory://one"), open("memory://other")
	value := []byte("tea")
	if err := here.Put(ctx, "ann", value); err != nil {
		t.Fatal(err)
	}
	value[0] = 'p'
	cup, err := again.Get(ctx, "ann")
	if err != nil || string(cup.Value) != "tea" {
		t.Fatal(cup, err)
	}
	cup.Value[0] = 's'
	if cup, err = here.Get(ctx, "ann"); err != nil || string(cup.Value) != "tea" {
		t.Fatal(cup, err)
	}
	if cup, err = elsewhere.Get(ctx, "ann"); err != nil || cup.Exists {
		t.Fatal(cup, err)
	}
	var all sync.WaitGroup
	for at := range 100 {
		all.Add(1)
		go func(key string) {
			defer all.Done()
			if err := here.Put(ctx, key, []byte(key)); err != nil {
				t.Error(err)
			}
		}(fmt.Sprint("many-", at))
	}
	all.Wait()
	count, scan := 0, again.Keys("many-")
	for scan.Next(ctx) {
		count++
	}
	if count != 100 || scan.Err() != nil {
		t.Fatal(count, scan.Err())
	}
}

func TestOwnersOnlyIsIndependentOfTheConsistencyLevel(t *testing.T) {
	store, err := Open("memory://strict", Options{OwnersOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	ctx := context.Background()
	if _, err := store.CreateTable(ctx, "serial", NewTable{Resolver: "serial"}); err != nil {
		t.Fatal(err)
	}
	strict := Text(store.Table("serial")).With(Quorum)
	for wanted, table := range map[bool]*Table[string]{true: strict, false: strict.OwnersOnly(false)} {
		var w writer
		table.level.write(&w, false)
		sent := (&reader{data: w.data[3:]}).fields()
		if sent[consistencyOwnersOnly] != wanted || sent[consistencyLevel] != levelQuorum {
			t.Error(wanted, sent)
		}
		if entry, err := table.Get(ctx, "ann"); err != nil || entry.Degraded {
			t.Error(entry, err)
		}
	}
}
