package companytest

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"html"
	"image"
	"io"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// This file writes the transcript so that it is short, and the same in every run.

const legend = `# Written by "go test ./internal/testkit/companytest -run Transcript -rewrite". Read the diff before you commit it.
# Random values have names: ord_8.3 is an order of event 8, hold_8.3 its hold, and CODE8.3 its code. * is one without a name.
# An order, event or hold that this file has already is written as ~{…}: only what has changed since.
# In an email, ~ and its first words stand for a paragraph that the last email to the same address has too.
# Indentation closes brackets. A list of objects with the same fields is a table.
`

const (
	columns     = 160
	emailedCode = `\b([0-9A-Z]{5}-[0-9A-Z]{5})\b`
)

type notation struct {
	site     *Site
	receiver string              // its URL, which has a random port
	names    map[string]string   // of random values
	counts   map[string]int      // of the names, by how they begin
	written  map[string]node     // the last state of each order, event and hold in this file
	emailed  map[string][]string // the paragraphs of the last email to each address in this file
	out      *strings.Builder
}

func newNotation(s *Site, receiver string) *notation {
	n := &notation{site: s, receiver: receiver, names: map[string]string{}, counts: map[string]int{}}
	for _, e := range s.Events {
		for _, o := range e.Orders {
			n.rename(o.ID.String())
		}
	}
	return n
}

func (n *notation) beginFile() {
	n.written = map[string]node{}
	n.emailed = map[string][]string{}
	n.out = &strings.Builder{}
	n.out.WriteString(legend)
}

// scratch returns a notation with the same names, whose text goes nowhere.
func (n notation) scratch() *notation {
	n.beginFile()
	return &n
}

func (n *notation) text() string { return n.out.String() }

func (n *notation) heading(text string) { fmt.Fprintf(n.out, "\n## %s\n", n.rename(text)) }

var uploads = regexp.MustCompile(`"(file|data)":"(\\.|[^"])*"`)

// exchange writes a request and its answer.
func (n *notation) exchange(request *http.Request, sent []byte, response *http.Response, got []byte) {
	path := strings.TrimPrefix(strings.TrimPrefix(request.URL.RequestURI(), organizer.Path), "/api/v1")
	sent = uploads.ReplaceAll(sent, []byte(`"$1":"(see story_test.go)"`))
	n.document(request.Method+" "+n.rename(path), request.Header.Get("Content-Type"), sent)
	_, disposition, _ := mime.ParseMediaType(response.Header.Get("Content-Disposition"))
	status := fmt.Sprint(response.StatusCode, " ", disposition["filename"], response.Header.Get("Location"))
	n.document(n.rename(strings.TrimSpace(status)), response.Header.Get("Content-Type"), got)
}

// document writes a label, and what a person or a program would read in a file.
func (n *notation) document(label, contentType string, content []byte) {
	mediaType, _, _ := strings.Cut(contentType, ";")
	switch {
	case len(content) == 0, mediaType == "text/html", mediaType == "application/x-www-form-urlencoded":
		fmt.Fprintln(n.out, label) // package page has golden pages
	case bytes.HasPrefix(content, []byte("\x1f\x8b")):
		unpacked, err := gzip.NewReader(bytes.NewReader(content))
		n.site.must(err)
		n.json(label+" (gzip)", n.readAll(unpacked))
	case strings.Contains(mediaType, "json"):
		n.json(label, content)
	case mediaType == "application/pdf":
		n.quote(label, strings.Join(pack(strings.Split(missingvalue.Text(mediaType, content), "\n"), " ¦ ", columns-4), "\n"))
	case strings.Contains(mediaType, "spreadsheet"):
		n.quote(label, n.cells(content))
	case strings.HasPrefix(mediaType, "image/"):
		size, _, err := image.DecodeConfig(bytes.NewReader(content))
		n.site.must(err)
		fmt.Fprintf(n.out, "%s %s, %d × %d\n", label, mediaType, size.Width, size.Height)
	default:
		n.quote(label, string(content))
	}
}

func (n *notation) readAll(r io.Reader) []byte {
	content, err := io.ReadAll(r)
	n.site.must(err)
	return content
}

var xmlTags = regexp.MustCompile(`<[^>]*>`)

