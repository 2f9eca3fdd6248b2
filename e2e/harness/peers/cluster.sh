#!/bin/sh
exec "$(dirname "$0")/../../cluster" "$@"
