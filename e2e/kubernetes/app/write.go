package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const writePause = 200 * time.Millisecond

// write puts the keys PREFIX/POD/0, 1 and so on, each only after the one before was acknowledged. So a gap is a lost write,
// even when the pod is gone. Like a careful application, it retries only the errors that tell it to, and otherwise exits.
func write(ctx context.Context, prefix string) error {
	pod, err := os.Hostname()
	if err != nil {
		return err
	}
	c, err := store("http://127.0.0.1:2379")
	if err != nil {
		return err
	}
	defer c.Close()
	for n := 0; ; time.Sleep(writePause) {
		one, cancel := context.WithTimeout(ctx, callTimeout)
		_, err := c.Put(one, fmt.Sprintf("%s/%s/%d", prefix, pod, n), "")
		cancel()
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			n++
		case retryable(err):
			fmt.Println(time.Now().Format(time.TimeOnly), err)
		default:
			return err
		}
	}
}

func retryable(err error) bool {
	code := status.Code(err)
	if known := new(rpctypes.EtcdError); errors.As(err, known) {
		code = known.Code()
	}
	return code == codes.Unavailable || code == codes.DeadlineExceeded || errors.Is(err, context.DeadlineExceeded)
}