// cells returns the first sheet of an Excel file.
func (n *notation) cells(file []byte) string {
	archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	n.site.must(err)
	sheet, err := archive.Open("xl/worksheets/sheet1.xml")
	n.site.must(err)
	separated := strings.NewReplacer("</c></row>", "\n", "</c>", " ¦ ").Replace(string(n.readAll(sheet)))
	return html.UnescapeString(xmlTags.ReplaceAllString(separated, ""))
}

// quote writes the lines of a text below a label.
func (n *notation) quote(label, text string) {
	fmt.Fprintln(n.out, label)
	n.out.WriteString(quoted("  ", n.rename(text)))
}

func quoted(indent, text string) (lines string) {
	for line := range strings.Lines(strings.Trim(text, "\ufeff\n")) {
		lines += strings.TrimRight(indent+"| "+line, " \r\n") + "\n"
	}
	return lines
}

var calendarFacts = regexp.MustCompile(`(?m)^(METHOD|DTSTART|DTEND|STATUS|SEQUENCE)\b[^\r]*`)

func (n *notation) email(reason string, m mail.Message) {
	label := fmt.Sprintf("email %s to %s, from %q", cmp.Or(reason, "of a frontend"), m.To.Email, m.FromName)
	if !m.ReplyTo.IsZero() {
		label += ", replies to " + m.ReplyTo.String()
	}
	paragraphs := strings.Split(m.Text, "\n\n")
	shortened := slices.Clone(paragraphs)
	for i, paragraph := range paragraphs {
		const wordsShown = 4
		words := strings.Fields(paragraph)
		if len(words) > 2*wordsShown && slices.Contains(n.emailed[m.To.Email.String()], paragraph) {
			shortened[i] = "~ " + strings.Join(words[:wordsShown], " ")
		}
	}
	n.emailed[m.To.Email.String()] = paragraphs
	n.quote(label, "Subject: "+m.Subject+"\n"+strings.Join(shortened, "\n\n"))
	attached := slices.DeleteFunc([]string{m.TicketsName, m.InvoiceName}, func(name string) bool { return name == "" })
	if len(m.Calendar) > 0 {
		attached = append(attached, "a calendar with "+strings.Join(calendarFacts.FindAllString(string(m.Calendar), -1), " "))
	}
	if len(m.BallotReceipt) > 0 {
		attached = append(attached, "the receipt of the ballot")
	}
	if len(attached) > 0 {
		fmt.Fprintln(n.out, "  attached:", n.rename(strings.Join(attached, ", ")))
	}
}

// Random values.

var (
	// holdIDs matches the ids that begin with the number of their event. A hold and its order share the digits.
	holdIDs    = regexp.MustCompile(`\b(ord|hold)_([0-9a-f]{32})`)
	orderCodes = regexp.MustCompile(`\b[34679ACDEFHJKMNPQRTWXY]{7}\b`)
	// guardedCodes matches how a CSV file has a code that happens to look like a number.
	guardedCodes = regexp.MustCompile(`"=""(CODE[\d.-]+)"""`)
	// randomTexts each match a random value as their second group. Values are numbered within the first. Long values
	// come first, because a part of them can look like a short one.
	randomTexts = []*regexp.Regexp{
		regexp.MustCompile(`(/[^\s?]*\?(?:t|v|m|token|confirm|cursor)=|&t=|&also=)([\w.%-]+)`),
		regexp.MustCompile(`()\b(MII[\w-]{100,}|HF[A-Z2-7]{100,})`),  // a token with a certificate, or a ticket's code
		regexp.MustCompile(`^()([\w+/]{43}=|[\w-]{60,}\.[\w-]+)$`),   // a key, or a signed token
		regexp.MustCompile(`()\b((?:[3-9A-Y]{4}-){3}[3-9A-Y]{4})\b`), // a voucher's code
		regexp.MustCompile(`\b((?:pi|eff|buyer|contact|scan|rh|wh|msg)_)([0-9A-Za-z]+)\b`),
		regexp.MustCompile(`\b((?:mailbox|network|domain|card|name)-)([0-9a-f]{16})\b`),
		regexp.MustCompile(`\b(RB)(\d{12})`), // a file of refunds
		regexp.MustCompile(`(anonymous ref\. )(\w+)`),
		regexp.MustCompile(`()\b([0-9a-f]{64}|[0-9a-f]{32}|[0-9a-f]{16})\b`),
		regexp.MustCompile(`()` + emailedCode),
	}
	// randomFields have a value that says nothing to a reader.
	randomFields = strings.Fields(`log_index next_cursor next_poll_ms session token confirmation secret client_secret
		key publishable_key public fingerprint qr`)
)

