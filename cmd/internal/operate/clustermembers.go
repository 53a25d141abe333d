package operate

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func (a *app) clusterMembers() *cobra.Command {
	c := &cobra.Command{
		Use:   "members",
		Short: "Show and change the members of a cluster, even during a sale",
		Long: `Show and change the members of a cluster, even during a sale. A member is a voter or a learner in every shard. Learners
receive everything, but do not count for the quorum. A change after which a shard could not sell is refused.

NAME is a member's name, or its id from "members list". A name that fits two members is refused.`,
	}
	c.AddCommand(a.membersList(), a.membersAdd(), a.membersPromote(), a.membersDemote(), a.membersRemove(),
		a.membersReplace())
	return c
}

func (a *app) membersList() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the members, with their Raft role in each shard",
		Args:  cobra.NoArgs,
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
			return a.Print(clusterstatus.MembersOf(a.status(cmd, c)))
		}),
	}
}

// findMember returns the member with the given name or id: see clusterstatus.MemberList.Find.
func (a *app) findMember(
	cmd *cobra.Command, c *client.Client, name string, fits func(clusterstatus.Member) bool,
) (clusterstatus.Member, error) {
	status, err := a.surveyLeaders(cmd, c)
	if err != nil {
		return clusterstatus.Member{}, err
	}
	return clusterstatus.MembersOf(status).Find(name, fits)
}

func anyMember(clusterstatus.Member) bool { return true }
func answers(m clusterstatus.Member) bool { return m.Reachable }
func votes(m clusterstatus.Member) bool   { return m.Voter }

// surveyLeaders returns the cluster's status once every shard has a leader, waiting up to a.Timeout. It needs the
// leaders because only they report which members are voters.
func (a *app) surveyLeaders(cmd *cobra.Command, c *client.Client) (status clusterstatus.Status, err error) {
	for deadline := time.Now().Add(a.Timeout); ; time.Sleep(200 * time.Millisecond) {
		status = a.status(cmd, c)
		err = nil
		if len(status.Shards) == 0 {
			err = &holdfast.Error{Kind: holdfast.Unavailable, Op: "cluster members",
				Message: "no node answers: try again"}
			if unreachable := status.CheckReachable(); unreachable != nil {
				err = unreachable
			}
		}
		for _, shard := range status.Shards {
			if shard.Leader == "" {
				err = &holdfast.Error{
					Kind:    holdfast.Unavailable,
					Op:      "cluster members",
					Shard:   shard.Shard,
					Message: "the shard has no leader now: try again",
				}
			}
		}
		if err == nil || time.Now().After(deadline) || cmd.Context().Err() != nil {
			return status, err
		}
	}
}

func (a *app) membersPromote() *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "promote NAME",
		Short: "Wait until a learner has caught up, and promote it to voter",
		Args:  cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			m, err := a.findMember(cmd, c, args[0], answers) // unlike "add", this does not wait for an unknown name
			if err != nil {
				return err
			}
			return a.awaitPromotion(cmd, c, m.ID, "", timeout)
		}),
	}
	c.Flags().DurationVar(&timeout, "wait", 10*time.Minute, "how long to wait")
	return c
}

func (a *app) membersDemote() *cobra.Command {
	return &cobra.Command{
		Use:   "demote NAME",
		Short: "Demote a voter to learner",
		Args:  cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			m, err := a.findMember(cmd, c, args[0], votes)
			if err != nil {
				return err
			}
			if err := admin.Of(c).ChangeMember(cmd.Context(), admin.Demote, m.ID); err != nil {
				return err
			}
			a.Progress("%s: done in all shards", m.Name)
			return nil
		}),
	}
}

func (a *app) membersAdd() *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "add NAME",
		Short: "Wait until a new node has caught up, and promote it to voter",
		Long: `Wait until a new node has caught up, and promote it to voter. First start the node with an empty data folder, with the addresses
of the other nodes in --peers, and without --bootstrap-expect.`,
		Args: cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			return a.awaitPromotion(cmd, c, args[0], "", timeout)
		}),
	}
	c.Flags().DurationVar(&timeout, "wait", 10*time.Minute, "how long to wait")
	return c
}

