package main

import (
	"context"
	"encoding/json"

	ashlar "example.org/ashlar/clients/go"
)

func operate(ctx context.Context, t *ashlar.Table[string], key string, c command) (any, error) {
	arguments := make([]string, len(c.Steps))
	sum := int64(0)
	for at, one := range c.Steps {
		switch argument := one[1].(type) {
		case string:
			arguments[at] = bytesOf(argument)
		case json.Number:
			number, err := argument.Int64()
			if err != nil {
				return nil, err
			}
			sum += number
		}
	}
	switch c.Type {
	case "counter":
		return t.Counter(key).Add(ctx, sum)
	case "register":
		return nil, t.Register(key).Assign(ctx, arguments[len(arguments)-1])
	case "set":
		if c.Steps[0][0] == "add" {
			return nil, t.Set(key).Add(ctx, arguments...)
		}
		return nil, t.Set(key).Remove(ctx, arguments...)
	}
	return nil, t.Map(key).Together(ctx, func(m *ashlar.Map) {
		for at, one := range c.Steps {
			inner := m
			for _, name := range one[2 : len(one)-1] {
				inner = inner.Map(name.(string))
			}
			field := one[len(one)-1].(string)
			switch one[0] {
			case "increment":
				by, _ := one[1].(json.Number).Int64()
				inner.Counter(field).Add(ctx, by)
			case "add":
				inner.Set(field).Add(ctx, arguments[at])
			case "remove":
				inner.Set(field).Remove(ctx, arguments[at])
			case "assign":
				inner.Register(field).Assign(ctx, arguments[at])
			case "clear":
				inner.Clear(ctx, field)
			}
		}
	})
}

func merged(ctx context.Context, t *ashlar.Table[string], key, kind string) (any, error) {
	switch kind {
	case "counter":
		return t.Counter(key).Value(ctx)
	case "set":
		return t.Set(key).Value(ctx)
	case "register":
		value, _, err := t.Register(key).Value(ctx)
		return value, err
	}
	return t.Map(key).Value(ctx)
}
