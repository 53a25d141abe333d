package main

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/accesscode"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/atomicfile"
)

func (a *app) codeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "code",
		Short: "Create, import, list, revoke and export access codes",
		Long: `Create, import, list, revoke and export access codes. Buyers need one in a phase of the sale whose audience is codes,
and for the seats of an allocation that is not on sale. The cluster stores only hashes: a code is printed once, when it is
created, and the lists show its hash.`,
	}
	c.AddCommand(a.codeCreate(), a.codeImport(), a.codeList(), a.codeRevoke(), a.codeExport())
	return c
}

// codeFlags holds the flags that set the terms of new access codes.
type codeFlags struct {
	uses                         uint32
	phase, allocation, priceType string
	seats                        []string
}

func (f *codeFlags) add(c *cobra.Command) {
	c.Flags().Uint32Var(&f.uses, "uses", 1, "orders for which each code is good; 0: any number")
	c.Flags().StringVar(&f.phase, "phase", "", "the codes are valid only in this phase of the sale")
	c.Flags().StringVar(&f.allocation, "allocation", "", "the codes unlock the seats of this allocation")
	c.Flags().StringVar(&f.priceType, "price-type", "", "the codes unlock this price type and give it to the seats")
	c.Flags().
		StringArrayVar(&f.seats, "seat", nil, "the codes are good for this seat only, as SECTION/ROW/NUMBER; can be repeated")
}

func (a *app) codeCreate() *cobra.Command {
	var f codeFlags
	var count int
	var file string
	c := &cobra.Command{
		Use:   "create EVENT",
		Short: "Create random access codes and print them",
		Example: `  holdfast code create hamlet-2027-03-12 --count 1000 --phase "Members' presale" --file codes.txt
  holdfast code create hamlet-2027-03-12 --allocation sponsor --uses 10`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if count < 1 || count > holdfast.CodesPerEventMax {
				return console.Usage(cmd, "--count: 1 to %d", holdfast.CodesPerEventMax)
			}
			codes := accesscode.Random(count)
			// Write the file first. The cluster stores only hashes, so codes that were created but not saved would be
			// lost.
			if file != "" {
				if err := writeCodes(file, codes); err != nil {
					return &holdfast.Error{
						Kind:    holdfast.Invalid,
						Op:      "create codes",
						Field:   "file",
						Message: "no codes were created",
						Err:     err,
					}
				}
			}
			if _, err := a.putCodes(cmd, args[0], &f, codes); err != nil {
				return err
			}
			if file != "" {
				return a.Print(codeCountOutput{Event: args[0], Codes: count})
			}
			return a.Print(createdCodesOutput{codes})
		},
	}
	f.add(c)
	c.Flags().IntVar(&count, "count", 1, "number of codes")
	c.Flags().StringVar(&file, "file", "", "write the codes to this new file instead of standard output")
	return c
}

type createdCodesOutput struct {
	Codes []string `json:"codes"`
}

func (o createdCodesOutput) Table(w io.Writer) {
	for _, code := range o.Codes {
		console.Row(w, code)
	}
}

// writeCodes writes the access codes, one per line, to a new file that only its owner can read.
func writeCodes(name string, codes []string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.Join(codes, "\n") + "\n")
	return errors.Join(err, file.Sync(), file.Close(), atomicfile.SyncFolder(filepath.Dir(name)))
}

type codeCountOutput struct {
	Event string `json:"event"`
	Codes int    `json:"codes"`
}

func (o codeCountOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "CODES")
	console.Row(w, o.Event, o.Codes)
}

// putCodes creates access codes with the settings given by the flags, and returns how many it stored.
func (a *app) putCodes(cmd *cobra.Command, event string, f *codeFlags, codes []string) (int, error) {
	var total organizer.CodeCount
	for part := range slices.Chunk(codes, organizer.CodesPerRequestMax) {
		count, err := cli.Call(a.App, cmd, organizer.PutCodes, organizer.CodesRequest{
			EventRef:   organizer.EventRef{Event: event},
			Codes:      part,
			Uses:       &f.uses,
			Phase:      f.phase,
			Allocation: f.allocation,
			PriceType:  f.priceType,
			Seats:      f.seats,
		})
		if err != nil {
			return 0, err
		}
		total.Codes, total.Skipped = total.Codes+count.Codes, total.Skipped+count.Skipped
	}
	if total.Skipped > 0 {
		fmt.Fprintln(a.Err, "! codes that stay revoked:", total.Skipped)
	}
	return total.Codes, nil
}

