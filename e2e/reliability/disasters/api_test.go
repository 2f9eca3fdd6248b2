package disasters

import (
	"context"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"

	"kvorum.io/e2e/harness/suite"
)

// message is an encoded message of kvorum.v1, which has no Go stubs. The field numbers are those of standby.proto and usage.proto.
type message []byte

func (m message) withNumber(field protowire.Number, value uint64) message {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), value)
}

func (m message) withBytes(field protowire.Number, value []byte) message {
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), value)
}

// field returns the first encoded value with this number, or nil. gRPC has already checked the outermost encoding.
func (m message) field(wanted protowire.Number) []byte {
	for {
		number, _, length := protowire.ConsumeField(m)
		if length < 0 {
			return nil
		}
		if number == wanted {
			return m[protowire.SizeTag(number):length]
		}
		m = m[length:]
	}
}

func (m message) number(field protowire.Number) int64 {
	value, _ := protowire.ConsumeVarint(m.field(field))
	return int64(value)
}

func (m message) bytes(field protowire.Number) message {
	value, _ := protowire.ConsumeBytes(m.field(field))
	return value
}

func (c *connection) call(ctx context.Context, method string, request message) (message, error) {
	var in, out emptypb.Empty
	in.ProtoReflect().SetUnknown([]byte(request))
	err := c.Invoke(ctx, "/kvorum.v1."+method, &in, &out)
	return message(out.ProtoReflect().GetUnknown()), err
}

const (
	seeding = iota + 1
	following
	diverged
	promoted
)

type standbyStatus struct {
	state, revision, promotedRevision, seeds, skipped int64
	problem                                           string
	hasData, stalled                                  bool
}

func (c *connection) standbyStatus(ctx context.Context) (standbyStatus, error) {
	response, err := c.call(ctx, "Standby/Status", nil)
	s := response.bytes(2)
	return standbyStatus{state: s.number(1), revision: s.number(3), promotedRevision: s.number(8), problem: string(s.bytes(9)),
		seeds: s.number(10), hasData: s.number(11) != 0, stalled: s.number(12) != 0, skipped: s.number(14)}, err
}

func (c *connection) promote(ctx context.Context) error {
	return suite.ErrorOf(c.call(ctx, "Standby/Promote", nil))
}

func (c *connection) follow(ctx context.Context) error {
	return suite.ErrorOf(c.call(ctx, "Standby/Follow", nil))
}

func (c *connection) acceptSource(ctx context.Context) error {
	return suite.ErrorOf(c.call(ctx, "Standby/Follow", message{}.withNumber(1, 1)))
}

type prefixQuota struct {
	prefix        string
	maxKeys, keys int64
}

func (c *connection) setQuota(ctx context.Context, q prefixQuota) error {
	quota := message{}.withBytes(1, []byte(q.prefix)).withNumber(3, uint64(q.maxKeys))
	return suite.ErrorOf(c.call(ctx, "Quotas/Set", message{}.withBytes(1, quota)))
}

func (c *connection) firstQuota(ctx context.Context) (prefixQuota, error) {
	response, err := c.call(ctx, "Quotas/List", nil)
	quota, usage := response.bytes(2).bytes(1), response.bytes(2).bytes(2)
	return prefixQuota{string(quota.bytes(1)), quota.number(3), usage.number(1)}, err
}
