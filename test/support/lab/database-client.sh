#!/bin/bash
# A plain client: one connection, no timeout, and a new connection after an error. Its arguments are
# a program that runs the statements on its input, prints bare results, and exits at the first error.
# Each acknowledged row is appended to /records/writes as `ID SENT ACKNOWLEDGED`, in microseconds.
trap '' PIPE
host=$(</records/host)
# Reading from this pipe pauses without a process.
exec {never}<> <(:)
while true; do
  coproc session { exec "$@"; }
  exec {input}>&"${session[1]}" {output}<&"${session[0]}"
  while sent=${EPOCHREALTIME/./} && id=$host-$sent &&
    echo "insert into entries values ('$id'); select '$id';" >&"$input" &&
    read -r -u "$output" answer && [ "$answer" = "$id" ]; do
    echo "$id $sent ${EPOCHREALTIME/./}" >>/records/writes
    read -r -t 0.1 -u "$never"
  done
  exec {input}>&- {output}<&-
  wait
  read -r -t 0.3 -u "$never"
done
