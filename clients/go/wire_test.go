package ashlar

import "testing"

// Decoding must be safe for any bytes that a node, or an impostor, sends.
func FuzzAnswer(f *testing.F) {
	f.Add([]byte("\x80\x01\x00\x02\x00\x00\x00\x03get\x00\x00\x00\x01\x0c\x00\x00\x08\x00\x01\x00\x00\x00\x01\x0f\x00\x02\x0c\x00\x00\x00\x01" +
		"\x0b\x00\x01\x00\x00\x00\x03tea\x0a\x00\x02\x00\x00\x00\x00\x00\x00\x00\x07\x00\x0b\x00\x03\x00\x00\x00\x01c\x00\x00"))
	f.Add([]byte("\x80\x01\x00\x02\x00\x00\x00\x03get\x00\x00\x00\x01\x0c\x00\x01\x08\x00\x01\x00\x00\x00\x02\x0b\x00\x02\x00\x00\x00\x02no\x00\x00"))
	f.Add([]byte("\x80\x01\x00\x03\x00\x00\x00\x03get\x00\x00\x00\x01\x0b\x00\x01\x00\x00\x00\x02no\x0d\x00\x02\x0b\x0f\x00\x00\x00\x01\x00"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		for call := range layouts {
			out := found{}
			bad, err := answer(frame, 1, func(r *reader) { out = r.response(call) })
			if size := len(out.context) + len(out.page) + len(out.versions) + len(out.items); err == nil && bad == nil && size > len(frame) {
				t.Errorf("%d bytes hold %d things", len(frame), size)
			}
		}
		_, _ = answer(frame, 1, func(r *reader) { r.hello() })
		_, _ = answer(frame, 1, func(r *reader) { r.ring() })
	})
}
