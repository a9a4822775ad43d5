package ashlar

import "context"

// The application's hooks must not change the result of a call, whose write may already have been applied, so a panic in a hook is only
// logged. The exception is a panic in Around before the call starts. Nothing has been sent then, so the panic reaches the caller.

// survive recovers from a panic in a hook and logs it. It must be deferred.
func (c *caller) survive(hook string) {
	if why := recover(); why != nil && c.isLogDue("hook "+hook) {
		c.print("the %s hook panicked, and the call continued without it: %v", hook, why)
	}
}

func (c *caller) onCall(event Event) {
	defer c.survive("OnCall")
	c.options.OnCall(event)
}

func (c *caller) traceparent(ctx context.Context) string {
	defer c.survive("Trace")
	return c.options.Trace(ctx)
}

// begin calls the Around hook. The caller must call end on the result, with the error of the call.
func (c *caller) begin(ctx *context.Context, name, table string) begun {
	if c.options.Around == nil {
		return begun{}
	}
	inner, done := c.options.Around(context.WithValue(*ctx, timingKey{}, new(slowestTiming)), Call{Name: name, Table: table})
	*ctx = inner
	return begun{c, done}
}

// beginUnstoppable is like begin, but recovers from a panic in the hook, because a lock must be renewed or released in any case.
func (c *caller) beginUnstoppable(ctx *context.Context, name, table string) begun {
	defer c.survive("Around")
	return c.begin(ctx, name, table)
}

// begun holds the function that Around returned for the end of a call, if there is one.
type begun struct {
	caller *caller
	done   func(error)
}

// end reports the call's error to the Around hook. It is a method rather than a closure, which would force the error onto the heap.
func (b begun) end(err *error) {
	if b.done != nil {
		defer b.caller.survive("Around")
		b.done(*err)
	}
}
