package wire

import "google.golang.org/protobuf/encoding/protowire"

// This file has the fields that hold one value. The exported functions are small enough to be inlined, so that a field
// that is not there costs no call.

// Unsigned has the types that Uint takes.
type Unsigned interface {
	~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Signed has the types that Int takes.
type Signed interface {
	~int16 | ~int32 | ~int64 | ~int
}

// Uint is a field with an unsigned integer. Its type may be widened later.
func Uint[T Unsigned](c *Codec, n Number, v *T) {
	if *v != 0 || c.next == n {
		uintField(c, n, v)
	}
}

func uintField[T Unsigned](c *Codec, n Number, v *T) {
	if c.Writing() {
		c.put(n, protowire.VarintType, uint64(*v))
		return
	}
	stored := c.readVarint(n)
	*v = T(stored)
	if uint64(*v) != stored {
		c.Fail("the field %d is too large: %d", n, stored)
	}
}

// Int is a field with a signed integer. Its type may be widened later.
func Int[T Signed](c *Codec, n Number, v *T) {
	if *v != 0 || c.next == n {
		intField(c, n, v)
	}
}

func intField[T Signed](c *Codec, n Number, v *T) {
	if c.Writing() {
		c.put(n, protowire.VarintType, protowire.EncodeZigZag(int64(*v)))
		return
	}
	stored := protowire.DecodeZigZag(c.readVarint(n))
	*v = T(stored)
	if int64(*v) != stored {
		c.Fail("the field %d is too large: %d", n, stored)
	}
}

// Bool is a field with a flag.
func (c *Codec) Bool(n Number, v *bool) {
	if *v || c.next == n {
		c.boolField(n, v)
	}
}

func (c *Codec) boolField(n Number, v *bool) {
	if c.Writing() {
		c.put(n, protowire.VarintType, 1)
		return
	}
	*v = c.readVarint(n) != 0
}

func (c *Codec) readVarint(n Number) (v uint64) {
	if c.has(n, protowire.VarintType) {
		v = c.takeVarint()
		c.advance()
	}
	return v
}

// shortBytesMax limits the values of Fixed and Short.
const shortBytesMax = 255

var zeros [shortBytesMax]byte

// Fixed is a field with an array of at most 255 bytes, such as an id.
func (c *Codec) Fixed(n Number, array []byte) {
	if c.Writing() {
		if string(array) != string(zeros[:len(array)]) {
			c.putShort(n, array)
		}
	} else if c.next == n {
		if length := c.readShort(n, array); length != len(array) {
			c.Fail("the field %d has %d bytes instead of %d", n, length, len(array))
		}
	}
}

// Short is a field with the first bytes of an array of at most 255.
func (c *Codec) Short(n Number, array []byte, length *uint8) {
	if c.Writing() {
		if *length > 0 {
			c.putShort(n, array[:*length])
		}
	} else if c.next == n {
		*length = uint8(c.readShort(n, array))
	}
}

func (c *Codec) putShort(n Number, b []byte) {
	c.put(n, protowire.BytesType, uint64(len(b)))
	c.buffer = append(c.buffer, b...)
}

func (c *Codec) readShort(n Number, array []byte) (length int) {
	b := c.takeBytes(n)
	if len(b) > len(array) {
		c.Fail("the field %d has %d bytes, at most %d fit", n, len(b), len(array))
	}
	length = copy(array, b)
	c.advance()
	return length
}

// takeBytes returns a value that lies in one frame. It is valid until the caller advances.
func (c *Codec) takeBytes(n Number) []byte {
	if !c.has(n, protowire.BytesType) {
		return nil
	}
	length := c.takeVarint()
	if length > uint64(len(c.buffer)) {
		c.Fail("a frame ends within the field %d", n)
		return nil
	}
	b := c.buffer[:length]
	c.buffer = c.buffer[length:]
	return b
}

// Bytes is a field with any number of bytes. A reader allocates memory only as they arrive.
func (c *Codec) Bytes(n Number, v *[]byte) {
	if !c.Writing() {
		*v = c.readLong(n)
	} else if len(*v) > 0 {
		c.putLong(n, *v)
	}
}

// Text is a field with a string of any length.
func Text[T ~string](c *Codec, n Number, v *T) {
	if !c.Writing() {
		*v = T(c.readLong(n))
	} else if len(*v) > 0 {
		c.putLong(n, []byte(*v))
	}
}

func (c *Codec) putLong(n Number, b []byte) {
	c.makeRoom()
	c.put(n, protowire.BytesType, uint64(len(b)))
	for len(b) > 0 {
		c.makeRoom()
		part := b[:min(len(b), frameBytes-len(c.buffer))]
		c.buffer = append(c.buffer, part...)
		b = b[len(part):]
	}
}

func (c *Codec) readLong(n Number) (b []byte) {
	if !c.has(n, protowire.BytesType) {
		return nil
	}
	for length := c.takeVarint(); uint64(len(b)) < length; {
		if !c.load() {
			c.Fail("the snapshot ends within the field %d", n)
			return nil
		}
		part := c.buffer[:min(length-uint64(len(b)), uint64(len(c.buffer)))]
		b = append(b, part...)
		c.buffer = c.buffer[len(part):]
	}
	c.advance()
	return b
}

// Words is a field with a number that is wider than 64 bits. It is repeated for each word, from the lowest to the last that is
// not zero, so a Uint may be widened to it.
func (c *Codec) Words(n Number, words []uint64) {
	if c.Writing() {
		for len(words) > 0 && words[len(words)-1] == 0 {
			words = words[:len(words)-1]
		}
		for _, word := range words {
			c.put(n, protowire.VarintType, word)
		}
		return
	}
	for i := 0; i < len(words) && c.next == n; i++ {
		words[i] = c.readVarint(n)
	}
}
