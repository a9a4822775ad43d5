package ashlar

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"
)

// A TTL must never be rounded down to 0 seconds, or the value might not expire.
func TestATTLIsRoundedUpToWholeSeconds(t *testing.T) {
	for ttl, seconds := range map[TTL]int64{TTL(time.Millisecond): 1, TTL(time.Second): 1, TTL(1500 * time.Millisecond): 2,
		TTL(time.Hour): 3600, math.MaxInt64: 9223372037} {
		before := time.Now()
		expiry, err := spanOfWrite(never, []TTL{ttl})
		if err != nil || expiry.seconds != seconds || !expiry.until().time().After(before) {
			t.Errorf("%v gives %v until %v: %v", time.Duration(ttl), expiry, expiry.until().time(), err)
		}
	}
}

func TestATTLWithoutAUnitIsRejectedExceptForALock(t *testing.T) {
	ctx, store := context.Background(), storeOfTest(t, "memory://units", Options{})
	_, err := store.CreateTable(ctx, "jobs", NewTable{Resolver: serial})
	succeeds(t, err)
	jobs := store.Table("jobs")
	_, ofCounter := jobs.Increment(ctx, "a", 1, TTL(60))
	_, ofTouch := store.Table("default").Touch(ctx, "a", 60)
	_, ofTable := store.CreateTable(ctx, "new", NewTable{TTL: 60})
	for _, err := range []error{ofCounter, ofTouch, ofTable, jobs.Put(ctx, "b", nil, 60)} {
		if !errors.Is(err, ErrRejected) {
			t.Errorf("a TTL of 60 ns gives %v", err)
		}
	}
	_, err = jobs.Lock(ctx, "c", 60, 0)
	succeeds(t, err)
}

func TestAFractionalTTLIsAcceptedEverywhere(t *testing.T) {
	ctx, store := context.Background(), storeOfTest(t, "memory://fractions", Options{})
	_, err := store.CreateTable(ctx, "jobs", NewTable{Resolver: serial})
	succeeds(t, err)
	jobs := store.Table("jobs")
	for _, ttl := range []time.Duration{200 * time.Millisecond, 1500 * time.Millisecond} {
		_, ofCounter := jobs.Increment(ctx, "a", 1, TTL(ttl))
		_, ofLock := jobs.Lock(ctx, ttl.String(), ttl, 0)
		_, ofTouch := store.Table("default").Touch(ctx, "a", ttl)
		_, ofTable := store.CreateTable(ctx, "new", NewTable{TTL: TTL(ttl)})
		for _, err := range []error{ofCounter, ofLock, ofTouch, ofTable, jobs.Put(ctx, "b", nil, TTL(ttl))} {
			succeeds(t, err)
		}
	}
}
