#!/bin/sh
# The first-boot scripts of other rolls find the homes made.
exec /usr/lib/vcn/homes first
