// Package simcmd has the command simulate: its flags, input files and tables. Package simulate does the playing.
package simcmd
