package organizer

// GetQueue reads an event's waiting room.
var GetQueue = define[EventRef, Queue](Row{Name: "getQueue", Route: "GET /events/{event}/queue",
	Roles: AllStaff, Command: "queue show",
	Summary: "Show the waiting room: entries, sessions, and what limits the rate"})

// OpenQueue lets visitors join, now or at the time in the event file. It publishes a draft.
var OpenQueue = define[EventAction, Queue](Row{Name: "openQueue", Route: "POST /events/{event}/queue/open",
	Roles: Owners, Command: "queue open",
	Summary: "Open the waiting room",
	Help: `It opens now, or at the time in the event file. This also commits to the secret of the draw; after that the times
and the random beacon of the queue cannot change. When the event file has a time, the shard's leader does this by itself
a minute before.`,
})

// PauseQueue stops admission. Visitors keep their positions.
var PauseQueue = define[EventAction, Queue](Row{Name: "pauseQueue", Route: "POST /events/{event}/queue/pause",
	Roles: Owners, Command: "queue pause",
	Summary: "Pause admission: entries keep their position, and no session expires"})

// ResumeQueue continues admission.
var ResumeQueue = define[EventAction, Queue](Row{Name: "resumeQueue", Route: "POST /events/{event}/queue/resume",
	Roles: Owners, Command: "queue resume",
	Summary: "Resume admission"})

// FreezeQueue ends the time to join before the draw, if the event file has no time for it.
var FreezeQueue = define[EventAction, Queue](Row{Name: "freezeQueue", Route: "POST /events/{event}/queue/freeze",
	Roles: Owners, Command: "queue freeze",
	Summary: "End the time to join before the draw, if the event file has no time for it"})

// CloseQueue closes the waiting room for good.
var CloseQueue = define[EventAction, Queue](Row{Name: "closeQueue", Route: "POST /events/{event}/queue/close",
	Roles: Owners, Command: "queue close",
	Summary: "Close the waiting room permanently"})

// SetQueueRate limits how many visitors are called per second.
var SetQueueRate = define[QueueLimit, Queue](Row{Name: "setQueueRate", Route: "POST /events/{event}/queue/rate",
	Roles: Owners, Command: "queue rate",
	Summary: "Limit the visitors called per second; 0 means as in the event file",
	Args:    "EVENT NUMBER",
})

// SetQueueCeiling limits how many sessions are open at a time.
var SetQueueCeiling = define[QueueLimit, Queue](
	Row{Name: "setQueueCeiling", Route: "POST /events/{event}/queue/ceiling",
		Roles: Owners, Command: "queue ceiling",
		Summary: "Limit concurrent sessions; 0 means as in the event file",
		Args:    "EVENT NUMBER",
	},
)

// QueueLimit is a new limit.
type QueueLimit struct {
	EventAction
	Value uint32 `json:"value" cli:"number"` // 0: as in the event file
}

// SetQueueMessage shows one line of text to the visitors who wait.
var SetQueueMessage = define[QueueMessage, Queue](
	Row{Name: "setQueueMessage", Route: "POST /events/{event}/queue/message",
		Roles: Owners, Command: "queue message",
		Summary: "Show a message to the waiting visitors; an empty text removes it",
		Args:    "EVENT TEXT",
		Example: `holdfast queue message hamlet "The floor is sold out. Seats are still available."`,
	},
)

// QueueMessage is a message for visitors.
type QueueMessage struct {
	EventAction
	Text string `json:"text"` // at most 255 bytes; empty removes the message
}

// GetDrawRecord downloads the public record of the draw as JSON. With it anyone can recompute the order.
var GetDrawRecord = define[EventRef, File](Row{Name: "getDrawRecord", Route: "GET /events/{event}/queue/record",
	Roles: AllStaff, Command: "queue record",
	Summary: "Download the public record of a draw as JSON",
	Help: `It has the commitment, the entries and the seed. With it anyone can recompute the order without access to the
cluster, with "queue verify-draw" or on the event's page.`,
	Example: "holdfast queue record hamlet --file draw.json",
})

// Queue is the state of a waiting room.
type Queue struct {
	Event        string            `json:"event"`
	State        string            `json:"state"`
	Paused       bool              `json:"paused"`
	Joined       uint32            `json:"joined"`
	DrawnEntries uint32            `json:"drawn_entries"`
	CalledUpTo   uint32            `json:"called_up_to"`
	Counts       map[string]uint32 `json:"counts"` // queue entries by state; they add up to Joined
	Sessions     uint32            `json:"sessions"`
	Browsing     uint32            `json:"browsing"`
	Called       uint32            `json:"called"`
	Ceiling      uint32            `json:"ceiling"`
	Rate         uint32            `json:"rate,omitempty"`
	Message      string            `json:"message,omitempty"` // for the visitors who wait
	Waitlisted   uint32            `json:"waitlisted"`
	Units        Counts            `json:"units"`

	OpenedMs   int64  `json:"opened_ms,omitempty"`
	FrozenMs   int64  `json:"frozen_ms,omitempty"`
	DrawnMs    int64  `json:"drawn_ms,omitempty"`
	Commitment string `json:"commitment,omitempty"`
	Chain      string `json:"chain,omitempty"`
	Seed       string `json:"seed,omitempty"`

	Pacing Pacing `json:"pacing"`
}

// Pacing shows the figures from which the cluster decides how fast to admit visitors from the waiting room.
type Pacing struct {
	LimitedBy     string  `json:"limited_by"`
	Target        uint32  `json:"target_per_s"`
	HoldP90Ms     uint16  `json:"hold_p90_ms"`
	OrdersPerMin  uint32  `json:"orders_per_minute,omitempty"`
	ShowUp        float64 `json:"show_up"`
	UnitsPerHold  float64 `json:"units_per_hold"`
	PaidShare     float64 `json:"pays"`
	SessionMeanMs int64   `json:"session_mean_ms"`
}
