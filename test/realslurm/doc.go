// Package realslurm runs the Slurm of the cached images for tests, without guests. Its daemons have their own root
// directory, network and process ids. It needs root, and the images of "make test-images".
package realslurm