// name returns the name of a random value: a prefix and a number.
func (n *notation) name(prefix, value string) string {
	if n.names[prefix+value] == "" {
		n.counts[prefix]++
		n.names[prefix+value] = fmt.Sprint(prefix, n.counts[prefix])
	}
	return n.names[prefix+value]
}

// rename replaces the random values in a text with their names.
func (n *notation) rename(text string) string {
	text = strings.ReplaceAll(text, n.receiver, "http://receiver")
	text = holdIDs.ReplaceAllStringFunc(text, func(id string) string {
		kind, digits, _ := strings.Cut(id, "_")
		order, err := holdfast.ParseOrderID("ord_" + digits)
		n.site.must(err)
		number := n.name(fmt.Sprintf("%d.", order.Event()), digits)
		if kind == "ord" && n.names[id] == "" {
			o, err := n.site.Operator.GetOrder(n.site.tb.Context(), holdfast.EventRef{ID: order.Event()}, order)
			n.site.must(err)
			n.names[id] = number
			n.names[o.Code.String()] = "CODE" + number
		}
		return kind + "_" + number
	})
	text = orderCodes.ReplaceAllStringFunc(text, func(code string) string { return cmp.Or(n.names[code], code) })
	text = guardedCodes.ReplaceAllString(text, "$1")
	for _, pattern := range randomTexts {
		text = pattern.ReplaceAllStringFunc(text, func(found string) string {
			groups := pattern.FindStringSubmatch(found)
			return n.name(cmp.Or(groups[1], "random-"), groups[2])
		})
	}
	return text
}

// JSON.

// node is a JSON value. Unlike a map, it keeps the order of fields.
type node struct {
	key      string // in its object; in a list, # and its position
	text     string // of a string, a number, a boolean or null
	brackets string // of an object or a list; ~{} or ~[] if it has only what has changed
	children []node
}

// child returns the zero node if v has no such child.
func (v node) child(key string) node {
	for _, c := range v.children {
		if c.key == key {
			return c
		}
	}
	return node{}
}

func (v node) has(key string) bool { return v.child(key).key != "" }

// hideRandomIndex masks the index of a standing ticket or an add-on, which an event with hidden stock chooses at random.
func (v node) hideRandomIndex() {
	for i, c := range v.children {
		name := v.child(map[string]string{"index": "label", "seat": "text"}[c.key])
		isNumbered := strings.Contains(name.text, ", ")
		if name.key != "" && c.brackets == "" && !isNumbered {
			v.children[i].text = "*"
		}
	}
}

// json writes a label and one or more values.
func (n *notation) json(label string, content []byte) {
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	for ; decoder.More(); label = "" {
		v := n.shorten(n.decode(decoder, ""))
		n.out.WriteString(v.lines(cmp.Or(label, "-"), ""))
	}
}

// decode reads the next value, and replaces what is random in it.
func (n *notation) decode(decoder *json.Decoder, key string) node {
	next := func() json.Token {
		token, err := decoder.Token()
		n.site.must(err)
		return token
	}
	v := node{key: key}
	token := next()
	_, isNumber := token.(json.Number)
	if slices.Contains(randomFields, key) || key == "check" && isNumber { // of a ticket's code
		token = "*"
	}
	switch token := token.(type) {
	case json.Delim:
		v.brackets = map[json.Delim]string{'{': "{}", '[': "[]"}[token]
		for decoder.More() {
			key := fmt.Sprint("#", len(v.children)+1)
			if token == '{' {
				key = next().(string)
			}
			c := n.decode(decoder, key)
			if key == "index" && (v.has("shard") || v.has("revision")) { // a position in the log, not of a seat or a tier
				c.text = "*"
			}
			v.children = append(v.children, c)
		}
		next()
		v.hideRandomIndex()
	case string:
		v.text = n.rename(token)
		if json.Valid([]byte(v.text)) {
			v.text = strconv.Quote(v.text) // so that "1" differs from 1
		}
	case nil:
		v.text = "null"
	default:
		v.text = fmt.Sprint(token)
	}
	return v
}

var namesOfThings = regexp.MustCompile(`^(ord|evt|hold)_[\d.]+$`)

