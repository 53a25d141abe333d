package organize

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

const venueFormatHelp = "format of the other program: pretix (JSON of its seating plan editor), or csv (one line for each seat)"

func venueImport(a *console.Console) *cobra.Command {
	var format string
	var encoding *string
	var wheelchair, companion []string
	c := &cobra.Command{
		Use:   "import --format pretix|csv FILE",
		Short: "Write a seating plan of another program as a plan for event files",
		Long: `Write a seating plan of another program as a plan for event files, which name it as venue.plan. The file - is standard
input.

The columns of a CSV file are section, row and seat, and optionally tier, x and y (in any unit: they are scaled), aisle
(yes: before this seat), access (wheelchair or companion), view (restricted) and blocked (yes), in any order. Other columns
are ignored. The lines list the sections and rows from the best to the worst, and each row from one end to the other. Standing tickets have neither row nor
seat. The format csv also reads an XLSX workbook.

Without a column aisle, seats are not sold as neighbours if their positions are far apart or their numbers jump.`,
		Example: `  holdfast venue import --format pretix theatre.json > theatre.yaml
  holdfast venue import --format csv arena.csv > arena.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := openInput(args[0], cmd.InOrStdin())
			if err != nil {
				return invalidPlan(err)
			}
			defer in.Close()
			// Write to a temporary file first, so that nothing is printed if the input turns out to be invalid.
			scratch, err := os.CreateTemp("", "holdfast-plan-")
			if err != nil {
				return err
			}
			defer os.Remove(scratch.Name())
			defer scratch.Close()
			out := eventfile.NewPlanWriter(scratch)
			switch format {
			case "pretix":
				access := map[string]eventspec.SeatAccess{}
				for _, name := range wheelchair {
					access[name] = eventspec.WheelchairSpace
				}
				for _, name := range companion {
					access[name] = eventspec.CompanionSeat
				}
				err = venue.ImportPretix(in, access, out)
			case "csv":
				var data []byte
				if data, err = spreadsheet.ReadAll(in); err == nil {
					err = venue.ImportTable(data, *encoding, out)
				}
			default:
				return console.Usage(cmd, "--format is pretix or csv, not %q", format)
			}
			if err != nil {
				return invalidPlan(err)
			}
			for _, surprise := range out.Surprises() {
				a.Progress("! %s", surprise)
			}
			if _, err = scratch.Seek(0, io.SeekStart); err == nil {
				_, err = io.Copy(a.Out, scratch)
			}
			return err
		},
	}
	c.Flags().StringVar(&format, "format", "", venueFormatHelp)
	encoding = encodingFlag(c)
	c.Flags().StringArrayVar(&wheelchair, "wheelchair", nil,
		"with pretix: category of the wheelchair spaces; can be repeated")
	c.Flags().StringArrayVar(&companion, "companion", nil,
		"with pretix: category of the seats for companions; can be repeated")
	return c
}

func venueExport(a *console.Console) *cobra.Command {
	var format string
	c := &cobra.Command{
		Use:     "export --format pretix|csv FILE",
		Short:   "Write a plan for event files in the format of another program",
		Example: `  holdfast venue export --format pretix theatre.yaml > theatre.json`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if format != "pretix" && format != "csv" {
				return console.Usage(cmd, "--format is pretix or csv, not %q", format)
			}
			in, err := openInput(args[0], cmd.InOrStdin())
			if err != nil {
				return invalidPlan(err)
			}
			defer in.Close()
			text, err := io.ReadAll(io.LimitReader(in, eventfile.PlanBytesMax+1))
			if err == nil && len(text) > eventfile.PlanBytesMax {
				err = errors.New("the plan is too large")
			}
			if err != nil {
				return invalidPlan(err)
			}
			plan, err := eventfile.ParsePlan(args[0], text)
			if err != nil {
				return err
			}
			if format == "csv" {
				return venue.ExportCSV(plan, a.Out)
			}
			general, err := venue.ExportPretix(plan, a.Out)
			for _, name := range general {
				a.Progress("! section %q has no numbered seats: sell it in pretix as a product without seats", name)
			}
			return err
		},
	}
	c.Flags().StringVar(&format, "format", "", venueFormatHelp)
	return c
}

// encodingFlag adds the flag of a command that reads a table itself.
func encodingFlag(c *cobra.Command) *string {
	return c.Flags().String("encoding", "", "the encoding of a text file that is not Unicode, such as windows-1252")
}

func invalidPlan(err error) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "seating plan", Message: "nothing was written", Err: err}
}

// openInput opens the named file, or returns stdin if name is "-".
func openInput(name string, stdin io.Reader) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(stdin), nil
	}
	return os.Open(name)
}

func init() { screen(drawVenue) }

func drawVenue(w io.Writer, v organizer.Venue) {
	console.Row(w, "venue", v.Slug)
	console.Row(w, "name", v.Name)
	console.Row(w, "city", v.City)
	console.Row(w, "address", v.Address)
	console.Row(w, "time zone", v.TimeZone)
	for _, p := range v.Plans {
		console.Row(w, "plan", fmt.Sprintf("%s: capacity %d; %s", p.Name, p.Capacity, strings.Join(p.Tiers, ", ")))
	}
	for _, warning := range v.Warnings {
		console.Row(w, "!", warning)
	}
}

// savedVenues lets a file refer to saved venues while it is checked here. The cluster resolves them again.
func savedVenues(c *command) eventfile.SavedVenues {
	return func(organization, slug, plan string) (_ eventfile.Venue, _ *eventfile.Plan, err error) {
		c.organization = ""
		if session, _ := c.app.Session(); session == nil { // the calls below report an error
			c.organization = organization
			if organization == "" {
				c.organization, err = shopOrganization(c)
			}
		}
		if err != nil {
			return eventfile.Venue{}, nil, err
		}
		all, err := call(c, organizer.ListVenues, organizer.None{})
		if err != nil {
			return eventfile.Venue{}, nil, err
		}
		return venue.Pick(all.Items, slug, plan, func(name string) (*eventfile.Plan, error) {
			ref := organizer.SeatingPlanRef{VenueRef: organizer.VenueRef{Venue: slug}, Plan: name}
			exported, err := call(c, organizer.ExportSeatingPlan, ref)
			if err != nil {
				return nil, err
			}
			return eventfile.ParsePlan(name, []byte(exported.File))
		})
	}
}
