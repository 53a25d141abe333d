package command

// PutPicture stores the image whose hash is in the event's Details.Picture. Events with the same image share one copy.
type PutPicture struct {
	Header
	Data []byte // the image file, 1 to PictureBytesMax bytes
}

// PictureBytesMax is the maximum size of a picture.
const PictureBytesMax = 512 << 10

// Append appends the command's binary encoding to b.
func (c *PutPicture) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutPicture)
	return finishCommand(append(b, c.Data...), at)
}

// PutPicture decodes a PutPicture command from its binary form. The Data field points into cmd.
func (d *Decoder) PutPicture(cmd []byte) (*PutPicture, error) {
	r, c := newReader(cmd, KindPutPicture), &d.picture
	c.Header = r.header()
	if n := len(r.b); r.err == nil && (n == 0 || n > PictureBytesMax) {
		r.fail("picture", "%d bytes, 1 to %d", n, PictureBytesMax)
	}
	c.Data, r.b = r.b, nil
	return c, r.done()
}
