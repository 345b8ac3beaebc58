// Package virtiofsd gives tests Debian 13's virtiofsd, also on Debian 12. It needs root.
package virtiofsd
