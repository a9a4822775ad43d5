package ashlar

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// The test runs twice, so that the second run uses the tables of the first. That also happens when an application's tests share an address.
func TestInMemoryLocksAndWatchesUseTheFakeClockOfSynctest(t *testing.T) {
	for range 2 {
		synctest.Test(t, func(t *testing.T) {
			ctx, store := context.Background(), storeOfTest(t, "memory://fake-clock", Options{})
			_, err := store.CreateTable(ctx, "jobs", NewTable{Resolver: serial})
			succeeds(t, err)
			jobs, began := Text(store.Table("jobs")), time.Now()
			succeeds(t, jobs.Put(ctx, "a", "a holder that has died", TTL(1500*time.Millisecond)))
			lock, err := jobs.Lock(ctx, "a", time.Minute, time.Hour)
			if err != nil || time.Since(began) != 1500*time.Millisecond {
				t.Fatal(err, time.Since(began))
			}
			time.Sleep(time.Hour)
			succeeds(t, lock.Release(ctx))

			watcher := jobs.Watch("a")
			defer watcher.Close()
			brief, stop := context.WithTimeout(ctx, time.Minute)
			defer stop()
			if !watcher.Next(brief) || watcher.Next(brief) {
				t.Error("the watch does not report exactly one state")
			}
		})
	}
}
