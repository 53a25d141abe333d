package rpc

import (
	"context"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/holdfast-db/holdfast"
)

// The service names of gRPC's health protocol.
const (
	healthAlive  = ""                 // the process is running
	healthReady  = "holdfast.ready"   // the node can serve clients: see node.Ready
	healthLeader = "holdfast.leader." // prefix, as in "holdfast.leader.1": the node is that shard's active leader
)

// healthInterval is how often Watch checks for a change.
const healthInterval = 500 * time.Millisecond

// health implements gRPC's health protocol.
type health struct {
	healthpb.UnimplementedHealthServer
	*Server
}

// Check returns NotFound for an unknown service name.
func (h *health) Check(_ context.Context, q *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	now := h.state(q.GetService())
	if now == healthpb.HealthCheckResponse_SERVICE_UNKNOWN {
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Field: "service", Message: strconv.Quote(q.GetService()) + " is not a health service of this node"}
	}
	return &healthpb.HealthCheckResponse{Status: now}, nil
}

// Watch sends the current status, and every change.
func (h *health) Watch(q *healthpb.HealthCheckRequest, stream grpc.ServerStreamingServer[healthpb.HealthCheckResponse]) error {
	tick := time.NewTicker(healthInterval)
	defer tick.Stop()
	for last := healthpb.HealthCheckResponse_UNKNOWN; ; {
		if now := h.state(q.GetService()); now != last {
			if err := stream.Send(&healthpb.HealthCheckResponse{Status: now}); err != nil {
				return err
			}
			last = now
		}
		select {
		case <-tick.C:
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-h.closing.Done():
			return errClosing
		}
	}
}

func (h *health) state(service string) healthpb.HealthCheckResponse_ServingStatus {
	yes, known := false, true
	switch shard, leads := strings.CutPrefix(service, healthLeader); {
	case service == healthAlive:
		yes = true
	case service == healthReady:
		yes = h.node.Ready()
	case leads:
		id, err := strconv.ParseUint(shard, 10, 32)
		yes, known = h.node.IsLeader(holdfast.ShardID(id)), err == nil
	default:
		known = false
	}
	switch {
	case !known:
		return healthpb.HealthCheckResponse_SERVICE_UNKNOWN
	case yes && h.closing.Err() == nil:
		return healthpb.HealthCheckResponse_SERVING
	}
	return healthpb.HealthCheckResponse_NOT_SERVING
}
