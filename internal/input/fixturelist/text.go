package fixturelist

// This file turns every kind of file into text, so that a person can correct a list where it is shown.

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	ics "github.com/arran4/golang-ical"

	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Text returns a text file, a workbook or an iCalendar file as text. A workbook's rows keep their numbers, and a calendar's times
// become those of the venue's zone. spreadsheet.Options describes the encoding.
func Text(data []byte, encoding, zone string) (string, error) {
	if spreadsheet.IsWorkbook(data) {
		return textOfWorkbook(data)
	}
	if len(data) > 2*BytesMax { // in UTF-16
		return "", errTooLarge
	}
	text, err := spreadsheet.Decode(data, encoding)
	switch {
	case err != nil:
		return "", err
	case bytes.ContainsRune(text, utf8.RuneError) || bytes.IndexByte(text, 0) >= 0:
		return "", errors.New(`the file is not in this encoding, or is no text: name its encoding, such as windows-1252, ` +
			`or save it as XLSX or as "CSV UTF-8"`)
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("BEGIN:VCALENDAR")):
		return textOfCalendar(bytes.TrimSpace(text), zone)
	}
	return string(text), nil
}

func textOfWorkbook(data []byte) (string, error) {
	table, err := openTable(data)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	line := 1
	write := func(at int, cells []string) {
		text.WriteString(strings.Repeat("\n", at-line))
		line = at
		for i, cell := range cells {
			if strings.HasPrefix(cell, `"`) {
				cells[i] = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
			}
		}
		text.WriteString(strings.Join(cells, "\t"))
	}
	if table.Headings != nil {
		write(table.HeadingsLine, table.Headings)
	}
	for row, err := range table.Rows() {
		if err != nil {
			return "", err
		}
		write(row.Line, cellsOf(row))
		if text.Len() > BytesMax {
			return "", errTooLarge
		}
	}
	return text.String(), nil
}

// cellsOf returns the cells of a row up to the last that has text, each as one line.
func cellsOf(row spreadsheet.Row) (cells []string) {
	for left := row.Len(); left > 0; {
		if row.Cell(len(cells)) != "" {
			left--
		}
		cells = append(cells, row.Text(len(cells)))
	}
	return cells
}

// textOfCalendar returns a table with the start and the summary of each event that is not cancelled.
func textOfCalendar(data []byte, zone string) (string, error) {
	calendar, err := ics.ParseCalendar(bytes.NewReader(data))
	if err != nil {
		return "", fmt.Errorf("the calendar is damaged (%.100v): export it again", err)
	}
	var text strings.Builder
	text.WriteString("Date\tTitle\n")
	for _, event := range calendar.Events() {
		value := func(name ics.ComponentProperty) string {
			if p := event.GetProperty(name); p != nil {
				return spreadsheet.OneLine(p.Value)
			}
			return ""
		}
		title := value(ics.ComponentPropertySummary)
		if strings.EqualFold(value(ics.ComponentPropertyStatus), "CANCELLED") {
			continue
		}
		if value(ics.ComponentPropertyRrule)+value(ics.ComponentPropertyRdate) != "" {
			return "", fmt.Errorf("%.60q is a repeating event: list its dates one by one, or add one and repeat it weekly", title)
		}
		starts, err := startOf(event.GetProperty(ics.ComponentPropertyDtStart), zone)
		if err != nil {
			return "", fmt.Errorf("%.60q: %w", title, err)
		}
		if strings.HasPrefix(title, `"`) {
			title = `"` + strings.ReplaceAll(title, `"`, `""`) + `"`
		}
		text.WriteString(starts + "\t" + title + "\n")
	}
	return text.String(), nil
}

// startOf returns a DTSTART (RFC 5545, section 3.3.5) on the venue's clock. The library would use the zones of the machine.
func startOf(start *ics.IANAProperty, zone string) (string, error) {
	if start == nil {
		return "", errors.New("it has no start")
	}
	if day, err := time.Parse("20060102", start.Value); err == nil {
		return day.Format(time.DateOnly), nil
	}
	wall, isUTC := strings.CutSuffix(start.Value, "Z")
	written := zone // also for a name that Windows has given to a zone: a club's calendar is in its own
	if names := start.ICalParameters[string(ics.ParameterTzid)]; len(names) == 1 {
		if _, err := timezone.Load(names[0]); err == nil {
			written = names[0]
		}
	}
	if isUTC || written == "" {
		written = "UTC"
	}
	place, err := timezone.Load(written)
	if err != nil {
		return "", err
	}
	t, err := time.ParseInLocation("20060102T150405", wall, place)
	if err != nil {
		return "", fmt.Errorf("its start %.40q is no time", start.Value)
	}
	return timezone.In(t.UnixMilli(), zone).Format(localLayout), nil
}
