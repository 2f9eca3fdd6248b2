package undo

import (
	"bytes"
	"context"
	"io"
	"net"
	"os/exec"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/emptypb"

	"kvorum.io/e2e/harness/local"
)

// A proxy forwards gRPC calls to a member, and kills its client at an exact point: the put of one key has been committed but not acknowledged.
type proxy struct {
	address string
	member  *grpc.ClientConn

	// transaction is held until a killed client is gone, so that none of its later transactions gets to the member.
	transaction sync.Mutex
	lastKey     string
	kill        func() error
}

func startProxy(t *testing.T, member *local.Member) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	p := &proxy{address: listener.Addr().String()}
	p.member, err = grpc.NewClient(local.Address(member.Client), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	front := grpc.NewServer(grpc.UnknownServiceHandler(p.forward))
	go front.Serve(listener)
	t.Cleanup(func() {
		front.Stop()
		p.member.Close()
	})
	return p
}

// runUntil runs a client, and sends it SIGKILL when it has written the key.
func (p *proxy) runUntil(t *testing.T, cmd *exec.Cmd, key string) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	p.transaction.Lock()
	err := cmd.Start()
	p.lastKey, p.kill = key, cmd.Process.Kill
	p.transaction.Unlock()
	must(t, err)
	err = cmd.Wait()
	p.transaction.Lock()
	defer p.transaction.Unlock()
	if p.lastKey != "" {
		t.Fatalf("the command has ended without writing %s: %v: %s", key, err, &out)
	}
}

func (p *proxy) forward(_ any, client grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(client)
	headers, _ := metadata.FromIncomingContext(client.Context())
	ctx := metadata.NewOutgoingContext(client.Context(), headers)
	if method == pb.KV_Txn_FullMethodName {
		return p.forwardTransaction(ctx, client)
	}
	member, err := p.member.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	go func() {
		if copyMessages(member.SendMsg, client.RecvMsg) == nil {
			member.CloseSend()
		}
	}()
	if headers, err := member.Header(); err == nil {
		client.SetHeader(headers)
	}
	err = copyMessages(client.SendMsg, member.RecvMsg)
	client.SetTrailer(member.Trailer())
	return err
}

func (p *proxy) forwardTransaction(ctx context.Context, client grpc.ServerStream) error {
	p.transaction.Lock()
	defer p.transaction.Unlock()
	var request pb.TxnRequest
	if err := client.RecvMsg(&request); err != nil {
		return err
	}
	var headers metadata.MD
	response, err := pb.NewKVClient(p.member).Txn(ctx, &request, grpc.Header(&headers))
	if err != nil {
		return err
	}
	for _, operation := range request.Success {
		if put := operation.GetRequestPut(); response.Succeeded && put != nil && string(put.Key) == p.lastKey {
			p.lastKey = ""
			if err := p.kill(); err != nil {
				return err
			}
			<-ctx.Done()
			return ctx.Err()
		}
	}
	client.SetHeader(headers)
	return client.SendMsg(response)
}

func copyMessages(send, receive func(any) error) error {
	for {
		var message emptypb.Empty // It keeps all fields as unknown ones.
		if err := receive(&message); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if err := send(&message); err != nil {
			return err
		}
	}
}
