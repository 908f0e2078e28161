# Any change of a file changes its ctime. Unlike a comparison of times, this needs no steady clock.
find "$1" -printf '%C@ %s %P\0' | sha256sum | head -c 32
