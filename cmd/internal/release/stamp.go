package main

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// This file writes a release's version into the deployment files, so that they name the image of that release.

const (
	chartFile       = "deploy/helm/holdfast/Chart.yaml"
	deploymentGuide = "docs/operating/deployment.md"
)

var (
	appVersion   = regexp.MustCompile(`(?m)^appVersion: (v\S+)$`)
	chartVersion = regexp.MustCompile(`(?m)^version: \S+$`)
)

// stamp replaces the version that the repository's deployment files name, which is the chart's appVersion.
func stamp(files []file, version string) error {
	at := slices.IndexFunc(files, func(f file) bool { return f.name == chartFile })
	if at < 0 || !appVersion.Match(files[at].content) {
		return errors.New(chartFile + " has no appVersion")
	}
	chart := &files[at]
	named := appVersion.FindSubmatch(chart.content)[1]
	chart.content = chartVersion.ReplaceAllLiteral(chart.content, []byte("version: "+version[1:]))
	for i, f := range files {
		if strings.HasPrefix(f.name, "deploy/") || f.name == deploymentGuide {
			files[i].content = bytes.ReplaceAll(f.content, named, []byte(version))
		}
	}
	return nil
}
