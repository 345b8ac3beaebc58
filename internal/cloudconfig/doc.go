// Package cloudconfig finds what cloud-init would drop of a cloud-config, or read otherwise than it was meant.
//
// cloud-init reads YAML 1.1 with PyYAML, which refuses more than Go's parser, and then boots without the
// file. Messages name lines and cloud-init's own keys. They repeat no other text, which may hold secrets.
package cloudconfig
