package soldtickets

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file reads what a venue's turnstiles give: codes for tickets, and scans.

// ReadCodes returns the lines of a text file. It fails if one is no code, or occurs twice, as after rounding.
func ReadCodes(data []byte) (codes []string, _ error) {
	lineOf := map[string]int{}
	number := 0
	for line := range strings.Lines(strings.TrimPrefix(string(data), "\ufeff")) {
		number++
		code := strings.TrimSpace(line)
		if code == "" {
			continue
		}
		switch err := CheckCode(code); {
		case err != nil:
			return nil, fmt.Errorf("line %d: %w", number, err)
		case strings.ContainsAny(code, `,;" `), len(codes) == 0 && strings.Contains(strings.ToLower(code), "code"):
			return nil, fmt.Errorf("line %d: give only one code in each line, without a heading, quotes or other columns", number)
		case lineOf[code] != 0:
			return nil, fmt.Errorf("lines %d and %d have the same code", lineOf[code], number)
		case len(codes) == holdfast.CodePoolMax:
			return nil, fmt.Errorf("a file can have %d codes", holdfast.CodePoolMax)
		}
		lineOf[code] = number
		codes = append(codes, code)
	}
	if len(codes) == 0 {
		return nil, errors.New("the file has no codes")
	}
	return codes, nil
}

// Scan is one passage through a turnstile.
type Scan struct {
	Code string
	AtMs int64 // Unix milliseconds
	Out  bool
	Door string // may be empty
}

// ReadScans reads a table with the columns code, time, direction and entrance, of which the last two and a heading are optional.
// Times without a zone are in the given one. None may be much later than now. The scans are sorted by time.
func ReadScans(data []byte, zone string, now time.Time) (scans []Scan, _ error) {
	tables, err := spreadsheet.Tables(data)
	if err != nil {
		return nil, err
	}
	location, err := timezone.Load(cmp.Or(zone, "UTC"))
	if err != nil {
		return nil, err
	}
	isFirst := true
	for row, err := range tables[0].Rows {
		if err != nil {
			return nil, err
		}
		cells := append(slices.Clone(row.Cells), "", "", "")
		isHeading := isFirst && cells[1] != "" && !strings.ContainsAny(cells[1], "0123456789")
		isFirst = false
		if isHeading {
			continue
		}
		scan, err := readScan(cells, location, now)
		if err == nil && len(scans) == ticketsMax {
			err = fmt.Errorf("a file can have %d scans", ticketsMax)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", row.Line, err)
		}
		scans = append(scans, scan)
	}
	slices.SortStableFunc(scans, func(a, b Scan) int { return cmp.Compare(a.AtMs, b.AtMs) })
	return scans, nil
}

func readScan(cells []string, location *time.Location, now time.Time) (Scan, error) {
	const clockError = 10 * time.Minute
	at, hasZone, err := ParseTime(cells[1])
	if !hasZone {
		at = time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), location)
	}
	direction := strings.ToLower(cells[2])
	switch {
	case err != nil:
		err = errors.New("the second column is not a time such as 2031-03-14 20:00:00") // it may have the code
	case scientific.MatchString(cells[0]):
		err = CheckCode(cells[0])
	case at.After(now.Add(clockError)), at.UnixMilli() <= 0:
		err = errors.New("its time is not in the past: check the time zone")
	case direction != "" && direction != "in" && direction != "out":
		err = errors.New("the third column must be in, out or empty")
	case !isLine(cells[3], holdfast.DoorBytesMax):
		err = fmt.Errorf("the name of an entrance has at most %d bytes", holdfast.DoorBytesMax)
	}
	return Scan{Code: cells[0], AtMs: at.UnixMilli(), Out: direction == "out", Door: cells[3]}, err
}
