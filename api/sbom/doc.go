// Package sbom writes the packages of a cluster as a bill of materials in CycloneDX 1.5, for scanners and archives.
package sbom
