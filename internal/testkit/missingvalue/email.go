package missingvalue

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/textproto"
	"strings"
)

// emailText returns the subject and the text of all parts, as far as the email can be decoded.
func emailText(raw []byte) string {
	body := bufio.NewReader(bytes.NewReader(raw))
	header, _ := textproto.NewReader(body).ReadMIMEHeader()
	subject, _ := new(mime.WordDecoder).DecodeHeader(header.Get("Subject"))
	return subject + "\n" + partText(header, body)
}

func partText(header textproto.MIMEHeader, body io.Reader) string {
	mediaType, parameters, _ := mime.ParseMediaType(header.Get("Content-Type"))
	if strings.HasPrefix(mediaType, "multipart/") {
		var texts []string
		parts := multipart.NewReader(body, parameters["boundary"])
		for {
			part, err := parts.NextRawPart()
			if err != nil {
				return strings.Join(texts, "\n")
			}
			texts = append(texts, partText(part.Header, part))
		}
	}
	switch header.Get("Content-Transfer-Encoding") {
	case "base64":
		body = base64.NewDecoder(base64.StdEncoding, body)
	case "quoted-printable":
		body = quotedprintable.NewReader(body)
	}
	content, _ := io.ReadAll(body)
	return Text(mediaType, content)
}
