package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

const (
	loneRatioMin = 0.95
	sortedKeys   = 20_000
	keysPerTxn   = 100
	probePause   = time.Second
)

// compareLone measures what fair shares cost the only real client of a cluster with authentication.
func compareLone(ctx context.Context) error {
	var builds [2]build
	var refused, allowed []func() error
	for i, extra := range [][]string{nil, strings.Fields(*flags)} {
		cluster, remove, err := start(*server, append(extra, "--quota-backend-bytes=8000000000", "--auth-token-ttl=86400")...)
		if err != nil {
			return err
		}
		defer remove()
		anonymous, err := connect(quietSource, addressOf(cluster))
		if err != nil {
			return err
		}
		defer anonymous.Close()
		if err := errors.Join(writeSortedKeys(ctx, pb.NewKVClient(anonymous)), enableAuth(ctx, pb.NewAuthClient(anonymous))); err != nil {
			return err
		}
		users := map[string]pb.KVClient{}
		for _, user := range []string{"shop", "monitor"} {
			login, err := pb.NewAuthClient(anonymous).Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: user})
			if err != nil {
				return err
			}
			connection, err := connect(quietSource, addressOf(cluster), grpc.WithPerRPCCredentials(token(login.Token)))
			if err != nil {
				return err
			}
			defer connection.Close()
			users[user] = pb.NewKVClient(connection)
		}
		builds[i] = build{name: []string{"without", "with fair shares"}[i], cluster: cluster, kv: users["shop"]}
		refused = append(refused, healthProbe(ctx, pb.NewKVClient(anonymous), rpctypes.ErrGRPCUserEmpty))
		allowed = append(allowed, healthProbe(ctx, users["monitor"], nil))
	}
	list := workload{"sorted list", 1, listSorted}
	for _, b := range builds {
		if err := errors.Join(warmUp(ctx, b.kv, workloads[0]), warmUp(ctx, b.kv, workloads[1]), errorOf(drive(ctx, b.kv, list, *phase))); err != nil {
			return err
		}
	}
	var missed []error
	for _, c := range []struct {
		workload
		beside string
		probes []func() error
	}{
		{workload: workloads[0]}, {workload: workloads[1]}, {workload: list},
		{list, " beside a refused probe", refused}, {list, " beside an allowed probe", allowed},
	} {
		c.name += c.beside
		stop := repeat(c.probes)
		// Each round must have a probe in it.
		ratio, err := alternate(ctx, builds[0], builds[1], c.workload, max(*phase/4, probePause))
		if err := errors.Join(err, stop()); err != nil {
			return err
		}
		if ratio < loneRatioMin {
			missed = append(missed, fmt.Errorf("%s: fair shares leave %.1f %% of the throughput; the goal is %.0f %%", c.name, 100*ratio, 100*loneRatioMin))
		}
	}
	return errors.Join(missed...)
}

func listSorted(ctx context.Context, kv pb.KVClient, _ int64) error {
	return errorOf(kv.Range(ctx, &pb.RangeRequest{Key: []byte(listedPrefix), RangeEnd: []byte(listedEnd),
		SortTarget: pb.RangeRequest_MOD, SortOrder: pb.RangeRequest_DESCEND, Limit: 100}))
}

func healthProbe(ctx context.Context, kv pb.KVClient, expected error) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(ctx, quietTimeout)
		defer cancel()
		if _, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("health")}); !errors.Is(err, expected) {
			return fmt.Errorf("the probe's error is %v instead of %v", err, expected)
		}
		return nil
	}
}

// repeat runs the probes every second. The function that it returns ends them, with their first error.
func repeat(probes []func() error) func() error {
	result := make(chan error)
	go func() {
		var first error
		for {
			for _, probe := range probes {
				first = cmp.Or(first, probe())
			}
			select {
			case result <- first:
				return
			case <-time.After(probePause):
			}
		}
	}()
	return func() error { return <-result }
}

func writeSortedKeys(ctx context.Context, kv pb.KVClient) error {
	for first := 0; first < sortedKeys; first += keysPerTxn {
		txn := &pb.TxnRequest{}
		for i := range keysPerTxn {
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "%sdefault/%d", listedPrefix, first+i), Value: smallValue}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		if _, err := kv.Txn(ctx, txn); err != nil {
			return err
		}
	}
	return nil
}

func enableAuth(ctx context.Context, auth pb.AuthClient) error {
	allKeys := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte{0}, RangeEnd: []byte{0}}
	for _, user := range []string{"root", "shop", "monitor"} {
		if err := errors.Join(
			errorOf(auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: user, Password: user})),
			errorOf(auth.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: user})),
			errorOf(auth.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: user, Perm: allKeys})),
			errorOf(auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: user, Role: user})),
		); err != nil {
			return err
		}
	}
	return errorOf(auth.AuthEnable(ctx, &pb.AuthEnableRequest{}))
}

// token is the credential of a user who has logged in.
type token string

func (t token) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"token": string(t)}, nil
}

func (token) RequireTransportSecurity() bool { return false }

func errorOf[T any](_ T, err error) error { return err }