// shorten replaces each order, event and hold that the file has already with its changes. Its forms, such as those for
// staff and for buyers, count as different things.
func (n *notation) shorten(v node) node {
	const fieldsMin = 8
	if v.brackets == "{}" && len(v.children) >= fieldsMin && namesOfThings.MatchString(v.children[0].text) {
		first := v.children[0]
		identity := fmt.Sprint(first.key, first.text, v.children[1].key, v.children[3].key, v.has("buyer"))
		old, isKnown := n.written[identity]
		n.written[identity] = v
		if isKnown {
			changed := changes(old, v)
			changed.children = slices.Insert(changed.children, 0, first)
			return changed
		}
	}
	v.children = slices.Clone(v.children)
	for i, c := range v.children {
		v.children[i] = n.shorten(c)
	}
	return v
}

// changes returns the parts of v that differ from old.
func changes(old, v node) node {
	isPlainList := v.brackets == "[]" && (len(v.children) == 0 || v.children[0].brackets == "")
	if v.brackets == "" || isPlainList || len(old.children) == 0 {
		return v
	}
	changed := node{key: v.key, brackets: "~" + v.brackets}
	for _, c := range v.children {
		if before := old.child(c.key); !old.has(c.key) || before.inline() != c.inline() {
			changed.children = append(changed.children, changes(before, c))
		}
	}
	for _, c := range old.children {
		if !v.has(c.key) {
			changed.children = append(changed.children, node{key: c.key, text: "(absent)"})
		}
	}
	return changed
}

// label returns what precedes a child of v.
func (v node) label(c node) string {
	if v.brackets == "[]" {
		return ""
	}
	return c.key + ": "
}

func (v node) inline() string {
	if v.brackets == "" {
		if v.text == "" || strings.Contains(v.text, ", ") {
			return `"` + v.text + `"`
		}
		return v.text
	}
	var parts []string
	for _, c := range v.children {
		parts = append(parts, v.label(c)+c.inline())
	}
	end := len(v.brackets) - 1
	return v.brackets[:end] + strings.Join(parts, ", ") + v.brackets[end:]
}

// lines writes v on one line if it fits. Otherwise its children follow, indented, with as many on a line as fit.
func (v node) lines(label, indent string) string {
	start := indent + strings.TrimSpace(label)
	fits := func(text string) bool { return len(indent+text) < columns && !strings.Contains(text, "\n") }
	switch {
	case strings.Contains(v.text, "\n"):
		return start + "\n" + quoted(indent+"  ", v.text)
	case v.brackets == "" || fits(label+v.inline()):
		return indent + strings.TrimSpace(strings.TrimSpace(label)+" "+v.inline()) + "\n"
	}
	text := start + " " + v.brackets[:len(v.brackets)-1] + "\n"
	indent += "  "
	if rows := v.table(); rows != nil {
		return text + indent + strings.Join(rows, "\n"+indent) + "\n"
	}
	var short []string
	flush := func() {
		for _, line := range pack(short, ", ", columns-len(indent)) {
			text += indent + line + "\n"
		}
		short = nil
	}
	for _, c := range v.children {
		if part := v.label(c) + c.inline(); fits(part) {
			short = append(short, part)
			continue
		}
		flush()
		text += c.lines(cmp.Or(v.label(c), "-"), indent)
	}
	flush()
	if label == "-" { // the first fields follow on the same line
		text = strings.Replace(text, "\n"+indent, "", 1)
	}
	return text
}

// table returns a heading and rows, if v is a list of short objects with the same fields.
func (v node) table() (rows []string) {
	if v.brackets != "[]" || len(v.children) < 2 {
		return nil
	}
	for _, item := range v.children {
		var keys, values []string
		for _, c := range item.children {
			keys = append(keys, c.key)
			values = append(values, c.inline())
		}
		heading := strings.Join(keys, " | ") + ":"
		if rows == nil {
			rows = []string{heading}
		}
		row := strings.Join(values, " | ")
		if item.brackets != "{}" || heading != rows[0] || len(row) > 2*columns {
			return nil
		}
		rows = append(rows, row)
	}
	return rows
}

// pack joins parts into lines of at most a width.
func pack(parts []string, separator string, width int) (lines []string) {
	for _, part := range parts {
		if last := len(lines) - 1; last >= 0 && len(lines[last]+separator+part) <= width {
			lines[last] += separator + part
		} else {
			lines = append(lines, part)
		}
	}
	return lines
}
