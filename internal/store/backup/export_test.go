package backup

const (
	CopyBytesMax     = copyBytesMax
	CopyTriesMax     = copyTriesMax
	DownloadTriesMax = downloadTriesMax
	ManifestBytesMax = manifestBytesMax
)

var ManifestPath = manifestPath
