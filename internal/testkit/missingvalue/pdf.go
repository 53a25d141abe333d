package missingvalue

import (
	"compress/zlib"
	"encoding/hex"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
)

// This file reads the text of the files that package pdf writes, so that tests need no other program.

var (
	fontReference = regexp.MustCompile(`/ToUnicode (\d+) 0 R`)
	pageReference = regexp.MustCompile(`/Contents (\d+) 0 R`)
	glyphMapping  = regexp.MustCompile(`beginbfchar <(\w\w)><(\w+)>`)
)

func pdfText(document []byte) string {
	file := string(document)
	glyphs := map[string]string{} // the text for a font's name and the operator that draws a glyph
	for i, font := range fontReference.FindAllStringSubmatch(file, -1) {
		for _, m := range glyphMapping.FindAllStringSubmatch(stream(file, font[1]), -1) {
			glyphs["/F"+strconv.Itoa(i)+"<"+strings.ToLower(m[1])+">Tj"] = decodeUTF16(m[2])
		}
	}
	var text strings.Builder
	for _, page := range pageReference.FindAllStringSubmatch(file, -1) {
		font := ""
		for word := range strings.FieldsSeq(stream(file, page[1])) {
			switch {
			case strings.HasPrefix(word, "/F"):
				font = word
			case strings.HasSuffix(word, "Tj"):
				text.WriteString(glyphs[font+word])
			case word == "Tm":
				text.WriteString("\n")
			}
		}
	}
	return text.String()
}

// stream returns the content of the compressed object with this number.
func stream(file, number string) string {
	_, object, _ := strings.Cut(file, "\n"+number+" 0 obj\n")
	_, packed, _ := strings.Cut(object, "stream\n")
	r, err := zlib.NewReader(strings.NewReader(packed))
	if err != nil {
		return ""
	}
	content, _ := io.ReadAll(r)
	return string(content)
}

func decodeUTF16(digits string) string {
	raw, _ := hex.DecodeString(digits)
	var units []uint16
	for i := 0; i+1 < len(raw); i += 2 {
		units = append(units, uint16(raw[i])<<8|uint16(raw[i+1]))
	}
	return string(utf16.Decode(units))
}
