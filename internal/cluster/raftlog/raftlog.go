// Package raftlog lets the Raft library log through slog.
package raftlog

import (
	"context"
	"io"
	"log"
	"log/slog"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// logger adapts slog to hclog.Logger. It logs Trace messages at Debug level.
type logger struct {
	*slog.Logger
	name    string
	repeats *repeats // shared by all loggers that are derived from one
}

// New returns a logger for the Raft library that writes to log. Messages keep log's attributes, such as the shard.
func New(log *slog.Logger) hclog.Logger { return logger{Logger: log, repeats: &repeats{}} }

var slogLevels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug,
	hclog.Debug: slog.LevelDebug,
	hclog.Info:  slog.LevelInfo,
	hclog.Warn:  slog.LevelWarn,
	hclog.Error: slog.LevelError,
}

func (l logger) Log(level hclog.Level, msg string, args ...any) {
	if level < hclog.Warn {
		l.Logger.Log(context.Background(), slogLevels[level], msg, args...)
		return
	}
	ours, known := levelsByMessage[msg]
	if at := slices.Index(args, any("last-leader-id")); at >= 0 && at+1 < len(args) && args[at+1] == raft.ServerID("") {
		ours = slog.LevelInfo // the first election after a start
	} else if !known {
		ours = slogLevels[level]
	} else if skipped, due := l.repeats.add(msg, args); !due {
		ours = slog.LevelDebug
	} else if skipped > 0 {
		args = append(slices.Clip(args), "repeated", skipped)
	}
	l.Logger.Log(context.Background(), ours, msg, args...)
}

func (l logger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l logger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

// Info drops the "node" attribute that the Raft library adds when its role changes. In JSON logs it would overwrite our
// own "node" attribute, which holds the node's name.
func (l logger) Info(msg string, args ...any) {
	if len(args) >= 2 && args[0] == "node" {
		args = args[2:]
	}
	l.Logger.Info(msg, args...)
}

func (l logger) Trace(msg string, args ...any) { l.Logger.Debug(msg, args...) }

func (l logger) enabled(level slog.Level) bool {
	return l.Logger.Enabled(context.Background(), level)
}
func (l logger) IsTrace() bool { return false }
func (l logger) IsDebug() bool { return l.enabled(slog.LevelDebug) }
func (l logger) IsInfo() bool  { return l.enabled(slog.LevelInfo) }
func (l logger) IsWarn() bool  { return l.enabled(slog.LevelWarn) }
func (l logger) IsError() bool { return l.enabled(slog.LevelError) }

func (l logger) ImpliedArgs() []any { return nil }
func (l logger) With(args ...any) hclog.Logger {
	return logger{l.Logger.With(args...), l.name, l.repeats}
}
func (l logger) Name() string                   { return l.name }
func (l logger) Named(name string) hclog.Logger { return logger{l.Logger, name, l.repeats} }
func (l logger) ResetNamed(name string) hclog.Logger {
	return logger{l.Logger, name, l.repeats}
}

// SetLevel does nothing, because the slog handler controls the level.
func (l logger) SetLevel(hclog.Level) {}

func (l logger) GetLevel() hclog.Level {
	for _, level := range []hclog.Level{hclog.Debug, hclog.Info, hclog.Warn, hclog.Error} {
		if l.enabled(slogLevels[level]) {
			return level
		}
	}
	return hclog.Off
}

func (l logger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return slog.NewLogLogger(l.Handler(), slog.LevelInfo)
}

func (l logger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer {
	return l.StandardLogger(nil).Writer()
}
