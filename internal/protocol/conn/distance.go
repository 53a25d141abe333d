package conn

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file measures how far each node is, so that stale reads go to near nodes, and distance is not taken for load. The
// samples are the requests for routes, which a frontend repeats every second.

const (
	// distanceSamples is how many round trips are kept. The shortest of them had the least queueing, and is the distance.
	distanceSamples = 16
	// latencyWindow is how much farther than the nearest node a node may be and still get stale reads, as in MongoDB's server
	// selection. It is more than the distance between the zones of a region, and less than that between regions.
	latencyWindow = 10 * time.Millisecond
	// Each distancePerCall of distance allows one more concurrent call or batch, up to extraCallsMax. Without them a request
	// would wait for the answer to the previous call, which adds half a round trip on average.
	distancePerCall = 4 * time.Millisecond
	extraCallsMax   = 8
)

// observeRoundTrip records how long a node took to answer. The caller must hold r.mu.
func (r *routes) observeRoundTrip(address string, took time.Duration) {
	samples := r.roundTrips[address]
	r.roundTrips[address] = append(samples[max(len(samples)-distanceSamples+1, 0):], took)
	farthest := time.Duration(0)
	for _, leader := range r.leaders {
		farthest = max(farthest, r.distance(leader.Address))
	}
	r.leaderDistance.Store(int64(farthest))
}

// distance returns the round trip to a node without queueing, or 0 if it is unknown. The caller must hold r.mu.
func (r *routes) distance(address string) time.Duration {
	if samples := r.roundTrips[address]; len(samples) > 0 {
		return slices.Min(samples)
	}
	return 0
}

// extraCalls returns how many more calls than usual may be unanswered, because the leaders are far.
func (r *routes) extraCalls() int {
	return min(int(time.Duration(r.leaderDistance.Load())/distancePerCall), extraCallsMax)
}

// farMembers returns a function that reports whether a stale read should try other nodes first. That is also so for a node that
// has failed, or knows no leader of a shard while another node does. The caller must hold r.mu while it uses the result.
func (r *routes) farMembers() func(address string) bool {
	isCutOff := func(address string) bool {
		lacksLeader := func(route *api.Route) bool { return route.GetLeader() == "" }
		return r.failed(address) || slices.ContainsFunc(r.answers[address].GetShards(), lacksLeader)
	}
	var distances []time.Duration
	for _, address := range r.members {
		if r.answers[address] != nil && !isCutOff(address) {
			distances = append(distances, r.distance(address))
		}
	}
	return func(address string) bool {
		return len(distances) > 0 && (isCutOff(address) || r.distance(address) > slices.Min(distances)+latencyWindow)
	}
}
