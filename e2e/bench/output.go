package main

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// untilOutputCloses ends a context when nobody reads the standard output or the standard error any more.
// SIGPIPE alone does not prove that, because a write to a closed socket also raises it.
func untilOutputCloses(parent context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(parent)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGPIPE)
	go func() {
		for range signals {
			if hasNoReader(1) || hasNoReader(2) {
				cancel(errors.New("the output has been closed"))
			}
		}
	}()
	return ctx
}

func hasNoReader(descriptor int32) bool {
	broken, _ := unix.Poll([]unix.PollFd{{Fd: descriptor}}, 0)
	return broken > 0
}
