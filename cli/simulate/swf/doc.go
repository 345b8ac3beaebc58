// Package swf reads and writes traces of batch jobs in the Standard Workload
// Format, version 2.2, that of the Parallel Workloads Archive (D. G. Feitelson
// and others, https://www.cs.huji.ac.il/labs/parallel/workload/swf.html).
//
//	; Computer: …        ┐ header: comments before the first job
//	; MaxProcs: 128      ┘
//	1 0 5 60 4 -1 …      ─▶ Reader.Next ─▶ Job ─▶ Writer.Write ─▶ 1 0 5 60 4 -1 …
//
// The reader is strict: a line has 18 plain decimal numbers and a submit time, -1 means
// unknown, and nothing else is below zero. An error names the line and the field.
//
// It also reads what Slurm's sacct -P prints: see SacctCommand. There it leaves out the lines that it cannot
// read, and counts them: see Reader.Unreadable.
//
// Bounds: TraceBytesMax of text, after any decompression, LineBytesMax of one
// line, HeaderFieldsMax of the header. Memory does not grow with the trace.
//
// Decisions: docs/design/planning.md.
package swf
