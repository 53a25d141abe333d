package operation

import (
	"encoding/hex"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

func init() {
	handle(organizer.GetQueue, showQueue[organizer.EventRef])
	handleChange(organizer.OpenQueue, func(c *Call, _ *organizer.EventAction) error {
		if err := c.prepareOpening(); err != nil {
			return err
		}
		return queue.Open(c, c.Client, c.Event.EventRef)
	}, showQueue)
	for op, change := range map[organizer.Operation[organizer.EventAction, organizer.Queue]]holdfast.QueueChange{
		organizer.PauseQueue: holdfast.QueuePause, organizer.ResumeQueue: holdfast.QueueResume,
		organizer.FreezeQueue: holdfast.QueueFreeze, organizer.CloseQueue: holdfast.QueueClose,
	} {
		handleChange(op, func(c *Call, _ *organizer.EventAction) error {
			return c.send(&command.SetQueue{Change: change})
		}, showQueue)
	}
	for op, change := range map[organizer.Operation[organizer.QueueLimit, organizer.Queue]]holdfast.QueueChange{
		organizer.SetQueueRate: holdfast.QueueRate, organizer.SetQueueCeiling: holdfast.QueueCeiling,
	} {
		handleChange(op, func(c *Call, in *organizer.QueueLimit) error {
			return c.send(&command.SetQueue{Change: change, Value: in.Value})
		}, showQueue)
	}
	handleChange(organizer.SetQueueMessage, func(c *Call, in *organizer.QueueMessage) error {
		return c.send(&command.SetQueue{Change: holdfast.QueueMessage, Message: in.Text})
	}, showQueue)
}

func showQueue[In any](c *Call, _ *In) (organizer.Queue, error) {
	queue, err := c.Client.Queue(c, c.Event.EventRef)
	return NewQueue(&queue), err
}

// NewQueue returns the JSON form of a waiting room.
func NewQueue(queue *holdfast.Queue) organizer.Queue {
	o := organizer.Queue{
		Event:        queue.Event.ID.String(),
		State:        queue.State.String(),
		Paused:       queue.Paused,
		Joined:       queue.Joined,
		DrawnEntries: queue.DrawnEntries,
		CalledUpTo:   uint32(queue.CalledUpTo),
		Counts:       map[string]uint32{},
		Sessions:     queue.Sessions,
		Browsing:     queue.Browsing,
		Called:       queue.Called,
		Ceiling:      queue.Ceiling,
		Rate:         queue.Rate,
		Message:      queue.Message,
		Waitlisted:   queue.Waitlisted,
		Units:        organizer.CountsOf(queue.Units, eventspec.Available{Tickets: queue.Units.Available}),
		OpenedMs:     holdfast.WallMs(queue.OpenedAt),
		FrozenMs:     holdfast.WallMs(queue.FrozenAt),
		DrawnMs:      holdfast.WallMs(queue.DrawnAt),
		Commitment:   hashText(queue.Commitment),
		Chain:        hashText(queue.Chain),
		Seed:         hashText(queue.Seed),
		Pacing: organizer.Pacing{
			LimitedBy:     queue.LimitedBy.String(),
			Target:        queue.Target,
			HoldP90Ms:     queue.HoldP90Ms,
			OrdersPerMin:  queue.ProviderPerMinute,
			ShowUp:        float64(queue.ShowUpPermille) / 1000,
			UnitsPerHold:  float64(queue.UnitsPerHoldMilli) / 1000,
			PaidShare:     float64(queue.ConversionPermille) / 1000,
			SessionMeanMs: queue.SessionMean.Milliseconds(),
		},
	}
	for s := range holdfast.QueueEntryState(holdfast.QueueEntryStateCount) {
		if n := queue.Counts[s]; n > 0 {
			o.Counts[s.String()] = n
		}
	}
	return o
}

func hashText(h draw.Hash) string {
	if h == (draw.Hash{}) {
		return ""
	}
	return hex.EncodeToString(h[:])
}
