package fairness

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
)

const (
	floodSource      = "127.0.0.2"
	floodConnections = 4
	floodWorkers     = 32
	listedKeys       = 2_000
	listedValueBytes = 2 << 10
	putBytes         = 1 << 20
	listedPrefix     = "/registry/example.com/widgets/"
	listedEnd        = "/registry/example.com/widgets0"
)

// sizeOnly does not decode responses, so that the flood needs little of the server's CPU.
type sizeOnly struct{ encoding.CodecV2 }

func (sizeOnly) Unmarshal(data mem.BufferSlice, size any) error {
	*size.(*int) = data.Len()
	return nil
}

// FloodCommand is the internal command with which the benchmark starts itself as the flooding client.
const FloodCommand = "flooding-client"

// Flood sends one kind of request without a pause until the context ends. It then prints its MB/s and how many requests failed.
func Flood(ctx context.Context, kind, address string) error {
	var connections []*grpc.ClientConn
	for range floodConnections {
		connection, err := connect(floodSource, address)
		if err != nil {
			return err
		}
		defer connection.Close()
		connections = append(connections, connection)
	}
	codec := grpc.ForceCodecV2(sizeOnly{encoding.GetCodecV2("proto")})
	value := make([]byte, putBytes)
	var moved, failed atomic.Int64
	workers := floodWorkers
	var once func(*grpc.ClientConn) error
	switch kind {
	case "lists":
		once = func(c *grpc.ClientConn) error {
			size := 0
			list := &pb.RangeRequest{Key: []byte(listedPrefix), RangeEnd: []byte(listedEnd)}
			err := c.Invoke(ctx, pb.KV_Range_FullMethodName, list, &size, codec)
			moved.Add(int64(size))
			return err
		}
	case "puts":
		once = func(c *grpc.ClientConn) error {
			_, err := pb.NewKVClient(c).Put(ctx, &pb.PutRequest{Key: []byte("/registry/configmaps/large"), Value: value})
			if err == nil {
				moved.Add(putBytes)
			}
			return err
		}
	case "watches":
		once = func(c *grpc.ClientConn) error { return replay(ctx, c, codec, &moved) }
	case "resets":
		workers = 1
		once = func(*grpc.ClientConn) error { return resetStreams(ctx, address, &moved) }
	default:
		return fmt.Errorf("there is no flood %q", kind)
	}
	began := time.Now()
	var all sync.WaitGroup
	for i := range workers {
		all.Go(func() {
			for ctx.Err() == nil {
				if once(connections[i%floodConnections]) != nil && ctx.Err() == nil {
					failed.Add(1)
				}
			}
		})
	}
	fmt.Println("started")
	all.Wait()
	fmt.Printf("rate %f failed %d\n", float64(moved.Load())/1e6/time.Since(began).Seconds(), failed.Load())
	return nil
}

// replay watches the listed keys from the first revision, until it has received them all.
func replay(ctx context.Context, c *grpc.ClientConn, codec grpc.CallOption, moved *atomic.Int64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := c.NewStream(ctx, &pb.Watch_ServiceDesc.Streams[0], pb.Watch_Watch_FullMethodName, codec)
	if err != nil {
		return err
	}
	create := &pb.WatchCreateRequest{Key: []byte(listedPrefix), RangeEnd: []byte(listedEnd), StartRevision: 1}
	err = stream.SendMsg(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	for received := 0; err == nil && received < listedKeys*listedValueBytes; {
		size := 0
		err = stream.RecvMsg(&size)
		received += size
		moved.Add(int64(size))
	}
	return err
}

// resetStreams opens calls on one connection and cancels each at once.
func resetStreams(ctx context.Context, address string, moved *atomic.Int64) error {
	c, err := from(floodSource).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	go func() { _, _ = io.Copy(io.Discard, c) }()
	var block, out bytes.Buffer
	headers := hpack.NewEncoder(&block)
	out.WriteString(http2.ClientPreface)
	frames := http2.NewFramer(&out, nil)
	_ = frames.WriteSettings()
	for id := uint32(1); id < 1<<30; id += 2 {
		block.Reset()
		for _, field := range [][2]string{
			{":method", "POST"}, {":scheme", "http"}, {":path", pb.KV_Range_FullMethodName},
			{":authority", address}, {"content-type", "application/grpc"}, {"te", "trailers"},
		} {
			_ = headers.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
		}
		_ = frames.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: block.Bytes(), EndHeaders: true})
		_ = frames.WriteRSTStream(id, http2.ErrCodeCancel)
		if out.Len() > 32<<10 {
			written, err := out.WriteTo(c)
			if err != nil {
				return err
			}
			moved.Add(written)
		}
	}
	return nil
}
