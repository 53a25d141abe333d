package spreadsheet

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"strings"

	"github.com/klauspost/compress/flate"
)

// This file opens an XLSX file (ECMA-376, part 1, chapter 18), and reads all but the cells. excelize, which writes our
// workbooks, is not used: it unpacks every part into memory, and fills each row up to its last cell. A workbook of 15 kB took
// 1.5 GB with it.

var (
	errDamaged  = errors.New("the workbook is damaged: open it in a spreadsheet, and " + saveAgain)
	errNotXLSX  = errors.New("this is no XLSX workbook: open it in a spreadsheet, and " + saveAgain)
	errUnpacked = fmt.Errorf("the workbook unpacks to more than %d MiB, or to %d times its size: save the table as \"CSV UTF-8\"",
		BytesMax>>20, packingMax)
)

// IsWorkbook tells a workbook from a text.
func IsWorkbook(data []byte) bool { return bytes.HasPrefix(data, []byte("PK\x03\x04")) }

type workbook struct {
	parts         map[string]*zip.File // by their paths in lower case
	unpackedBytes int64
	isMeasured    map[string]bool
	rowsMax       int

	is1904 bool // its days count from 1904, as on old Macs
	styles []*numberFormat
	// shared has the texts that cells refer to by number, and sharedEnds where each one ends. Unless hasAllShared, those are only the
	// first of sharedPart.
	shared       string
	sharedEnds   []uint32
	sharedPart   string
	hasAllShared bool

	// Only measure uses these.
	sharedBytes []uint32 // the size of each shared text in the file
	buffer      []byte
}