func (a *app) codeImport() *cobra.Command {
	var f codeFlags
	var file string
	c := &cobra.Command{
		Use:   "import EVENT -f FILE",
		Short: "Import access codes: one in each line, or in the first column of a CSV file",
		Long: `Import access codes: one in each line, or in the first column of a CSV file. A heading such as "Access code" is
skipped; remove any other heading first. Importing a code again gives it the new terms. Its uses stay, and a revoked code
stays revoked. Upper and lower case, spaces and dashes do not matter. Codes must have at least 6 other characters.
The file is in UTF-8 or UTF-16: in a spreadsheet, save it as "CSV UTF-8" or "Unicode text".`,
		Example: `  holdfast code import hamlet-2027-03-12 -f members.csv --phase "Members' presale"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			codes, err := readCodes(cmd, file)
			if err != nil {
				return err
			}
			stored, err := a.putCodes(cmd, args[0], &f, codes)
			if err != nil {
				return err
			}
			return a.Print(codeCountOutput{Event: args[0], Codes: stored})
		},
	}
	f.add(c)
	c.Flags().StringVarP(&file, "file", "f", "", "file with the codes; - reads standard input")
	return c
}

// readCodes reads access codes from the first column of a file. Errors include the line number.
func readCodes(cmd *cobra.Command, file string) (codes []string, err error) {
	in := cmd.InOrStdin()
	switch file {
	case "":
		return nil, console.Usage(cmd, "no file: give -f FILE")
	case "-":
	default:
		opened, err := os.Open(file)
		if err != nil {
			return nil, &holdfast.Error{
				Kind:    holdfast.Invalid,
				Op:      "read codes",
				Field:   "file",
				Message: "nothing was changed",
				Err:     err,
			}
		}
		defer opened.Close()
		in = opened
	}
	codes, heading, err := accesscode.Read(in)
	if heading > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "! line %d is a heading, and is skipped\n", heading)
	}
	switch bad, inLine := errors.AsType[*accesscode.LineError](err); {
	case inLine:
		return nil, badCode(file, bad.Line, bad.Problem)
	case err != nil:
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "read codes",
			Field:   file,
			Message: "nothing was changed",
			Err:     err,
		}
	case len(codes) == 0:
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "read codes",
			Field:   "file",
			Message: file + " has no codes; nothing was changed",
		}
	}
	return codes, nil
}

func badCode(file string, line int, why string) error {
	return &holdfast.Error{
		Kind:    holdfast.Invalid,
		Op:      "read codes",
		Field:   fmt.Sprintf("%s:%d", file, line),
		Message: why + "; nothing was changed",
	}
}

func (a *app) codeRevoke() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "revoke EVENT [CODE...]",
		Short: "Make access codes invalid; orders that used them stay",
		Example: `  holdfast code revoke hamlet-2027-03-12 K7QF-2M4X-7RTC
  holdfast code revoke hamlet-2027-03-12 -f stolen.txt`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			codes := args[1:]
			if file != "" || len(codes) == 0 {
				more, err := readCodes(cmd, file)
				if err != nil {
					return err
				}
				codes = append(codes, more...)
			}
			for part := range slices.Chunk(codes, organizer.CodesPerRequestMax) {
				if _, err := cli.Call(
					a.App,
					cmd,
					organizer.RevokeCodes,
					organizer.CodeRevocation{EventRef: organizer.EventRef{Event: args[0]}, Codes: part},
				); err != nil {
					return err
				}
			}
			return a.Print(codeCountOutput{Event: args[0], Codes: len(codes)})
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "file with codes to revoke; - reads standard input")
	return c
}

// eachCode calls f for every code of an event, in the order of creation.
func (a *app) eachCode(ctx context.Context, event string, f func(organizer.Code) error) error {
	c, e, err := a.ConnectEvent(ctx, event)
	if err != nil {
		return err
	}
	for code, err := range conn.Items(ctx, c, e.EventRef, query.Codes, query.None{}) {
		if err == nil {
			err = f(operation.NewCode(&e, code))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

type codeListOutput struct {
	Items []organizer.CodeGroup `json:"items"`
}

func (o codeListOutput) Table(w io.Writer) {
	console.Row(w, "PHASE", "ALLOCATION", "PRICE TYPE", "USES EACH", "CODES", "REVOKED", "USED", "USES")
	for _, g := range o.Items {
		limit := any(g.UsesMax)
		if g.UsesMax == 0 {
			limit = "any"
		}
		console.Row(w, g.Phase, g.Allocation, g.PriceType, limit, g.Codes, g.Revoked, g.Used, g.Uses)
	}
}

func (a *app) codeList() *cobra.Command {
	return &cobra.Command{
		Use:     "list EVENT",
		Short:   "List the access codes of an event, grouped by their terms, with their uses",
		Example: `  holdfast code list hamlet-2027-03-12`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, e, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			groups, err := accesscode.Groups(cmd.Context(), c, &e)
			if err != nil {
				return err
			}
			return a.Print(codeListOutput{groups})
		},
	}
}

func (a *app) codeExport() *cobra.Command {
	var file string
	c := &cobra.Command{
		Use:   "export EVENT",
		Short: "Write every access code with its state and uses as CSV",
		Long: `Write every access code with its state and uses as CSV. The cluster knows only hashes: the column code is filled for the
codes in the file that --codes names, for example the one from "code create --file".`,
		Example: `  holdfast code export hamlet-2027-03-12 --codes codes.txt > uses.csv`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			codeByHash := map[string]string{}
			if file != "" {
				codes, err := readCodes(cmd, file)
				if err != nil {
					return err
				}
				for _, code := range codes {
					codeByHash[eventspec.AccessCodeOf(code).String()] = code
				}
			}
			w := csv.NewWriter(a.Out)
			// A write error is reported by w.Error after the Flush below.
			_ = w.Write(
				[]string{"id", "code", "state", "uses", "uses_max", "phase", "allocation", "seats", "price_type"},
			)
			err := a.eachCode(cmd.Context(), args[0], func(o organizer.Code) error {
				return w.Write(
					[]string{
						o.ID,
						codeByHash[o.ID],
						o.State,
						fmt.Sprint(o.Uses),
						fmt.Sprint(o.UsesMax),
						o.Phase,
						o.Allocation,
						o.Seats,
						o.PriceType,
					},
				)
			})
			if err != nil {
				return err
			}
			w.Flush()
			return w.Error()
		},
	}
	c.Flags().StringVar(&file, "codes", "", "file with the codes themselves; - reads standard input")
	return c
}
