package main

import (
	"context"

	ashlar "example.org/ashlar/clients/go"
)

func list(ctx context.Context, t *ashlar.Table[string], c command) (any, error) {
	keys := ashlar.Range{Prefix: bytesOf(c.Prefix), From: bytesOf(c.FromKey), To: bytesOf(c.ToKey), Reverse: c.Reverse, Limit: c.Limit}
	pairs := [][2]string{}
	switch c.Do {
	case "count":
		return t.Count(ctx, keys)
	case "remove_all":
		return t.RemoveAll(ctx, keys)
	case "keys":
		out, scan := []string{}, t.ListKeys(keys)
		for scan.Next(ctx) {
			out = append(out, textOf(scan.Key()))
		}
		return out, scan.Err()
	case "page":
		entries, next, err := t.Page(ctx, keys, c.After)
		for _, e := range entries {
			pairs = append(pairs, [2]string{textOf(e.Key), textOf(e.Value)})
		}
		out := answer{"entries": pairs, "next": nil}
		if next != "" {
			out["next"] = next
		}
		return out, err
	}
	scan := t.List(keys)
	for scan.Next(ctx) {
		pairs = append(pairs, [2]string{textOf(scan.Entry().Key), textOf(scan.Entry().Value)})
	}
	return pairs, scan.Err()
}