// openWorkbook reads only the list of parts. archive/zip fails on a part that is larger than the list says.
func openWorkbook(data []byte) (*workbook, error) {
	const entryMark = "PK\x01\x02"
	if bytes.Count(data, []byte(entryMark)) > partsMax {
		return nil, fmt.Errorf("the workbook has more than %d parts", partsMax)
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, errDamaged
	}
	archive.RegisterDecompressor(zip.Deflate, flate.NewReader)
	b := &workbook{parts: map[string]*zip.File{}, isMeasured: map[string]bool{}}
	for _, file := range archive.File {
		b.parts[strings.ToLower(strings.ReplaceAll(file.Name, `\`, "/"))] = file
		b.unpackedBytes += int64(min(file.UncompressedSize64, BytesMax+1))
	}
	if b.unpackedBytes > min(BytesMax, slackBytes+packingMax*int64(len(data))) {
		return nil, errUnpacked
	}
	return b, nil
}

// worksheetsOf returns the worksheets that are not hidden.
func worksheetsOf(data []byte, rowsMax int) ([]sheet, error) {
	b, err := openWorkbook(data)
	if err != nil {
		return nil, err
	}
	b.rowsMax = rowsMax
	root, err := b.linksOf("")
	main := root.byType["officeDocument"]
	if err != nil || path.Ext(main) != ".xml" {
		return nil, errNotXLSX
	}
	links, err := b.linksOf(main)
	if err != nil {
		return nil, err
	}
	b.sharedPart = links.partOr("sharedStrings", "xl/sharedstrings.xml")
	if b.parts[b.sharedPart] != nil {
		if err := b.measure(b.sharedPart); err != nil {
			return nil, err
		}
	}
	sheets, err := b.readSheetList(main, links)
	if err != nil {
		return nil, err
	}
	b.sharedBytes = nil
	if err := b.readStyles(links.partOr("styles", "xl/styles.xml")); err != nil {
		return nil, err
	}
	return sheets, b.readSharedTexts(headRows * HeadingsMax)
}

// links has the parts that one part refers to.
type links struct{ byID, byType map[string]string }

func (l links) partOr(kind, usual string) string {
	if part, ok := l.byType[kind]; ok {
		return part
	}
	return usual
}

func (b *workbook) linksOf(part string) (links, error) {
	folder, name := path.Split(part)
	found := links{byID: map[string]string{}, byType: map[string]string{}}
	return found, b.walk(folder+"_rels/"+name+".rels", func(token xml.Token) error {
		link, ok := token.(xml.StartElement)
		if !ok || link.Name.Local != "Relationship" {
			return nil
		}
		if len(found.byID)+len(found.byType) > partsMax {
			return errDamaged
		}
		target, isAbsolute := strings.CutPrefix(strings.ToLower(attribute(link, "Target")), "/")
		if !isAbsolute {
			target = path.Join(folder, target)
		}
		found.byID[attribute(link, "Id")] = target
		found.byType[path.Base(attribute(link, "Type"))] = target
		return nil
	})
}

func (b *workbook) readSheetList(main string, links links) (sheets []sheet, _ error) {
	err := b.walk(main, func(token xml.Token) error {
		element, _ := token.(xml.StartElement)
		switch element.Name.Local {
		case "workbookPr":
			b.is1904 = attribute(element, "date1904") == "1" || attribute(element, "date1904") == "true"
		case "sheet":
			part := links.byID[attribute(element, "id")]
			name := attribute(element, "name")
			switch state := attribute(element, "state"); {
			case state != "" && state != "visible", strings.Contains(part, "chartsheets/"):
				return nil
			case len(sheets) == sheetsMax:
				return fmt.Errorf("the workbook has more than %d worksheets", sheetsMax)
			case name == "", b.isMeasured[part]:
				return errDamaged
			}
			sheets = append(sheets, sheet{name: name, rows: b.rowsOf(part)})
			return b.measure(part)
		}
		return nil
	})
	if err == nil && len(sheets) == 0 {
		err = errNotXLSX
	}
	return sheets, err
}

// readSharedTexts reads the first ones. Programs store them in the order of their use, so a few suffice to check the headings.
func (b *workbook) readSharedTexts(countMax int) error {
	if b.parts[b.sharedPart] == nil {
		b.hasAllShared = true
		return nil
	}
	var all strings.Builder
	var ends []uint32
	var text richText
	err := b.walk(b.sharedPart, func(token xml.Token) error {
		if len(ends) == countMax {
			return errStopped
		}
		text.take(token)
		if end, ok := token.(xml.EndElement); ok && end.Name.Local == "si" {
			all.WriteString(trim(text.finish()))
			ends = append(ends, uint32(all.Len()))
		}
		return nil
	})
	b.hasAllShared = !errors.Is(err, errStopped)
	if err != nil && b.hasAllShared {
		return err
	}
	b.shared = all.String()
	b.sharedEnds = ends
	return nil
}

func (b *workbook) sharedText(index int) (text string, ok bool) {
	if index >= len(b.sharedEnds) && !b.hasAllShared && b.readSharedTexts(math.MaxInt) != nil {
		return "", false
	}
	switch {
	case index < 0 || index >= len(b.sharedEnds):
		return "", false
	case index == 0:
		return b.shared[:b.sharedEnds[0]], true
	}
	return b.shared[b.sharedEnds[index-1]:b.sharedEnds[index]], true
}

func (b *workbook) readStyles(part string) error {
	if b.parts[part] == nil {
		return nil
	}
	custom := map[int]*numberFormat{}
	list := "" // conditional formats and named styles have elements of the same names
	return b.walk(part, func(token xml.Token) error {
		element, _ := token.(xml.StartElement)
		id := atoi(attribute(element, "numFmtId"))
		switch name := element.Name.Local; {
		case len(custom) > stylesMax || len(b.styles) > stylesMax:
			return fmt.Errorf("the workbook has more than %d cell formats", stylesMax)
		case name == "numFmts", name == "cellXfs", name == "cellStyleXfs", name == "dxfs":
			list = name
		case name == "numFmt" && list == "numFmts":
			custom[id] = parseNumberFormat(attribute(element, "formatCode"))
		case name == "xf" && list == "cellXfs" && custom[id] != nil:
			b.styles = append(b.styles, custom[id])
		case name == "xf" && list == "cellXfs":
			b.styles = append(b.styles, builtInFormat(id))
		}
		return nil
	})
}

func attribute(element xml.StartElement, name string) string {
	for _, a := range element.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func (b *workbook) open(part string) (io.ReadCloser, error) {
	if b.parts[part] == nil {
		return nil, errDamaged
	}
	in, err := b.parts[part].Open()
	if err != nil {
		return nil, errDamaged
	}
	return in, nil
}

// walk passes the tokens of a part to visit, until that returns an error.
func (b *workbook) walk(part string, visit func(xml.Token) error) error {
	if err := b.measure(part); err != nil {
		return err
	}
	in, err := b.open(part)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it reads from memory
	decoder := xml.NewDecoder(in)
	for depth := 0; ; {
		token, err := decoder.RawToken() // Token would keep every open element
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if err == io.EOF && depth == 0 {
			return nil
		} else if err != nil {
			return errDamaged
		}
		if err := visit(token); err != nil {
			return err
		}
	}
}
