package ashlar

import (
	"encoding/binary"
	"time"
)

// memoryVersion is one version of a key: a plain value, a CRDT (in leaves) or a tombstone. number is the key's change counter at the time
// of the write.
type memoryVersion struct {
	version
	number  uint64
	leaves  leaves
	removed bool
}

// numbers returns the change numbers in the version: one for a plain value, or one for each field or element of a CRDT.
func (v *memoryVersion) numbers() (all []uint64) {
	for _, one := range v.leaves {
		all = append(all, one.number)
	}
	if v.leaves == nil {
		all = append(all, v.number)
	}
	return all
}

// memoryCell is one key of the in-memory store. As on a node, tombstones and expired values stay until a write replaces them. The key's
// changes are numbered. A causal context holds the latest number, followed by any earlier numbers that the client has not seen.
type memoryCell struct {
	last     uint64
	versions []*memoryVersion
}

func (c *memoryCell) alive() (all []*memoryVersion) {
	now := time.Now().UnixMicro()
	for _, one := range c.versions {
		if !one.removed && (one.expires == 0 || one.expires > now) {
			all = append(all, one)
		}
	}
	return all
}

// context returns the causal context for a read, which covers all changes so far.
func (c *memoryCell) context() []byte { return binary.BigEndian.AppendUint64(nil, c.last) }

func sawNothing(context []byte) bool {
	return len(context) < 8 || binary.BigEndian.Uint64(context) == 0
}

func hasSeen(context []byte, number uint64) bool {
	if len(context) < 8 || number > binary.BigEndian.Uint64(context) {
		return false
	}
	for at := 8; at < len(context); at += 8 {
		if binary.BigEndian.Uint64(context[at:]) == number {
			return false
		}
	}
	return true
}

func (c *memoryCell) isSeenBy(context []byte) bool {
	for _, one := range c.versions {
		for _, number := range one.numbers() {
			if !hasSeen(context, number) {
				return false
			}
		}
	}
	return true
}

// replace replaces the versions that the context covers with a value or a tombstone, and returns the context of that write.
func (c *memoryCell) replace(context []byte, made memoryVersion) []byte {
	c.last++
	made.number = c.last
	left, after := []*memoryVersion(nil), c.context()
	for _, one := range c.versions {
		for name, leaf := range one.leaves {
			if hasSeen(context, leaf.number) {
				delete(one.leaves, name)
			}
		}
		if len(one.leaves) > 0 || one.leaves == nil && !hasSeen(context, one.number) {
			left = append(left, one)
			for _, number := range one.numbers() {
				after = binary.BigEndian.AppendUint64(after, number)
			}
		}
	}
	c.versions = append(left, &made)
	return after
}

func (c *memoryCell) found(withoutValues bool) (all []version) {
	for _, stored := range c.alive() {
		one := stored.version
		if one.kind = "plain"; stored.leaves != nil {
			one.kind, one.value = stored.leaves.kind(), stored.leaves.shown()
		}
		if one.value = append([]byte{}, one.value...); withoutValues { // The value is copied, because the application may modify it.
			one.value = nil
		}
		all = append(all, one)
	}
	return all
}
