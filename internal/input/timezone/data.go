package timezone

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	_ "embed"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
)

//go:embed zoneinfo.tar.gz
var embeddedArchive []byte

// systemFolders are the places where operating systems keep compiled zone data.
var systemFolders = []string{"/usr/share/zoneinfo", "/usr/lib/zoneinfo", "/usr/share/lib/zoneinfo", "/etc/zoneinfo"}

// zoneData is one release of the zone rules.
type zoneData struct {
	release string // name of the tzdata release, such as 2026f
	read    func(name string) ([]byte, error)
}

// The current function returns the time zone data that this process uses. It chooses the data on its first call.
var current = sync.OnceValue(func() *zoneData {
	newest := embedded()
	for _, folder := range systemFolders {
		if d := system(os.DirFS(folder)); isNewer(d.release, newest.release) {
			newest = d
		}
	}
	return newest
})

// The embedded function returns the time zone data that is compiled into the binary.
var embedded = sync.OnceValue(func() *zoneData {
	files, err := unpack(embeddedArchive)
	if err != nil {
		panic(fmt.Sprintf("the zone data in this binary is damaged: %v", err))
	}
	return &zoneData{release: strings.TrimSpace(string(files["+VERSION"])), read: func(name string) ([]byte, error) {
		if content, ok := files[name]; ok {
			return content, nil
		}
		return nil, fs.ErrNotExist
	}}
})

func unpack(compressed []byte) (map[string][]byte, error) {
	unzipped, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for r := tar.NewReader(unzipped); ; {
		h, err := r.Next()
		if err == io.EOF {
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		name := path.Clean(h.Name)
		switch h.Typeflag {
		case tar.TypeReg:
			if files[name], err = io.ReadAll(r); err != nil {
				return nil, err
			}
		case tar.TypeLink: // an alias of another zone
			files[name] = files[path.Clean(h.Linkname)]
		}
	}
}

// system returns the operating system's time zone data, read from folder. The result's release name (such as 2026f) is
// empty if the folder has no version file.
func system(folder fs.FS) *zoneData {
	d := &zoneData{read: func(name string) ([]byte, error) { return fs.ReadFile(folder, name) }}
	if text, err := fs.ReadFile(folder, "tzdata.zi"); err == nil { // Linux names the release in this file's first line
		line, _, _ := strings.Cut(string(text), "\n")
		d.release, _ = strings.CutPrefix(line, "# version ")
	} else if text, err := fs.ReadFile(folder, "+VERSION"); err == nil { // macOS and BSD have a separate file
		d.release = string(text)
	}
	d.release = strings.TrimSpace(d.release)
	return d
}

// isNewer reports whether tzdata release a is newer than b. A year's releases are named 2026a to 2026z, then 2026za.
func isNewer(a, b string) bool {
	const yearDigits = 4
	if len(a) <= yearDigits || len(b) <= yearDigits {
		return len(a) > len(b)
	}
	return cmp.Or(cmp.Compare(a[:yearDigits], b[:yearDigits]), cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) > 0
}

// IsNewerThan reports whether this process has a newer time zone database than the given release, such as 2026f.
func IsNewerThan(release string) bool { return isNewer(Release(), release) }

// Release returns the release of the zone data in use, like 2026f.
func Release() string { return current().release }

var locations struct {
	sync.Mutex
	byName map[string]*time.Location
}

// Load returns the zone with an IANA name like America/Vancouver. Use it instead of time.LoadLocation, which may find
// older data.
func Load(name string) (*time.Location, error) {
	locations.Lock()
	defer locations.Unlock()
	if loc := locations.byName[name]; loc != nil {
		return loc, nil
	}
	// Zone names start with a capital letter. This rules out the other files in the zone folder, such as tzdata.zi.
	if !fs.ValidPath(name) || !('A' <= name[0] && name[0] <= 'Z') {
		return nil, unknownZone(name)
	}
	loc, err := current().load(name)
	if err != nil {
		if loc, err = embedded().load(name); err != nil {
			return nil, unknownZone(name)
		}
	}
	if locations.byName == nil {
		locations.byName = map[string]*time.Location{}
	}
	locations.byName[name] = loc
	return loc, nil
}

func (d *zoneData) load(name string) (*time.Location, error) {
	content, err := d.read(name)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData(name, content)
}

func unknownZone(name string) error {
	return fmt.Errorf("there is no time zone %q; names are like Europe/Berlin or America/New_York", name)
}

// Names returns the names of all zones in alphabetical order.
func Names() []string {
	files, _ := unpack(embeddedArchive)
	delete(files, "+VERSION")
	return slices.Sorted(maps.Keys(files))
}
