package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	ashlar "example.org/ashlar/clients/go"
)

var (
	locks   = map[string]*ashlar.Lock{}
	unknown error // the most recent ErrOutcomeUnknown, for the command `settle`
	counted bool  // whether an increment was made, in which case `settle` also reports its result
)

func serial(ctx context.Context, t *ashlar.Table[string], c command, ttl []ashlar.TTL) (any, error) {
	mutex.Lock()
	lock, last, isIncrement := locks[c.Name], unknown, counted
	mutex.Unlock()
	switch c.Do {
	case "create":
		e, err := t.Create(ctx, bytesOf(c.Key), bytesOf(c.Value.(string)), ttl...)
		mutex.Lock()
		defer mutex.Unlock()
		if err == nil {
			entries[c.Key] = e
		}
		return nil, err
	case "settle":
		if !isIncrement {
			return ashlar.Settle(ctx, last)
		}
		value, applied, err := ashlar.SettleIncrement(ctx, last)
		if !applied {
			return false, err
		}
		return fmt.Sprint(value), err
	case "held":
		return lock.Held(), nil
	case "lost":
		<-lock.Lost()
		return true, nil
	case "release":
		return nil, lock.Release(ctx)
	}
	wait := 2 * time.Duration(ttl[0])
	if c.WaitMs != nil {
		wait = time.Duration(*c.WaitMs) * time.Millisecond
	}
	lock, err := t.Lock(ctx, bytesOf(c.Key), time.Duration(ttl[0]), wait)
	if err != nil {
		return nil, err
	} else if c.Do == "fenced" {
		return fenced(ctx, lock, c.Port)
	}
	mutex.Lock()
	defer mutex.Unlock()
	locks[c.Name] = lock
	return lock.Token, nil
}

func increment(ctx context.Context, t *ashlar.Table[string], c command, ttl []ashlar.TTL) (any, error) {
	mutex.Lock()
	counted = true
	mutex.Unlock()
	by, err := strconv.ParseInt(c.By, 10, 64)
	if c.By == "" {
		by = 1
	} else if err != nil {
		return nil, errTyped
	}
	var options []ashlar.IncrementOption
	if bound, err := strconv.ParseInt(c.Min, 10, 64); err == nil {
		options = append(options, ashlar.Min(bound))
	}
	if bound, err := strconv.ParseInt(c.Max, 10, 64); err == nil {
		options = append(options, ashlar.Max(bound))
	}
	for _, one := range ttl {
		options = append(options, one)
	}
	value, err := t.Increment(ctx, bytesOf(c.Key), by, options...)
	return fmt.Sprint(value), err
}

func fenced(ctx context.Context, lock *ashlar.Lock, port int) (any, error) {
	plug, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return nil, err
	}
	defer plug.Close()
	number, verdict := 0, ""
	fmt.Fprintln(plug, lock.Token)
	fmt.Fscanln(plug, &number)
	fmt.Fprintln(plug, number+1)
	fmt.Fscanln(plug, &verdict)
	return []any{verdict, errors.Is(lock.Release(ctx), ashlar.ErrLockLost)}, nil
}
