package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// These are field numbers of DescribeResponse in admin.proto.
const (
	supportedLevelField = 6
	activeLevelField    = 7
)

// featureLevels are the highest level that a member understands, and the level of its cluster.
type featureLevels struct{ supported, active uint64 }

// featureLevels asks any member. Go has no generated code for the Admin service, so the response arrives as unknown fields.
func (d deployed) featureLevels() (levels featureLevels, err error) {
	var response emptypb.Empty
	err = d.open(func(ctx context.Context, c *clientv3.Client, _ []string) error {
		return c.ActiveConnection().Invoke(ctx, "/kvorum.v1.Admin/Describe", new(emptypb.Empty), &response)
	})
	if err != nil {
		return levels, err
	}
	for fields := response.ProtoReflect().GetUnknown(); len(fields) > 0; {
		number, _, length := protowire.ConsumeField(fields)
		if length < 0 {
			return levels, protowire.ParseError(length)
		}
		switch value := fields[protowire.SizeTag(number):]; number {
		case supportedLevelField:
			levels.supported, _ = protowire.ConsumeVarint(value)
		case activeLevelField:
			levels.active, _ = protowire.ConsumeVarint(value)
		}
		fields = fields[length:]
	}
	return levels, nil
}
