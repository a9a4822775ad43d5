package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	ashlar "example.org/ashlar/clients/go"
)

var (
	locks   = map[string]*ashlar.Lock{}
	unknown error // of the last write whose outcome is
)

func serial(ctx context.Context, t *ashlar.Table[string], c command, ttl []ashlar.TTL) (any, error) {
	mutex.Lock()
	lock, last := locks[c.Name], unknown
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
		return ashlar.Settle(ctx, last)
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
