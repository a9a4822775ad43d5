package ashlar

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

func TestWaitersAcquireALockInOrderEvenIfEarlierWaitersGiveUp(t *testing.T) {
	ctx, store := context.Background(), storeOfTest(t, "memory://queue", Options{})
	_, err := store.CreateTable(ctx, "jobs", NewTable{Resolver: serial})
	succeeds(t, err)
	jobs, shared := store.Table("jobs"), &store.caller.locks
	holder, err := jobs.Lock(ctx, "a", time.Hour, 0)
	succeeds(t, err)
	isQueued := func(count int) bool {
		shared.Lock()
		defer shared.Unlock()
		queue := shared.all[subject{"jobs", "a"}]
		return queue != nil && queue.turns.Len() == count && queue.isTaken.Load()
	}
	hasty, giveUp := context.WithCancel(ctx)
	defer giveUp()
	results := make(chan string)
	for at, ctx := range []context.Context{hasty, ctx, hasty, ctx, ctx} {
		go func(at int, ctx context.Context) {
			lock, err := jobs.Lock(ctx, "a", time.Hour, time.Hour)
			if err != nil {
				results <- fmt.Sprint(ErrorType(err), " ", errors.Is(err, context.Canceled))
				return
			}
			results <- fmt.Sprint(at)
			_ = lock.Release(ctx)
		}(at, ctx)
		for !isQueued(at + 1) {
			time.Sleep(time.Millisecond)
		}
	}
	if _, err := jobs.Lock(ctx, "a", time.Hour, time.Millisecond); !errors.Is(err, ErrKeyTaken) {
		t.Error(err)
	}
	giveUp()
	got := []string{<-results, <-results}
	succeeds(t, holder.Release(ctx))
	if got = append(got, <-results, <-results, <-results); fmt.Sprint(got) != "[KeyTaken true KeyTaken true 1 3 4]" {
		t.Error(got)
	}
	last, err := jobs.Lock(ctx, "a", time.Hour, time.Hour) // The store must stay open until the last waiter has released the lock.
	succeeds(t, err)
	succeeds(t, last.Release(ctx))
}

func TestALockWaiterPollsInsteadOfWatchingOnlyAfterLosingToAnotherClient(t *testing.T) {
	var waiter crowd
	var pauses []bool
	for at, store := range "aa-b-bcdefghijkll--" { // Each letter is the client that holds the lock, and a hyphen is a refused write.
		holder := ""
		if store != '-' {
			holder = fmt.Sprintf(`"%016x%016x"`, store, at)
		}
		pauses = append(pauses, waiter.pauseAfter(holder, true) > 0)
	}
	if fmt.Sprint(pauses) != "[false false false true true false true true true true true true true false false true false false true]" {
		t.Error(pauses)
	}
}
