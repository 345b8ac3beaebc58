// Package advert holds what a daemon gossips about itself beside its capacity: its programs
// and its troubles. The cluster engine carries these values without reading them. Every change of an
// advert is sent to all hosts, so ReportWatch keeps its value steady.
package advert
