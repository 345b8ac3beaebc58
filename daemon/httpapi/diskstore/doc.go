// Package diskstore takes the file of an import into a host's store of images, within the API's limits,
// and says to people what is wrong with it. It is httpapi.ImageStore.
package diskstore
