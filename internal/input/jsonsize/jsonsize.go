// Package jsonsize measures JSON text before it is decoded. A limit on bytes alone does not bound a decoder's memory: the
// two bytes "0," make it add a whole element to a slice, even if that element cannot be a number.
package jsonsize

// Values returns how many values a text has at most: the document, the elements of its arrays and the members of its
// objects. An empty array or object counts twice. The text need not be valid. Values allocates nothing.
func Values(text []byte) int {
	count := 1
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			inString = !inString
		case inString && c == '\\':
			i++
		case !inString && (c == ',' || c == '[' || c == '{'):
			count++
		}
	}
	return count
}