// awaitPromotion keeps trying to promote the named node to voter until it succeeds or times out. If the node replaces a
// failed member, deadID is that member's id, which is needed because both may have the same name.
func (a *app) awaitPromotion(cmd *cobra.Command, c *client.Client, name, deadID string, timeout time.Duration) error {
	lastMessage := ""
	for deadline := time.Now().Add(timeout); ; {
		m, err := a.findMember(cmd, c, name, answers)
		switch {
		case err != nil:
		case m.ID == deadID:
			err = &holdfast.Error{
				Kind:    holdfast.NotFound,
				Op:      "cluster members",
				Field:   "name",
				Message: "the new node has not joined yet: start it with an empty data folder",
			}
		default:
			err = admin.Of(c).ChangeMember(cmd.Context(), admin.Promote, m.ID)
		}
		if err == nil {
			a.Progress("%s votes in all shards", m.Name)
			return nil
		}
		if errors.Is(err, holdfast.Invalid) || errors.Is(err, holdfast.Denied) || time.Now().After(deadline) ||
			cmd.Context().Err() != nil {
			return err
		}
		if text := err.Error(); text != lastMessage {
			lastMessage = text
			a.Progress("waiting: %s", text)
		}
		timing.Sleep(cmd.Context(), time.Second)
	}
}

func (a *app) membersRemove() *cobra.Command {
	return &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member, even a dead one",
		Long: `Remove a member, even a dead one. Its certificate is revoked, and with "holdfast serve" all those of its machine, unless another
member has the same name; then give the id from "members list". A running member is told to stay out: then stop it. In a
cluster without certificates, a dead one must not come back with its data folder, or it is a learner again.`,
		Args: cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			m, err := a.findMember(cmd, c, args[0], anyMember)
			if err != nil {
				return err
			}
			return a.removeMember(cmd, c, m)
		}),
	}
}

func (a *app) removeMember(cmd *cobra.Command, c *client.Client, m clusterstatus.Member) error {
	ctx := cmd.Context()
	status, err := a.surveyLeaders(cmd, c)
	if err != nil {
		return err
	}
	// A node that has come back with an empty disk still uses the certificate of its name.
	hasNamesake := slices.ContainsFunc(clusterstatus.MembersOf(status).Items, func(other clusterstatus.Member) bool {
		return other.Name == m.Name && other.ID != m.ID
	})
	endsCertificates := a.Identity != nil && !hasNamesake
	removal := holdfast.Removal{Name: m.Name, AtMs: time.Now().UnixMilli()}
	if endsCertificates && a.Identity.EndsWith(removal) {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "cluster members", Field: "name",
			Message: "this command uses a certificate of " + m.Name + ", which the removal revokes; nothing was changed: " +
				"run it on another machine"}
	}
	a.Progress("removing %s", m)
	// Leaving and the end of certificates cannot be undone. The demotion can, and the shards refuse it whenever they would
	// refuse the removal.
	if err := admin.Of(c).ChangeMember(ctx, admin.Demote, m.ID); err != nil && !errors.Is(err, holdfast.NotFound) {
		return err
	}
	if m.Reachable {
		// A member that was taken over must not be able to prevent its removal.
		if err := admin.Of(c).Leave(ctx, m.ClientAddress); err != nil && !endsCertificates {
			return err
		}
	}
	if endsCertificates {
		if err := admin.Of(c).EndCertificates(ctx, removal); err != nil {
			return err
		}
		a.Progress("the certificates of %s are revoked", m.Name)
	}
	if err := admin.Of(c).ChangeMember(ctx, admin.Remove, m.ID); err != nil {
		return err
	}
	a.Progress("%s (%s) is removed from all shards", m.Name, m.ID)
	return nil
}

func (a *app) membersReplace() *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "replace NAME [NEW]",
		Short: "Replace a dead member with a new or wiped node",
		Long: `Replace a dead member by the node NEW, or without NEW by the node that was started in its place with the same name and an
empty data folder. The command waits until the new node has caught up, makes it a voter, and removes the dead member.`,
		Example: `  holdfast cluster members replace n2
  holdfast cluster members replace n2 n4`,
		Args: cobra.RangeArgs(1, 2),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			dead, err := a.findMember(cmd, c, args[0], clusterstatus.Member.IsDeadVoter)
			if err != nil {
				return err
			}
			if !dead.Voter || dead.Reachable && len(args) == 1 {
				return &holdfast.Error{
					Kind:    holdfast.Invalid,
					Op:      "replace",
					Field:   "name",
					Message: dead.Name + " is not a dead voter; nothing was changed: see holdfast cluster members list",
				}
			}
			if err := a.awaitPromotion(cmd, c, args[len(args)-1], dead.ID, timeout); err != nil {
				return err
			}
			if err := a.removeMember(cmd, c, dead); err != nil {
				a.Progress("the new node votes, but the dead one is still a member; to finish, run: "+
					"holdfast cluster members remove %s", dead.ID)
				return err
			}
			return nil
		}),
	}
	c.Flags().DurationVar(&timeout, "wait", 10*time.Minute, "how long to wait for the new node")
	return c
}
