package main

import (
	"context"
	"errors"
	"sort"

	ashlar "example.org/ashlar/clients/go"
)

type iterator interface {
	Next(context.Context) bool
	Err() error
	Close() error
}

type namedIterator struct {
	iterator
	item func() any
}

var iterators = map[string]namedIterator{}

func watched(e *ashlar.Entry[string]) answer {
	out := shown(e)
	if out["key"] = textOf(e.Key); len(e.Siblings) > 1 && options.Merge == "" {
		var siblings []string
		for _, one := range e.Siblings {
			siblings = append(siblings, textOf(one))
		}
		sort.Strings(siblings)
		out["siblings"] = siblings
		delete(out, "value")
	}
	return out
}

func shownEvent(e ashlar.FeedEvent[string]) answer {
	out := answer{"kind": e.Kind, "position": nil}
	if e.Position != nil {
		out["position"] = textOf(string(e.Position))
	}
	if e.Kind == ashlar.Change {
		out["key"], out["entry"] = textOf(e.Key), nil
	}
	if e.Entry != nil {
		out["entry"] = watched(e.Entry)
	}
	return out
}

func newIterator(t *ashlar.Table[string], c command) namedIterator {
	switch c.Do {
	case "watch":
		w := t.Watch(bytesOf(c.Key))
		return namedIterator{w, func() any { return watched(w.Entry()) }}
	case "watch_group":
		w := t.WatchGroup(bytesOf(c.Prefix))
		return namedIterator{w, func() any {
			all := []answer{}
			for _, e := range w.Entries() {
				all = append(all, watched(e))
			}
			return all
		}}
	}
	feed := ashlar.Feed{FromNow: c.FromNow, UntilCaughtUp: c.Follow != nil && !*c.Follow}
	if c.Since != nil {
		feed.Since = []byte(bytesOf(*c.Since))
	}
	if c.Share != nil {
		feed.Share, feed.Shares = c.Share[0], c.Share[1]
	}
	f := t.Changes(feed)
	return namedIterator{f, func() any { return shownEvent(f.Event()) }}
}

func iterate(ctx context.Context, t *ashlar.Table[string], c command) (any, error) {
	mutex.Lock()
	if c.Do != "next" && c.Do != "stop" {
		iterators[c.Name] = newIterator(t, c)
	}
	it := iterators[c.Name]
	mutex.Unlock()
	if c.Do == "stop" {
		return nil, it.Close()
	} else if c.Do != "next" {
		return nil, nil
	}
	items, count := []any{}, 1
	if c.Count != nil {
		count = *c.Count
	}
	for len(items) < count {
		if !it.Next(ctx) && !errors.Is(it.Err(), ashlar.ErrSiblings) {
			return items, it.Err()
		}
		items = append(items, it.item())
	}
	return items, nil
}
