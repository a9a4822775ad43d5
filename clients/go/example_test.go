package ashlar_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"
	"testing"
	"time"

	ashlar "example.org/ashlar/clients/go"
)

// The examples need running nodes with a table `playground`, and a table `hits` that was created with `--resolver crdt`.
func TestMain(m *testing.M) {
	flag.Parse()
	if os.Getenv("ASHLAR_ENDPOINTS") == "" {
		fmt.Println("no examples without nodes: set ASHLAR_ENDPOINTS")
		if err := flag.Set("test.run", "^Test"); err != nil {
			log.Fatal(err)
		}
	}
	os.Exit(m.Run())
}

func open() *ashlar.Store {
	store, err := ashlar.Open("", ashlar.Options{Timeout: 30 * time.Second}) // The long timeout allows for a busy test machine.
	check(err)
	return store
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func ExampleTable_Save() {
	store, ctx := open(), context.Background()
	defer store.Close()
	carts := ashlar.JSON[[]string](store.Table("playground"))
	check(carts.Put(ctx, "bob", []string{"milk"}, ashlar.TTL(time.Hour)))

	cart, err := carts.Get(ctx, "bob")
	check(err)
	cart.Value = append(cart.Value, "eggs")
	if err := carts.Save(ctx, cart); errors.Is(err, ashlar.ErrOutcomeUnknown) {
		log.Print("the cart may have the eggs: ", err)
	} else {
		check(err)
	}
	cart, err = carts.Get(ctx, "bob")
	check(err)
	fmt.Println(cart.Value, time.Until(cart.Expires) > time.Minute)
	// Output: [milk eggs] true
}

func ExampleTable_Update() {
	store, ctx := open(), context.Background()
	defer store.Close()
	names := ashlar.Text(store.Table("playground"))
	_, err := names.Remove(ctx, "eve")
	check(err)
	for _, letter := range []string{"E", "v", "e"} {
		_, err := names.Update(ctx, "eve", func(name string) (string, error) { return name + letter, nil })
		check(err)
	}
	name, err := names.Get(ctx, "eve")
	check(err)
	fmt.Println(name.Value)
	// Output: Eve
}

func ExampleTable_Merge() {
	store, ctx := open(), context.Background()
	defer store.Close()
	tags := ashlar.Text(store.Table("playground"))
	_, err := tags.Remove(ctx, "tags")
	check(err)
	first, err := tags.Get(ctx, "tags")
	check(err)
	second, err := tags.Get(ctx, "tags")
	check(err)
	first.Value, second.Value = "new", "blue"
	check(tags.Save(ctx, first))
	check(tags.Save(ctx, second)) // This write has not seen the first one, so it becomes a sibling.

	both, err := tags.Get(ctx, "tags")
	fmt.Println(errors.Is(err, ashlar.ErrSiblings), len(both.Siblings))

	tags = tags.Merge(func(all []string) (string, error) {
		sort.Strings(all)
		return strings.Join(all, " "), nil
	})
	both, err = tags.Get(ctx, "tags")
	check(err)
	check(tags.Save(ctx, both))
	fmt.Println(both.Value)
	// Output:
	// true 2
	// blue new
}

func ExampleTable_Scan() {
	store, ctx := open(), context.Background()
	defer store.Close()
	cats := ashlar.Text(store.Table("playground"))
	check(cats.PutMany(ctx, map[string]string{"cat-1": "Tom", "cat-2": "Kit"}))
	both, err := cats.GetMany(ctx, "cat-1", "cat-2")
	check(err)
	fmt.Println(both[0].Value, both[1].Value)

	count, scan := 0, cats.Scan("cat-")
	for scan.Next(ctx) {
		count += len(scan.Entry().Value)
	}
	check(scan.Err())
	fmt.Println(count)
	// Output:
	// Tom Kit
	// 6
}

func ExampleTable_SaveIfUnchanged() {
	store, ctx := open(), context.Background()
	defer store.Close()
	seats := ashlar.Text(store.Table("playground"))
	check(seats.Put(ctx, "seat", "free"))
	seat, err := seats.Get(ctx, "seat")
	check(err)
	check(seats.Put(ctx, "seat", "Ann's"))
	seat.Value = "Bob's"
	saved, err := seats.SaveIfUnchanged(ctx, seat)
	fmt.Println(saved, err)
	// Output: false <nil>
}

func ExampleTable_Counter() {
	store, ctx := open(), context.Background()
	defer store.Close()
	hits := store.Table("hits")
	before, err := hits.Counter("go").Value(ctx)
	check(err)
	now, err := hits.Counter("go").Add(ctx, 2)
	check(err)
	fmt.Println(now - before)
	// Output: 2
}

func ExampleMap_Together() {
	store, ctx := open(), context.Background()
	defer store.Close()
	ann := store.Table("hits").Map("ann of Go")
	check(ann.Together(ctx, func(ann *ashlar.Map) {
		ann.Register("name").Assign(ctx, "Ann")
		ann.Set("tags").Add(ctx, "new", "blue")
	}))
	all, err := ann.Value(ctx)
	check(err)
	fmt.Println(all.Registers["name"], all.Sets["tags"])
	// Output: Ann [blue new]
}

func ExampleTable_Page() {
	ctx := context.Background()
	store, _ := ashlar.Open("memory://page")
	store.CreateTable(ctx, "orders", ashlar.NewTable{GroupBy: "/"})
	orders := ashlar.Text(store.Table("orders"))
	orders.PutMany(ctx, map[string]string{"ann/2026-01": "tea", "ann/2026-02": "milk", "ann/2026-03": "eggs"})

	newest := ashlar.Range{Prefix: "ann/", Reverse: true, Limit: 2}
	first, next, _ := orders.Page(ctx, newest, "")
	second, _, _ := orders.Page(ctx, newest, next)
	fmt.Println(first[0].Value, first[1].Value, second[0].Value)
	fmt.Println(orders.Count(ctx, ashlar.Range{From: "ann/2026-02", To: "ann/2026-07"}))
	fmt.Println(orders.RemoveAll(ctx, ashlar.Range{Prefix: "ann/"}))
	// Output:
	// eggs milk tea
	// 2 <nil>
	// 3 <nil>
}

func ExampleTable_Create() {
	ctx := context.Background()
	store, _ := ashlar.Open("memory://create")
	store.CreateTable(ctx, "seats", ashlar.NewTable{Resolver: "serial"})
	seats := ashlar.Text(store.Table("seats"))

	book := func(seat, name string) (bool, error) {
		_, err := seats.Create(ctx, seat, name)
		switch {
		case errors.Is(err, ashlar.ErrKeyTaken):
			return false, nil
		case errors.Is(err, ashlar.ErrOutcomeUnknown):
			return ashlar.Settle(ctx, err) // Settle finds out whether the write was applied.
		}
		return err == nil, err
	}
	fmt.Println(book("12A", "ann"))
	fmt.Println(book("12A", "bob"))
	// Output:
	// true <nil>
	// false <nil>
}

func ExampleTable_Increment() {
	ctx := context.Background()
	store, _ := ashlar.Open("memory://increment")
	store.CreateTable(ctx, "stock", ashlar.NewTable{Resolver: "serial"})
	stock := ashlar.JSON[int64](store.Table("stock"))
	check(stock.Put(ctx, "cup", 5))

	fmt.Println(stock.Increment(ctx, "cup", -3, ashlar.Min(0)))
	_, err := stock.Increment(ctx, "cup", -3, ashlar.Min(0))
	var refused *ashlar.Error
	if errors.Is(err, ashlar.ErrOutOfBounds) && errors.As(err, &refused) {
		fmt.Println("only", refused.Value, "left")
	}
	// Output:
	// 2 <nil>
	// only 2 left
}

func ExampleTable_Lock() {
	ctx := context.Background()
	store, _ := ashlar.Open("memory://lock")
	store.CreateTable(ctx, "locks", ashlar.NewTable{Resolver: "serial"})

	lock, err := store.Table("locks").Lock(ctx, "invoice-7", 30*time.Second, 10*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(lock.Held(), lock.Token > 0)
	fmt.Println(lock.Release(ctx))
	// Output:
	// true true
	// <nil>
}
