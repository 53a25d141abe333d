package cli

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// AddSelectionFlags adds the flags that say which seats to take.
func AddSelectionFlags(c *cobra.Command, s *organizer.Selection) {
	flags := c.Flags()
	flags.StringArrayVar(&s.Seats, "seat", nil, "a seat as SECTION/ROW/SEAT; can be repeated")
	flags.IntVar(&s.Best, "best", 0, "this many of the best free adjacent seats")
	flags.IntVar(
		&s.Wheelchair,
		"wheelchair",
		0,
		"a wheelchair space and the seats beside it for companions, this many in all",
	)
	flags.BoolVar(&s.AllowApart, "allow-apart", false, "with --best: the seats need not be adjacent")
	flags.IntVar(&s.General, "general", 0, "this many general-admission tickets; needs --section")
	flags.StringVar(&s.Section, "section", "", "with --best, --wheelchair and --general: only in this section")
	flags.StringVar(&s.Tier, "tier", "", "with --best and --wheelchair: only in this price tier")
	flags.StringToIntVar(&s.Extras, "extra", nil, "also an extra, as NAME=COUNT; can be repeated")
	flags.StringVar(&s.Allocation, "allocation", "", "take the seats from this allocation instead of the public ones")
}

// CheckSelection returns a usage error unless the flags of AddSelectionFlags select tickets.
func CheckSelection(cmd *cobra.Command, s *organizer.Selection) error {
	switch {
	case s.General != 0 && s.Section == "":
		return console.Usage(cmd, "--general needs --section")
	case len(s.Seats) == 0 && s.Best == 0 && s.Wheelchair == 0 && s.General == 0:
		return console.Usage(cmd, "no seats selected: give --seat, --best, --wheelchair or --general")
	}
	return nil
}
