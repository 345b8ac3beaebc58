// Command measure is vcn-measure, with which a host check measures a node and its host. It is linked statically, so the
// same code runs in both, whatever their systems.
//
//	vcn-measure THREADS MEMORY-BYTES DISK DISK-BYTES ADDRESS:PORT
//	vcn-measure sink ADDRESS:PORT
//	vcn-measure link|answer STREAMS ADDRESS:PORT
//
// It prints a line for each api.FigureKind, and overwrites DISK. No memory, an empty disk or an empty address leaves
// that part out. A sink takes the traffic of the network's measurement.
//
// link measures against answer on another machine. It prints round trips a second, the path's MTU, and MiB a second.
package main
