package rpc

import (
	"context"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// The service names of gRPC's health protocol.
const (
	healthAlive  = ""                 // the process is running
	healthReady  = "holdfast.ready"   // the node can serve clients: see node.Ready
	healthLeader = "holdfast.leader." // prefix, as in "holdfast.leader.1": the node is that shard's active leader
)

// healthInterval is how often the gRPC health service checks whether the status has changed, to notify watchers.
const healthInterval = 500 * time.Millisecond

// health implements gRPC's health protocol.
type health struct {
	healthpb.UnimplementedHealthServer
	*Server
}

// Check implements the gRPC health check. It returns NotFound for an unknown service name.
func (h *health) Check(_ context.Context, req *healthpb.HealthCheckRequest) (*healthpb.HealthCheckResponse, error) {
	current := h.state(req.GetService())
	if current == healthpb.HealthCheckResponse_SERVICE_UNKNOWN {
		return nil, &holdfast.Error{
			Kind:    holdfast.NotFound,
			Field:   "service",
			Message: strconv.Quote(req.GetService()) + " is not a health service of this node",
		}
	}
	return &healthpb.HealthCheckResponse{Status: current}, nil
}

// Watch sends the current status, and every change.
func (h *health) Watch(
	req *healthpb.HealthCheckRequest, stream grpc.ServerStreamingServer[healthpb.HealthCheckResponse],
) error {
	tick := time.NewTicker(healthInterval)
	defer tick.Stop()
	for last := healthpb.HealthCheckResponse_UNKNOWN; ; {
		if current := h.state(req.GetService()); current != last {
			if err := stream.Send(&healthpb.HealthCheckResponse{Status: current}); err != nil {
				return err
			}
			last = current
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
	serving := false
	isService := true
	switch shard, asksLeader := strings.CutPrefix(service, healthLeader); {
	case service == healthAlive:
		serving = true
	case service == healthReady:
		serving = h.node.Ready()
	case asksLeader:
		id, err := strconv.ParseUint(shard, 10, 32)
		serving = h.node.IsLeader(holdfast.ShardID(id))
		isService = err == nil
	default:
		isService = false
	}
	switch {
	case !isService:
		return healthpb.HealthCheckResponse_SERVICE_UNKNOWN
	case serving && h.closing.Err() == nil:
		return healthpb.HealthCheckResponse_SERVING
	}
	return healthpb.HealthCheckResponse_NOT_SERVING
}
