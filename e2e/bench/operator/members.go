//go:build linux

package operator

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"kvorum.io/e2e/bench/measure"
)

// members answers the operator's calls for all members of all clusters, each with its own certificate. The first member always leads.
type members struct {
	mutex    sync.Mutex
	clusters map[string]*cluster
	users    atomic.Int64
}

type cluster struct {
	silent              atomic.Bool
	index, authRevision uint64
	members             map[string]*member
	listed              []*pb.Member
	roles               map[string][]*authpb.Permission
	users               map[string][]string
}

type member struct {
	id          uint64
	configHash  string
	certificate *tls.Certificate
	// loaded has a PEM file for each role of kvorum.v1.Certificate.
	loaded [][]byte
}

func startMembers(s *measure.Session, host string) *members {
	m := &members{clusters: map[string]*cluster{}}
	config := &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (found *tls.Certificate, _ error) {
		in, name := addressee(hello.ServerName)
		m.update(in, name, func(one *member) { found = one.certificate })
		return found, nil
	}}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(config)), grpc.UnknownServiceHandler(m.serve))
	go server.Serve(measure.Must(net.Listen("tcp", host+":2379")))
	// The operator asks only members that do not serve for their progress, so this port never responds.
	metrics := measure.Must(net.Listen("tcp", host+":2381"))
	s.Defer(func() { server.Stop(); metrics.Close() })
	return m
}

func addressee(host string) (namespace, name string) {
	name, rest, _ := strings.Cut(host, ".demo-peer.")
	namespace, _, _ = strings.Cut(rest, ".")
	return namespace, name
}

func (m *members) cluster(namespace string) *cluster {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.clusters[namespace] == nil {
		c := &cluster{index: 10, members: map[string]*member{}, roles: map[string][]*authpb.Permission{}, users: map[string][]string{}}
		m.clusters[namespace] = c
	}
	return m.clusters[namespace]
}

func (m *members) update(namespace, name string, change func(*member)) {
	c := m.cluster(namespace)
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if c.members[name] == nil {
		c.members[name] = &member{id: uint64(len(c.members) + 1)}
		// Nobody adds the first member, or the members of a copied cluster.
		if len(c.listed) < len(c.members) {
			c.listed = append(c.listed, &pb.Member{ID: c.members[name].id, PeerURLs: []string{"https://" + name + ".demo-peer." + namespace + ".svc:2380"}})
		}
		c.listed[len(c.listed)-1].Name = name
	}
	change(c.members[name])
}

func (m *members) serve(_ any, stream grpc.ServerStream) error {
	headers, _ := metadata.FromIncomingContext(stream.Context())
	method, _ := grpc.MethodFromServerStream(stream)
	method = path.Base(method)
	in, name := addressee(headers[":authority"][0])
	c := m.cluster(in)
	var request emptypb.Empty
	switch err := stream.RecvMsg(&request); {
	case err != nil:
		return err
	case c.silent.Load():
		<-stream.Context().Done()
		return status.FromContextError(stream.Context().Err()).Err()
	case method == "Authenticate":
		return stream.SendMsg(&pb.AuthenticateResponse{Token: "valid"})
	case len(headers["token"]) == 0:
		return rpctypes.ErrGRPCUserEmpty
	case headers["token"][0] != "valid":
		return rpctypes.ErrGRPCInvalidAuthToken
	case method == "UserGrantRole":
		m.users.Add(1)
	}
	var response proto.Message
	m.update(in, name, func(one *member) { response = proto.Clone(c.answer(one, method, request.ProtoReflect().GetUnknown())) })
	if response == nil {
		return status.Error(codes.Unimplemented, "the simulated member has no method "+method)
	}
	return stream.SendMsg(response)
}

func decoded[T proto.Message](request []byte, into T) T {
	_ = proto.Unmarshal(request, into)
	return into
}

func (c *cluster) answer(m *member, method string, request []byte) proto.Message {
	header := &pb.ResponseHeader{ClusterId: 1000, MemberId: m.id, Revision: 1, RaftTerm: 2}
	switch method {
	case "Status":
		return &pb.StatusResponse{Header: header, Leader: 1, RaftTerm: 2, RaftIndex: c.index, RaftAppliedIndex: c.index,
			DbSize: 1 << 20, DbSizeInUse: 1 << 20, IsLearner: c.listed[m.id-1].IsLearner}
	case "Describe":
		return c.describe(m, header)
	case "MemberList":
		return &pb.MemberListResponse{Header: header, Members: c.listed}
	case "MemberAdd":
		c.index++
		c.listed = append(c.listed, &pb.Member{ID: uint64(len(c.listed) + 1), PeerURLs: decoded(request, &pb.MemberAddRequest{}).PeerURLs, IsLearner: true})
		return &pb.MemberAddResponse{Member: c.listed[len(c.listed)-1]}
	case "MemberPromote":
		c.listed[decoded(request, &pb.MemberPromoteRequest{}).ID-1].IsLearner = false
		return &emptypb.Empty{}
	case "HashKV":
		return &pb.HashKVResponse{Header: header, Hash: 1, HashRevision: 1}
	case "List", "Reload":
		return &emptypb.Empty{}
	case "AuthStatus":
		c.index++
		return &pb.AuthStatusResponse{Header: header, Enabled: true, AuthRevision: c.authRevision}
	}
	return c.answerAuth(method, request)
}

func (c *cluster) answerAuth(method string, request []byte) proto.Message {
	// Each of these requests begins with a name.
	name := decoded(request, &pb.AuthUserGetRequest{}).Name
	switch method {
	case "RoleList":
		return &pb.AuthRoleListResponse{Roles: slices.Collect(maps.Keys(c.roles))}
	case "RoleGet":
		return &pb.AuthRoleGetResponse{Perm: c.roles[name]}
	case "UserList":
		return &pb.AuthUserListResponse{Users: slices.Collect(maps.Keys(c.users))}
	case "UserGet":
		return &pb.AuthUserGetResponse{Roles: c.users[name]}
	case "RoleAdd":
		c.roles[name] = nil
	case "RoleGrantPermission":
		c.roles[name] = append(c.roles[name], decoded(request, &pb.AuthRoleGrantPermissionRequest{}).Perm)
	case "UserAdd":
		c.users[name] = nil
	case "UserGrantRole":
		c.users[name] = append(c.users[name], decoded(request, &pb.AuthUserGrantRoleRequest{}).Role)
	default:
		return nil
	}
	c.index++
	c.authRevision++
	return &emptypb.Empty{}
}

// wire encodes messages of kvorum.v1, which has no Go types.
type wire []byte

func (w wire) number(field protowire.Number, value uint64) wire {
	return protowire.AppendVarint(protowire.AppendTag(w, field, protowire.VarintType), value)
}

func (w wire) text(field protowire.Number, value string) wire {
	return protowire.AppendString(protowire.AppendTag(w, field, protowire.BytesType), value)
}

func (c *cluster) describe(m *member, header *pb.ResponseHeader) proto.Message {
	encoded, _ := proto.Marshal(header)
	w := wire{}.text(1, string(encoded)).text(3, version).text(5, "3.6.0").number(7, 1).text(8, m.configHash).number(12, 1).number(13, c.index).number(14, 2)
	w = w.number(15, c.index).number(16, c.index).text(18, string(wire{}.number(1, 1<<20).number(2, 1<<20).number(11, 0)))
	for role, file := range m.loaded {
		for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
			w = w.text(10, string(wire{}.number(1, uint64(role)).text(5, fmt.Sprintf("%x", sha256.Sum256(block.Bytes)))))
		}
	}
	return decoded(w, &emptypb.Empty{})
}
